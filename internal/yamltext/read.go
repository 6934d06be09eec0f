package yamltext

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"
)

// Document is a YAML document or a JSON value in a text.
type Document struct {
	Line int // where its value begins
	JSON []byte
}

// Error is a mistake in a text.
type Error struct {
	Line   int
	Reason string
}

func (e *Error) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Reason) }

// Documents reads a text as kubectl reads a file, and leaves out empty documents. An error is an *[Error], and comes last.
//
// It takes the steps of apimachinery's YAMLOrJSONDecoder one by one, because that knows no lines and has no limits.
func Documents(text []byte) iter.Seq2[Document, error] {
	return func(yield func(Document, error) bool) {
		text, err := asUTF8(text)
		if err != nil {
			yield(Document{}, &Error{1, err.Error()})
			return
		}
		r := reader{text: text, line: 1, isJSON: utilyaml.IsJSONBuffer(text)}
		for r.at < len(text) {
			d, err := r.next()
			if err != nil {
				yield(Document{}, err)
				return
			}
			if d.JSON != nil && string(d.JSON) != "null" && !yield(d, nil) {
				return
			}
		}
	}
}

func asUTF8(text []byte) ([]byte, error) {
	if utf8.Valid(text) && !bytes.HasPrefix(text, []byte("\ufeff")) {
		return text, nil
	}

	text, _, err := transform.Bytes(unicode.BOMOverride(unicode.UTF8.NewDecoder()), text)
	return text, err
}

type reader struct {
	text     []byte
	at, line int // of the next document
	isJSON   bool
	found    int // values of JSON so far
	aliased  int // bytes that aliases have added so far
}

// skip moves on by n bytes, and returns the line at which it was.
func (r *reader) skip(n int) (line int) {
	line = r.line
	r.line += bytes.Count(r.text[r.at:r.at+n], []byte("\n"))
	r.at += n
	return line
}

func (r *reader) next() (Document, error) {
	if !r.isJSON {
		return r.nextYAML()
	}
	rest := bytes.TrimLeft(r.text[r.at:], " \t\r\n")
	if r.skip(len(r.text) - r.at - len(rest)); len(rest) == 0 {
		return Document{}, nil
	}
	var value json.RawMessage
	err := json.NewDecoder(bytes.NewReader(rest)).Decode(&value)
	if err == nil {
		r.found++
		line := r.skip(len(value))
		return Document{line, value}, checkValues(value, line)
	}
	mistake := &Error{r.line, "incomplete JSON document"}
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		mistake = &Error{r.line + bytes.Count(rest[:max(syntax.Offset-1, 0)], []byte("\n")), "invalid JSON: " + syntax.Error()}
	}
	if r.found > 1 {
		return Document{}, mistake
	}
	r.isJSON = false // YAML can begin with a brace, too
	d, err := r.nextYAML()
	if err != nil && beginsAsJSON.Match(rest) {
		return d, mistake
	}
	return d, err
}

var beginsAsJSON = regexp.MustCompile(`^\{\s*"`)

var separator = []byte("---")

// cutDocument returns the first document of a text, with LF at the end of each line, and how many bytes it has read.
func cutDocument(text []byte) (doc []byte, read int, err error) {
	isOnlyDocument := !bytes.HasPrefix(text, separator) && !bytes.Contains(text, []byte("\n---"))
	if isOnlyDocument && bytes.HasSuffix(text, []byte("\n")) && !bytes.ContainsRune(text, '\r') {
		return text, len(text), nil // the reader would only copy it, line by line
	}

	rest := bytes.NewReader(text)
	buffered := bufio.NewReaderSize(rest, 256)
	doc, err = utilyaml.NewYAMLReader(buffered).Read()

	return doc, len(text) - rest.Len() - buffered.Buffered(), err
}

func (r *reader) nextYAML() (Document, error) {
	doc, read, err := cutDocument(r.text[r.at:])
	line := r.skip(read)
	switch {
	case errors.Is(err, io.EOF):
		return Document{}, nil
	case err != nil:
		if r.text[r.at-1] == '\n' {
			r.line--
		}
		return Document{}, &Error{r.line, "only a comment may follow --- on the same line"}
	}
	if err := checkValues(doc, line); err != nil {
		return Document{}, err
	}
	if data, ok := convertOrdinary(doc); ok {
		return Document{line + linesBeforeValue(doc), data}, nil
	}
	begins, err := r.check(doc, line)
	if err != nil {
		return Document{}, err
	}
	data, err := yaml.YAMLToJSON(doc)
	if err != nil {
		return Document{}, explain(err, doc, line, begins)
	}
	return Document{begins, data}, nil
}

var (
	withLine = regexp.MustCompile(`^line (\d+): (.*)`)
	// fromZero are the errors for which the parser counts lines from 0.
	fromZero = regexp.MustCompile(`^did not find expected (key|node content|'-' indicator|',' or|<document start>)`)
	template = regexp.MustCompile(`(?m)(^|[:-] )\s*\{\{`)
)

// explain returns an error of the parser with its line in the text. doc is at first, and its value at begins.
func explain(err error, doc []byte, first, begins int) *Error {
	e := &Error{begins, strings.TrimPrefix(err.Error(), "yaml: ")}
	lineOf := func(offset int) int { return first + bytes.Count(doc[:offset], []byte("\n")) }
	if m := withLine.FindStringSubmatch(e.Reason); m != nil {
		n, _ := strconv.Atoi(m[1])
		if e.Line, e.Reason = first+n-1, m[2]; fromZero.MatchString(e.Reason) {
			e.Line++
		}
		e.Line = min(e.Line, lineOf(len(doc)-1))
	}
	badKey := strings.Contains(e.Reason, "map key") // the error repeats the value, which may be a secret
	at := template.FindIndex(doc)
	switch line := lineAt(doc, e.Line-first); {
	case at != nil && (badKey || template.Match(line)):
		return &Error{lineOf(at[1]), "found {{ }} template syntax: render the template first, or put the value in quotes"}
	case badKey:
		e.Reason = "a key in this document is empty or not a string"
	case bytes.HasPrefix(bytes.TrimLeft(line, " "), []byte("\t")):
		e.Reason = "this line is indented with a tab: YAML requires spaces"
	case strings.HasPrefix(e.Reason, "json: unsupported value"):
		e.Reason = ".inf and .nan are not supported: put the value in quotes"
	case strings.HasPrefix(e.Reason, "unknown anchor"):
		e.Reason = "unknown YAML anchor: if a value begins with a literal *, put the value in quotes"
	case strings.HasPrefix(e.Reason, "exceeded max depth"):
		e.Reason = "the document is nested more than 10,000 levels deep"
	default:
		e.Reason = "invalid YAML: " + e.Reason
	}
	return e
}

// lineAt returns the line of a text that follows n others.
func lineAt(text []byte, n int) []byte {
	for line := range bytes.Lines(text) {
		if n--; n < 0 {
			return line
		}
	}
	return nil
}
