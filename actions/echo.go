package actions

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"fathom/cluster"
	"fathom/internal/mask"
)

var (
	// echoed is an object that the API server repeats in an error, with everything that is secret in it.
	echoed = regexp.MustCompile(`(?:Invalid value: )?"(?:\{|map\[)(?:[^"\\]|\\.)*"?(?:: )?`)
	// mistyped is what it says about a value of the wrong type.
	mistyped = regexp.MustCompile(`json: cannot unmarshal (\w+) into Go struct field (?:[A-Z]\w*\.)?(\S+) of type (\S+)`)
)

// withoutEcho removes objects from an API server's error, and says what is wrong with a value as people would.
func withoutEcho(err error) error {
	var s *apierrors.StatusError
	if !errors.As(err, &s) {
		return err
	}
	plain := *s
	plain.ErrStatus.Message = quiet(s.ErrStatus.Message)
	if d := s.ErrStatus.Details; d != nil {
		details := *d
		details.Causes = slices.Clone(d.Causes)
		for i := range details.Causes {
			c := &details.Causes[i]
			switch {
			case c.Field == "patch": // the request, not a field of the object
				c.Field, c.Message = "", quiet(c.Message)
			case secretField(c.Field):
				c.Field, c.Message = "", quiet(c.Field+": "+c.Message)
			default:
				c.Message = quiet(c.Message)
			}
		}
		plain.ErrStatus.Details = &details
	}
	return &plain
}

// refusedValue is a value that the API server does not accept, after the name of its field.
var refusedValue = regexp.MustCompile(`([\w.\[\]/-]+): (?:Invalid|Unsupported|Duplicate) value: (?:"(?:[^"\\]|\\.)*"|[^\s:]+)(?:: )?`)

// invalid comes before a value that is refused.
const invalid = "Invalid value: "

// withoutObjects removes objects and lists that an API server repeats as JSON, without quotes around them.
func withoutObjects(s string) string {
	before, rest, ok := strings.Cut(s, invalid)
	if !ok {
		return s
	}
	if rest == "" || rest[0] != '{' && rest[0] != '[' {
		return before + invalid + withoutObjects(rest)
	}
	d := json.NewDecoder(strings.NewReader(rest))
	var repeated any
	if d.Decode(&repeated) != nil { // it was shortened
		return strings.TrimSuffix(before, ": ")
	}
	return before + withoutObjects(strings.TrimPrefix(rest[d.InputOffset():], ": "))
}

func secretField(name string) bool { return mask.SecretName(name[strings.LastIndexByte(name, '.')+1:]) }

func quiet(s string) string {
	short := refusedValue.ReplaceAllStringFunc(withoutObjects(echoed.ReplaceAllString(s, "")), func(value string) string {
		if field, _, _ := strings.Cut(value, ": "); secretField(field) {
			return field + " is invalid: "
		}
		return value
	})
	if m := mistyped.FindStringSubmatch(short); m != nil {
		return fmt.Sprintf("%s: got %s, expected %s", m[2], jsonWord(m[1]), goWord(m[3]))
	}
	return strings.TrimPrefix(short, ` "" is invalid: patch: `)
}

func jsonWord(kind string) string {
	return cmp.Or(map[string]string{"string": "a string", "number": "a number", "bool": "a boolean", "array": "a list", "object": "an object"}[kind], kind)
}

func goWord(kind string) string {
	switch {
	case strings.HasPrefix(kind, "int"), strings.HasPrefix(kind, "uint"):
		return "an integer"
	case strings.HasPrefix(kind, "[]"):
		return "a list"
	case kind == "string":
		return "a string"
	case kind == "bool":
		return "a boolean"
	}
	return "an object"
}

// Rejected returns the refusal of something that the API server did not accept in a dry run. If it did not answer, it
// returns err.
func Rejected(err error) error {
	api, ok := AnswerOf(err)
	if !ok {
		return err
	}
	r := &Refusal{Reason: "Rejected by the API server: " + cluster.Explain(err)}
	if d := api.Details; d != nil {
		for _, c := range d.Causes {
			r.Causes = append(r.Causes, strings.TrimPrefix(c.Field+": "+c.Message, ": "))
		}
	}
	if r.Causes == nil {
		r.Causes = strings.Split(api.Message, "\n")
	}
	return r
}
