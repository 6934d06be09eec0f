// Package componentlog reads the log lines of etcd, the Kubernetes components and the container runtime, for the error with which
// one exits or keeps failing. It is the same whether the log comes from the node or from the API server.
package componentlog

import (
	"cmp"
	"encoding/json"
	"regexp"
	"strings"

	"fathom/internal/mask"
)

// Level is how severe a line is.
type Level int

// The levels.
const (
	Unstructured Level = iota // written past the logger, as most last words are
	Info
	Warning
	Error
	Fatal
)

var levelNames = map[string]Level{
	"W": Warning, "warn": Warning, "warning": Warning,
	"E": Error, "error": Error,
	"F": Fatal, "fatal": Fatal, "panic": Fatal,
}

// Entry is a parsed line of klog, logrus, CoreDNS or a JSON logger.
type Entry struct {
	Level   Level
	Message string
	Err     string
}

const quotedValue = `"((?:[^"\\]|\\.)*)"`

var (
	klogHeader    = regexp.MustCompile(`^([IWEF])\d{4} [^\]]*\] `)
	logrusHeader  = regexp.MustCompile(`^time="[^"]*" level=(\w+) msg=`)
	bracketHeader = regexp.MustCompile(`^\[([DIWEF])(?:EBUG|NFO|ARNING|RROR|ATAL)\] `)
	quotedMessage = regexp.MustCompile(`^` + quotedValue)
	errorField    = regexp.MustCompile(` (?:err|error)=(?:` + quotedValue + `|< (.*?)(?: >|$))`)
	lastWords     = regexp.MustCompile(`^(?:[Ee]rror|panic|fatal error|containerd|flag provided but not defined): |^invalid (boolean )?value "`)
)

// Parse reads a line.
func Parse(text string) Entry {
	var fields struct{ Level, Msg, Error, Err string }
	if strings.HasPrefix(text, "{") && json.Unmarshal([]byte(text), &fields) == nil {
		if fields.Err != "" { // Kubernetes' JSON format has no level
			fields.Level = "error"
		}
		return newEntry(fields.Level, fields.Msg, cmp.Or(fields.Error, fields.Err))
	}

	header := klogHeader.FindStringSubmatch(text)
	if header == nil {
		header = logrusHeader.FindStringSubmatch(text)
	}
	if header == nil {
		header = bracketHeader.FindStringSubmatch(text)
	}
	switch {
	case header == nil && lastWords.MatchString(text):
		return Entry{Level: Fatal, Message: strings.TrimPrefix(strings.TrimPrefix(text, "Error: "), "containerd: ")}
	case header == nil && strings.HasPrefix(text, `{"level":"info"`): // cut short
		return Entry{Level: Info, Message: text}
	case header == nil:
		return Entry{Message: text}
	}

	text = text[len(header[0]):]
	message := quotedMessage.FindStringSubmatch(text)
	if message == nil {
		return newEntry(header[1], text, "")
	}
	if err := errorField.FindStringSubmatch(text); err != nil {
		return newEntry(header[1], message[1], cmp.Or(err[1:]...))
	}
	return newEntry(header[1], message[1], "")
}

func newEntry(level, message, err string) Entry {
	e := Entry{Level: cmp.Or(levelNames[level], Info), Message: message, Err: err}
	if message == "command failed" || LostLease.MatchString(message) {
		e.Level = Fatal
	}
	return e
}

// boilerplate is what loggers and gRPC put around an error.
var boilerplate = regexp.MustCompile(`^(command failed|Unhandled Error|Error syncing pod, skipping): |rpc error: code = \w+ desc = |` +
	`^.*failing closed |failed to create (containerd|shim) task: |OCI runtime create failed: `)

// generatedID differs from one attempt to the next, and would make the same error look new.
var generatedID = regexp.MustCompile(`[0-9a-f]{32,}`)

// ErrorText returns all that a line says, without its time and source. It is masked, so it is safe to cut.
func ErrorText(line string) string {
	e := Parse(line)
	text := e.Message
	if e.Err != "" {
		text += ": " + e.Err
	}

	text = unescape(text)
	if _, dial, ok := strings.Cut(text, `desc = "transport: `); ok && strings.Contains(text, DialFailed) {
		text = strings.TrimSuffix(dial, `"`)
	}
	if x := BadValue.FindStringSubmatch(text); x != nil && x[1] != "" && mask.SecretName(x[2]) { // the name follows the value
		text = strings.ReplaceAll(text, `"`+x[1]+`"`, `"<masked>"`)
	}
	return generatedID.ReplaceAllString(mask.Text(boilerplate.ReplaceAllString(text, "")), "…")
}

// DialFailed is how gRPC logs a connection that has failed.
const DialFailed = "addrConn.createTransport failed"

var (
	// LostLease matches the last words of a leader that could not renew its Lease.
	LostLease = regexp.MustCompile(`(?i)leaderelection lost`)
	// BadValue matches the error about a flag's value, with the value, the flag and the rest.
	BadValue = regexp.MustCompile(`invalid (?:argument|value|boolean value) "(.*)" for (?:flag -|"--|-)([\w-]+)(?:" flag)?(.*)`)
)

// IsOfElection reports whether client-go's leader election has written a line.
func IsOfElection(line string) bool { return strings.Contains(line, "leaderelection.go") }

var (
	escapedQuote = regexp.MustCompile(`\\+"`)
	escapedSpace = regexp.MustCompile(`(\\+[nt])+`)
)

func unescape(text string) string {
	return escapedSpace.ReplaceAllString(escapedQuote.ReplaceAllString(text, `"`), " ")
}
