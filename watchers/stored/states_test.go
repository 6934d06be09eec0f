package stored

import (
	"fmt"
	"testing"
)

func TestSplitRevision(t *testing.T) {
	for word, want := range map[string]string{"12": "etcd 12", "@12": "etcd 12", "a.db@3": "a.db 3", "me@prod": "me@prod 0", "a@b@4": "a@b 4", "a.db": "a.db 0", "0": "0 0"} {
		if source, revision := SplitRevision(word); fmt.Sprint(source, " ", revision) != want {
			t.Errorf("%s is %s at %d", word, source, revision)
		}
	}
}
