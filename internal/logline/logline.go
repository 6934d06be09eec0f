// Package logline reads structured log lines: JSON, logfmt, and the format of klog, which Kubernetes itself uses.
package logline

import (
	"encoding/json"
	"slices"
	"strings"
)

// Field is a field of a line. The key of a nested field has dots: "customer.tier".
type Field struct{ Key, Value string }

// Record is a line that was understood. Its texts are as untrusted as the line.
type Record struct {
	Level   Level
	Message string
	Fields  []Field // all but time, level and message, in the order of the line
	All     []Field // all of them
}

// maxFields limits how many fields of a line are read.
const maxFields = 500

var (
	messageKeys = []string{"msg", "message", "event", "log", "@message", "@m"}
	timeKeys    = []string{"ts", "time", "timestamp", "@timestamp", "@t", "t", "t.$date", "datetime", "date"}
)

// Parse reads a line. ok is false if it has no structure. It may have neither a message nor a level.
func Parse(line string) (r Record, ok bool) {
	ok = r.Parse(line)
	return r, ok
}

// Parse is like the function Parse, but uses the memory of the previous line again.
func (r *Record) Parse(line string) (ok bool) {
	*r = Record{Fields: r.Fields[:0], All: r.All[:0]}
	line = strings.TrimSpace(line)
	switch {
	case line == "":
		return false
	case line[0] == '{':
		p := parser{s: line, fields: r.All}
		ok = p.object("", 0) && strings.TrimSpace(p.s[p.i:]) == ""
		if r.All = p.fields; !ok {
			return false
		}
	case klog(line):
		*r = parseKlog(line)
		return true
	default:
		if r.All, ok = logfmt(line); !ok || len(r.All) < 2 {
			return false
		}
	}
	var level int
	r.Level, level = levelIn(r.All)
	message, at := one(r.All, messageKeys), one(r.All, timeKeys)
	if message >= 0 {
		r.Message = r.All[message].Value
	} else if level < 0 && (line[0] != '{' || len(r.All) == 0) { // any text may begin with "a=1 b=2"
		return false
	}
	r.Fields = slices.Grow(r.Fields, len(r.All))
	for i, f := range r.All {
		if i != message && i != level && i != at {
			r.Fields = append(r.Fields, f)
		}
	}
	return true
}

// one returns the index of the first field with one of the keys, in the order of the keys, or -1.
func one(fields []Field, keys []string) int {
	for _, k := range keys {
		for i := range fields {
			if len(fields[i].Key) == len(k) && strings.EqualFold(fields[i].Key, k) {
				return i
			}
		}
	}
	return -1
}

// parser reads a JSON object. Values are parts of the line, unless they contain escapes.
type parser struct {
	s      string
	i      int
	fields []Field
}

func (p *parser) blank() {
	for p.i < len(p.s) && strings.IndexByte(" \t\r\n", p.s[p.i]) >= 0 {
		p.i++
	}
}

// is skips a character, if it is the next one.
func (p *parser) is(c byte) bool {
	p.blank()
	if p.i < len(p.s) && p.s[p.i] == c {
		p.i++
		return true
	}
	return false
}

// object reads an object whose fields get a prefix. Objects that are nested too deeply are values.
func (p *parser) object(prefix string, depth int) bool {
	const deepest = 5
	if !p.is('{') {
		return false
	}
	if p.is('}') {
		return true
	}
	for {
		p.blank()
		key, ok := p.text()
		if !ok || !p.is(':') || len(p.fields) == maxFields {
			return false
		}
		p.blank()
		key = prefix + key
		switch {
		case p.i == len(p.s):
			return false
		case p.s[p.i] == '{' && depth < deepest:
			if !p.object(key+".", depth+1) {
				return false
			}
		default:
			value, ok := p.value()
			if !ok {
				return false
			}
			p.fields = append(p.fields, Field{key, value})
		}
		if p.is(',') {
			continue
		}
		return p.is('}')
	}
}

