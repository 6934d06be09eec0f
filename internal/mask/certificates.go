package mask

import (
	"slices"
	"strings"
)

const certificateBegin = pemBegin + "CERTIFICATE-----"

var inCertificate = inBase64.with(" \t\r\n")

// outsideCertificates drops what was found in the base64 of PEM certificates. By chance, it spells a name or a header
// that a rule knows in about one of 600, and a CA bundle has over a hundred.
func outsideCertificates(s string, spans []span) []span {
	if len(spans) == 0 {
		return spans
	}

	var bodies []span
	for from := past(s, certificateBegin, 0); from > 0; from = past(s, certificateBegin, from) {
		to := inCertificate.after(s, from, len(s))
		body := strings.Trim(s[from:to], "= \t\r\n")

		isDER := strings.HasPrefix(body, "M") && !strings.Contains(body, "=") // a SEQUENCE, padded only at the end
		if isDER && strings.HasPrefix(s[to:], pemEnd+"CERTIFICATE") {
			bodies = append(bodies, span{from, to})
		}
	}

	return slices.DeleteFunc(spans, func(found span) bool {
		i, _ := slices.BinarySearchFunc(bodies, found.to, func(body span, end int) int { return body.to - end })
		return i < len(bodies) && bodies[i].from <= found.from
	})
}

// isPadding reports whether the equals sign at i begins the padding of base64, as in "…9XwePw==".
func isPadding(s string, i int) bool {
	rest, doubled := strings.CutPrefix(s[i:], "==")
	endsLine := rest == "" || rest[0] == '\n' || rest[0] == '\r'

	return doubled && endsLine
}
