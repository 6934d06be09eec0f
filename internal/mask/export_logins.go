package mask

import (
	"regexp"
	"strings"
)

var (
	// loginCall matches db.auth('root', 'x') of the MongoDB shell, and calls like it in other languages.
	loginCall = regexp.MustCompile(`\.(?:auth|authenticate|login|changeUserPassword)\(\s*[^,()\n]{1,100},\s*(?:'([^'\n]+)'|\\"([^"\n]+)\\"|"([^"\n]+)")`)
	// account matches user:password and user|password, as SFTP and FTP servers take them.
	account = regexp.MustCompile(`(?:^|[\s,;])([\w.@-]+)[:|]([^\s:|]+)`)
)

func loginCalls(s string) (spans []span) {
	if !strings.Contains(s, ".auth") && !strings.Contains(s, ".login(") && !strings.Contains(s, "UserPassword(") {
		return nil
	}

	for _, match := range loginCall.FindAllStringSubmatchIndex(s, -1) {
		password := span{max(match[2], match[4], match[6]), max(match[3], match[5], match[7])} // one group has matched
		if !plainValue(s[password.from:password.to]) {
			spans = append(spans, password)
		}
	}

	return spans
}

// accountPasswords finds those in a variable such as SFTP_USERS.
func accountPasswords(name, value string) (spans []span) {
	if name != "USERS" && name != "users.conf" && !strings.HasSuffix(name, "_USERS") {
		return nil
	}

	for _, match := range account.FindAllStringSubmatchIndex(value, -1) {
		user, password := value[match[2]:match[3]], value[match[4]:match[5]]
		isUserOrURL := user == "system" || strings.HasPrefix(password, "//")

		if !isUserOrURL && !plainValue(password) {
			spans = append(spans, span{match[4], match[5]})
		}
	}

	return spans
}
