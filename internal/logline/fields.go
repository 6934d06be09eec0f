package logline

import "strings"

// Field returns the field with a key, ignoring case. If there is none, "tier" also names "customer.tier".
func (r *Record) Field(key string) (Field, bool) {
	if i := one(r.All, []string{key}); i >= 0 {
		return r.All[i], true
	}

	for _, field := range r.All {
		if dot := len(field.Key) - len(key) - 1; dot >= 0 && field.Key[dot] == '.' && strings.EqualFold(field.Key[dot+1:], key) {
			return field, true
		}
	}

	return Field{}, false
}

// FieldInText finds key=value among the words of a line that has no structure.
func FieldInText(line, key string) (Field, bool) {
	for word := range strings.FieldsSeq(line) {
		if name, value, ok := strings.Cut(word, "="); ok && strings.EqualFold(strings.TrimLeft(name, "([{"), key) {
			return Field{key, strings.Trim(value, `"',;)]}`)}, true
		}
	}

	return Field{}, false
}
