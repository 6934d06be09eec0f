package dump

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"regexp"
)

// kubectl cluster-info dump writes each log between two marker lines, also in the midst of its JSON or YAML.
const logStart = "==== START logs for container "

var (
	logHeader = regexp.MustCompile(`^` + logStart + `(\S+) of pod ([^/\s]+)/(\S+) ====\r?\n`)
	// logFailure is what kubectl writes instead of a log that it did not get.
	logFailure = regexp.MustCompile(`^(Create log request|Request log) error: `)
)

// withoutLogs reads a text, and diverts the logs in it to the dump.
type withoutLogs struct {
	loader  *loader
	text    *bufio.Reader
	midLine bool
	err     error
}

// Read repeats its first error.
func (r *withoutLogs) Read(p []byte) (n int, _ error) {
	if r.err == nil {
		n, r.err = r.read(p)
	}

	return n, r.err
}

func (r *withoutLogs) read(p []byte) (int, error) {
	for !r.midLine {
		const longestHeader = 512
		head, _ := r.text.Peek(longestHeader) // the next read repeats an error

		header := logHeader.FindSubmatch(head)
		if header == nil {
			break
		}
		if err := r.divert(len(header[0]), LogName{Container: string(header[1]), Namespace: string(header[2]), Pod: string(header[3])}); err != nil {
			return 0, err
		}
	}

	if _, err := r.text.Peek(1); err != nil || len(p) == 0 {
		return 0, err
	}

	chunk, _ := r.text.Peek(min(len(p), r.text.Buffered()))
	if end := bytes.Index(chunk, []byte("\n=")); end >= 0 {
		chunk = chunk[:end+1]
	}

	r.midLine = chunk[len(chunk)-1] != '\n'
	return r.text.Discard(copy(p, chunk))
}

func (r *withoutLogs) divert(headerSize int, name LogName) error {
	if err := r.loader.countFile(name.Pod); err != nil {
		return err
	}
	if _, err := r.text.Discard(headerSize); err != nil {
		return err
	}

	head, _ := r.text.Peek(64)
	failed := logFailure.Match(head)
	end := "==== END logs for container " + name.Container + " of pod " + name.Namespace + "/" + name.Pod + " ===="

	log, err := r.loader.attach(func(w io.Writer) error { return copyUntil(w, r.text, []byte(end)) })
	if err == nil && !failed {
		r.loader.logs[name] = log
	}

	return err
}

// copyUntil copies up to a marker, and skips the rest of its line. A log need not end with a newline.
func copyUntil(w io.Writer, r *bufio.Reader, marker []byte) error {
	for {
		if _, err := r.Peek(len(marker)); errors.Is(err, io.EOF) {
			return errTruncated
		} else if err != nil {
			return err
		}

		chunk, _ := r.Peek(r.Buffered())
		before, _, found := bytes.Cut(chunk, marker)
		if !found {
			before = chunk[:len(chunk)-len(marker)+1]
		}

		if _, err := w.Write(before); err != nil {
			return err
		}
		_, _ = r.Discard(len(before)) // these bytes are buffered

		if found {
			_, _ = r.Discard(len(marker))
			_, _ = r.ReadSlice('\n') // the next read repeats an error
			return nil
		}
	}
}
