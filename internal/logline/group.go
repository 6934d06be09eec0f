package logline

import (
	"regexp"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"
)

const (
	maxRecordLines = 2000 // the JVM prints at most 1,024 frames of one exception
	maxRecordBytes = 1 << 20

	// recordPause ends a record: its lines are written at once, though a throttled container may be suspended between two.
	recordPause = time.Second
)

// Grouper divides one container's log into records: a line with its continuations, such as a stack trace. It decides on each
// line as it arrives, so none is held back. The zero Grouper is at the beginning of a log.
type Grouper struct {
	first        string
	lines, bytes int
	last         time.Time
	state        traceState
}

// traceState is how far a record has come in a stack trace.
type traceState uint8

const (
	noTrace     traceState = iota
	inMessage              // of an exception, which may have several lines
	inFrames               // or after them
	inTraceback            // Python's, which ends with its exception
	inChain                // Python has announced a further traceback
)

// opener is the kind of line with which a stack trace begins.
type opener uint8

const (
	noOpener opener = iota
	crash           // written by a runtime, never by a logger
	qualifiedException
	shortException
	traceback
)

var (
	exceptionName = regexp.MustCompile(`^[\w.$]*(Exception|Error|Throwable)(\$\w+)?( \[\w+\]| \(\w+\))?(: |:?$)`)
	goFunction    = regexp.MustCompile(`^[\w./%-]+\.[\w.()*\[\]-]+(\(.*\))?$`)

	// Node.js quotes the source of an uncaught error below its location.
	sourceLocation = regexp.MustCompile(`^(node:|file://|/\S+\.[cm]?[jt]s|\[eval\]|\[stdin\])\S*:\d+$`)
	// java.util.logging writes the time and the method above the level and the message.
	javaHeading = regexp.MustCompile(`^\w{3} \d\d, \d{4} \d+:\d\d:\d\d.[AP]M [\w.$]+( \S+)?$`)
)

// Continues reports whether a line belongs to the record of the line before it. at is zero if it is unknown.
func (g *Grouper) Continues(at time.Time, line string) bool {
	if strings.IndexByte(line, 0x1b) >= 0 {
		line = ansi.Strip(line)
	}

	opens := openerOf(line)
	hasRoom := g.lines > 0 && g.lines < maxRecordLines && g.bytes < maxRecordBytes
	continues := hasRoom && g.takes(line, opens) && (at.IsZero() || g.last.IsZero() || at.Sub(g.last) < recordPause)

	if !continues {
		*g = Grouper{first: line}
	} else if g.lines == 1 && isJavaHeading(g.first) {
		g.first = line
	}

	g.lines++
	g.bytes += len(line)
	g.last = at
	g.advance(line, opens)

	return continues
}

func (g *Grouper) takes(line string, opens opener) bool {
	switch {
	case hasPaddedLevel(line):
		return false
	case isIndented(line), hasPrefix(line, "}", "]", "Caused by: "):
		return true
	case g.lines == 1 && isJavaHeading(g.first), g.lines < 3 && isSourceLocation(g.first):
		return true
	case opens == crash:
		return false
	case g.state == inTraceback:
		return opens != noOpener || !beginsEntry(line)
	case opens != noOpener:
		return g.takesTrace(opens)
	case strings.HasPrefix(line, "goroutine ") && strings.HasSuffix(line, "]:"), isGoFunction(line) && g.isAlarming():
		return true
	case g.state == noTrace:
		return false
	case announcesTraceback(line), hasPrefix(line, "created by ", "panic(", "[signal ", "exit status ", "Node.js v", "--- End of ", "..."):
		return true
	default:
		// A logger that marks its entries leaves only the rest of a message unmarked.
		return !beginsEntry(line) && (g.state == inMessage || beginsEntry(g.first))
	}
}

// takesTrace decides between a logged exception, and an uncaught one that happens to follow a line.
func (g *Grouper) takesTrace(opens opener) bool {
	switch {
	case g.state == inChain, g.lines == 1 && opens == traceback && strings.HasPrefix(g.first, "Exception in thread "):
		return true
	case g.state != noTrace, strings.HasPrefix(g.first, "{"): // a JSON logger puts the trace into a field
		return false
	}

	// Below a harmless line, level>=error would hide the trace.
	level := levelOfRecord(g.first)
	return level == Unknown || level >= Warn && openerOf(g.first) == noOpener
}

