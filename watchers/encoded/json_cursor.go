package encoded

import (
	"bytes"
	"unicode/utf8"
)

// jsonCursor finds where values end without validating them, as a cut of protobuf does. Most of an object is skipped.
type jsonCursor struct{ rest []byte }

// peek returns the next byte that is not white space, or 0.
func (c *jsonCursor) peek() byte {
	for ; len(c.rest) > 0; c.rest = c.rest[1:] {
		if c.rest[0] > ' ' {
			return c.rest[0]
		}
	}

	return 0
}

func (c *jsonCursor) take(punctuation byte) bool {
	if c.peek() != punctuation {
		return false
	}

	c.rest = c.rest[1:]
	return true
}

// takeValue returns nothing if the text ends before the value does.
func (c *jsonCursor) takeValue() []byte {
	length := 0

	switch c.peek() {
	case '"':
		length = stringLength(c.rest)
	case '{', '[':
		length = bracketedLength(c.rest)
	default:
		length = max(0, bytes.IndexAny(c.rest, ",]} \t\r\n"))
	}

	value := c.rest[:length]
	c.rest = c.rest[length:]
	return value
}

func stringLength(text []byte) int {
	for end := 1; ; end++ {
		quote := bytes.IndexByte(text[end:], '"')
		if quote < 0 {
			return 0
		}
		end += quote

		backslashes := 0
		for text[end-1-backslashes] == '\\' {
			backslashes++
		}
		if backslashes%2 == 0 {
			return end + 1
		}
	}
}

func bracketedLength(text []byte) int {
	depth := 0

	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			length := stringLength(text[i:])
			if length == 0 {
				return 0
			}
			i += length - 1
		case '{', '[':
			depth++
		case '}', ']':
			if depth--; depth == 0 {
				return i + 1
			}
		}
	}

	return 0
}

// eachBetween reads an object or an array with a function that takes one member.
func (c *jsonCursor) eachBetween(opening, closing byte, member func() error) error {
	if !c.take(opening) {
		return errUnusual
	}

	for first := true; !c.take(closing); first = false {
		if !first && !c.take(',') {
			return errUnusual
		}
		if err := member(); err != nil {
			return err
		}
	}

	return nil
}

// eachField reads an object with a function that takes one field's value.
func (c *jsonCursor) eachField(value func(name []byte) error) error {
	return c.eachBetween('{', '}', func() error {
		name, ok := plainString(c.takeValue())
		if !ok || !c.take(':') {
			return errUnusual
		}

		return value(name)
	})
}

// plainString returns the content of a value that is a string without escapes.
func plainString(value []byte) ([]byte, bool) {
	if len(value) == 0 || value[0] != '"' {
		return nil, false
	}

	content := value[1 : len(value)-1]
	return content, bytes.IndexByte(content, '\\') < 0 && utf8.Valid(content)
}
