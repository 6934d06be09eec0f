package outage

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"fathom/internal/kube/componentlog"
	"fathom/internal/mask"
	"fathom/watchers/host"
)

var stackFrame = regexp.MustCompile(`^\s|^$|^goroutine \d|^created by |^\[signal |^\S+\(.*\)$|^Flag --\S+ has been deprecated`)

// gist is the text of an error at a length for the screen.
func gist(line string) string { return shortened(componentlog.ErrorText(line)) }

// lastWhere returns the last line that passes a test, or nil.
func lastWhere(log host.Log, test func(text string) bool) *host.Line {
	for i := range slices.Backward(log) {
		if test(log[i].Text) {
			return &log[i]
		}
	}
	return nil
}

// fatalLine returns the line with which a process announced its exit, or nil.
func fatalLine(log host.Log) *host.Line {
	last := lastWhere(log, func(text string) bool { return componentlog.Parse(text).Level == componentlog.Fatal })
	if last != nil && strings.HasPrefix(last.Text, "panic: ") { // etcd logs the error, and panics with the message only
		return cmp.Or(log.Last(`"level":"panic"`), last)
	}
	return last
}

// exitLine returns why a process that exited by itself did so, or nil. An error that it survived does not count.
func exitLine(log host.Log) *host.Line {
	if fatal := fatalLine(log); fatal != nil || len(log) == 0 {
		return fatal
	}

	final := log.Since(log[len(log)-1].At.Add(-time.Second))
	return lastWhere(final, func(text string) bool {
		e := componentlog.Parse(text)
		isPlainMessage := e.Level == componentlog.Unstructured && !stackFrame.MatchString(text)
		return e.Level == componentlog.Error || warnsOfError(e) || isPlainMessage
	})
}

func warnsOfError(e componentlog.Entry) bool { return e.Level == componentlog.Warning && e.Err != "" }

// routine matches errors of a healthy server about its clients, and about requests that were called off.
var routine = regexp.MustCompile(`rejected connection|TLS handshake error|context canceled|operation was canceled|` +
	`Handler timeout|Nameserver limits|Unable to authenticate the request|Post-timeout activity`)

// repeatedError returns the last instance of the error that a running process logs most often, or nil. A process
// that is stuck retries, so a single error or a burst that has ended is not the reason.
func repeatedError(log host.Log, now time.Time) *host.Line {
	var best *host.Line
	var most int
	seen := map[string][]time.Time{}
	for i, line := range log {
		e := componentlog.Parse(line.Text)
		isError := e.Level >= componentlog.Error || warnsOfError(e)
		if !isError || routine.MatchString(line.Text) {
			continue
		}

		key := numbers.ReplaceAllString(e.Message+e.Err, "")
		seen[key] = append(seen[key], line.At)
		spread := line.At.Sub(seen[key][0])
		continues := spread >= time.Second/2 && now.Sub(line.At) < 2*spread+3*time.Second // retries back off
		if continues && len(seen[key]) >= most {
			best = &log[i]
			most = len(seen[key])
		}
	}
	return best
}

var numbers = regexp.MustCompile(`\d+`)

// quote returns a line as evidence, or "" for none.
func quote(component string, line *host.Line) string {
	if line == nil || line.Text == "" {
		return ""
	}
	return component + " log: " + gist(line.Text)
}

// shortened cuts the middle out of a long error, which starts with what failed and ends with why.
func shortened(text string) string {
	const head, tail = 120, 200
	runes := []rune(mask.Text(text))
	if len(runes) > head+tail {
		return string(runes[:head]) + " … " + string(runes[len(runes)-tail:])
	}
	return string(runes)
}

func sentence(text string) string { return strings.TrimRight(text, ". ") + "." }

// prefixed returns a text behind another, or "" if it is empty.
func prefixed(before, text string) string {
	if text == "" {
		return ""
	}
	return before + text
}