// text reads a string.
func (p *parser) text() (string, bool) {
	if p.i >= len(p.s) || p.s[p.i] != '"' {
		return "", false
	}
	for i, escaped := p.i+1, false; i < len(p.s); i++ {
		switch p.s[i] {
		case '\\':
			escaped = true
			i++
		case '"':
			raw := p.s[p.i : i+1]
			p.i = i + 1
			if !escaped {
				return raw[1 : len(raw)-1], true
			}
			var s string
			err := json.Unmarshal([]byte(raw), &s)
			return s, err == nil
		}
	}
	return "", false
}

// value reads a value. Arrays stay as they are written.
func (p *parser) value() (string, bool) {
	if p.s[p.i] == '"' {
		return p.text()
	}
	from, depth := p.i, 0
	for p.i < len(p.s) {
		switch p.s[p.i] {
		case '"':
			if _, ok := p.text(); !ok {
				return "", false
			}
			continue
		case '[', '{':
			depth++
		case ']', '}', ',':
			if depth == 0 {
				v := strings.TrimSpace(p.s[from:p.i])
				return v, v != ""
			}
			if p.s[p.i] != ',' {
				depth--
			}
		}
		p.i++
	}
	return "", false
}

// logfmt reads pairs of key=value, with which the line has to begin. Words without a key belong to the value before them, because not every
// logger quotes.
func logfmt(s string) (out []Field, ok bool) {
	words := 0
	for s = strings.TrimSpace(s); s != ""; s = strings.TrimLeft(s, " \t") {
		at := strings.IndexAny(s, "= \t\"")
		if n := len(out); n > 0 && (at < 0 || s[at] != '=') {
			if words++; words > 50 {
				return out, false
			}
			word, rest, _ := strings.Cut(s, " ")
			out[n-1].Value, s = out[n-1].Value+" "+word, rest
			continue
		}
		if at <= 0 || s[at] != '=' || len(out) == maxFields {
			return out, false
		}
		if out == nil { // one allocation, with room for the source of a klog line
			out = make([]Field, 0, min(strings.Count(s, "=")+1, maxFields))
		}
		key := s[:at]
		s = s[at+1:]
		if strings.HasPrefix(s, `"`) {
			p := parser{s: s}
			value, ok := p.text()
			if !ok {
				return out, false
			}
			out, s = append(out, Field{key, value}), s[p.i:]
			continue
		}
		end := strings.IndexAny(s, " \t")
		if end < 0 {
			end = len(s)
		}
		out, s = append(out, Field{key, s[:end]}), s[end:]
	}
	return out, len(out) > 0
}

// klog reports whether a line begins as klog's do: a letter for the level, month and day, and a time.
func klog(s string) bool {
	return len(s) > 22 && strings.IndexByte("IWEF", s[0]) >= 0 && s[5] == ' ' && s[8] == ':' && s[11] == ':' && s[14] == '.' &&
		strings.Trim(s[1:5], "0123456789") == "" && strings.Contains(s, "] ")
}

var klogLevels = map[byte]Level{'I': Info, 'W': Warn, 'E': Error, 'F': Fatal}

func parseKlog(s string) Record {
	r := Record{Level: klogLevels[s[0]]}
	head, message, _ := strings.Cut(s, "] ")
	r.Message = message
	if p := (&parser{s: message}); strings.HasPrefix(message, `"`) { // structured: "message" key="value"
		if text, ok := p.text(); ok {
			if fields, ok := logfmt(message[p.i:]); ok || strings.TrimSpace(message[p.i:]) == "" {
				r.Message, r.Fields = text, fields
			}
		}
	}
	head = strings.TrimSpace(head)
	r.Fields = append(r.Fields, Field{"source", head[strings.LastIndexAny(head, " \t")+1:]})
	r.All = append([]Field{{"level", r.Level.String()}, {"message", r.Message}}, r.Fields...)
	return r
}
