package snapfile

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"
)

// boltFile returns a database with a tree of several levels and values of several pages, and a bucket that has no page of its own. records
// are those of each bucket as bbolt reads them.
func boltFile(t *testing.T) (data []byte, records map[string][]string) {
	path, rnd := filepath.Join(t.TempDir(), "db"), rand.New(rand.NewPCG(1, 1))
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true, PageSize: 1024})
	records = map[string][]string{}
	for name, n := range map[string]int{"large": 1500, "small": 2} {
		err = errors.Join(err, db.Update(func(tx *bolt.Tx) error {
			b, err := tx.CreateBucket([]byte(name))
			for i := range n {
				err = errors.Join(err, b.Put(fmt.Appendf(nil, "key-%06d", i), bytes.Repeat([]byte{byte(i)}, i%7*i%(1+rnd.IntN(3000)))))
			}
			return errors.Join(err, b.ForEach(func(k, v []byte) error {
				records[name] = append(records[name], string(k)+"="+string(v))
				return nil
			}))
		}))
	}
	if err = errors.Join(err, db.Close()); err == nil {
		data, err = os.ReadFile(path)
	}
	if err != nil {
		t.Fatal(err)
	}
	return data, records
}

func TestBucketReadsWhatBoltDoes(t *testing.T) {
	data, want := boltFile(t)
	h, err := ReadHeader(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"large", "small", "missing"} {
		var got []string
		err := Bucket(t.Context(), bytes.NewReader(data), h, name, func(r Record) error {
			if got = append(got, string(r.Key)+"="+string(r.Value)); !bytes.HasPrefix(data[r.At:], r.Value) {
				t.Errorf("the value of %s is not at %d", r.Key, r.At)
			}
			return nil
		})
		if slices.Reverse(got); err != nil || !slices.Equal(got, want[name]) {
			t.Errorf("bucket %s: %d records of %d, %v", name, len(got), len(want[name]), err)
		}
	}
}

// Whatever is wrong with its pages, reading a database ends, and does not panic.
func TestBucketOfDamagedPages(t *testing.T) {
	data, _ := boltFile(t)
	h, _ := ReadHeader(bytes.NewReader(data))
	rnd, noticed := rand.New(rand.NewPCG(2, 2)), 0
	for range 300 {
		damaged, page := bytes.Clone(data), func() int64 { return (2 + rnd.Int64N(h.Size/h.PageSize-2)) * h.PageSize }
		for range 20 {
			damaged[page()+rnd.Int64N(64)] = byte(rnd.IntN(256)) // in the header and the first elements
		}
		copy(damaged[page()+8:][:h.PageSize-8], data[page()+8:])
		switch err := Bucket(t.Context(), bytes.NewReader(damaged), h, "large", func(Record) error { return nil }); {
		case errors.Is(err, ErrDamaged):
			noticed++
		case err != nil:
			t.Fatal(err)
		}
	}
	if noticed < 290 {
		t.Errorf("the damage was noticed %d times of 300", noticed)
	}
	if err := Bucket(t.Context(), bytes.NewReader(data[:h.Size/2]), h, "large", func(Record) error { return nil }); !errors.Is(err, ErrCut) {
		t.Errorf("half a file: %v", err)
	}
}
