//go:build proof && linux

package raftfaults

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"fathom/internal/run"
	"fathom/test/kit/pty"
	"fathom/test/kit/testraft"
)

// answers is what each view and command says while the fault lasts.
type answers struct {
	first        testraft.Finding // of :findings
	findingsView string
	// membersView has the screens from while the commands ran, because a member may come and go meanwhile.
	membersView []string
	faultsView  string

	findings, members, faults, doctor, doctorJSON *output
}

type printedMember struct {
	Name, Role, Verdict string
}

type doctorReport struct {
	Etcd struct {
		Findings []struct {
			Kind    string
			Members []string
		}
	}
}

func (r doctorReport) findings() (findings []testraft.Finding) {
	for _, f := range r.Etcd.Findings {
		findings = append(findings, testraft.Finding{Kind: f.Kind, Members: testraft.Names(strings.Join(f.Members, ", "))})
	}
	return findings
}

// ask runs the commands at once, so that they see the same cluster.
func (d *dashboard) ask(first testraft.Finding) *answers {
	a := &answers{first: first, findingsView: d.terminal.Text()}

	d.open("members")
	_, err := d.terminal.Wait(time.Minute, "the members", func(s *pty.Screen) bool { return len(statusGlyphs(s.String())) > 0 })
	d.lab.must(err)

	ctx, finished := context.WithCancel(d.lab.Context())
	var commands, onlooker sync.WaitGroup
	onlooker.Go(func() {
		for more := true; more; more = run.Sleep(ctx, 500*time.Millisecond, nil) {
			a.membersView = append(a.membersView, d.terminal.Text())
		}
	})
	commands.Go(func() { a.findings = d.run("print findings -o json") })
	commands.Go(func() { a.members = d.run("print members -o json") })
	commands.Go(func() { a.faults = d.run("print faults -A -o json") })
	commands.Go(func() { a.doctor = d.run("doctor") })
	commands.Go(func() { a.doctorJSON = d.run("doctor -o json") })
	commands.Wait()
	finished()
	onlooker.Wait()

	// If the finding does not come, the comparison says so.
	d.open("faults")
	_, _ = d.terminal.Wait(10*time.Second, "the finding", func(s *pty.Screen) bool {
		return s.Contains("+- faults ") && (!first.IsWarning() || mentions(s.String(), first))
	})
	a.faultsView = d.terminal.Text()

	return a
}

func (a *answers) String() string {
	return fmt.Sprintf("%s\n\n%s\n\n%s\n\n%s\n\n%s\n\n%s\n\n%s\n\n%s", a.findingsView, a.membersView[len(a.membersView)-1], a.faultsView,
		a.findings, a.members, a.faults, a.doctor, a.doctorJSON)
}

// compare returns where the others differ from :findings and from each other, whether or not that is right.
func (a *answers) compare() error {
	members, err := decode[[]printedMember](a.members)
	if err != nil {
		return err
	}

	// The commands are a load themselves, which makes members degraded that the screen has not seen to be.
	var ofMembers error
	if printed, _ := decode[[]testraft.Finding](a.findings); !slices.ContainsFunc(printed, testraft.Finding.IsLoad) {
		ofMembers = a.compareMembers(members)
	}

	return errors.Join(a.comparePrintedFindings(), ofMembers, a.compareHeader(members), a.compareDoctor(members), a.compareFaults())
}

func (a *answers) compareFirst(who string, findings []testraft.Finding) error {
	first := firstFault(findings)
	if first.String() != a.first.String() {
		return fmt.Errorf("%s begins with %s, :findings with %s", who, first, a.first)
	}
	return nil
}

func (a *answers) comparePrintedFindings() error {
	findings, err := decode[[]testraft.Finding](a.findings)
	if err != nil {
		return err
	}
	return a.compareFirst("print findings", findings)
}

var glyphsOfVerdict = map[string]string{"fine": "+", "unknown": "?o", "progressing": "o~", "degraded": "!", "down": "x"}

func (a *answers) compareMembers(members []printedMember) error {
	var errs []error
	for _, m := range members {
		var shown []byte
		for _, screen := range a.membersView {
			shown = append(shown, statusGlyphs(screen)[m.Name])
		}

		if !strings.ContainsAny(string(shown), glyphsOfVerdict[m.Verdict]) {
			errs = append(errs, fmt.Errorf("print members calls %s %q, :members shows %q", m.Name, m.Verdict, slices.Compact(shown)))
		}
	}

	if rows := len(statusGlyphs(a.membersView[0])); rows != len(members) {
		errs = append(errs, fmt.Errorf("print members has %d rows, :members %d", len(members), rows))
	}
	return errors.Join(errs...)
}

// headerState has the glyph and, if the header has one, the number of members that count for the quorum.
var headerState = regexp.MustCompile(`^.* ([-+!x?o~]) etcd(?: (\d)/\d)?`)

func (a *answers) compareHeader(members []printedMember) error {
	fine, notDown := 0, 0
	for _, m := range members {
		if m.Verdict == "fine" && m.Role != "learner" {
			fine++
		}
		if m.Verdict != "down" {
			notDown++
		}
	}

	agrees := func(screen string) bool {
		state := headerState.FindStringSubmatch(screen)
		isLoad := strings.Contains(strings.SplitN(screen, "\n", 2)[0], "starved")
		if state == nil || (state[1] == "+") == a.first.IsWarning() && !isLoad {
			return false
		}
		counted, err := strconv.Atoi(state[2])
		return err != nil || fine <= counted && counted <= notDown
	}
	if slices.ContainsFunc(a.membersView, agrees) {
		return nil
	}

	header, _, _ := strings.Cut(a.membersView[0], "\n")
	return fmt.Errorf("the header is %q beside %s and %v", strings.Join(strings.Fields(header), " "), a.first, members)
}

func (a *answers) compareDoctor(members []printedMember) error {
	report, err := decode[doctorReport](a.doctorJSON)
	if err != nil {
		return err
	}

	isOutage := a.first.Kind == "no-quorum" || slices.ContainsFunc(members, func(m printedMember) bool { return m.Verdict == "down" })
	switch {
	case isOutage && a.doctor.exitCode != 1, a.first.Kind == "" && a.doctor.exitCode != 0:
		return fmt.Errorf("doctor exits with %d beside %s", a.doctor.exitCode, a.first)
	case isOutage && !mentions(a.doctor.stdout.String(), a.first):
		return fmt.Errorf("doctor does not print %q", a.first.Text)
	}
	return a.compareFirst("doctor -o json", report.findings())
}

func (a *answers) compareFaults() error {
	if !a.first.IsWarning() {
		return nil
	}

	var errs []error
	if !mentions(a.faultsView, a.first) {
		errs = append(errs, fmt.Errorf(":faults does not list %s", a.first))
	}
	if !mentions(a.faults.stdout.String(), a.first) {
		errs = append(errs, fmt.Errorf("print faults does not list %s", a.first))
	}
	return errors.Join(errs...)
}

// variable matches what differs between two readings of one finding: figures, punctuation in ASCII, and the wrapping of lines.
var variable = regexp.MustCompile(`\b\d[\w.,µ]*|\W+`)

// mentions reports whether a text has the beginning of a finding's sentence.
func mentions(text string, f testraft.Finding) bool {
	sentence := variable.ReplaceAllString(f.Text, "")
	return strings.Contains(strings.ToLower(variable.ReplaceAllString(text, "")), strings.ToLower(sentence[:min(len(sentence), 30)]))
}
