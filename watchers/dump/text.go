package dump

import (
	"bufio"
	"bytes"
	"io"
	"regexp"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// People save kubectl's output from terminals, tickets and chats, so documents come with other text around them.
const (
	// notice is what kubectl writes to stderr, which 2>&1 puts anywhere in its output.
	notice = `(Warning: |Error from server|error: |No resources found|[IWE]\d{4} \d\d:)`
	// frame is a code fence, or a shell prompt with or without its command.
	frame = "(```|~~~|" + `[$%❯➜] |PS .*>|\[?[\w.-]+@[\w.-]+[: ].*[$#%]|(\S.*[$#%>] ?)?(kubectl|oc) .*(get|dump)\b)`
)

var (
	kubectlNotice = regexp.MustCompile(`^` + notice)
	terminalFrame = regexp.MustCompile(`^` + frame)
	controlCodes  = regexp.MustCompile(`^(\x1b\[[\d;?]*[a-zA-Z]\r?|\x1b\][^\a\n]*\a|\x{feff})+`)

	beginsAsJSON = regexp.MustCompile(`^\s*(\{\s*(["}]|$)|\[\s*([\[\]{"]|$))`)
	beginsAsDump = regexp.MustCompile(`^(\s*(` + notice + `|` + frame + `).*\n)*(\s*(---\s+)?(\{\s*"|- )?(apiVersion|kind)"?:|` + logStart + `)`)

	// yamlLine is what a document can have at its left margin.
	yamlLine = regexp.MustCompile(`^([\s#{}\],"']|(-|---|[\w./-]+ *:)(\s|$)|null$|$)`)
	// caption looks like a key, as in "Output:". The fields of an object begin in lower case, except in a few CRDs.
	caption          = regexp.MustCompile(`^[A-Z]\w*:`)
	capitalizedField = regexp.MustCompile(`^(Spec|Status):$`)
)

// lookahead is how much of a text decides what comes next.
const lookahead = 4 << 10

// textReader reads a file's documents, and knows its position for messages. Its source must repeat an error.
type textReader struct {
	buffer *bufio.Reader
	line   int // counts from 1
	offset int64
}

func (t *textReader) peek() []byte {
	head, _ := t.buffer.Peek(lookahead) // the next read repeats an error
	return head
}

// peekLine returns the beginning of the next line, or io.EOF.
func (t *textReader) peekLine() ([]byte, error) {
	head, err := t.buffer.Peek(lookahead)
	if len(head) == 0 {
		return nil, err
	}

	line, _, _ := bytes.Cut(head, []byte("\n"))
	return bytes.TrimRight(line, "\r"), nil
}

// skip moves past bytes that are buffered.
func (t *textReader) skip(n int) {
	skipped, _ := t.buffer.Peek(n)
	t.line += bytes.Count(skipped, []byte("\n"))
	t.offset += int64(n)
	_, _ = t.buffer.Discard(n)
}

// readLine returns the next line without its end, in the memory of reused. It keeps little more than limit bytes.
func (t *textReader) readLine(reused []byte, limit int) []byte {
	line := reused[:0]
	t.line++

	for {
		part, err := t.buffer.ReadSlice('\n') // the next read repeats an error
		t.offset += int64(len(part))

		if len(line) < limit {
			line = append(line, part...)
		}
		if err != bufio.ErrBufferFull {
			return bytes.TrimRight(line, "\r\n")
		}
	}
}

func (t *textReader) skipLine() { t.readLine(nil, 0) }

// skipToDocument returns io.EOF if no document follows. It reports whether it has skipped text that it does not know.
func (t *textReader) skipToDocument(search *objectSearch) (skippedProse bool, _ error) {
	for {
		t.skip(len(controlCodes.Find(t.peek())))

		line, err := t.peekLine()
		if err != nil {
			return skippedProse, err
		}

		switch text := bytes.TrimSpace(line); {
		case len(text) > 0 && beginsAsJSON.Match(line):
			return skippedProse, nil
		case isBlank(text), documentBreak.Match(text), kubectlNotice.Match(text), isFrame(text):
		case !yamlLine.Match(line), caption.Match(line) && !capitalizedField.Match(line):
			skippedProse = true
		default:
			return skippedProse, nil
		}

		t.skipLine()
		search.noteSkippedLine()
	}
}

func isBlank(trimmed []byte) bool { return len(trimmed) == 0 || trimmed[0] == '#' }

func isFrame(line []byte) bool {
	return !yamlLine.Match(line) && terminalFrame.Match(line[len(controlCodes.Find(line)):])
}

// asUTF8 decodes what PowerShell's redirection writes.
func asUTF8(r *bufio.Reader) io.Reader {
	if first, _ := r.Peek(1); len(first) == 0 || first[0] < 0xef {
		return r
	}

	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}

func endsLinesWithCR(head []byte) bool {
	return !bytes.Contains(head, []byte("\n")) && bytes.Count(head, []byte("\r")) > 1
}

// crToLF reads a text whose lines end with CR alone.
type crToLF struct{ io.Reader }

func (r crToLF) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	for i, c := range p[:n] {
		if c == '\r' {
			p[i] = '\n'
		}
	}

	return n, err
}
