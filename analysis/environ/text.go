package environ

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"fathom/internal/figure"
)

// ChangedMark begins the lines of what has changed since the container started.
const ChangedMark = "! "

// Text returns the masked variables under their sources. skipped says why Secrets were not read.
func (e Environment) Text(now time.Time, skipped string) string {
	lines := e.header(now, skipped)

	bySource := map[*Source][]string{}
	for _, v := range e.Variables {
		bySource[v.Source] = append(bySource[v.Source], v.line())
	}

	for _, s := range e.Sources {
		heading := s.String() + ":"
		remarks := slices.DeleteFunc([]string{e.remarkOn(s, skipped), s.overrideRemark()}, func(r string) bool { return r == "" })
		if len(remarks) > 0 {
			heading += "  # " + strings.Join(remarks, "; ")
		} else if len(bySource[s]) == 0 {
			continue
		}

		lines = append(append(lines, "", heading), bySource[s]...)
		for _, prefix := range s.prefixes {
			lines = append(lines, "  "+prefix+"*  # a variable for each key")
		}
	}

	return strings.Join(lines, "\n") + "\n"
}

func (e Environment) header(now time.Time, skipped string) []string {
	lines := []string{fmt.Sprintf("# Container %s is not running. It would start with these values.", e.Container)}
	if !e.Started.IsZero() {
		lines[0] = fmt.Sprintf("# Container %s started %s ago.", e.Container, figure.Age(now.Sub(e.Started)))
	}
	if len(e.Others) > 0 {
		lines = append(lines, "# Other containers: "+strings.Join(e.Others, ", "))
	}
	lines = append(lines, "# Not shown: variables of the image and the runtime, such as PATH.")

	if slices.ContainsFunc(e.Sources, func(s *Source) bool { return s.State == Skipped }) {
		lines = append(lines, "# Secrets are "+skipped+".")
	}
	if slices.ContainsFunc(e.Variables, func(v Variable) bool { return v.Changed }) {
		lines = append(lines, ChangedMark+"Source changed since the start: the container may have another value.")
	}
	return lines
}

func (e Environment) remarkOn(s *Source, skipped string) string {
	hasStarted := !e.Started.IsZero()

	switch {
	case s.State == Skipped:
		return skipped
	case s.State == Unreadable:
		return "unknown: " + s.Why
	case s.State == Absent && !s.Required:
		return "optional, not found"
	case s.State == Absent && hasStarted:
		return "deleted since the container started"
	case s.State == Absent:
		return "not found: the container cannot start"
	case hasStarted && s.Created.After(e.Started):
		return "created after the container started"
	case hasStarted && s.HidesChanges():
		return "changes are unknown: no managedFields"
	}
	return ""
}

func (s *Source) overrideRemark() string {
	if len(s.overriders) == 0 {
		return ""
	}
	return "unless " + strings.Join(s.overriders, " or ") + " sets the same names"
}

func (v Variable) line() string {
	mark, value := "  ", v.Masked
	if v.Changed {
		mark = ChangedMark
	}

	isAmbiguous := strings.TrimSpace(value) != value || strings.Contains(value, "  #") || strings.HasPrefix(value, `"`)
	if isAmbiguous || strings.ContainsFunc(value, unicode.IsControl) {
		value = strconv.Quote(value)
	}

	remarks := v.Notes
	if v.Origin != "" {
		remarks = append([]string{v.Origin}, remarks...)
	}
	if len(remarks) == 0 {
		return mark + v.Name + "=" + value
	}
	return mark + v.Name + "=" + value + "  # " + strings.Join(remarks, "; ")
}
