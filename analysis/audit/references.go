package audit

import (
	"regexp"
	"slices"
	"strings"

	"fathom/internal/mask"
)

// Masking hides whatever stands where a secret would. A finding needs more: that it is the secret itself.

const (
	anyVariable = "${NAME}"
	maxNesting  = 4
)

var (
	// Expressions of ERB, Go and Jinja templates, Ruby, Grafana and Python's configparser.
	templateExpression = regexp.MustCompile(`<%.*?%>|\{\{.*?\}\}|#\{[^}\n]*\}|\$__\w+\{[^}\n]*\}|%\(\w+\)s`)
	literalInTemplate  = regexp.MustCompile(`(?:^\W+?|\|\||\bor|\bdefault\(?|\bfetch\([^,)]*,)\s*["'][^"']`)
	commandOutput      = regexp.MustCompile("\\$\\([^()]*\\)|`[a-z]+ [^`\n]*`")

	// A read of an environment variable without a default. The group matches an assignment or a fallback after it.
	environmentLookup = regexp.MustCompile(`(?:(?:os\.)?environ(?:\.get)?|(?:os\.|System\.)?[gG]etenv|(?:\$_)?ENV(?:\.fetch)?|process\.env)` +
		`[\[(]["']\w+["'](?:, *(?:""|''|None|nil))?[\])]( *(?:=|\|\||\?|or ))?`)

	// Masking takes the scheme of an Authorization header for a part of the credential.
	authScheme = regexp.MustCompile(`^(?i:bearer|basic|token|api-?key|api-token|splunk) +`)

	// Masking hides all of a section such as "token:", also the fields that only say who issues one.
	issuerSetting = regexp.MustCompile(`(?m)^( +(?:realm|service|audience|scope): +)["']?(?:https?://[\w.:-]+)?[a-z_./-]*["']?$`)

	secretReference = regexp.MustCompile(`^(?:` + strings.Join([]string{
		`(?:\W*(?:\$\{[\w.]+\}|\$\{(?:env|file):[^}]*\}|\$[A-Z_]+|\$[a-z_.]+))+\W*`,
		`\$\{\w+\}["']?\s.*`, // masking takes the rest of the line along
		`(?:[A-Z]+_)+(?:SECRET|PASSWORD|TOKEN|KEY|HERE|PLACEHOLDER)|__[A-Z_]+__|@+[A-Z_]+@+|%+[A-Z_]+%+|<[A-Z_ -]+>`,
		`\$(?:[a-z][a-z0-9-]*:)?[a-z][a-zA-Z]+\d?(?:[.-][a-z][a-zA-Z]+\d?)+`, // Argo CD's $key and $secret:key
		`true|false|/(?:etc|var|run|mnt|opt)/[\w./-]+|(?:/[\w.-]+)+\.(?:key|pem|json|ya?ml)`,
		`(?:vault:|ref\+\w+://|(?:op|sm|berglas|file)://|arn:aws[\w-]*:(?:secretsmanager|ssm|kms):|projects/[\w-]+/secrets/)\S+`,
		`<path:[^<>\s]+>|[\w-]+@azurekeyvault`, // argocd-vault-plugin and akv2k8s
		`process\.env\.\w+;?`,
	}, "|") + `)$`)
)

// holdsLiteralSecret reports whether a value has a secret, rather than a reference, a template or a placeholder for one.
func holdsLiteralSecret(name, value string) bool {
	if !mask.SecretAt(name, []byte(value)) && !mask.Holds(value) {
		return false
	}

	text, commands := withoutExpressions(strings.ReplaceAll(value, "\r\n", "\n"))
	if mask.SecretAt(name, []byte(text)) && isLiteral(text) {
		return true
	}

	text = issuerSetting.ReplaceAllString(text, "${1}$"+anyVariable)
	return slices.ContainsFunc(append(commands, text), masksLiteral)
}

// withoutExpressions replaces what is computed at run time. It returns the commands, whose arguments may be secret.
func withoutExpressions(value string) (text string, commands []string) {
	text = templateExpression.ReplaceAllStringFunc(value, func(expression string) string {
		if literalInTemplate.MatchString(expression) {
			return expression
		}
		return anyVariable
	})

	text = environmentLookup.ReplaceAllStringFunc(text, func(lookup string) string {
		if environmentLookup.FindStringSubmatch(lookup)[1] != "" {
			return lookup
		}
		return anyVariable
	})

	for range maxNesting {
		text = commandOutput.ReplaceAllStringFunc(text, func(command string) string {
			commands = append(commands, strings.Trim(command, "$()`"))
			return anyVariable
		})
	}

	return text, commands
}

func masksLiteral(text string) bool {
	if !mask.Holds(text) {
		return false
	}

	var masked []string
	mask.Object(text, mask.Options{Tag: func(content string) string {
		masked = append(masked, content)
		return ""
	}})

	return len(masked) == 0 || slices.ContainsFunc(masked, isLiteral)
}

func isLiteral(masked string) bool {
	if strings.HasPrefix(masked, `["`) { // a list of one
		masked = strings.Trim(masked, "[]")
	}

	credential := authScheme.ReplaceAllString(strings.Trim(masked, "\"' \t\n"), "")
	return !secretReference.MatchString(credential)
}
