package moment

import (
	"errors"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
)

func parseInBerlin(t *testing.T, text, now string) (time.Time, error) {
	t.Helper()

	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	parsedNow, err := time.Parse(time.RFC3339, now)
	if err != nil {
		t.Fatal(err)
	}

	return parseIn(text, parsedNow, berlin)
}

func TestParse(t *testing.T) {
	const afternoon = "2026-12-29T14:30:00+01:00"

	for _, test := range []struct{ text, now, want string }{
		{"20m", afternoon, "2026-12-29T13:10:00Z"},
		{"1h30m", afternoon, "2026-12-29T12:00:00Z"},
		{"1.5h", afternoon, "2026-12-29T12:00:00Z"},
		{"2d", afternoon, "2026-12-27T13:30:00Z"},
		{"1d45s", afternoon, "2026-12-28T13:29:15Z"},
		{"14:05", afternoon, "2026-12-29T13:05:00Z"},
		{"9:05", afternoon, "2026-12-29T08:05:00Z"},
		{"14:05:30", afternoon, "2026-12-29T13:05:30Z"},
		{"14:30", afternoon, "2026-12-29T13:30:00Z"},
		{"14:31", afternoon, "2026-12-28T13:31:00Z"},
		{"13:05Z", afternoon, "2026-12-29T13:05:00Z"},
		{"14:05 UTC", afternoon, "2026-12-28T14:05:00Z"},
		{"08:05-05:00", afternoon, "2026-12-29T13:05:00Z"},
		{"18:35+0530", afternoon, "2026-12-29T13:05:00Z"},
		{"01:00+12", afternoon, "2026-12-29T13:00:00Z"},
		{"2026-12-29 14:05", afternoon, "2026-12-29T13:05:00Z"},
		{"2026-07-01T14:05", afternoon, "2026-07-01T12:05:00Z"},
		{"2026-12-30 14:05", afternoon, "2026-12-30T13:05:00Z"},
		{"2026-12-29T14:05:30.25+02:00", afternoon, "2026-12-29T12:05:30.25Z"},
		{"2min", afternoon, "2026-12-29T13:28:00Z"},
		{"1w", afternoon, "2026-12-22T13:30:00Z"},
		{"1H AGO", afternoon, "2026-12-29T12:30:00Z"},
		{"2026-12-29 14:05:30,25", afternoon, "2026-12-29T13:05:30.25Z"},
		{"1h ago", afternoon, "2026-12-29T12:30:00Z"},
		{"1h 30m", afternoon, "2026-12-29T12:00:00Z"},
		{"1 day 2 hours 30 minutes ago", afternoon, "2026-12-28T11:00:00Z"},
		{"3:15am", afternoon, "2026-12-29T02:15:00Z"},
		{"11:30 AM", afternoon, "2026-12-29T10:30:00Z"},
		{"12am", afternoon, "2026-12-28T23:00:00Z"},
		{"3pm", afternoon, "2026-12-28T14:00:00Z"},
		{"2026-12-29", afternoon, "2026-12-28T23:00:00Z"},
		{"yesterday", afternoon, "2026-12-27T23:00:00Z"},
		{"yesterday 9:00", afternoon, "2026-12-28T08:00:00Z"},
		{"~Dec 08 14:05", afternoon, "2026-12-08T13:05:00Z"},
		{"about 14:05:10", afternoon, "2026-12-29T13:05:10Z"},
		{"Tue, 29 Dec 2026 14:05:30 +0200", afternoon, "2026-12-29T12:05:30Z"},
		{"Tue, 29 Dec 2026 12:05:30 GMT", afternoon, "2026-12-29T12:05:30Z"},
		{"Tue Dec  8 14:05:30 UTC 2026", afternoon, "2026-12-08T14:05:30Z"},
		{"Tue Dec  8 14:05:30 2026", afternoon, "2026-12-08T13:05:30Z"},
		{"2026-12-29 08:05:30 -0500 EST", afternoon, "2026-12-29T13:05:30Z"},
		{"2026-12-29 14:05:30 CET", afternoon, "2026-12-29T13:05:30Z"},
		{"2026-10-25 02:30:00 CEST", afternoon, "2026-10-25T00:30:00Z"},
		{"1y2d", afternoon, "2025-12-27T13:30:00Z"},
		{"Dec 31 14:05", afternoon, "2025-12-31T13:05:00Z"},
		{"23:00", "2026-03-29T12:00:00+02:00", "2026-03-28T22:00:00Z"},
		{"02:30", "2026-03-29T01:00:00+01:00", "2026-03-28T01:30:00Z"},
		{"02:30+02:00", "2026-10-25T12:00:00+01:00", "2026-10-25T00:30:00Z"},
	} {
		got, err := parseInBerlin(t, test.text, test.now)
		if err != nil || got.UTC().Format(time.RFC3339Nano) != test.want {
			t.Errorf("%q at %s = %v, %v; want %s", test.text, test.now, got.UTC(), err, test.want)
		}
	}
}

func TestParseRejectsOtherText(t *testing.T) {
	for _, text := range []string{
		"", "now", "4711", "-20m", "20", "20ms", "24:00", "14:60", "14:5", "2026-02-30 10:00",
		"14:05+99:00", "999999999d", "backup.db", "ago", "3M", "1h shop", "14:05 shop", "14:05 CST", "13pm", "12/11/2026", "14:05 2026",
	} {
		if got, err := parseInBerlin(t, text, "2026-12-29T14:30:00+01:00"); !errors.Is(err, ErrSyntax) {
			t.Errorf("%q = %v, %v; want a syntax error", text, got, err)
		}
	}
}

func TestParseDoesNotGuessAcrossDaylightSaving(t *testing.T) {
	for _, test := range []struct{ text, now, want string }{
		{"02:30", "2026-03-29T12:00:00+02:00", "2026-03-29 02:30:00 does not exist"},
		{"02:30", "2026-10-25T12:00:00+01:00", "add +02:00 or +01:00"},
		{"02:30", "2026-10-25T02:10:00+01:00", "2026-10-25 02:30:00 occurs twice"},
	} {
		_, err := parseInBerlin(t, test.text, test.now)
		if err == nil || errors.Is(err, ErrSyntax) || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%q at %s: %v; want %q", test.text, test.now, err, test.want)
		}
	}
}

func TestFormatAddsTheDateOfAnotherDay(t *testing.T) {
	now := time.Date(2026, 12, 29, 14, 30, 0, 0, time.Local)

	if got := Format(now.Add(-time.Hour), now); got != "13:30:00" {
		t.Errorf("an hour ago = %q", got)
	}
	if got := Format(now.Add(-day), now); got != "2026-12-28 14:30:00" {
		t.Errorf("yesterday = %q", got)
	}
}
