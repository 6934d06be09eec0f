// Package moment parses the times that users type, such as 14:05 or 20m.
package moment

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// ErrSyntax is wrapped by the error for text that is not a time at all, as opposed to an ambiguous or skipped one.
var ErrSyntax = errors.New("not a time")

const (
	day        = 24 * time.Hour
	zoneLayout = "Z07:00"
)

var (
	durationPattern = regexp.MustCompile(`^(?:(\d+)d)?((?:\d+(?:\.\d+)?[hms])*)$`)
	clockPattern    = regexp.MustCompile(
		`^(?:(\d{4}-\d\d-\d\d)[Tt ])?(\d\d?:\d\d(?::\d\d(?:\.\d+)?)?) ?([Zz]|UTC|[+-]\d\d(?::?\d\d)?)?$`)
)

// Parse returns the time that text names:
//
//	20m, 1h30m, 2d          that long before now; a day is 24 hours
//	14:05, 14:05:30         today, or yesterday if that is later than now
//	2026-12-29 14:05        that date, also with a T as in RFC 3339
//	14:05Z, 14:05+02:00     either form in that zone
//
// A time without a zone is local. If a daylight saving change skips or repeats it, Parse returns an error.
// A time with a date may be later than now; the caller decides whether that is allowed.
func Parse(text string, now time.Time) (time.Time, error) {
	return parseIn(strings.TrimSpace(text), now, time.Local)
}

func parseIn(text string, now time.Time, local *time.Location) (time.Time, error) {
	if ago, ok := parseDuration(text); ok {
		return now.Add(-ago), nil
	}

	match := clockPattern.FindStringSubmatch(text)
	if match == nil {
		return time.Time{}, syntaxError(text)
	}
	date, clock, zone := match[1], match[2], match[3]

	location, ok := parseZone(zone, local)
	if !ok {
		return time.Time{}, syntaxError(text)
	}

	today := now.In(location).Format(time.DateOnly)
	if date == "" {
		date = today
	}
	if strings.Count(clock, ":") == 1 {
		clock += ":00"
	}

	// wall holds the digits as typed. It is in UTC only because UTC skips and repeats nothing.
	wall, err := time.Parse(time.DateTime, date+" "+clock)
	if err != nil {
		return time.Time{}, syntaxError(text)
	}
	if match[1] == "" && isStillToCome(wall, now.In(location)) {
		wall = wall.AddDate(0, 0, -1)
	}

	return resolveWallClock(wall, location)
}

func syntaxError(text string) error {
	return fmt.Errorf("%q is %w: use 14:05, 20m or 2006-01-02T14:05", text, ErrSyntax)
}

func parseDuration(text string) (time.Duration, bool) {
	match := durationPattern.FindStringSubmatch(text)
	if text == "" || match == nil {
		return 0, false
	}

	rest, err := time.ParseDuration("0s" + match[2])
	if err != nil {
		return 0, false
	}

	days, err := strconv.ParseInt("0"+match[1], 10, 64)
	if err != nil || days > int64((math.MaxInt64-rest)/day) {
		return 0, false
	}

	return time.Duration(days)*day + rest, true
}

func parseZone(zone string, local *time.Location) (*time.Location, bool) {
	switch zone {
	case "":
		return local, true
	case "Z", "z", "UTC":
		return time.UTC, true
	}

	for _, layout := range []string{"-07:00", "-0700", "-07"} {
		if parsed, err := time.Parse(layout, zone); err == nil {
			_, offset := parsed.Zone()
			return time.FixedZone("", offset), true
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
