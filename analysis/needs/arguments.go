package needs

import (
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// dialingCommands are those with which scripts wait for a server. Each pattern has the host, and perhaps the port.
var dialingCommands = []*regexp.Regexp{
	regexp.MustCompile(`\b(?:nc|ncat|netcat|telnet)(?: +-[a-km-z\d]+(?: +\d+)?)* +([a-z][\w.-]*) +(\d+)`),
	regexp.MustCompile(`\b(?:nslookup|getent hosts|dig)(?: +[+-]\S+)* +([a-z][\w.-]*\w)()(?:[\s;]|$)`),
	regexp.MustCompile(`\b(?:pg_isready|psql|redis-cli|mysql|mysqladmin|mariadb)\b[^;|&\n]* -h *([a-z][\w.-]*\w)(?: +-[pP] *(\d+))?(?:[\s;]|$)`),
	regexp.MustCompile(`(?:/dev/tcp/|wait-for\S* +)([a-z][\w.-]*)[/:](\d+)`),
}

// notAddresses matches comments, and the credentials in a URL, which may contain what separates words.
var notAddresses = regexp.MustCompile(`(?m)(://)\S*@|^\s*#.*`)

// argumentAddresses returns the addresses in a container's command and arguments, which may be a script.
func argumentAddresses(c *corev1.Container) (all []address) {
	var line string
	for _, argument := range slices.Concat(c.Command, c.Args) {
		line += notAddresses.ReplaceAllString(argument, "$1") + " "
	}
	words := strings.FieldsFunc(line, func(r rune) bool { return strings.ContainsRune(" \t\n\"';", r) })

	for i, word := range words {
		switch flag, value, joined := strings.Cut(word, "="); {
		case strings.HasPrefix(word, "-") && joined:
			all = append(all, parseAddresses(flag, value)...)
		case i > 0 && strings.HasPrefix(words[i-1], "--") && !strings.Contains(words[i-1], "="):
			all = append(all, parseAddresses(words[i-1], word)...)
		case strings.Contains(word, "://"):
			all = append(all, parseAddresses("URL", word)...)
		}
	}

	for _, command := range dialingCommands {
		for _, match := range command.FindAllStringSubmatch(line, -1) {
			all = append(all, parseAddresses("HOST", strings.TrimSuffix(match[1]+":"+match[2], ":"))...)
		}
	}

	for i := range all {
		all[i].source = "an argument of container " + c.Name
		all[i].inDoubt = true // a script may never get to that line
	}

	return all
}
