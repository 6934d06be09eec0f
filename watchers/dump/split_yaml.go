package dump

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"

	"github.com/tidwall/gjson"

	"fathom/internal/mask"
	"fathom/internal/yamltext"
)

// A YAML parser needs some forty times a document's size in memory, and kubectl writes a whole list as one document. So
// the items are cut out by their indentation, and parsed one by one.

// yamlDocument is the document that is being cut.
type yamlDocument struct {
	begins int    // its first line
	margin []byte // the indentation of the whole document
	err    error  // why its rest is skipped
	fields []byte // all but the items

	isList   bool
	inItems  bool
	indent   int // of the items' dashes; -1 before the first
	item     []byte
	itemLine int
}

var (
	documentBreak = regexp.MustCompile(`^(---|\.\.\.)\s*(#.*)?$`)
	itemsField    = regexp.MustCompile(`^items:\s*(\[\]|null)?\s*(#.*)?$`)
	continuation  = regexp.MustCompile(`^( +\S|- |["',}\]]|(data|kind|metadata|spec|status):)`)
)

// splitYAML reads one document.
func (s *splitter) splitYAML(ctx context.Context, text *textReader) error {
	first, _ := text.peekLine() // skipToDocument has seen it
	content := bytes.TrimLeft(first, " \t")

	doc := &yamlDocument{begins: text.line, isList: beginsItem(content), inItems: beginsItem(content), indent: -1}
	doc.margin = bytes.Clone(first[:len(first)-len(content)])

	var line []byte
	for more := true; more; more = !doc.endsBefore(text) {
		number := text.line
		line = text.readLine(line, s.options.limits.objectSize+1)

		if err := s.takeLine(ctx, doc, line, number); err != nil {
			return err
		}
		if max(len(line), len(doc.fields)+len(doc.item)) > s.options.limits.objectSize {
			return s.tooLarge()
		}
	}

	if _, err := text.peekLine(); err != nil && err != io.EOF {
		return err
	}
	return s.noteSyntaxError(s.endDocument(ctx, doc))
}

// endsBefore reports whether the next line is no longer a part of the document.
func (doc *yamlDocument) endsBefore(text *textReader) bool {
	line, err := text.peekLine()
	line, hasMargin := bytes.CutPrefix(line, doc.margin)

	switch {
	case err != nil:
		return true
	case len(line) == 0, line[0] == ' ', kubectlNotice.Match(line):
		return false
	case documentBreak.Match(line), isFrame(line):
		return true
	case bytes.HasPrefix(line, firstField): // the outputs of several commands, appended without "---"
		return !hasMargin || bytes.HasPrefix(doc.fields, firstField)
	case beginsAsJSON.Match(line):
		return !doc.isFlow()
	default:
		return !yamlLine.Match(line) && !doc.continuesAfterProse(text.peek())
	}
}

var firstField = []byte("apiVersion:")

func (doc *yamlDocument) isFlow() bool { return bytes.HasPrefix(doc.fields, []byte("{")) }

// continuesAfterProse recognises damage, such as a line that a terminal has wrapped. To end the document there would
// silently cut an object short.
func (doc *yamlDocument) continuesAfterProse(head []byte) bool {
	for line := range bytes.Lines(head) {
		if line = bytes.TrimPrefix(line, doc.margin); yamlLine.Match(line) || isFrame(line) {
			return continuation.Match(line)
		}
	}

	return len(head) == lookahead
}

func beginsItem(text []byte) bool { return bytes.HasPrefix(text, []byte("- ")) || string(text) == "-" }

func (s *splitter) takeLine(ctx context.Context, doc *yamlDocument, line []byte, number int) (err error) {
	line, hasMargin := bytes.CutPrefix(line, doc.margin)
	text := bytes.TrimLeft(line, " ")
	indent := len(line) - len(text)

	switch {
	case doc.err != nil, indent == 0 && kubectlNotice.Match(line):
		return nil
	case !hasMargin && isBlank(text):
		line = nil
	case !hasMargin:
		doc.err = syntaxError(fmt.Sprintf("line %d is indented less than line %d: the document's beginning may be missing", number, doc.begins))
		return nil
	}

	switch {
	case doc.inItems && beginsItem(text) && (doc.indent < 0 || indent == doc.indent):
		err = s.endItem(ctx, doc)
		doc.indent = indent
		doc.itemLine = number
		doc.item = appendLine(doc.item, line)
		doc.item[indent] = ' '
	case doc.inItems && (isBlank(text) || indent > 0):
		doc.item = appendLine(doc.item, line)
	case indent == 0 && itemsField.Match(line):
		doc.isList = true
		doc.inItems = true
	default:
		doc.inItems = false
		doc.fields = appendLine(doc.fields, line)
	}

	return err
}

func appendLine(text, line []byte) []byte { return append(append(text, line...), '\n') }

func (s *splitter) endItem(ctx context.Context, doc *yamlDocument) error {
	text := doc.item
	doc.item = doc.item[:0]

	if len(text) == 0 {
		return nil
	}
	return s.emit(ctx, text, max(doc.itemLine, doc.begins))
}

func (s *splitter) endDocument(ctx context.Context, doc *yamlDocument) error {
	switch {
	case doc.err != nil:
		return doc.err
	case doc.isFlow(): // KYAML has no indentation to go by
		whole, err := yamlToJSON(doc.fields, doc.begins)
		if err != nil {
			return err
		}
		return s.splitJSON(ctx, &textReader{buffer: bufio.NewReader(bytes.NewReader(whole))})
	case !doc.isList:
		return s.endObject(ctx, doc.fields, doc.begins)
	}

	header, err := yamlToJSON(doc.fields, doc.begins)
	if err != nil {
		return err
	}

	// kubectl writes the kind after the items. Without it, the last item may lack its end too.
	if gjson.GetBytes(header, "apiVersion").Exists() && !gjson.GetBytes(header, "kind").Exists() {
		return errTruncated
	}
	if err := s.endItem(ctx, doc); err != nil {
		return err
	}

	return s.endList(header)
}

// yamlToJSON converts one document that begins at a line of its file. The result is nil if it is empty.
func yamlToJSON(text []byte, line int) ([]byte, error) {
	// troubleshoot.sh writes its marker without quotes, where YAML takes it for an alias.
	marker, standIn := []byte(mask.Hidden), []byte("fathom0hidden0value")
	redacted := bytes.Contains(text, marker)
	if redacted {
		text = bytes.ReplaceAll(text, marker, standIn)
	}

	for doc, err := range yamltext.Documents(text) {
		if mistake, ok := errors.AsType[*yamltext.Error](err); ok {
			return nil, syntaxError(fmt.Sprintf("line %d: %s", line+mistake.Line-1, mistake.Reason))
		}
		if redacted {
			return bytes.ReplaceAll(doc.JSON, standIn, marker), nil
		}
		return doc.JSON, nil
	}

	return nil, nil
}
