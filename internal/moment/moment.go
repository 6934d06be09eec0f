// Package moment parses the times that users type, such as 14:05 or 20m.
package moment

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// ErrSyntax is wrapped by the error for text that is not a time at all, as opposed to an ambiguous or skipped one.
var ErrSyntax = errors.New("not a time")

const (
	day        = 24 * time.Hour
	zoneLayout = "Z07:00"
)

// clockPattern finds the time of day. The date precedes it, and the zone follows; date(1) puts the year last.
var clockPattern = regexp.MustCompile(
	`(?i)^(?:(.+?)(?:T|,? ))??(\d\d?:\d\d(?::\d\d(?:[.,]\d+)?)?(?: ?[ap]m)?|\d\d? ?[ap]m)(.*?)( \d{4})?$`)

var (
	agoSuffix    = regexp.MustCompile(`(?i) ago$`)
	clockLayouts = []string{"15:04", time.TimeOnly, "3pm", "3:04pm", "3:04:05pm"}
	dateLayouts  = []string{time.DateOnly, "2006/01/02", "Mon, 2 Jan 2006", "Mon Jan 2 2006", "2 Jan 2006", "Jan 2 2006", "Jan 2, 2006"}
)

// MaxWords is the most words that a time has, as in "1 day 2 hours 30 minutes ago".
const MaxWords = 7

// Parse returns the time that text names:
//
//	20m, 1h30m, 2 days ago             that long before now; see [ParseDuration]
//	14:05, 14:05:30, 2:05pm            today, or yesterday if that is later than now
//	2026-12-29, Dec 29, yesterday      the start of that day
//	2026-12-29 14:05                   any date with a time, also with a T as in RFC 3339
//	14:05Z, 14:05+02:00, 14:05 CET     in that zone; a name must be UTC, GMT or the local zone's
//	Tue, 29 Dec 2026 14:05:30 +0100    as in kubectl describe
//
// A time without a zone is local. If a daylight saving change skips or repeats it, Parse returns an error.
// A time with a date may be later than now; the caller decides whether that is allowed.
func Parse(text string, now time.Time) (time.Time, error) {
	return parseIn(text, now, time.Local)
}

func parseIn(text string, now time.Time, local *time.Location) (time.Time, error) {
	text = strings.Join(strings.Fields(text), " ")
	if ago, ok := ParseDuration(agoSuffix.ReplaceAllString(text, "")); ok {
		return now.Add(-ago), nil
	}

	exact := strings.TrimPrefix(strings.TrimPrefix(text, "about "), "~") // how fathom marks an estimate
	date, clock, zone := exact, "00:00", ""
	if match := clockPattern.FindStringSubmatch(exact); match != nil {
		date, clock, zone = match[1]+match[4], match[2], strings.TrimSpace(match[3])
	}

	location, ok := parseZone(zone, now.In(local))
	if !ok || exact == "" {
		return time.Time{}, syntaxError(text)
	}
	now = now.In(location)

	midnight, isDate := parseDate(date, now)
	sinceMidnight, isClock := parseClock(clock)
	if !isDate || !isClock {
		return time.Time{}, syntaxError(text)
	}

	// wall holds the digits as typed. It is in UTC only because UTC skips and repeats nothing.
	wall := midnight.Add(sinceMidnight)
	if date == "" && isStillToCome(wall, now) {
		wall = wall.AddDate(0, 0, -1)
	}

	return resolveWallClock(wall, location)
}

// TimeOfDayIn returns the last occurrence of a time without a date, such as 14:05, in a period. If the period has
// none, it is the nearest one outside. ok is false for a duration, or a time with a date.
func TimeOfDayIn(text string, from, to time.Time) (at time.Time, ok bool, err error) {
	match := clockPattern.FindStringSubmatch(strings.TrimSpace(text))
	if match == nil || match[1]+match[4] != "" {
		return at, false, nil
	}

	if at, err = Parse(text, to); err != nil {
		return at, false, err
	}
	if next := at.AddDate(0, 0, 1); next.Sub(to) < from.Sub(at) {
		return next, true, nil
	}

	return at, true, nil
}

