package prometheus

import (
	"fmt"
	"time"
)

const startup = 10 * time.Minute

// SettledAfter is the age from which a container's rates contain none of its startup.
const SettledAfter = startup + rateWindow

// CPULoad is a container's usage in millicores.
type CPULoad struct {
	P95         float64 // of five-minute rates, without startups
	BusiestHour float64 // the highest mean of 60 consecutive minutes
	Current     float64 // in the last five minutes
	Peak        float64 // the highest five-minute rate
}

// settledRate leaves out startups. Each run of a container has its own series, so a restart is one too.
func settledRate(counter string) string {
	return perContainer(rateOf(counter) + " and " + counter + " offset " + duration(SettledAfter))
}

func (r *evidenceReader) readCPU(containers selector) {
	counter, span := containers.of(cpuSeconds), duration(EvidenceSpan)
	rates := perContainer(rateOf(counter))

	r.readHourly("count_over_time("+rates+"[1h:5m])", func(e *Evidence, _ float64) *Hours { return &e.CPUHours })
	r.readOnce("1000*"+rates, func(e *Evidence, v float64) { e.CPU.Current = v })
	r.readOnce(fmt.Sprintf("1000*quantile_over_time(0.95,%s[%s:5m])", settledRate(counter), span), func(e *Evidence, v float64) {
		e.CPU.P95, e.HasSettled = v, true
	})

	// These rates overlap, because each misses the time before its first sample.
	r.readOnce(fmt.Sprintf("1000*max_over_time(%s[%s:3m])", rates, span), func(e *Evidence, v float64) { e.CPU.Peak = v })
	for _, e := range r.found {
		e.CPU.Peak = max(e.CPU.Peak, e.CPU.P95, e.CPU.Current)
	}

	r.readBusiestHour(counter)
}

// readBusiestHour needs the peaks.
func (r *evidenceReader) readBusiestHour(counter string) {
	busiest := func(secondsInHour string) string {
		return fmt.Sprintf("1000*max_over_time(%s[%s:5m])/3600", perContainer(secondsInHour), duration(EvidenceSpan))
	}

	// A container's runs add up. Its scrape jobs do not.
	r.readOnce(busiest("sum without(id,name,image)(increase("+counter+"[1h]))"), func(e *Evidence, v float64) {
		e.CPU.BusiestHour = min(v, e.CPU.Peak) // VictoriaMetrics puts all usage during a gap into the hour after it
	})

	// An increase lacks what a container used before its first scrape, but the counter itself has it.
	r.readOnce(busiest(counter+" unless "+counter+" offset 1h"), func(e *Evidence, firstHour float64) {
		// A series also appears after a gap, or where retention ends. It has then counted more than a startup can use.
		if isStart := firstHour <= e.CPU.BusiestHour+e.CPU.Peak*startup.Hours(); isStart {
			e.CPU.BusiestHour = max(e.CPU.BusiestHour, min(firstHour, e.CPU.Peak))
		}
	})
}

func (r *evidenceReader) readThrottling(containers selector) {
	throttled, all := containers.of(throttledPeriods), containers.of(periods)

	// At a scrape every minute, a rate covers four. Prometheus 2 would add the previous hour's last rate to a full hour.
	inHour := func(rates string) string { return "sum_over_time(" + rates + "[3599999ms:4m])" }
	share := fmt.Sprintf("round(%s/(%s>0),0.0001)", inHour(settledRate(throttled)), inHour(perContainer(rateOf(all))))

	// An idle or starting container has no share, and is not throttled.
	counted := func(counter string) string { return perContainer("rate(" + counter + "[1h])") }

	r.readHourly(share+" or 0*"+counted(throttled)+"*"+counted(all), func(e *Evidence, v float64) *Hours {
		e.Throttled = max(e.Throttled, v)
		return &e.ThrottleHours
	})
}
