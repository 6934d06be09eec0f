package figure

import (
	"fmt"
	"strings"
)

func Plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return Count(n) + " " + what + "s"
}

// IsAre is like Plural, followed by the verb: "1 pod is", "3 pods are".
func IsAre(n int, what string) string {
	if n == 1 {
		return "1 " + what + " is"
	}
	return Plural(n, what) + " are"
}

// Some lists the first names, and says how many there are beyond them: "a, b and 3 more".
func Some(names []string, most int) string {
	if n := len(names) - most; n > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), n)
	}
	return strings.Join(names, ", ")
}
