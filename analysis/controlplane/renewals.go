package controlplane

import (
	"cmp"
	"slices"
	"time"

	collect "fathom/watchers/controlplane"
)

// Renewal is when fathom has seen a Lease change, by its own clock.
type Renewal struct {
	Renewed    time.Time // on the holder's clock
	SeenAt     time.Time // when this value was first read
	CheckedAt  time.Time // when it was last read
	IsFollowed bool      // Renewed has changed since the Lease was first read
}

const (
	// leaseSkew is how far the holder's clock may differ from ours before a Lease that was just read for the first time seems expired.
	leaseSkew = 30 * time.Second
	// renewalWait covers two renewals at the default --leader-elect-retry-period.
	renewalWait = 4 * time.Second
	// renewalLife bridges a change of the source.
	renewalLife = time.Minute
)

// hasExpired measures from when the Lease was seen to change, as client-go's leaderelection does. It compares the holder's time
// only if no renewal has been seen yet.
func (r Renewal) hasExpired(lease *collect.Lease, now time.Time) bool {
	isOld := !r.IsFollowed && now.Sub(r.Renewed) > lease.Duration+leaseSkew
	return isOld || now.Sub(r.SeenAt) > lease.Duration
}

// mayBeOurClock reports whether a Lease may look old only because this machine's clock is ahead. A renewal would then soon follow,
// and the API servers' own Leases would look as old.
func (j judge) mayBeOurClock(lease *collect.Lease) bool {
	renewal := j.Memory.Renewals[lease.Name]
	isMuchNewer := func(identity *collect.Lease) bool {
		return identity.Renewed.Sub(lease.Renewed) > lease.Duration+leaseSkew
	}

	return !renewal.IsFollowed && j.Now.Sub(renewal.SeenAt) < renewalWait && !slices.ContainsFunc(j.identityLeases(), isMuchNewer)
}

func (j judge) noteRenewals() {
	j.Memory.Renewals = map[string]Renewal{}
	for name, known := range j.Earlier.Renewals {
		if j.Now.Sub(known.CheckedAt) < renewalLife {
			j.Memory.Renewals[name] = known
		}
	}

	for _, lease := range j.Leases {
		renewal, isKnown := j.Memory.Renewals[lease.Name]
		if !isKnown || !renewal.Renewed.Equal(lease.Renewed) {
			renewal = Renewal{Renewed: lease.Renewed, SeenAt: j.Now, IsFollowed: isKnown}
		}

		renewal.CheckedAt = j.Now
		j.Memory.Renewals[lease.Name] = renewal
	}
}

// stoppedWithOutage reports whether a Lease was still renewed when the API servers stopped. Their own Leases date that best,
// because those may have stopped before fathom started.
func (j judge) stoppedWithOutage(lease *collect.Lease) bool {
	var stopped time.Time
	for _, identity := range j.identityLeases() {
		if identity.Renewed.After(stopped) {
			stopped = identity.Renewed
		}
	}

	stopped = cmp.Or(stopped, j.Memory.OutageFrom)
	return stopped.Sub(lease.Renewed) <= lease.Duration
}

// stoppedWithEndpoint reports whether a Lease has expired because its holder can reach no API server.
func (j judge) stoppedWithEndpoint(lease *collect.Lease) bool {
	cause := j.Endpoint().Cause
	isServersFault := cause != LoginNeeded && cause != NotReady
	return isServersFault && len(j.runningServers()) == 0 && j.stoppedWithOutage(lease)
}

// isRecoveringFromOutage gives a leader that has exited for want of its API server the time to be restarted.
func (j judge) isRecoveringFromOutage(lease *collect.Lease) bool {
	hasJustEnded := j.Endpoint() == nil && j.Now.Sub(j.Memory.OutageUntil) < stopPatience
	return hasJustEnded && !j.Memory.OutageFrom.IsZero() && j.Memory.OutageFrom.Sub(lease.Renewed) <= lease.Duration
}
