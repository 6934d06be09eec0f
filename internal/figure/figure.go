// Package figure formats numbers for people: ages, sizes, counts, amounts of CPU.
package figure

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Clock formats a time in the local time zone, with the date unless it is today.
func Clock(t time.Time) string {
	t = t.Local()
	if now := time.Now(); t.YearDay() != now.YearDay() || t.Year() != now.Year() {
		return t.Format("2006-01-02 15:04:05")
	}
	return t.Format("15:04:05")
}

// Count formats a number with separators between thousands: 50,001.
func Count(n int) string {
	s := strconv.Itoa(n)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// Bytes formats a size with a binary unit: 512 B, 4.0 MiB.
func Bytes(n int64) string { return string(AppendBytes(make([]byte, 0, 16), n)) }

func AppendBytes(b []byte, n int64) []byte {
	if n < 1024 {
		return append(strconv.AppendInt(b, n, 10), " B"...)
	}
	f, u := float64(n), -1
	for f >= 1024 && u < 5 {
		f /= 1024
		u++
	}
	return append(strconv.AppendFloat(b, f, 'f', 1, 64), ' ', "KMGTPE"[u], 'i', 'B')
}

// AppendMemory formats an amount of memory as in the requests of a pod, but with three digits at most: 96Mi, 1.5Gi.
func AppendMemory(b []byte, n int64) []byte {
	f, u := float64(n)/1024, 0
	for f >= 1000 && u < 5 {
		f /= 1024
		u++
	}
	digits := 0
	if u > 1 && f < 9.95 {
		digits = 1
	}
	b = bytes.TrimSuffix(strconv.AppendFloat(b, f, 'f', digits, 64), []byte(".0"))
	return append(b, "KMGTPE"[u], 'i')
}

// CPU formats an amount of CPU in cores: 250m, 1.5, 64.
func CPU(milli int64) string { return string(AppendCPU(make([]byte, 0, 16), milli)) }

func AppendCPU(b []byte, milli int64) []byte {
	switch {
	case milli == 0:
		return append(b, '0')
	case milli < 1000:
		return append(strconv.AppendInt(b, milli, 10), 'm')
	case milli%1000 == 0:
		return strconv.AppendInt(b, milli/1000, 10)
	default:
		return bytes.TrimSuffix(strconv.AppendFloat(b, float64(milli)/1000, 'f', 1, 64), []byte(".0"))
	}
}

func Plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return Count(n) + " " + what + "s"
}

// WithPeriod ends a text that somebody else wrote with exactly one period.
func WithPeriod(text string) string { return strings.TrimRight(text, ". \n") + "." }

// IsAre is like Plural, followed by the verb: "1 pod is", "3 pods are".
func IsAre(n int, what string) string {
	if n == 1 {
		return "1 " + what + " is"
	}
	return Plural(n, what) + " are"
}

// Some lists the first names, and says how many there are beyond them: "a, b and 3 more".
func Some(names []string, most int) string {
	if n := len(names) - most; n > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), n)
	}
	return strings.Join(names, ", ")
}

// Memory is [AppendMemory] as a string.
func Memory(n int64) string { return string(AppendMemory(nil, n)) }

// AppendCount appends a plain number.
func AppendCount(b []byte, n int64) []byte { return strconv.AppendInt(b, n, 10) }

// AppendPercent appends a number with its sign.
func AppendPercent(b []byte, n int64) []byte { return append(AppendCount(b, n), '%') }
