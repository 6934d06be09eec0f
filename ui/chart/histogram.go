package chart

import (
	"slices"
	"time"

	"fathom/theme"
	"fathom/ui/draw"
)

// Bins divides a period into Count equal parts, one for each column of a histogram.
type Bins struct {
	From, To time.Time
	Count    int
}

func (b Bins) width() time.Duration { return max(1, b.To.Sub(b.From)/time.Duration(max(1, b.Count))) }

func (b Bins) start(index int) time.Time { return b.From.Add(b.width() * time.Duration(index)) }

// IndexOf returns the bin of a time. A time after To is in the last one, because clocks differ. For a time before From,
// it returns -1 and false.
func (b Bins) IndexOf(at time.Time) (int, bool) {
	if at.Before(b.From) || b.Count <= 0 {
		return -1, false
	}

	return int(min(at.Sub(b.From)/b.width(), time.Duration(b.Count-1))), true
}

// Histogram draws how many of some sorted times fall into each bin, as high as the area, and returns their number. A bin
// with any time is visible. An empty bin before knownSince is drawn as unknown. It costs one binary search for each bin.
func Histogram(a draw.Area, th *theme.Theme, style theme.Style, bins Bins, times []time.Time, knownSince time.Time) int {
	counts := make([]int, max(0, bins.Count))
	end := len(times)
	highest := 0

	for i := range slices.Backward(counts) {
		first, _ := slices.BinarySearchFunc(times, bins.start(i), time.Time.Compare)
		counts[i] = end - first
		highest = max(highest, counts[i])
		end = first
	}

	levels := th.Glyphs().Spark
	for x, count := range counts {
		if count == 0 {
			if bins.start(x + 1).Before(knownSince) {
				a.Glyph(x, a.H()-1, theme.Border, '.')
			}
			continue
		}

		left := (count*len(levels)*a.H() + highest - 1) / highest
		for y := a.H() - 1; y >= 0 && left > 0; y-- {
			a.Glyph(x, y, style, levels[min(left, len(levels))-1])
			left -= len(levels)
		}
	}

	return len(times) - end
}
