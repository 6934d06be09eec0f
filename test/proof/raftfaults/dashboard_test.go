//go:build proof && linux

package raftfaults

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"fathom/test/kit/pty"
	"fathom/test/kit/testraft"
)

// findingsView leaves out the rows that are no faults.
const findingsView = "findings /!version/ !not-known"

// dashboard is the real binary, in a terminal that is wide enough for whole findings.
type dashboard struct {
	lab      *lab
	binary   string
	terminal *pty.Terminal
	kinds    map[string]string // of the findings that were under the cursor; see [wordingOf]
}

// environment is what an operator has set for etcdctl and kubectl.
func (l *lab) environment() []string {
	return []string{
		"TERM=xterm-256color", "LANG=C.UTF-8", "HOME=" + l.path("home"), "ETCDCTL_ENDPOINTS=" + strings.Join(l.endpoints(), ","),
		"ETCDCTL_CACERT=" + l.path("ca.crt"), "ETCDCTL_CERT=" + l.path("client.crt"), "ETCDCTL_KEY=" + l.path("client.key"),
	}
}

func (l *lab) endpoints() (urls []string) {
	for _, m := range l.members {
		urls = append(urls, m.clientURL())
	}
	return urls
}

func (l *lab) openDashboard(binary string) *dashboard {
	d := &dashboard{lab: l, binary: binary, kinds: map[string]string{}}

	var err error
	d.terminal, err = pty.Start(d.binary, []string{"--ascii", "-c", findingsView}, pty.Options{Cols: 260, Rows: 50, Env: l.environment(), Sync: true})
	l.must(err)
	l.Cleanup(func() { _ = d.terminal.Close() })

	return d
}

func (d *dashboard) open(view string) { d.lab.must(d.terminal.Send(":" + view + "\r")) }

var (
	// findingRow has the cursor, the severity, the members and the text.
	findingRow = regexp.MustCompile(`(?m)^\|([> ]) +\S (critical|warning|info) +\S+ +([^\s,]+(?:, [^\s,]+)*) +(.*?) *\|$`)
	// detailTitle is the kind of the finding under the cursor.
	detailTitle = regexp.MustCompile(`(?m)^\|-+ ([a-z-]+) -+`)
)

// listFindings returns the rows of :findings. Only that under the cursor has its kind.
func listFindings(screen string) (findings []testraft.Finding) {
	title := detailTitle.FindStringSubmatch(screen)
	for _, row := range findingRow.FindAllStringSubmatch(screen, -1) {
		f := testraft.Finding{Severity: row[2], Members: testraft.Names(row[3]), Text: row[4]}
		if row[1] == ">" && title != nil {
			f.Kind = title[1]
		}
		findings = append(findings, f)
	}
	return findings
}

func wordingOf(f testraft.Finding) string { return variable.ReplaceAllString(f.Text, "") }

// findings returns the rows of :findings. The screen cannot be read until the cursor has been on each, to show its kind.
func (d *dashboard) findings() (findings []testraft.Finding, isReadable bool) {
	var screen string
	d.terminal.Look(func(s *pty.Screen) {
		if !s.Synchronized {
			screen = s.String()
		}
	})
	if !strings.Contains(screen, "+- findings ") {
		return nil, false
	}

	findings = listFindings(screen)
	for i, f := range findings {
		if f.Kind != "" {
			d.kinds[wordingOf(f)] = f.Kind
		}
		findings[i].Kind = d.kinds[wordingOf(f)]
	}

	unknown := slices.IndexFunc(findings, func(f testraft.Finding) bool { return f.Kind == "" })
	if unknown >= 0 {
		_ = d.terminal.Send("g" + strings.Repeat("j", unknown)) // if that fails, the screen stays unreadable
	}
	return findings, unknown < 0
}

var memberRow = regexp.MustCompile(`^\|[> ] +(m\d) `)

// statusGlyphs returns the glyph in the column STATUS of :members, by member.
func statusGlyphs(screen string) map[string]byte {
	glyphs, column := map[string]byte{}, -1
	for line := range strings.Lines(screen) {
		if strings.Contains(line, " ROLE ") {
			column = strings.Index(line, "STATUS")
		}

		row := memberRow.FindStringSubmatch(line)
		if row != nil && column >= 0 && glyphs[row[1]] == 0 {
			glyphs[row[1]] = line[column]
		}
	}
	return glyphs
}

// output is that of one command of fathom.
type output struct {
	command        string
	stdout, stderr bytes.Buffer
	exitCode       int
}

func (d *dashboard) run(command string) *output {
	out := &output{command: command}
	process := exec.Command(d.binary, strings.Fields(command)...)
	process.Env = d.lab.environment()
	process.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // so that it does not take the members' share of the CPU
	process.Stdout, process.Stderr = &out.stdout, &out.stderr

	if err := process.Run(); process.ProcessState == nil {
		out.stderr.WriteString(err.Error())
	}
	out.exitCode = process.ProcessState.ExitCode()
	return out
}

func (o *output) String() string {
	return fmt.Sprintf("$ fathom %s\n%s%sexit code %d", o.command, &o.stdout, &o.stderr, o.exitCode)
}

func decode[T any](o *output) (value T, err error) {
	if json.Unmarshal(o.stdout.Bytes(), &value) != nil {
		return value, fmt.Errorf("%s printed no JSON of the expected form: %.200s", o.command, strings.TrimSpace(o.stderr.String()))
	}
	return value, nil
}

// firstFault leaves out load, which comes and goes with the commands and the other labs. It returns the zero value if there is none.
func firstFault(findings []testraft.Finding) (first testraft.Finding) {
	if i := slices.IndexFunc(findings, func(f testraft.Finding) bool { return f.IsFault() && !f.IsLoad() }); i >= 0 {
		return findings[i]
	}
	return first
}
