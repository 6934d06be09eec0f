package moment

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

var durationPart = regexp.MustCompile(`^(\d+(?:\.\d+)?) *([A-Za-z]+) *`)

// ParseDuration reads an age as kubectl prints it (5d2h, 2y45d) or as people type it (2min, 1h 30m, 1.5 hours, 1w).
// As in kubectl, a day is 24 hours and a year 365 days.
func ParseDuration(text string) (time.Duration, bool) {
	var nanoseconds float64

	for rest := text; rest != ""; {
		part := durationPart.FindStringSubmatch(rest)
		if part == nil {
			return 0, false
		}

		count, err := strconv.ParseFloat(part[1], 64)
		unit := parseUnit(part[2])
		if err != nil || unit == 0 {
			return 0, false
		}

		nanoseconds += count * float64(unit)
		rest = rest[len(part[0]):]
	}

	if text == "" || nanoseconds >= math.MaxInt64 {
		return 0, false
	}
	return time.Duration(math.Round(nanoseconds)), true
}

// parseUnit returns 0 for a word that is no unit.
func parseUnit(word string) time.Duration {
	if word == "M" { // it could mean months
		return 0
	}

	switch strings.ToLower(word) {
	case "s", "sec", "secs", "second", "seconds":
		return time.Second
	case "m", "min", "mins", "minute", "minutes":
		return time.Minute
	case "h", "hr", "hrs", "hour", "hours":
		return time.Hour
	case "d", "day", "days":
		return day
	case "w", "week", "weeks":
		return 7 * day
	case "y", "year", "years":
		return 365 * day
	}

	return 0
}
