package logline

import (
	"cmp"
	"strconv"
	"strings"
	"time"
)

type dimension uint8

const (
	dimensionless dimension = iota
	duration                // in nanoseconds
	size                    // in bytes
)

type unit struct {
	dimension dimension
	factor    float64
}

// units are in lower case: in a log, "mb" is never millibits.
var units = func() map[string]unit {
	all := map[string]unit{}

	for names, meaning := range map[string]unit{
		"ns nanos nanoseconds":         {duration, 1},
		"us µs μs micros microseconds": {duration, 1e3},
		"ms msec millis milliseconds":  {duration, 1e6},
		"s sec secs second seconds":    {duration, 1e9},
		"minute minutes":               {duration, 60e9},
		"hour hours":                   {duration, 3600e9},
		"day days":                     {duration, 86400e9},
		"b byte bytes":                 {size, 1},
		"kb":                           {size, 1e3},
		"mb":                           {size, 1e6},
		"gb":                           {size, 1e9},
		"tb":                           {size, 1e12},
		"ki kib":                       {size, 1 << 10},
		"mi mib":                       {size, 1 << 20},
		"gi gib":                       {size, 1 << 30},
		"ti tib":                       {size, 1 << 40},
	} {
		for name := range strings.FieldsSeq(names) {
			all[name] = meaning
		}
	}

	return all
}()

// abbreviations are units only behind a number, and in this case: the field "latency_min" is not in minutes.
var abbreviations = map[string]string{"min": "minutes", "d": "days", "k": "kb", "K": "kb", "M": "mb", "G": "gb", "T": "tb"}

var usualUnits = [...]string{duration: "ms", size: "bytes"}

// Quantity is a number, a duration or a size.
type Quantity struct {
	number    float64 // as written
	scaled    float64
	dimension dimension
}

// ParseQuantity reads "42", "1e3", "1m30s" or "1.5 MiB". A number with an unknown unit has none.
func ParseQuantity(text string) (Quantity, bool) {
	end := numberLength(text)
	number, err := strconv.ParseFloat(text[:end], 64)
	if err != nil {
		return Quantity{}, false
	}
	if end == len(text) {
		return Quantity{number: number}, true
	}

	word, _, _ := strings.Cut(text, " ")
	if parsed, err := time.ParseDuration(word); err == nil && len(word) > end {
		return Quantity{number, float64(parsed), duration}, true
	}

	name, _, _ := strings.Cut(strings.TrimSpace(text[end:]), " ")
	return Quantity{number: number}.in(cmp.Or(abbreviations[name], name)), true
}

func numberLength(text string) int {
	isDigit := func(i int) bool { return i < len(text) && '0' <= text[i] && text[i] <= '9' }
	isSign := func(i int) bool { return i < len(text) && (text[i] == '-' || text[i] == '+') }

	for i := range len(text) {
		isExponent := (text[i] == 'e' || text[i] == 'E') && (isDigit(i+1) || isSign(i+1))
		if !isDigit(i) && !isSign(i) && text[i] != '.' && !isExponent {
			return i
		}
	}

	return len(text)
}

func (q Quantity) in(name string) Quantity {
	unit := units[strings.ToLower(name)]
	return Quantity{q.number, q.number * unit.factor, unit.dimension}
}

// HasUnit reports whether q is a duration or a size.
func (q Quantity) HasUnit() bool { return q.dimension != dimensionless }

// Compare orders the field's value against a quantity. ok is false if the value is no number, or has another dimension.
//
// A bare value takes its unit from the end of the key (took_ms, elapsedSeconds). Failing that, a size is in bytes. Loggers do not
// agree on a unit of time, so such a duration is compared as written. A bare quantity is in milliseconds or bytes if the value has a unit.
func (f Field) Compare(to Quantity) (order int, ok bool) {
	value, ok := ParseQuantity(f.Value)
	if !ok {
		return 0, false
	}

	if value.HasUnit() && !to.HasUnit() {
		to = to.in(usualUnits[value.dimension])
	}
	if to.HasUnit() && !value.HasUnit() {
		value = value.in(lastWordOfKey(f.Key))
	}
	if to.dimension == size && !value.HasUnit() {
		value = value.in("bytes")
	}

	if !to.HasUnit() || !value.HasUnit() {
		return cmp.Compare(value.number, to.number), true
	}
	return cmp.Compare(value.scaled, to.scaled), value.dimension == to.dimension
}

func lastWordOfKey(key string) string {
	key = key[strings.LastIndexAny(key, "_.-")+1:]

	for i := 1; i < len(key); i++ {
		beginsWord := 'A' <= key[i] && key[i] <= 'Z' && key[i-1] >= 'a'
		if beginsWord && units[strings.ToLower(key[i:])] != (unit{}) {
			return key[i:]
		}
	}

	return key
}
