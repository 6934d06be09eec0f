package host

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Service is what is known of the kubelet, the runtime, k3s or RKE2 besides its process.
type Service struct {
	Log    Log
	File   string // that the log was read from; empty for the journal
	Masked bool   // its systemd unit
}

// justStarted is the age below which a process may be one turn of a crash loop, even if it answers.
const justStarted = 30 * time.Second

// needsServiceLogs reports whether something fails that only the kubelet or the runtime can explain.
func (e *Evidence) needsServiceLogs() bool {
	kubelet := e.Process(e.KubeletProgram())
	if kubelet == nil && e.Unknown[OfProcesses] == "" || kubelet != nil && e.At.Sub(kubelet.Started) < justStarted {
		return true
	}

	stopped := func(component string) bool {
		runs := e.Runs(component)
		return e.Manifest(component) != nil && e.Runtime.Version != "" && (len(runs) == 0 || !runs[0].Running)
	}
	nodeFails := e.Node.Missing || e.Node.Registered && !e.Node.Ready() || len(e.Node.NoSandbox) > 0
	return e.Runtime.Down != "" || nodeFails || e.hasFailingProbe() || slices.ContainsFunc(Components, stopped)
}

func (e *Evidence) hasFailingProbe() bool {
	for _, answer := range e.Health {
		if answer.URL != "" && !answer.OK() {
			return true
		}
	}
	return false
}

func (l *looking) readServiceLogs(ctx context.Context) {
	if !l.HasKubelet || !l.needsServiceLogs() {
		return
	}

	l.Services = map[string]Service{}
	files := l.Host.logFiles

	if files.OpenRC != "" && l.Exists("/etc/init.d/"+l.Host.Kubelet) {
		l.readLogFile(l.Host.Kubelet, files.OpenRC)
	} else {
		l.readJournal(ctx, l.Host.Kubelet)
	}
	if files.Kubelet != "" {
		l.readLogFile("kubelet", files.Kubelet)
	}

	switch {
	case l.Runtime.Down == "":
	case files.Runtime == "":
		l.readJournal(ctx, l.Runtime.Unit())
	default:
		l.readLogFile(l.Runtime.Unit(), files.Runtime)
	}
}

func (l *looking) readJournal(ctx context.Context, unit string) {
	log, err := l.journalctl(ctx, unit)
	if err != nil {
		l.unknown(OfJournal, err)
	}

	target, _ := os.Readlink(l.Path("/etc/systemd/system/" + unit + ".service"))
	l.Services[unit] = Service{Log: log, Masked: target == os.DevNull}
}

func (h *Host) journalctl(ctx context.Context, unit string) (Log, error) {
	if h.cluster.ReadOnly() {
		return nil, errors.New("fathom does not run journalctl in read-only mode")
	}

	// During an outage the kubelet writes several lines a second, and repeats a mount error only every two minutes.
	args := []string{"--unit", unit, "--boot", "--lines", "1000", "--output", "json", "--all", "--no-pager", "--quiet",
		"--output-fields", "MESSAGE,_PID"}
	if !h.Own() {
		args = append(args, "--root", h.root)
	}

	out, err := exec.CommandContext(ctx, Program("journalctl"), args...).Output()
	if len(out) == 0 && os.Geteuid() != 0 {
		return nil, fmt.Errorf("journalctl returned no entries as a non-root user; %w", errNeedsRoot)
	}
	if err != nil {
		return nil, fmt.Errorf("journalctl: %w", err)
	}
	return parseJournal(out), nil
}

func parseJournal(out []byte) (log Log) {
	for line := range bytes.Lines(out) {
		var entry struct {
			Micros  int64  `json:"__REALTIME_TIMESTAMP,string"`
			PID     string `json:"_PID"`
			Message string `json:"MESSAGE"`
		}
		if json.Unmarshal(line, &entry) == nil { // a binary message is an array, and is skipped
			log = log.add(Line{At: time.UnixMicro(entry.Micros), Text: entry.Message, Systemd: entry.PID == "1"})
		}
	}
	return log
}

func (l *looking) readLogFile(service, file string) {
	text, err := readTail(l.follow(file))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		l.unknown(OfLogs, err)
	}

	read := Service{Log: parseLogFile(string(text), l.At), File: file}
	undated := len(read.Log) > 0 && read.Log[len(read.Log)-1].At.IsZero() // such as a long stack trace
	if info, err := os.Stat(l.follow(file)); err == nil && undated {
		for i := range read.Log {
			read.Log[i].At = info.ModTime()
		}
	}
	l.Services[service] = read
}

var lineTime = regexp.MustCompile(`^time="([^"]+)"|^[IWEF](\d{4} \d\d:\d\d:\d\d\.\d+)`)

// parseLogFile dates lines by their logrus or klog header. A line without one has the time of the line before.
// Lines above the first header are dropped, because they may be of any earlier run.
func parseLogFile(text string, now time.Time) (log Log) {
	var at time.Time
	for line := range strings.Lines(text) {
		var stamped time.Time
		switch header := lineTime.FindStringSubmatch(line); {
		case header == nil:
		case header[1] != "":
			stamped, _ = time.Parse(time.RFC3339Nano, header[1])
		default: // klog has local time, and no year
			stamped, _ = time.ParseInLocation("2006 0102 15:04:05", fmt.Sprint(now.Year(), " ", header[2]), now.Location())
			if stamped.Sub(now) > 24*time.Hour {
				stamped = stamped.AddDate(-1, 0, 0)
			}
		}

		if !stamped.IsZero() {
			if at.IsZero() {
				log = nil
			}
			at = stamped
		}
		log = log.add(Line{At: at, Text: strings.TrimSuffix(line, "\n")})
	}
	return log
}
