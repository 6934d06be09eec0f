package etcd

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"fathom/actions"
	"fathom/test/kit/testactions"
	"fathom/test/kit/testclock"
)

// movedKeys take four transactions to move.
const movedKeys = 200

func numbered(prefix string, i int) string { return fmt.Sprintf("%s%03d", prefix, i) }

// confirmMove creates keys under /old/, and confirms their move to /new/.
func (r *keyRig) confirmMove() *actions.Confirmation {
	var spans []Span
	for i := range movedKeys {
		r.etcd.KV.Set(numbered("/old/", i), fmt.Sprint(i), 0)
		spans = append(spans, Span{Key: numbered("/old/", i)})
	}

	move := MoveKeys(spans, "/new/")
	preview, err := r.Preview(r.T.Context(), move.Action(), move.Target(), "")
	testactions.Must(r.T, err)
	confirmation, err := r.Confirm(move.Action(), "", move.Target())
	testactions.Must(r.T, err)

	confirmation.Previewed(preview)
	return confirmation
}

// wantMoved checks that exactly the first keys are under /new/, and the others under /old/.
func (r *keyRig) wantMoved(count int) {
	r.T.Helper()

	for i := range movedKeys {
		present, gone := numbered("/old/", i), numbered("/new/", i)
		if i < count {
			present, gone = gone, present
		}

		if kv := r.etcd.KV.Get(present); kv == nil || string(kv.Value) != fmt.Sprint(i) || r.etcd.KV.Get(gone) != nil {
			r.T.Fatalf("%s is %v, and %s is %v", present, kv, gone, r.etcd.KV.Get(gone))
		}
	}
}

func TestStoppedMoveIsJournalledAndUndone(t *testing.T) {
	testclock.Run(t, "after the first transaction", func(t *testing.T) {
		r := newKeyRig(t)
		confirmation := r.confirmMove()

		r.etcd.KV.OnTxn = func() error { confirmation.Stop(); return nil }
		stopped := r.Run(t.Context(), confirmation, nil)[0]
		r.etcd.KV.OnTxn = nil
		r.wantMoved(64)

		r.restart()
		past, err := r.Past(t.Context(), 1)
		testactions.Must(t, err)
		if past[0].Status != actions.Stopped.String() || !past[0].Undoable {
			t.Errorf("the journal has %+v", past[0])
		}
		testactions.WantContains(t, past[0].Message, "stopped: 64 of 200 keys moved;")

		// Another client does what the move had not reached, which undo must not take back.
		lastOld, lastNew := numbered("/old/", movedKeys-1), numbered("/new/", movedKeys-1)
		r.etcd.KV.Remove(lastOld)
		r.etcd.KV.Set(lastNew, fmt.Sprint(movedKeys-1), 0)

		undone := r.undo(stopped, nil)
		testactions.WantContains(t, undone.Message, "64 keys created, 64 keys deleted")
		r.want(undone, actions.Done, lastOld, "absent")
		r.want(undone, actions.Done, lastNew, fmt.Sprint(movedKeys-1))

		r.etcd.KV.Remove(lastNew)
		r.etcd.KV.Set(lastOld, fmt.Sprint(movedKeys-1), 0)
		r.wantMoved(0)
	})
}

func TestLostAnswerInAMoveNamesTheOtherClient(t *testing.T) {
	testclock.Run(t, "second transaction", func(t *testing.T) {
		r := newKeyRig(t)
		confirmation := r.confirmMove()

		r.etcd.KV.OnTxn = func() error {
			if r.etcd.KV.Get("/new/000") == nil {
				return nil
			}
			r.etcd.KV.Set("/new/064", "theirs", 0)
			return status.Error(codes.Unavailable, "transport is closing")
		}
		failed := r.Run(t.Context(), confirmation, nil)[0]
		r.etcd.KV.OnTxn = nil

		r.want(failed, actions.Failed, "/new/064", "theirs")
		testactions.WantContains(t, failed.Message, "/new/064 was created by another client", "64 of 200 keys moved;")

		r.want(r.undo(failed, nil), actions.Done, "/new/064", "theirs")
		r.etcd.KV.Remove("/new/064")
		r.wantMoved(0)
	})
}

