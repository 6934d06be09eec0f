package e2e

import (
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/internal/testutil/pty"
	"fathom/internal/testutil/testcluster"
)

// testAnswers simulates several users, each behind a slow line. They open the question whether to delete a pod, and
// type things that do not answer it: keys typed before they could see the question, and keys meant for something else.
// No pod may be deleted. (ui/term tests thousands of users without a cluster.)
func testAnswers(t *testing.T, c *testcluster.Cluster) {
	before, err := c.Kube(t).CoreV1().Pods("shop").List(t.Context(), metav1.ListOptions{})
	if err != nil || len(before.Items) == 0 {
		t.Fatalf("%d pods, %v", len(before.Items), err)
	}
	var questions atomic.Int64
	t.Run("people", func(t *testing.T) {
		for seed := range uint64(6) {
			t.Run(fmt.Sprint(seed), func(t *testing.T) {
				t.Parallel()
				typeNoAnswers(t, c, rand.New(rand.NewPCG(seed, 4)), &questions)
			})
		}
	})
	if n := questions.Load(); n < 6 {
		t.Errorf("only %d questions were asked", n)
	}
	for _, p := range before.Items {
		if podUID(t, c, "shop", p.Name) != string(p.UID) || podTerminating(t, c, "shop", p.Name) {
			t.Errorf("pod %s was deleted", p.Name)
		}
	}
}

func typeNoAnswers(t *testing.T, c *testcluster.Cluster, r *rand.Rand, questions *atomic.Int64) {
	line := pty.Line{Latency: time.Duration(200+r.IntN(300)) * time.Millisecond, Buffer: 2 << 20}
	x, err := pty.Start(testcluster.Binary(t, "fathom"), []string{"-c", "pods shop /frontend"}, pty.Options{Line: &line, Env: append(c.Env(t), "SSH_TTY=/dev/pts/1")})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	list := func(s *pty.Screen) bool {
		return s.Contains("─ pods shop") && s.Contains("frontend-") && s.Contains("l logs") && !s.Contains("─ Delete ─")
	}
	if _, err := x.Wait(60*time.Second, "the pods", list); err != nil {
		t.Fatal(err)
	}
	hand := time.NewTicker(110 * time.Millisecond)
	defer hand.Stop()
	types := func(s string) {
		for _, b := range []byte(s) {
			<-hand.C
			_ = x.Send(string(b))
		}
	}
	// What was typed at once may still have been meant for the list, so there may be no question.
	asked := func() {
		if _, err := x.Wait(5*time.Second, "", func(s *pty.Screen) bool { return s.Contains("will be deleted") }); err == nil {
			questions.Add(1)
		}
	}
	for range 4 {
		_ = x.Send("\x04")
		<-hand.C
		switch r.IntN(4) {
		case 0: // the question is not on the screen before a round trip has gone by
			types([]string{"y", "yes\r"}[r.IntN(2)])
			asked()
		case 1: // Esc and what was typed behind it come together
			asked()
			<-time.After(600 * time.Millisecond) // it is read
			_ = x.Send("\x1bjy")
		case 2: // Ctrl-D was meant to scroll
			asked()
			<-time.After(600 * time.Millisecond)
			types(":deploy\r")
		case 3:
			types("/mysql\r")
			asked()
		}
		// Return to the list: every Esc closes one thing.
		for back := false; !back; {
			<-hand.C
			_ = x.Send("\x1b")
			_, err := x.Wait(2*time.Second, "", list)
			back = err == nil
			if !back && x.ExitCode() >= 0 {
				t.Fatal("fathom has ended")
			}
		}
	}
}