func syntaxError(text string) error {
	return fmt.Errorf("%q is %w: use 14:05, 20m or 2006-01-02T14:05", text, ErrSyntax)
}

func parseWithLayouts(text string, layouts ...string) (time.Time, bool) {
	for _, layout := range layouts {
		if parsed, err := time.Parse(layout, text); err == nil {
			return parsed, true
		}
	}

	return time.Time{}, false
}

// parseDate returns a day's midnight in UTC. A date without a year is its latest occurrence.
func parseDate(date string, now time.Time) (time.Time, bool) {
	today := time.Date(now.Year(), now.Month(), now.Day(), 0, 0, 0, 0, time.UTC)

	switch strings.ToLower(date) {
	case "", "today":
		return today, true
	case "yesterday":
		return today.Add(-day), true
	}

	for _, year := range []int{now.Year(), now.Year() - 1} {
		if parsed, ok := parseWithLayouts(fmt.Sprint(date, " ", year), dateLayouts...); ok && !parsed.After(today) {
			return parsed, true
		}
	}

	return parseWithLayouts(date, dateLayouts...)
}

func parseClock(clock string) (sinceMidnight time.Duration, ok bool) {
	parsed, ok := parseWithLayouts(strings.ToLower(strings.ReplaceAll(clock, " ", "")), clockLayouts...)
	return parsed.Sub(parsed.Truncate(day)), ok
}

// namedOffset is how Go prints a zone, and so parts of kubectl: +0100 CET.
var namedOffset = regexp.MustCompile(`^([+-]\d{4}) (?:[A-Z]{3,5}|[+-]\d+)$`)

// parseZone knows only the abbreviations of now's own zone, because they are not unique: CST is in Chicago and in China.
func parseZone(zone string, now time.Time) (*time.Location, bool) {
	switch strings.ToUpper(zone) {
	case "":
		return now.Location(), true
	case "Z", "UTC", "GMT":
		return time.UTC, true
	}

	if parsed, ok := parseWithLayouts(namedOffset.ReplaceAllString(zone, "$1"), "-07:00", "-0700", "-07"); ok {
		_, offset := parsed.Zone()
		return time.FixedZone("", offset), true
	}

	for months := range 12 {
		if name, offset := now.AddDate(0, -months, 0).Zone(); name == zone {
			return time.FixedZone(name, offset), true
		}
	}

	return nil, false
}

// isStillToCome reports whether the clocks of now's zone have not yet shown wall.
func isStillToCome(wall, now time.Time) bool {
	if instants := findInstants(wall, now.Location()); len(instants) > 0 {
		return instants[0].After(now)
	}

	_, offset := now.Zone()
	return wall.Add(-time.Duration(offset) * time.Second).After(now)
}

// findInstants returns the instants at which the clocks of location show wall, earliest first. A daylight saving
// change makes that none or two.
func findInstants(wall time.Time, location *time.Location) []time.Time {
	var instants []time.Time
	for _, nearby := range []time.Time{wall.Add(-day), wall.Add(day)} {
		_, offset := nearby.In(location).Zone()
		instant := wall.Add(-time.Duration(offset) * time.Second).In(location)

		_, actual := instant.Zone()
		if actual == offset && (len(instants) == 0 || !instants[0].Equal(instant)) {
			instants = append(instants, instant)
		}
	}

	return instants
}

func resolveWallClock(wall time.Time, location *time.Location) (time.Time, error) {
	instants := findInstants(wall, location)
	digits := wall.Format(time.DateTime)

	switch len(instants) {
	case 0:
		return time.Time{}, fmt.Errorf("%s does not exist in local time: a daylight saving change skipped it", digits)
	case 1:
		return instants[0], nil
	}

	return time.Time{}, fmt.Errorf("%s occurs twice in local time (daylight saving): add %s or %s",
		digits, instants[0].Format(zoneLayout), instants[1].Format(zoneLayout))
}

// Format returns t in local time, in a form that Parse accepts: 14:05:30 on the day of now, and with its date otherwise.
func Format(t, now time.Time) string {
	t = t.Local()
	if t.Format(time.DateOnly) == now.Local().Format(time.DateOnly) {
		return t.Format(time.TimeOnly)
	}

	return t.Format(time.DateTime)
}
