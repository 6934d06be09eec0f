package logs

import (
	"cmp"
	"regexp"
	"strings"
)

var spacedCondition = regexp.MustCompile(`([\w.]+)(?: +([<>]=?|[=!]=) *|([<>]=?|[=!]=) +)(\S+)`)

// filterAdvice continues the sentence that nothing matches, if the filter is a text that was probably meant as something else.
func (p *logsPane) filterAdvice() string {
	expr := p.Expr.String()
	if spacedCondition.MatchString(expr) {
		return "; a condition has no spaces: " + spacedCondition.ReplaceAllString(expr, "$1$2$3$4")
	}

	if kind, name, _ := strings.Cut(expr, "/"); name != "" && p.env.Resource != nil {
		if _, _, known := p.env.Resource(kind); known {
			return "; for the logs of that object, use logs " + kind + "/" + cmp.Or(p.opts.Namespace, "NAMESPACE") + "/" + name
		}
	}

	return ""
}
