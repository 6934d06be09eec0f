package cluster

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

// TestManyShells holds that nothing is left of shells that have been closed.
func TestManyShells(t *testing.T) {
	inOwnProcess(t, sample, func(c *testcluster.Cluster) {
		pods, err := c.Kube(t).CoreV1().Pods("shop").List(t.Context(), metav1.ListOptions{LabelSelector: "app=frontend"})
		if err != nil || len(pods.Items) == 0 {
			t.Fatalf("%d pods, %v", len(pods.Items), err)
		}
		s := scenario.NewShells(t, c, &pods.Items[0], "root@")
		s.Close(s.Open(1)) // connections that are kept are open now
		before := s.Left()
		for range 5 {
			s.Close(s.Open(10))
		}
		s.NothingLeft(before)
	})
}
