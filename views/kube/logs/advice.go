package logs

import (
	"cmp"
	"regexp"
	"strings"

	"fathom/internal/logline"
)

var spacedCondition = regexp.MustCompile(`([\w.]+)(?: +([<>]=?|[=!]=) *|([<>]=?|[=!]=) +)(\S+)`)

// filterAdvice continues the sentence that nothing matches, if the filter was probably meant as something else.
func (p *logsPane) filterAdvice() string {
	expr := p.Expr.String()
	if spacedCondition.MatchString(expr) {
		return "; a condition has no spaces: " + spacedCondition.ReplaceAllString(expr, "$1$2$3$4")
	}

	for _, c := range p.lines.fields {
		if c.orders() && !c.numeric && c.level == logline.Unknown {
			return "; " + c.value + " is neither a number nor a level"
		}
	}

	if kind, name, _ := strings.Cut(expr, "/"); name != "" && p.env.Resource != nil {
		if _, _, known := p.env.Resource(kind); known {
			return "; for the logs of that object, use logs " + kind + "/" + cmp.Or(p.opts.Namespace, "NAMESPACE") + "/" + name
		}
	}

	return ""
}
