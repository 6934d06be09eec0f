//go:build screenshots

package screenshots

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"fathom/test/kit/testcluster"
)

type frame struct {
	svg     string
	seconds float64
}

// TestRecording writes the README's animation, from a run of fathom --demo.
func TestRecording(t *testing.T) {
	const w, h = 120, 40

	env := []string{"HOME=" + t.TempDir(), "PATH=" + os.Getenv("PATH"), "LANG=C.UTF-8", "TERM=xterm-256color"}
	term := testcluster.OpenInTmux(t, w, h, env, "--demo")

	var frames []frame
	show := func(seconds float64, texts ...string) {
		term.WaitFor(texts...)
		frames = append(frames, frame{testcluster.SVG(term.Coloured(), w, h), seconds})
	}
	open := func(command string, texts ...string) {
		term.Type(command)
		show(1, command)
		term.Keys("Enter")
		show(4, texts...)
	}

	term.WaitFor("crash loop", "✓ live ─╮╭─ members")
	term.Type("jjjjjjj") // every pane has something to show for this Deployment
	show(5, "goroutine 1 [running]", "1 pod, 1 node", " at revision ", "etcd 3/3")
	write(t, "dashboard", frames[0].svg)

	leader := regexp.MustCompile(`leader (etcd-\d)`).FindStringSubmatch(term.WaitFor("leader etcd-"))[1]
	killMember(t, term, leader)
	show(4, "quorum 2/3", "term 3", "! etcd 2/3", "process is stopped")

	term.Keys("Tab", "z")
	show(5, "became leader", "✗ cut", "its peers report it disconnected")

	open(":keys /registry/leases/kube-node-lease/", "worker-c3", "✓ live", "renewTime")
	show(4, "cp-a1 *") // the mark of a key that has just changed

	term.Line(":q")
	term.WaitFor("exit=0")

	write(t, "demo", animate(frames))
}

// killMember kills a child of the fathom that the terminal's shell runs.
func killMember(t *testing.T, term *testcluster.Tmux, name string) {
	shell := strconv.Itoa(term.ShellPID())
	fathom, err := exec.Command("pgrep", "-P", shell).Output()
	if err != nil {
		t.Fatalf("finding fathom: %v", err)
	}

	if err := exec.Command("pkill", "-KILL", "-P", strings.TrimSpace(string(fathom)), "-f", "demo-member "+name).Run(); err != nil {
		t.Fatalf("killing %s: %v", name, err)
	}
}

func write(t *testing.T, name, svg string) {
	if err := os.WriteFile("../../docs/screenshots/"+name+".svg", []byte(svg), 0o644); err != nil {
		t.Fatal(err)
	}
}

// animate stacks the frames, and shows each in turn. A viewer without animations shows the first.
func animate(frames []frame) string {
	var total, elapsed float64
	for _, f := range frames {
		total += f.seconds
	}

	var svg strings.Builder
	svg.WriteString(strings.TrimSuffix(frames[0].svg, "</svg>\n"))

	for i, f := range frames[1:] {
		elapsed += frames[i].seconds
		_, body, _ := strings.Cut(strings.TrimSuffix(f.svg, "</svg>\n"), "\n")

		fmt.Fprintf(&svg, `<g visibility="hidden"><animate attributeName="visibility" values="hidden;visible;hidden" `+
			`keyTimes="0;%.4f;%.4f" dur="%gs" calcMode="discrete" repeatCount="indefinite"/>`+"\n%s</g>\n",
			elapsed/total, (elapsed+f.seconds)/total, total, body)
	}

	return svg.String() + "</svg>\n"
}
