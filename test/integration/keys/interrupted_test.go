package keys

import (
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/actions"
	etcdactions "fathom/actions/etcd"
	"fathom/actions/journal"
	"fathom/test/kit/testactions"
)

const (
	oldPrefix = "/app/old/"
	newPrefix = "/app/new/"
)

// A value is masked under the last two names.
var randomNames = []string{"host", "port", "api/password", "worker/password"}

var changeKinds = []string{"move", "delete", "copy", "lease", "import"}

// interruption ends a run at one of its writes. The zero value is none.
type interruption struct {
	write     int  // from 1
	isApplied bool // etcd has made the write
	isKill    bool // fathom dies, and not etcd
}

// interruptionAt numbers all interruptions, in the order of the writes.
func interruptionAt(i int) interruption {
	return interruption{write: 1 + i/4, isApplied: i%2 == 1, isKill: i%4 >= 2}
}

// trial is one change of random keys, and its undo.
type trial struct {
	*operator
	proxy *proxy
	lease clientv3.LeaseID

	flavour   flavour
	kind      string
	seed      uint64 // of the keys and the change
	hasWriter bool
	inChange  interruption
	inUndo    interruption
	random    *rand.Rand // for what other clients and the user do

	watch safetyWatch
}

// However a change of keys or its undo is interrupted, and whatever another client writes meanwhile, no value is gone that the
// user did not confirm to lose, and no other client's write is overwritten unless the user chose so.
func TestInterruptedChangesLoseNothing(t *testing.T) {
	flavours := []flavour{{name: "etcd"}, {name: "etcd with 3 operations", mostOps: 3}, {name: "like kine", isKine: true}}
	proveInterruptions(startEtcd(t, 1), 1, flavours...)
}

func proveInterruptions(e *etcd, rounds uint64, flavours ...flavour) {
	o, p := behindProxy(e)
	base := trial{operator: o, proxy: p, lease: e.grant(3600), random: rand.New(rand.NewPCG(120, rounds))}

	for range rounds {
		for _, base.flavour = range flavours {
			for _, base.kind = range changeKinds {
				base.seed++
				base.interruptEverywhere()
			}
		}
	}
}

// interruptEverywhere repeats a trial for each interruption of the change, and for each of the undo.
func (base trial) interruptEverywhere() {
	for _, base.hasWriter = range []bool{false, true} {
		for i, wasReached := 0, true; wasReached; i++ {
			r := base
			r.inChange = interruptionAt(i)
			r.inUndo = interruptionAt(base.random.IntN(16))
			wasReached, _ = r.run()
		}

		for i, wasReached := 0, true; wasReached; i++ {
			r := base
			r.inUndo = interruptionAt(i)
			_, wasReached = r.run()
		}
	}
}

func (r *trial) String() string {
	return fmt.Sprintf("%s on %s, seed %d, writer %t, change %+v, undo %+v", r.kind, r.flavour.name, r.seed, r.hasWriter, r.inChange, r.inUndo)
}

// run reports which of the interruptions have happened.
func (r *trial) run() (inChange, inUndo bool) {
	r.proxy.set(r.flavour, nil)
	r.restart(filepath.Join(r.TempDir(), "fathom", "journal.jsonl"))

	batch := r.setUp()
	before := r.contents()
	r.watch = safetyWatch{trial: r, left: map[string]string{}}

	action := batch.Action()
	for range 3 {
		var outcome actions.Outcome
		outcome, inChange = r.answer(action, batch.Target(), "", r.inChange)

		if left, _ := actions.AskAgain([]actions.Outcome{outcome}); len(left) == 0 || len(r.watch.left) > 0 {
			break
		}
		action = r.watch.choose(action, outcome)
	}

	if len(r.watch.left) > 0 {
		inUndo = r.takeBack(before, inChange)
	}
	if !r.hasWriter {
		r.watch.wantRestored(before)
	}

	return inChange, inUndo
}

// setUp writes keys of which some share a value or have a lease, and returns the change.
func (r *trial) setUp() *etcdactions.Batch {
	random := rand.New(rand.NewPCG(120, r.seed))
	value := func(name string) string {
		if strings.HasSuffix(name, "password") {
			return []string{password, password, "Ab1vLm2xPw92"}[random.IntN(3)]
		}
		return fmt.Sprint("plain-", random.IntN(3))
	}

	r.remove("/app/", clientv3.WithPrefix())

	var imported []*mvccpb.KeyValue
	for _, name := range randomNames {
		r.put(oldPrefix+name, value(name), clientv3.WithLease(r.lease*clientv3.LeaseID(random.IntN(4)/3)))
		if random.IntN(4) == 0 {
			r.put(newPrefix+name, value(name))
		}
		imported = append(imported, &mvccpb.KeyValue{Key: []byte(newPrefix + name), Value: []byte(value(name))})
	}

	switch r.kind {
	case "move":
		return etcdactions.MoveKeys(prefix(oldPrefix), newPrefix)
	case "delete":
		return etcdactions.DeleteKeys(prefix(oldPrefix))
	case "copy":
		return etcdactions.CopyKeys(prefix(oldPrefix), newPrefix)
	case "lease":
		return etcdactions.LeaseKeys(prefix(oldPrefix), []etcdactions.Lease{{ID: int64(r.lease)}, {TTL: time.Hour}}[random.IntN(2)])
	default:
		return etcdactions.ImportKeys(imported)
	}
}

