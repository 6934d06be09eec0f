package faults

import (
	"fmt"
	"regexp"
	"strings"

	"fathom/watchers/kinds"
)

var unfit = regexp.MustCompile(`(\d+) ([^,.]+(?:\.[^ ][^,.]*)*)`)

var claim = regexp.MustCompile(`unbound immediate PersistentVolumeClaims|persistentvolumeclaim "([^"]+)" not found`)

// unscheduled puts the scheduler's message into words: how many nodes do not fit, and why.
func unscheduled(p *kinds.PodRow) *Reason {
	f := &Reason{Cause: NoNodeFits}
	head, reasons, ok := strings.Cut(p.Unscheduled, " nodes are available: ")
	if !ok || !strings.HasPrefix(head, "0/") {
		f.Why = "No node was chosen: " + withPeriod(p.Unscheduled)
		return f
	}
	if m := claim.FindStringSubmatch(reasons); m != nil {
		if m[1] != "" {
			return &Reason{Cause: Volume, Why: "It needs volume claim " + m[1] + ", which does not exist."}
		}
		return lacksVolume("Its volume claim", ".") // the claim says more, see [Fault.with]
	}
	reasons, _, _ = strings.Cut(reasons, ". no new claims")
	reasons, _, _ = strings.Cut(reasons, " preemption:")
	var parts []string
	for _, m := range unfit.FindAllStringSubmatch(reasons, -1) {
		parts = append(parts, m[1]+" "+schedulerWords(m[2]))
	}
	if len(parts) == 0 {
		f.Why = "No node fits: " + withPeriod(schedulerWords(strings.TrimSuffix(strings.TrimSpace(reasons), ".")))
		return f
	}
	if count, why, _ := strings.Cut(parts[0], " "); len(parts) == 1 && "0/"+count == head {
		parts[0] = "all are " + why
		if lacks, ok := strings.CutPrefix(why, "without "); ok {
			parts[0] = "none has " + lacks
		}
	}
	f.Why = fmt.Sprintf("None of the %s nodes fits: %s.", strings.TrimPrefix(head, "0/"), strings.Join(parts, ", "))
	return f
}

// schedulerWords rewrites the scheduler's reasons that people meet most.
func schedulerWords(s string) string {
	s = strings.TrimSpace(strings.TrimPrefix(s, "node(s) "))
	if what, ok := strings.CutPrefix(s, "Insufficient "); ok {
		return "without enough free " + what
	}
	for said, better := range map[string]string{
		"were unschedulable":                                 "cordoned",
		"had untolerated taint(s)":                           "with a taint that it does not tolerate",
		"didn't match Pod's node affinity/selector":          "excluded by its node selector or affinity",
		"didn't match pod anti-affinity rules":               "with pods that it must avoid",
		"didn't match pod affinity rules":                    "without the pods that it must be near",
		"didn't match pod topology spread constraints":       "excluded because its pods have to be spread",
		"didn't have free ports for the requested pod ports": "where its port is taken",
		"had volume node affinity conflict":                  "from which its volume cannot be reached",
		"cannot allocate all claims":                         "without the devices that it claims",
		"Too many pods":                                      "full (too many pods)",
	} {
		if strings.HasPrefix(s, said) {
			return better + strings.TrimPrefix(s, said)
		}
	}
	return s
}
