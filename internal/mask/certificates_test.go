package mask

import (
	pemfile "encoding/pem"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestRandomCertificatesHoldNoSecret(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})

	for i := range 20_000 {
		der := make([]byte, 200+i%96)
		_, _ = random.Read(der)
		der[0] = 0x30

		text := string(pemfile.EncodeToMemory(&pemfile.Block{Type: "CERTIFICATE", Bytes: der}))
		if Holds(text) {
			t.Fatalf("masked:\n%s", Text(text))
		}

		for line := range strings.SplitSeq(text, "\n") {
			if drawn := Line(line); drawn != line {
				t.Fatalf("%s is drawn as %s", line, drawn)
			}
		}
	}
}

func TestSecretsBesideCertificates(t *testing.T) {
	const begin, end, secret = certificateBegin + "\nMIIB\n", "-----END CERTIFICATE-----\n", "password=Hunter2Hunter2\n"

	for _, text := range []string{secret + begin + end, begin + secret + end, begin + end + secret + begin + end} {
		if masked := Text(text); strings.Contains(masked, "Hunter2") {
			t.Errorf("not masked:\n%s", masked)
		}
	}
}
