package mask

import (
	"encoding/json"
	"slices"
	"strings"
)

// IsChecksum reports whether a field is an annotation such as checksum/config, in an object or in one of its templates.
// Charts set these so that pods restart when their configuration changes. An object works without them.
func IsChecksum(path []string) bool {
	n := len(path)
	if n < 3 || path[n-3] != "metadata" || path[n-2] != "annotations" {
		return false
	}

	words := wordsOf(path[n-1], nil)
	if slices.Contains(words, "checksum") {
		return true
	}

	// A program may check logins against "password-hash".
	ofCredential := slices.ContainsFunc(words, func(word string) bool { return word != "secret" && secretWords[word] })
	return !ofCredential && len(words) > 0 && checksumWords[words[len(words)-1]]
}

// checksumWords end the names of checksums, without their digits.
var checksumWords = oneOf("hash confighash digest md sha sum")

// DropChecksums removes the checksum annotations that are masked, and returns their paths in order. It also removes them
// from copies such as kubectl's last-applied configuration.
func DropChecksums(object map[string]any) (paths [][]string) {
	var visit func(fields map[string]any, parent []string)
	visit = func(fields map[string]any, parent []string) {
		for name, value := range fields {
			path := append(slices.Clip(parent), name)

			switch value := value.(type) {
			case map[string]any:
				visit(value, path)
			case string:
				if AllMasked(value) && IsChecksum(path) {
					delete(fields, name)
					paths = append(paths, path)
				} else if slices.Contains(copies, name) {
					fields[name] = copyWithoutChecksums(value)
				}
			}
		}
	}

	visit(object, nil)
	slices.SortFunc(paths, slices.Compare)

	return paths
}

func copyWithoutChecksums(text string) string {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()

	var object map[string]any
	if decoder.Decode(&object) != nil || len(DropChecksums(object)) == 0 {
		return text
	}

	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false) // other masks must stay recognisable
	_ = encoder.Encode(object)   // it came from JSON

	return out.String()
}