// takeBack undoes the latest change, and does so again if that was interrupted.
func (r *trial) takeBack(before map[string]string, wasInterrupted bool) (isInterrupted bool) {
	past, err := r.rig.Past(r.Context(), 1)
	testactions.Must(r.T, err)

	r.watch.isUndo = true
	r.watch.isInDoubt = wasInterrupted
	r.meddle()
	r.meddle()
	if !r.isKine && r.random.IntN(2) == 0 { // as the API server does every five minutes
		r.put("/tick", "")
		_, err := r.Compact(r.Context(), r.get("/tick").Header.Revision)
		testactions.Must(r.T, err)
		r.remove("/tick")
	}

	for _, cut := range []interruption{r.inUndo, {}} {
		if !past[0].Undoable { // the confirmation has to have said so
			return false
		}

		record, err := r.rig.Kept(actions.Outcome{AuditID: past[0].AuditID})
		testactions.Must(r.T, err)

		var typed map[string]string
		if key := record.OneKey(); key != nil {
			typed = map[string]string{"value": valueOf(before[string(key.Name)])}
		}
		action, target, input, err := etcdactions.Back(record, typed)
		testactions.Must(r.T, err)

		if _, wasReached := r.answer(action, target, input, cut); !wasReached {
			break
		}
		isInterrupted = true
	}

	return isInterrupted
}

// answer confirms and runs an action.
func (r *trial) answer(action actions.Action, target actions.Target, input string, cut interruption) (outcome actions.Outcome, isInterrupted bool) {
	preview, run := r.confirm(action, target, input)
	r.watch.confirm(preview)
	r.meddle()

	var onDisk map[string][]byte
	writes := 0

	r.proxy.set(r.flavour, func(apply func() error) (err error) {
		r.meddle()
		writes++

		if writes != cut.write || cut.isApplied {
			before := r.contents()
			err = apply()
			r.watch.check(before, r.contents())
		}
		if writes != cut.write {
			return err
		}

		isInterrupted = true
		onDisk = r.stateFiles()
		r.proxy.isDown.Store(true)
		return errDown
	})

	outcome = run()
	r.proxy.set(r.flavour, nil)

	if isInterrupted && cut.isKill {
		for path := range r.stateFiles() {
			testactions.Must(r.T, os.Remove(path))
		}
		for path, data := range onDisk {
			testactions.Must(r.T, os.WriteFile(path, data, 0o600))
		}
	}
	if isInterrupted && cut.isKill || r.random.IntN(3) == 0 {
		r.restart(r.rig.Journal.Path())
	}

	return outcome, isInterrupted
}

// restart forgets all that is not on disk.
func (o *operator) restart(journalPath string) {
	o.rig.Journal = journal.New(journalPath)
	o.rig.Runner = actions.NewRunner(o.rig.Cluster(), o.rig.Journal, "test", etcdactions.Known())
	o.rig.VerifyFor = time.Millisecond
}

func (o *operator) stateFiles() map[string][]byte {
	files := map[string][]byte{}

	err := filepath.WalkDir(filepath.Dir(o.rig.Journal.Path()), func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[path], err = os.ReadFile(path)
		}
		return err
	})
	if err != nil {
		o.Error(err)
	}

	return files
}

// meddle may write or delete a key as another client. Its values have the size of a password.
func (r *trial) meddle() {
	if !r.hasWriter || r.random.IntN(3) > 0 {
		return
	}

	key := []string{oldPrefix, newPrefix}[r.random.IntN(2)] + randomNames[r.random.IntN(len(randomNames))]
	present := r.get(key).Kvs

	switch does := r.random.IntN(4); {
	case does == 0:
		r.remove(key)
	case does == 1 && len(present) > 0:
		r.put(key, string(present[0].Value), clientv3.WithLease(clientv3.LeaseID(present[0].Lease)))
	default:
		r.put(key, fmt.Sprintf("Th3irs%06d", r.random.IntN(1e6)))
	}
}

func keysOf(states ...map[string]string) (keys []string) {
	for _, state := range states {
		keys = slices.AppendSeq(keys, maps.Keys(state))
	}

	slices.Sort(keys)
	return slices.Compact(keys)
}