func TestEditAndUndoKeepTheLeaseOnKine(t *testing.T) {
	testclock.Run(t, "edit", func(t *testing.T) {
		r := newKeyRig(t)
		r.etcd.KV.IsKine = true
		r.etcd.KV.Set("/event", "was", 3600)

		r.want(r.undo(r.change(IDEditKey, "/event", "is"), nil), actions.Done, "/event", "was")
		if lease := r.etcd.KV.Get("/event").GetLease(); lease != 3600 {
			t.Errorf("lease %d", lease)
		}
	})
}

func TestUndoOfAnyOneWriteAsksForItsPassword(t *testing.T) {
	testclock.Run(t, "copy", func(t *testing.T) {
		r := newKeyRig(t)
		r.etcd.KV.Set("/app/default", "host: db\n", 0)
		r.etcd.KV.Set("/app/db", withPassword, 0)

		batch := CopyKeys([]Span{{Key: "/app/default"}}, "/app/db")
		copied := r.RunAll(batch.Action(), "", batch.Target())[0]
		r.want(r.undo(copied, nil), actions.Refused, "/app/db", "host: db\n")

		record, err := r.Journal.Kept(copied.AuditID)
		if err != nil || strings.Contains(string(record), password) {
			t.Errorf("%v: %s", err, record)
		}

		r.Secrets = map[string]string{valueField: withPassword}
		r.want(r.undo(copied, nil), actions.Done, "/app/db", withPassword)
	})
}

func TestUndoOfFormat2Records(t *testing.T) {
	for name, c := range map[string]struct {
		id, input string
		values    string // the fields of the record
		want      string
	}{
		"creation": {IDPutKey, "is", `"is":{"text":"is"}`, "absent"},
		"edit":     {IDEditKey, "is", `"was":{"text":"was"},"is":{"text":"is"},"lease":119`, "was"},
		"deletion": {IDDeleteKey, "", `"was":{"text":"was"},"lease":119`, "was"},
	} {
		testclock.Run(t, name, func(t *testing.T) {
			r := newKeyRig(t)
			existed := c.id != IDPutKey
			if existed {
				r.etcd.KV.Set("/a", "was", 119)
			}
			changed := r.change(c.id, "/a", c.input)

			record := fmt.Sprintf(`{"format":2,"action":%q,"target":{"Kind":"Key","Resource":"keys","Name":"/a"},"key":{"name":"L2E=",%s,"etcdID":"%x"}}`,
				c.id, c.values, r.Cluster().Recognition().EtcdID)
			testactions.Must(t, r.Journal.Keep(changed.AuditID, []byte(record)))
			r.restart()

			r.want(r.undo(changed, nil), actions.Done, "/a", c.want)
			if lease := r.etcd.KV.Get("/a").GetLease(); existed && lease != 119 {
				t.Errorf("lease %d", lease)
			}
		})
	}
}

func TestMoveThatStopsBetweenACopyAndItsDeletionSaysSo(t *testing.T) {
	copyAndDeletion := []batchWrite{{beginsMove: true}, {}}
	writes := slices.Repeat(copyAndDeletion, 2)

	for i, want := range []string{"nothing was changed", "0 of 2 keys moved, and 1 only copied;", "1 of 2 keys moved;", "1 of 2 keys moved, and 1"} {
		testactions.WantContains(t, progress{verb: "moved", total: 2}.after(writes[:i]).describeEnd(), want)
	}
}

func TestTargetSaysWhetherItIsOneKey(t *testing.T) {
	for want, spans := range map[string][]Span{
		"Key /jobs/":        {{Key: "/jobs/"}},
		"Prefix /jobs/":     {{Key: "/jobs/", IsPrefix: true}},
		"Keys under /jobs/": {{Key: "/jobs/a"}, {Key: "/jobs/b"}},
	} {
		if got := DeleteKeys(spans).Target().String(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
