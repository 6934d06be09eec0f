//go:build proof && linux

package raftfaults

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const (
	defaultSeeds = 30
	// routineControls do routine work on a quiet machine. As many more have load, or a rolling restart.
	routineControls = 10
)

var (
	versions = []string{"v3.5.36", "v3.6.17", "v3.7.5"}
	loads    = []int{0, 8, 32}
)

// plan is all that a seed decides. Members are chosen by role, because making one the leader would be an election more.
type plan struct {
	Seed    int
	Version string

	Members      int
	Load         int  // busy processes
	HasK3sTiming bool // otherwise etcd's defaults
	StartsAfter  bool // fathom starts when the faults have taken hold
	HasAPIServer bool

	Control   string
	Faults    []plannedFault // none in a control
	Roles     []int          // in the order in which the faults take them; 0 is the leader
	WriterVia int            // a role
}

type plannedFault struct {
	Name     string
	Strength int
}

func (p plannedFault) fault() fault {
	return faults[slices.IndexFunc(faults, func(f fault) bool { return f.name == p.Name })]
}

func pick[T int | fault](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }

// planFault goes round the faults for the first one, so that each comes equally often, and draws the rest.
func planFault(seed int) plan {
	round, index := (seed-1)/len(faults), (seed-1)%len(faults)
	first, random := faults[index], rand.New(rand.NewPCG(uint64(seed), 0))

	p := plan{Seed: seed, Version: versions[(index+round)%len(versions)], StartsAfter: (index+round)%2 == 1, HasAPIServer: seed%8 == 4}
	p.Load = pick(random, loads)
	p.drawCluster(random, first.scope == oneFollower)
	p.addFault(random, first)

	seconds := slices.DeleteFunc(slices.Clone(faults), func(second fault) bool { return !second.canFollow(first, p.Members) })
	if len(seconds) > 0 && random.IntN(2) == 0 {
		p.addFault(random, pick(random, seconds))
	}
	return p
}

func planControl(seed int) plan {
	random := rand.New(rand.NewPCG(uint64(seed), 1))
	p := plan{Seed: seed, Version: versions[(seed-1)%len(versions)]}

	switch {
	case seed <= routineControls:
		p.Control = routines[(seed-1)%len(routines)].name
	case seed%2 == 0:
		p.Control = rollingRestart.name
		p.Load = loads[seed/2%len(loads)]
	default:
		p.Control = onlyLoad.name
		p.Load = loads[1+seed/2%2]
	}

	p.drawCluster(random, p.Control == "replacement")
	return p
}

func (p *plan) drawCluster(random *rand.Rand, sparesLeader bool) {
	p.Members = pick(random, []int{3, 5})
	p.HasK3sTiming = random.IntN(2) == 0
	p.WriterVia = random.IntN(p.Members)

	p.Roles = random.Perm(p.Members)
	if sparesLeader && p.Roles[0] == 0 {
		slices.Reverse(p.Roles)
	}
}

func (p *plan) addFault(random *rand.Rand, f fault) {
	planned := plannedFault{Name: f.name}
	if len(f.strengths) > 0 {
		planned.Strength = pick(random, f.strengths)
	}

	p.Faults = append(p.Faults, planned)
}

func (p plan) isControl() bool { return p.Control != "" }

func (p plan) control() control {
	all := append([]control{rollingRestart, onlyLoad}, routines...)
	return all[slices.IndexFunc(all, func(c control) bool { return c.name == p.Control })]
}

// flags are those of every member.
func (p plan) flags() (flags []string) {
	if p.HasK3sTiming {
		flags = []string{"--heartbeat-interval=500", "--election-timeout=5000"}
	}
	for _, planned := range p.Faults {
		flags = append(flags, planned.fault().flags...)
	}
	return flags
}

// name is that of the control, or those of the faults.
func (p plan) name() string {
	var names []string
	for _, planned := range p.Faults {
		names = append(names, planned.Name)
	}
	return cmp.Or(p.Control, strings.Join(names, "+"))
}

func (p plan) String() string { return fmt.Sprintf("%d-%s", p.Seed, p.name()) }

// selectPlans puts the controls first, because they take longest.
func selectPlans(t *testing.T) (plans []plan) {
	seeds, controls := os.Getenv("FATHOM_RAFT_SEEDS"), os.Getenv("FATHOM_RAFT_CONTROLS")
	if seeds == "" && controls == "" {
		seeds = fmt.Sprint("1-", defaultSeeds)
		controls = fmt.Sprint("1-", 2*routineControls)
	}

	for _, seed := range parseSeeds(t, controls) {
		plans = append(plans, planControl(seed))
	}
	for _, seed := range parseSeeds(t, seeds) {
		plans = append(plans, planFault(seed))
	}
	return plans
}

// parseSeeds reads a list such as "1-5,9".
func parseSeeds(t *testing.T, list string) (seeds []int) {
	for span := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
		from, to, isRange := strings.Cut(span, "-")
		if !isRange {
			to = from
		}
		for seed := positive(t, from); seed <= positive(t, to); seed++ {
			seeds = append(seeds, seed)
		}
	}
	return seeds
}

func positive(t *testing.T, text string) int {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%q is not a positive number", text)
	}
	return n
}
