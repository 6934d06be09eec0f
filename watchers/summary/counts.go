package summary

import "fathom/watchers/kinds"

// PodCounts counts pods by class.
type PodCounts struct {
	Total   int
	Failed  int // they have ended, so they are in no class
	ByClass [kinds.PodUnknown + 1]int
}

// Count adds a pod, or removes it if n is -1.
func (c *PodCounts) Count(pod *kinds.PodRow, n int) {
	c.Total += n

	if pod.Phase == "Failed" {
		c.Failed += n
	} else {
		c.ByClass[pod.Class] += n
	}
}

// Add adds the counts of other pods.
func (c *PodCounts) Add(other PodCounts) {
	c.Total += other.Total
	c.Failed += other.Failed

	for class, n := range other.ByClass {
		c.ByClass[class] += n
	}
}

// Active returns how many pods have neither completed nor failed.
func (c PodCounts) Active() int { return c.Total - c.Failed - c.ByClass[kinds.PodCompleted] }
