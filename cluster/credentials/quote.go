package credentials

import (
	"regexp"
	"slices"
	"strings"

	"fathom/internal/safe"
)

var (
	// hasWord leaves out brackets, rules and colour codes.
	hasWord = regexp.MustCompile(`\pL{2}`)
	// statesFailure leaves out indented lines, which belong to a stack trace or to the usage.
	statesFailure = regexp.MustCompile(`(?i)^(?:\S.*)?(?:error|fail|fatal|panic|exception|expired|denied|invalid|unable|cannot|could not|timed out)`)
)

// quote returns the line that says why the plugin failed, to be appended to an error. That is the last one that states a
// failure, because progress comes before it, and advice or a stack trace after it.
func (s *said) quote() string {
	lines := s.linesWithWords()
	for i, line := range slices.Backward(lines) {
		if !statesFailure.MatchString(line) {
			continue
		}

		line = strings.TrimSpace(line)
		if strings.HasSuffix(line, ":") && i+1 < len(lines) {
			line += " " + strings.TrimSpace(lines[i+1])
		}
		return quoted(line)
	}
	return s.quoteLast()
}

// quoteLast is like quote for a plugin that is still running, or that has stated no failure.
func (s *said) quoteLast() string {
	lines := s.linesWithWords()
	if len(lines) == 0 {
		return ""
	}
	return quoted(strings.TrimSpace(lines[len(lines)-1]))
}

func (s *said) linesWithWords() []string {
	return slices.DeleteFunc(strings.Split(s.masked(), "\n"), func(line string) bool { return !hasWord.MatchString(line) })
}

func quoted(line string) string {
	return "; stderr: " + safe.String(line[:min(len(line), maxQuote)]).String()
}
