package outage

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"fathom/watchers/host"
)

// matching returns the last line that matches, with the groups.
func matching(log host.Log, pattern *regexp.Regexp) (*host.Line, []string) {
	for i := range slices.Backward(log) {
		if m := pattern.FindStringSubmatch(unescape(log[i].Text)); m != nil {
			return &log[i], m
		}
	}
	return nil, nil
}

var (
	deadly     = regexp.MustCompile(`^(F\d{4} |Error: |panic: |fatal error: )|"command failed"|"level":"(fatal|panic)"`)
	failed     = regexp.MustCompile(`^[EW]\d{4} |"level":"(error|warn)"`)
	structured = regexp.MustCompile(`^"([^"]*)" err="((?:[^"\\]|\\.)*)".*`)
	klog       = regexp.MustCompile(`^[IWEF]\d{4} [^\]]*\] `)
)

func gaveUp(log host.Log) bool {
	line, _ := matching(log, deadly)
	return line != nil
}

// lastError returns the line with which a program gave up or, without one, its last complaint. It may be nil.
func lastError(log host.Log) *host.Line {
	fatal, _ := matching(log, deadly)
	other, _ := matching(log, failed)
	return cmp.Or(fatal, other)
}

// gist returns what a line of klog or of etcd says, without its time and its source.
func gist(line string) string {
	var etcd struct{ Msg, Error string }
	if json.Unmarshal([]byte(line), &etcd) == nil {
		return shortened(etcd.Msg + prefixed(": ", etcd.Error))
	}
	line = klog.ReplaceAllString(line, "")
	for _, before := range []string{`"command failed" err="`, `desc = "transport: `, "Err: ", "failing closed "} {
		if _, rest, ok := strings.Cut(line, before); ok {
			line = strings.TrimSuffix(rest, `"`)
			break
		}
	}
	line = structured.ReplaceAllString(line, "$1: $2")
	return shortened(unescape(strings.TrimPrefix(line, "Error: ")))
}

// quote returns a line as evidence, or "" for none.
func quote(component string, line *host.Line) string {
	if line == nil || line.Text == "" {
		return ""
	}
	return "log of " + component + ": " + gist(line.Text)
}

var unescape = strings.NewReplacer(`\\\"`, `"`, `\"`, `"`, `\n`, " ").Replace

func shortened(text string) string {
	const most = 300
	if runes := []rune(text); len(runes) > most {
		return string(runes[:most]) + "…"
	}
	return text
}

func sentence(text string) string { return strings.TrimRight(text, ". ") + "." }

// prefixed returns a text behind another, or "" if it is empty.
func prefixed(before, text string) string {
	if text == "" {
		return ""
	}
	return before + text
}
