package logs

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fathom/views"
	"fathom/watchers/feed"
)

func printed(t *testing.T, filter string, logs map[string]string, options PrintOptions) (out, said string) {
	synctest.Test(t, func(t *testing.T) {
		var written strings.Builder
		options.Warn = func(text string) { said += text + "\n" }

		if err := Print(t.Context(), paneOfLogs(t, filter, logs), options, &written); err != nil {
			said += err.Error()
		}
		out = written.String()
	})

	return out, said
}

func TestPrintFormats(t *testing.T) {
	logs := map[string]string{
		"app":   stamped(1, "ERROR password=hunter2hunter2", "\tat a.B(B.java:1)") + stamped(3, "INFO quiet"),
		"proxy": stamped(2, "\x1b[31mWARN\x1b[0m bell\a"),
	}
	const raw = "ERROR password=<masked, 14 bytes>\n\tat a.B(B.java:1)\nWARN bell␇\n"
	const jsonLines = `{"time":"1999-01-01T10:00:01Z","namespace":"shop","pod":"x","container":"app","level":"error",` +
		`"text":"ERROR password=\u003cmasked, 14 bytes\u003e\n\tat a.B(B.java:1)"}` + "\n"

	for _, test := range []struct {
		options PrintOptions
		want    string
	}{
		{PrintOptions{Format: RawFormat}, raw},
		{PrintOptions{Format: RawFormat, Follow: true}, raw},
		{PrintOptions{Format: JSONLinesFormat, Container: "app"}, jsonLines},
		{PrintOptions{Format: views.JSONFormat, Container: "app", Follow: true}, jsonLines},
		{PrintOptions{Format: views.TableFormat, Container: "proxy", Follow: true}, "1999-01-01T10:00:02Z  x  proxy  WARN bell␇\n"},
		{PrintOptions{Format: views.TableFormat, Columns: []string{"CONTAINER"}}, "CONTAINER\napp\napp\nproxy\n"},
	} {
		if got, said := printed(t, "level>=warn", logs, test.options); got != test.want {
			t.Errorf("%+v: %q, want %q; %s", test.options, got, test.want, said)
		}
	}
}

func TestPrintOmitsNoContainerSilently(t *testing.T) {
	const failed = "printing logs: output is incomplete: "

	for log, want := range map[string]string{
		waiting:   "not started, so there is no log: x/other\n",
		forbidden: failed + "forbidden: needs `get` on pods/log: x/other",
		hanging:   failed + "no response for 30s: x/other",

		"unable to retrieve container logs for 1": failed + "unable to retrieve container logs for 1: x/other",
	} {
		out, said := printed(t, "", map[string]string{"app": stamped(1, "one"), "other": log}, PrintOptions{Format: RawFormat})
		if out != "one\n" || said != want {
			t.Errorf("it prints %q and says %q, want %q", out, said, want)
		}
	}

	for _, follow := range []bool{false, true} {
		_, said := printed(t, "", map[string]string{"app": ""}, PrintOptions{Container: "ap", Follow: follow})
		if said != "printing logs: no container is named ap: use app" {
			t.Errorf("with follow=%v, it says %q", follow, said)
		}
	}
}

// slowReader takes a minute of the bubble's time for each write.
type slowReader struct{ lines int }

func (r *slowReader) Write(p []byte) (int, error) {
	time.Sleep(time.Minute)
	r.lines += strings.Count(string(p), "\n")

	return len(p), nil
}

func TestFollowWaitsForASlowReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reader slowReader
		p := paneOfLogs(t, "", map[string]string{"app": strings.Repeat(stamped(1, "n"), 3*logLines)})

		err := Print(t.Context(), p, PrintOptions{Format: RawFormat, Follow: true, Warn: func(string) {}}, &reader)
		if err != nil || reader.lines != 3*logLines {
			t.Errorf("%d lines: %v", reader.lines, err)
		}
	})
}

func TestKubeletErrorIsNoRecord(t *testing.T) {
	for _, failure := range []string{"failed to create fsnotify watcher: too many open files", "an error of a later kubelet"} {
		for _, follow := range []bool{false, true} {
			out, said := printed(t, "", map[string]string{"app": stamped(1, "listening") + failure}, PrintOptions{Format: RawFormat, Follow: follow})
			if out != "listening\n" || !strings.Contains(said, failure) {
				t.Errorf("with follow=%v, it prints %q and says %q", follow, out, said)
			}
		}
	}
}

func TestFollowFailsIfALogIsFailingAtItsEnd(t *testing.T) {
	now := time.Now()

	for state, fails := range map[feed.State]bool{
		{Phase: feed.Live, Since: now.Add(-time.Hour)}:  false,
		{Phase: feed.Stale, Since: now.Add(time.Hour)}:  false, // it is reconnecting
		{Phase: feed.Stale, Since: now.Add(-time.Hour)}: true,
		{Phase: feed.Denied, Since: now}:                true,
	} {
		if err := failureAtEnd(state); (err != nil) != fails {
			t.Errorf("%+v: got %v", state, err)
		}
	}
}
