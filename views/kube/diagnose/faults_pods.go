package diagnose

import (
	"regexp"
	"strings"

	"fathom/analysis/diagnosis"
	"fathom/watchers/feed"
)

// generated is a character of the names that the API server and the controllers generate.
const generated = `[bcdfghjklmnpqrstvwxz2456789]`

// podSuffixes are what follows a workload's name in those of its pods, by its kind.
var podSuffixes = map[string]*regexp.Regexp{
	"Deployment":  regexp.MustCompile(`^-` + generated + `{6,10}-` + generated + `{5}$`),
	"ReplicaSet":  regexp.MustCompile(`^-` + generated + `{5}$`),
	"DaemonSet":   regexp.MustCompile(`^-` + generated + `{5}$`),
	"Job":         regexp.MustCompile(`^(-\d+)?-` + generated + `{5}$`),
	"CronJob":     regexp.MustCompile(`^-\d{8}-` + generated + `{5}$`),
	"StatefulSet": regexp.MustCompile(`^-\d+$`),
}

// isNameOfItsPod goes by the name, because an alert's pod may be healthy again, or already replaced.
func isNameOfItsPod(r feed.Row, text string) bool {
	entry := r.(*diagnosis.Entry)
	suffix, ok := strings.CutPrefix(strings.TrimPrefix(text, entry.Namespace+"/"), entry.Name)
	pattern := podSuffixes[entry.Of.Kind]

	return ok && pattern != nil && pattern.MatchString(suffix)
}
