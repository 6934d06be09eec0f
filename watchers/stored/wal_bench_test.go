package stored

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"runtime/metrics"
	"slices"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/fileutil"
	"go.etcd.io/etcd/pkg/v3/traceutil"
	"go.etcd.io/etcd/server/v3/lease"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	etcdwal "go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kuberuntime "k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/client-go/kubernetes/scheme"
)

// BenchmarkIndexWAL compares indexing five full WAL files with only decoding their records. The first file and
// every snapshot are gone, so the revisions have to be inferred, which is the slowest way.
func BenchmarkIndexWAL(b *testing.B) {
	const runs, maxRatio, maxMegabytes = 5, 3, 300

	dir := writeFullWAL(b)
	var ratios []float64
	var megabytes float64

	for b.Loop() {
		for range runs {
			decoding := timeDecoding(b, dir)
			indexing, peak := timeIndexing(b, dir)
			b.Logf("decoding took %v, indexing %v", decoding, indexing)

			ratios = append(ratios, float64(indexing)/float64(decoding))
			megabytes = max(megabytes, float64(peak)/1e6)
		}
	}

	slices.Sort(ratios)
	ratio := ratios[len(ratios)/2]
	b.ReportMetric(ratio, "x-decoding")
	b.ReportMetric(megabytes, "peak-MB")

	if ratio > maxRatio || megabytes > maxMegabytes {
		b.Errorf("indexing took %.2f times as long as decoding, and %.0f MB; the limits are %d and %d MB", ratio, megabytes, maxRatio, maxMegabytes)
	}
}

func check(b testing.TB, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func timeDecoding(b *testing.B, dir string) time.Duration {
	paths, err := filepath.Glob(filepath.Join(dir, "member", "wal", "*.wal"))
	check(b, err)

	var files []fileutil.FileReader
	for _, path := range paths {
		file, err := os.Open(path)
		check(b, err)
		defer file.Close()
		files = append(files, fileutil.NewFileReader(file))
	}

	runtime.GC()
	began := time.Now()
	decoder := etcdwal.NewDecoder(files...)

	for record := new(walpb.Record); ; {
		err := decoder.Decode(record)
		if errors.Is(err, io.EOF) {
			return time.Since(began)
		}

		check(b, err)
		if record.GetType() == etcdwal.CrcType {
			decoder.UpdateCRC(record.GetCrc())
		}
	}
}

// timeIndexing also returns the most memory that the whole process held meanwhile, in bytes.
func timeIndexing(b *testing.B, dir string) (took time.Duration, peak uint64) {
	reports := 0
	origin, err := OfFile(b.Context(), dir, FileOptions{Doing: func(string) { reports++ }})
	check(b, err)
	defer origin.Close()

	runtime.GC()
	stop := sampleMemory(&peak)
	began := time.Now()
	history, err := origin.History(b.Context())
	took = time.Since(began)
	stop()

	check(b, err)
	if span := history.Spans[0]; span.To-span.From < 200_000 || reports < 100 {
		b.Fatalf("got the spans %+v, the notes %q and %d reports of progress", history.Spans, history.Notes, reports)
	}
	return took, peak
}

func sampleMemory(peak *uint64) (stop func()) {
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	ticker := time.NewTicker(10 * time.Millisecond)
	done := make(chan struct{})

	var sampling sync.WaitGroup
	sampling.Go(func() {
		for running := true; running; {
			select {
			case <-ticker.C:
			case <-done:
				running = false
			}

			metrics.Read(samples)
			*peak = max(*peak, samples[0].Value.Uint64()-samples[1].Value.Uint64())
		}
	})

	return func() {
		close(done)
		sampling.Wait()
		ticker.Stop()
	}
}

// writeFullWAL returns a data directory that etcd's own libraries have written, as for 100 nodes and 5,000 pods:
// nineteen of twenty writes renew a Lease of 750 bytes, and the rest update a pod of 3.5 KB.
func writeFullWAL(b *testing.B) string {
	dir := b.TempDir()
	walDir := filepath.Join(dir, "member", "wal")
	check(b, os.MkdirAll(filepath.Join(dir, "member", "snap"), 0o700))

	log, err := etcdwal.Create(zap.NewNop(), walDir, nil)
	check(b, err)
	log.SetUnsafeNoFsync()

	database := backend.NewDefaultBackend(zap.NewNop(), filepath.Join(dir, "member", "snap", "db"))
	kv := mvcc.NewStore(zap.NewNop(), database, &lease.FakeLessor{}, mvcc.StoreConfig{CompactionBatchLimit: 100_000})
	kv.Put([]byte("/registry"+systemKey), []byte(`{"metadata":{}}`), lease.NoLease)

	random := rand.New(rand.NewPCG(1, 2))
	revisions := map[string]int64{}
	var files []string

	for index := uint64(1); len(files) < 7; index++ {
		key, value := randomWrite(b, random, noon.Add(time.Duration(index)*40*time.Millisecond))
		entry := &raftpb.Entry{Term: new(uint64(2)), Index: &index, Data: conditionalPut(b, key, value, revisions[key])}
		check(b, log.Save(&raftpb.HardState{Term: entry.Term, Commit: new(index - 1)}, []*raftpb.Entry{entry}))
		revisions[key] = kv.Put([]byte(key), value, lease.NoLease)

		if index%1000 == 0 {
			files, _ = filepath.Glob(filepath.Join(walDir, "*.wal"))
		}
		if index%20_000 == 0 || len(files) == 7 {
			compacted, err := kv.Compact(traceutil.TODO(), kv.Rev()-500)
			check(b, err)
			<-compacted
		}
	}

	check(b, errors.Join(log.Close(), kv.Close(), database.Close(), os.Remove(files[0])))
	return dir
}

var protobufCodec = protobuf.NewSerializer(scheme.Scheme, scheme.Scheme)

func randomWrite(b *testing.B, random *rand.Rand, now time.Time) (key string, value []byte) {
	switch n := random.IntN(20); {
	case n == 0:
		return fmt.Sprintf("/registry/pods/shop/web-%d", random.IntN(5000)), make([]byte, 3500)
	case n == 1:
		key = "/registry/leases/kube-system/kube-scheduler"
	default:
		key = fmt.Sprintf("/registry/leases/kube-node-lease/node-%d", random.IntN(100))
	}

	value, err := kuberuntime.Encode(protobufCodec, &coordinationv1.Lease{
		TypeMeta:   metav1.TypeMeta{APIVersion: "coordination.k8s.io/v1", Kind: "Lease"},
		ObjectMeta: metav1.ObjectMeta{Name: filepath.Base(key), Annotations: map[string]string{"filler": string(make([]byte, 450))}},
		Spec:       coordinationv1.LeaseSpec{RenewTime: &metav1.MicroTime{Time: now}},
	})
	check(b, err)
	return key, value
}

// conditionalPut returns the request with which an API server updates an object.
func conditionalPut(b testing.TB, key string, value []byte, revision int64) []byte {
	request, err := proto.Marshal(&pb.InternalRaftRequest{Header: &pb.RequestHeader{ID: 1}, Txn: &pb.TxnRequest{
		Compare: []*pb.Compare{{Key: []byte(key), Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: revision}}},
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte(key), Value: value}}}},
		Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte(key)}}}},
	}})
	check(b, err)

	return request
}
