package dump

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/tidwall/gjson"

	"fathom/internal/figure"
)

// syntaxError makes a document, or the rest of its file, unreadable. It never quotes the file, which may hold secrets.
type syntaxError string

func (e syntaxError) Error() string { return string(e) }

const errTruncated = syntaxError("the file is truncated")

// splitter cuts one file into items without holding a whole list in memory.
type splitter struct {
	*loader
	file   string
	place  place
	search *objectSearch
	open   *list // nil between documents
}

// splitFile returns only errors that end the whole dump.
func (s *splitter) splitFile(ctx context.Context, text *textReader) error {
	skippedProse, err := text.skipToDocument(s.search)

	switch {
	case err == io.EOF && skippedProse && hasObjectExtension(s.file):
		err = syntaxError("the file is neither JSON nor YAML")
	case err == io.EOF && s.place.role != someObjects:
		err = syntaxError("the file is empty")
	}

	for err == nil {
		split := s.splitYAML
		if beginsAsJSON.Match(text.peek()) {
			split = s.splitJSON
		}

		if err = split(ctx, text); err == nil {
			_, err = text.skipToDocument(s.search)
		}
	}

	if err == io.EOF {
		return nil
	}
	return s.noteSyntaxError(err)
}

// noteSyntaxError ends the current document with its mistake. It returns any other error.
func (s *splitter) noteSyntaxError(err error) error {
	if _, ok := errors.AsType[syntaxError](err); !ok {
		return err
	}

	s.fail(s.current(), err)
	return s.closeList()
}

func (s *splitter) current() *list {
	if s.open == nil {
		s.open = &list{file: s.file, place: s.place}
		s.lists = append(s.lists, s.open)
	}

	return s.open
}

func (s *splitter) emit(ctx context.Context, text []byte, line int) error {
	s.search.noteItem(text, line > 0)
	return s.enqueue(ctx, item{of: s.current(), text: text, line: line})
}

// endList takes the fields of a List other than its items, as JSON.
func (s *splitter) endList(fields []byte) error {
	header := gjson.ParseBytes(fields)

	ended := s.current()
	ended.isList = true
	ended.apiVersion = header.Get("apiVersion").Str
	ended.kind = header.Get("kind").Str
	ended.selfLink = header.Get("metadata.selfLink").Str

	token := header.Get("metadata.continue").Str
	ended.paged = token != "" && token != rancherNull

	return s.closeList()
}

func (s *splitter) closeList() error {
	s.open = nil
	if len(s.lists) > s.options.limits.objects {
		return exceeds(figure.Plural(s.options.limits.objects, "list"))
	}
	return nil
}

// endObject takes a document that is no list.
func (s *splitter) endObject(ctx context.Context, text []byte, line int) error {
	err := s.emit(ctx, text, line)
	s.open = nil

	return err
}

func (s *splitter) tooLarge() error {
	return syntaxError(fmt.Sprintf("an object exceeds the size limit of %s", figure.Bytes(int64(s.options.limits.objectSize))))
}

// itemKind returns "Pod" for a PodList, and "" for a List.
func (l *list) itemKind() string {
	if kind, ok := strings.CutSuffix(l.kind, "List"); ok {
		return kind
	}

	return ""
}
