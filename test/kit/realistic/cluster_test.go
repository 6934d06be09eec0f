package realistic

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

func TestGenerate(t *testing.T) {
	shape := Shape{Replicas: 10, Namespaces: 3, PolicyEvery: 3, ReleaseEvery: 15, CustomKinds: 2}
	keys := map[string]bool{}
	var pods, broken int

	for _, o := range shape.Generate(1, time.Now()).Objects {
		key, _ := Stored(o)
		if keys[key] {
			t.Errorf("two objects have the key %s", key)
		}
		keys[key] = true

		pod, isPod := o.(*corev1.Pod)
		if !isPod {
			continue
		}

		pods++
		if len(pod.Status.ContainerStatuses) == 0 || !pod.Status.ContainerStatuses[0].Ready {
			broken++
		}
	}

	if pods != PodsPerSize || broken != PodsPerSize/10 {
		t.Errorf("%d pods, of which %d are broken; want %d, and a tenth", pods, broken, PodsPerSize)
	}
}
