//go:build screenshots

package screenshots

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"fathom/internal/testutil/testcluster"
)

type frame struct {
	svg     string
	seconds float64
}

// TestRecording writes the README's animation, from a run of fathom --demo.
func TestRecording(t *testing.T) {
	const w, h = 120, 32

	env := []string{"HOME=" + t.TempDir(), "PATH=" + os.Getenv("PATH"), "LANG=C.UTF-8", "TERM=xterm-256color"}
	term := testcluster.Open(t, w, h, env, "--demo")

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

	show(4, "crash loop", "etcd 3/3", "not served")
	open(":faults shop", "worst first", "never allows", "exit 1: panic")
	open(":pods shop", "CrashLoopBackOff", "RESTARTS")
	open(":path shop/frontend postgres.data:5432", "default-deny")

	term.Keys("C-a")
	term.Type("leader")
	show(3, "leader", "members")
	term.Keys("Enter")
	show(4, "follower", "p99")

	term.Line(":q")
	term.WaitFor("exit=0")

	if err := os.WriteFile("../../docs/screenshots/demo.svg", []byte(animate(frames)), 0o644); err != nil {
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
