package feed

import (
	"cmp"
	"slices"
	"sort"
	"strings"
)

// Sizes of an order's chunks, in rows. Changing a row copies its chunk and the list of chunks, so small chunks make the
// first part cheap and large ones the second. Every chunk has room for chunkMax rows. With the 8 bytes that the runtime
// adds this is 4 KB, half a page of its heap. Since chunks are replaced ten times a second and all have the same size,
// each reuses the memory of an old one; with different sizes, more than half of the memory stayed unused.
const (
	chunkMax  = 255
	chunkSize = 224 // the size of the chunks in a new order
)

// order is an immutable sorted sequence of rows in non-empty chunks. Two versions share the chunks that are the same,
// so a snapshot of 150,000 rows in which 30 have changed copies at most 30 chunks.
type order struct {
	chunks [][]Row
	starts []int32 // index of each chunk's first row, followed by the total number of rows
}

// newOrder splits sorted rows into chunks. It copies the slice, because a single unchanged chunk would otherwise keep
// all of it in memory.
func newOrder(rows []Row) order {
	chunks := make([][]Row, 0, (len(rows)+chunkSize-1)/chunkSize)
	for some := range slices.Chunk(rows, chunkSize) {
		chunks = append(chunks, newChunk(some))
	}
	return orderOf(chunks)
}

// newChunk returns a chunk with these rows, of which there may be at most chunkMax.
func newChunk(rows []Row) []Row { return append(make([]Row, 0, chunkMax), rows...) }

func orderOf(chunks [][]Row) order {
	o := order{chunks: chunks, starts: make([]int32, len(chunks)+1)}
	for i, c := range chunks {
		o.starts[i+1] = o.starts[i] + int32(len(c))
	}
	return o
}

func (o order) len() int {
	if len(o.starts) == 0 {
		return 0
	}
	return int(o.starts[len(o.starts)-1])
}

// at returns row i.
func (o order) at(i int) Row {
	c := sort.Search(len(o.chunks), func(c int) bool { return int(o.starts[c+1]) > i })
	return o.chunks[c][i-int(o.starts[c])]
}

// all returns the rows in a new slice.
func (o order) all() []Row { return slices.Concat(o.chunks...) }

// seek returns the chunk and the position in it where a row is or would be inserted.
func seek(chunks [][]Row, r Row, total func(a, b Row) int) (c, at int, found bool) {
	c = sort.Search(len(chunks), func(i int) bool { return total(chunks[i][0], r) > 0 }) - 1
	if c < 0 {
		return 0, 0, false
	}
	at, found = slices.BinarySearchFunc(chunks[c], r, total)
	return c, at, found
}

// find returns the index of the row that compares equal to r.
func (o order) find(r Row, total func(a, b Row) int) (int, bool) {
	c, at, found := seek(o.chunks, r, total)
	if !found {
		return 0, false
	}
	return int(o.starts[c]) + at, true
}

// SortKey is a row's place in a list: rows are sorted by Number, then by Text.
type SortKey struct {
	Number int64
	Text   string
}

// Compare is like cmp.Compare.
func (k SortKey) Compare(other SortKey) int {
	if c := cmp.Compare(k.Number, other.Number); c != 0 {
		return c
	}
	return strings.Compare(k.Text, other.Text)
}

// CompareDefault sorts rows by namespace, then name.
func CompareDefault(a, b Row) int {
	if c := strings.Compare(a.GetNamespace(), b.GetNamespace()); c != 0 {
		return c
	}
	return strings.Compare(a.GetName(), b.GetName())
}

// total returns the order of the query's rows. Only the same row compares equal.
func (q *Query) total() func(a, b Row) int {
	less := q.Less
	if less == nil {
		less = func(a, b Row) int {
			if q.Key != nil {
				if c := q.Key(a).Compare(q.Key(b)); c != 0 {
					return q.sign(c)
				}
			}
			return CompareDefault(a, b)
		}
	}
	return func(a, b Row) int {
		if c := less(a, b); c != 0 {
			return c
		}
		return strings.Compare(a.ID(), b.ID())
	}
}

func (q *Query) sign(c int) int {
	if q.Desc {
		return -c
	}
	return c
}

// place is a row while rows are sorted: its index and the number of its key. Sorting these moves little memory, none of
// which the garbage collector has to know about.
type place struct {
	number int64
	row    int32
}

