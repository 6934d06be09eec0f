package codec

import (
	"strings"
	"testing"
)

// These are hashes of "hunter22", from openssl and libxcrypt.
var passwordHashes = []string{
	"$apr1$r31abcde$9fBcnTSHLuoapBpPOaMNg0",
	"$2y$05$abcdefghijklmnopqrstuuZ6QNu0NKXZkZHC5hsQUItfxcGamvB8i",
	"{SHA}YLOvi/43NWI8fUpe90m7asGkQTo=",
	"$1$r31abcde$H38aCK8WeiI866Me61XAf/",
	"$3$$265324769cbe9634fd74591c95bd9ec5",
	"$5$rounds=6000$abcdefgh$vayH.66wqUtP9HhUlOeDZ8/ACRXD9.kcNesTqNZVokB",
	"$6$r31abcde$l5sF5l4qLbcMTQdFvrWMLvVlelkE69KJ1yoKDFz9x4EgkL1Yl..lnBsVS8uKB8WJ7fws58BoDF3ZI00QvZfIX/",
	"$7$CU..../....abcdefgh$8vT9aQJBIADiGiqCxMz5B4um5Hw8JiJG7urtIhAj1UB",
	"$y$j9T$abcdefghijklmnop$x8B00LwwJ.dAQOwgeL2QDkXXJN73lhOGef1OOl0VQW1",
	"$gy$j9T$abcdefghijklmnop$2aAzNqhQpD34bBr2AmrUC9TiiLjQJJNZZtOWo3f1lW2",
	"$sha1$4800$abcdefgh$Njjy05E1m6s3oIu82Htbcc3Tu12C",
	"$md5,rounds=5000$abcdefgh$$jzmcuTzhBf.LMbubeOz.t/",
	"rqB8hX8sqn9jc",
	"_J9..rasmsdfUHV7YCAA",
}

func TestPasswordHashIsMasked(t *testing.T) {
	const key = "/traefik/http/middlewares/login/users/0"

	for _, hash := range passwordHashes {
		for _, form := range []string{"jane:HASH", "jane:HASH\n", "# users\r\njane:HASH\r\njoe:*\r\n", "jane:HASH:19000:0:99999:7:::"} {
			value := strings.Replace(form, "HASH", hash, 1)
			end := hash[len(hash)-8:]

			d := Decode(key, []byte(value), Options{})
			if !d.Masked || strings.Contains(d.Text, end) || !strings.Contains(d.Text, "jane:<masked, ") {
				t.Errorf("%q is shown as %q", value, d.Text)
			}

			// An undo record has this text too.
			e, err := Edit(key, []byte(value), Options{})
			if err != nil || strings.Contains(e.Text, end) {
				t.Fatalf("%q is edited as %+v, %v", value, e, err)
			}
			if got, err := e.Encode(e.Text); string(got) != value || err != nil {
				t.Errorf("%q, left as it is, became %q, %v", value, got, err)
			}
		}
	}
}

func TestWhatResemblesAPasswordHashIsShown(t *testing.T) {
	for _, value := range []string{
		"reason:FailedBinding", "mode:transactions2", "app:2.3.1.RELEASE", "level:informational", `{"image":"web:Build2024a1Bc"}`,
		"rewrite ^/(.*) /$1$is_args$args$request_uri_without_query;", "echo $1$2$3$4$5$6$7$8$9$1$2$3$4$5$6", "use $apr1$ or {SHA}",
	} {
		if d := Decode("/config/a", []byte(value), Options{}); d.Masked {
			t.Errorf("%q is shown as %q", value, d.Text)
		}
	}
}
