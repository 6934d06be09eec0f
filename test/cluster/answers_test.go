package cluster

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/test/kit/pty"
	"fathom/test/kit/testcluster"
)

// TestAnswers simulates several users, each behind a slow line. They open the question whether to delete a pod, and
// type things that do not answer it: keys typed before they could see the question, and keys meant for something else.
// No pod may be deleted. (ui/term tests thousands of users without a cluster.)
func TestAnswers(t *testing.T) {
	c := sample(t)
	before, err := c.Kube(t).CoreV1().Pods("shop").List(t.Context(), metav1.ListOptions{})
	if err != nil || len(before.Items) == 0 {
		t.Fatalf("%d pods, %v", len(before.Items), err)
	}
	t.Run("people", func(t *testing.T) {
		for seed := range uint64(6) {
			t.Run(fmt.Sprint(seed), func(t *testing.T) {
				t.Parallel()
				typeNoAnswers(t, c, rand.New(rand.NewPCG(seed, 4)))
			})
		}
	})
	for _, p := range before.Items {
		if podUID(t, c, "shop", p.Name) != string(p.UID) || podTerminating(t, c, "shop", p.Name) {
			t.Errorf("pod %s was deleted", p.Name)
		}
	}
}

func typeNoAnswers(t *testing.T, c *testcluster.Cluster, r *rand.Rand) {
	line := pty.Line{Latency: time.Duration(200+r.IntN(300)) * time.Millisecond, Buffer: 2 << 20}
	x, err := pty.Start(testcluster.Binary(t, "fathom"), []string{"-c", "pods shop /frontend"}, pty.Options{Line: &line, Env: append(c.Env(t), "SSH_TTY=/dev/pts/1")})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	list := func(s *pty.Screen) bool {
		return s.Contains("─ pods shop") && s.Contains("frontend-") && s.Contains("l logs") && !s.Contains("─ Delete ─")
	}
	if _, err := x.Wait(testcluster.Patience, "the pods", list); err != nil {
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
	questions := 0
	asked := func() {
		if _, err := x.Wait(5*time.Second, "", func(s *pty.Screen) bool { return s.Contains("will be deleted") }); err == nil {
			questions++
		}
	}
	for round := 0; round < 4 || questions == 0; round++ {
		if round == 30 {
			t.Fatal("no question was asked")
		}
		_ = x.Send("\x04")
		<-hand.C
		switch r.IntN(4) {
		case 0: // the question is not on the screen before a round trip has gone by
			<-hand.C
			x.Look(func(s *pty.Screen) {
				if !s.Contains("─ Delete ─") { // unless this test was held up for that long
					_ = x.Send("y")
				}
			})
			types([]string{"", "es\r"}[r.IntN(2)])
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
		eventually(t, "the list again", func() error {
			<-hand.C
			_ = x.Send("\x1b")
			_, err := x.Wait(2*time.Second, "the list", list)
			return err
		})
	}
}