// sorted returns the rows in the query's order. Rows are scattered over the heap, and most of the time of a sort went
// into reading them again for each comparison. So what decides is read once, unless Less decides.
func (q *Query) sorted(rows []Row) order {
	type words struct{ text, namespace, name string }
	places := make([]place, len(rows))
	var read []words
	total := q.total()
	if q.Less == nil {
		read = make([]words, len(rows))
	}
	compare := func(a, b place) int {
		if read != nil {
			if a.number != b.number {
				return q.sign(cmp.Compare(a.number, b.number))
			}
			wa, wb := &read[a.row], &read[b.row]
			if c := strings.Compare(wa.text, wb.text); c != 0 {
				return q.sign(c)
			}
			if c := strings.Compare(wa.namespace, wb.namespace); c != 0 {
				return c
			}
			if c := strings.Compare(wa.name, wb.name); c != 0 {
				return c
			}
		}
		return total(rows[a.row], rows[b.row])
	}
	part := func(from, to int) {
		for i := from; i < to; i++ {
			places[i].row = int32(i)
			if read != nil {
				r, key := rows[i], SortKey{}
				if q.Key != nil {
					key = q.Key(r)
				}
				places[i].number, read[i] = key.Number, words{key.Text, r.GetNamespace(), r.GetName()}
			}
		}
		slices.SortFunc(places[from:to], compare)
	}
	const enough = 8 * chunkSize
	half := 0
	if len(rows) < enough {
		part(0, len(rows))
	} else { // in two halves, in parallel
		half = len(rows) / 2
		two(func() { part(0, half) }, func() { part(half, len(rows)) })
	}
	out := make([]Row, 0, len(rows))
	a, b := places[:half], places[half:]
	for len(a) > 0 || len(b) > 0 {
		if len(a) == 0 || len(b) > 0 && compare(b[0], a[0]) < 0 {
			out, b = append(out, rows[b[0].row]), b[1:]
		} else {
			out, a = append(out, rows[a[0].row]), a[1:]
		}
	}
	return newOrder(out)
}

// two runs two functions in parallel and waits for both. If either panics, so does two.
func two(here, there func()) {
	done := make(chan any, 1)
	go func() { // it ends before two returns, which passes on its panics
		defer func() { done <- recover() }()
		there()
	}()
	var failed any
	func() {
		defer func() { failed = cmp.Or(recover(), <-done) }()
		here()
	}()
	if failed != nil {
		panic(failed)
	}
}

// filter returns the matching rows in the same order. It searches long orders with two goroutines.
func (o order) filter(match func(Row) bool) order {
	const enough = 8 * chunkSize
	n := len(o.chunks)
	if o.len() < enough {
		return newOrder(matching(o.chunks, match))
	}
	var head, tail []Row
	two(func() { head = matching(o.chunks[:n/2], match) }, func() { tail = matching(o.chunks[n/2:], match) })
	return newOrder(append(head, tail...))
}

func matching(chunks [][]Row, match func(Row) bool) (out []Row) {
	for _, c := range chunks {
		for _, r := range c {
			if match(r) {
				out = append(out, r)
			}
		}
	}
	return out
}

// edit builds the next version of an order. It costs as much as the chunks that it changes, plus the list of chunks.
type edit struct {
	total  func(a, b Row) int
	chunks [][]Row
	own    []bool // whether each chunk is already a copy
}

func (o order) edit(total func(a, b Row) int) *edit {
	return &edit{total: total, chunks: slices.Clone(o.chunks), own: make([]bool, len(o.chunks))}
}

// change removes old and inserts fresh. Either may be nil.
func (e *edit) change(old, fresh Row) {
	if old != nil && fresh != nil && e.total(old, fresh) == 0 {
		if c, at, ok := seek(e.chunks, old, e.total); ok {
			e.copy(c)[at] = fresh
			return
		}
	}
	if old != nil {
		if c, at, ok := seek(e.chunks, old, e.total); ok {
			e.remove(c, at)
		}
	}
	if fresh != nil {
		e.insert(fresh)
	}
}

// copy makes sure that a chunk is a copy, so that it can be changed, and returns it.
func (e *edit) copy(c int) []Row {
	if !e.own[c] {
		e.chunks[c], e.own[c] = newChunk(e.chunks[c]), true
	}
	return e.chunks[c]
}

func (e *edit) remove(c, at int) {
	rows := slices.Delete(e.copy(c), at, at+1)
	e.chunks[c] = rows
	switch next := c + 1; {
	case len(rows) == 0:
		e.chunks, e.own = slices.Delete(e.chunks, c, next), slices.Delete(e.own, c, next)
	case len(rows) < chunkSize/4 && next < len(e.chunks) && len(rows)+len(e.chunks[next]) <= chunkSize:
		e.chunks[c] = append(rows, e.chunks[next]...)
		e.chunks, e.own = slices.Delete(e.chunks, next, next+1), slices.Delete(e.own, next, next+1)
	}
}

func (e *edit) insert(r Row) {
	if len(e.chunks) == 0 {
		e.add(0, []Row{r})
		return
	}
	c, at, found := seek(e.chunks, r, e.total)
	if found { // rows that compare equal are the same row
		e.copy(c)[at] = r
		return
	}
	if len(e.chunks[c]) == chunkMax {
		if at == chunkMax { // while a list arrives, its rows come in order: leave full chunks behind
			e.add(c+1, []Row{r})
			return
		}
		const half = chunkMax / 2
		e.add(c+1, e.chunks[c][half:])
		e.chunks[c] = slices.Delete(e.copy(c), half, chunkMax)
		if at > half {
			c, at = c+1, at-half
		}
	}
	e.chunks[c] = slices.Insert(e.copy(c), at, r)
}

// add inserts a copy of rows as the chunk at c.
func (e *edit) add(c int, rows []Row) {
	e.chunks, e.own = slices.Insert(e.chunks, c, newChunk(rows)), slices.Insert(e.own, c, true)
}

func (e *edit) order() order { return orderOf(e.chunks) }