func (g *Grouper) isAlarming() bool { return g.state != noTrace || levelOfRecord(g.first) >= Warn }

func (g *Grouper) advance(line string, opens opener) {
	switch {
	case opens == traceback:
		g.state = inTraceback
	case g.state == inTraceback:
		if !isIndented(line) {
			g.state = inFrames
		}
	case announcesTraceback(line):
		g.state = inChain
	case opens == crash && !isSourceLocation(line), opens == qualifiedException, strings.HasPrefix(line, "Caused by: "):
		g.state = inMessage
	case g.lines > 1 && hasPrefix(strings.TrimLeft(line, " \t"), "at ", "goroutine "):
		g.state = inFrames
	case g.lines > 1 && opens == shortException:
		g.state = inMessage
	}
}

func openerOf(line string) opener {
	switch {
	case line == "" || line[0] == '{' || line[0] == ' ' || '0' <= line[0] && line[0] <= '9':
		return noOpener
	case strings.HasPrefix(line, "Traceback (most recent call last)"):
		return traceback
	case hasPrefix(line, "Exception in thread ", "panic: ", "fatal error: ", "SIGSEGV: ", "SIGABRT: ", "SIGBUS: ", "SIGILL: ", "Unhandled exception. "), isSourceLocation(line):
		return crash
	}

	// This runs for every line, so the expression only sees likely ones.
	word, _, _ := strings.Cut(line, " ")
	likely := strings.Contains(word, "Error") || strings.Contains(word, "Exception") || strings.Contains(word, "Throwable")

	switch {
	case !likely || !exceptionName.MatchString(line):
		return noOpener
	case strings.Contains(word, "."):
		return qualifiedException
	default:
		return shortException
	}
}

// isIndented takes no single space, with which loggers align "INFO" to "ERROR".
func isIndented(line string) bool {
	return line == "" || line == " " || hasPrefix(line, "\t", "  ", " at ", " ---> ")
}

// hasPaddedLevel reports whether a line's indentation only aligns its level to "CRITICAL".
func hasPaddedLevel(line string) bool {
	const width = len("CRITICAL")
	return len(line) > width && line[0] == ' ' && strings.IndexByte(" :", line[width]) >= 0 && capitals(strings.TrimLeft(line[:width], " ")) != Unknown
}

func isGoFunction(line string) bool {
	likely := strings.HasSuffix(line, ")") || line[0] != '{' && !strings.Contains(line, " ")
	return likely && goFunction.MatchString(line)
}

func isJavaHeading(line string) bool {
	return len(line) > len("Jan 02,") && line[len("Jan 02")] == ',' && javaHeading.MatchString(line)
}

func isSourceLocation(line string) bool {
	return hasPrefix(line, "/", "node:", "file:", "[eval]", "[stdin]") && sourceLocation.MatchString(line)
}

func announcesTraceback(line string) bool {
	return hasPrefix(line, "During handling of the above exception", "The above exception was the direct cause")
}

// entryStart is a date, a time or a client's address, or JSON.
var entryStart = regexp.MustCompile(`^(\[?\d+[-/:.]\w+[-/:.]\d|\[?\w{3} +\d+,? \d|\{")`)

func beginsEntry(line string) bool {
	// The expression is slow, and most lines have neither of its beginnings.
	mayBeDateOrJSON := len(line) > 1 && strings.IndexByte("0123456789[{", line[0]) >= 0
	mayBeMonth := len(line) > 3 && line[3] == ' '
	mayBegin := mayBeDateOrJSON || mayBeMonth

	if mayBegin && entryStart.MatchString(line) {
		return true
	}
	return levelOfRecord(line) != Unknown
}

func hasPrefix(line string, prefixes ...string) bool {
	for _, prefix := range prefixes {
		if line != "" && line[0] == prefix[0] && strings.HasPrefix(line, prefix) {
			return true
		}
	}

	return false
}

// LevelOfLines returns the level of a record, whose lines have no colours. A stack trace that names none is an error.
func LevelOfLines(lines []string) Level {
	if len(lines) > 1 && isJavaHeading(lines[0]) {
		lines = lines[1:]
	}
	if level := levelOfRecord(lines[0]); level != Unknown {
		return level
	}

	for _, line := range lines {
		if openerOf(line) != noOpener || hasPrefix(line, "\tat ", "    at ", "goroutine ") && len(lines) > 1 {
			return Error
		}
	}

	return Unknown
}
