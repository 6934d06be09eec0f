package feed

// Since returns the IDs of the rows that an earlier snapshot had and this one lacks, and the rows that are new or changed.
// It looks only at the chunks that the two do not share.
func (s *Snapshot) Since(earlier *Snapshot) (gone []string, changed []Row) {
	before := map[string]Row{}
	for _, chunk := range chunksOnlyIn(earlier.rows, s.rows) {
		for _, row := range chunk {
			before[row.ID()] = row
		}
	}

	for _, chunk := range chunksOnlyIn(s.rows, earlier.rows) {
		for _, row := range chunk {
			if before[row.ID()] != row {
				changed = append(changed, row)
			}
			delete(before, row.ID())
		}
	}

	for id := range before {
		gone = append(gone, id)
	}
	return gone, changed
}

// chunksOnlyIn identifies a chunk by its memory, since a changed chunk is always a copy.
func chunksOnlyIn(one, other order) (chunks [][]Row) {
	shared := make(map[*Row]bool, len(other.chunks))
	for _, chunk := range other.chunks {
		shared[&chunk[0]] = true
	}

	for _, chunk := range one.chunks {
		if !shared[&chunk[0]] {
			chunks = append(chunks, chunk)
		}
	}
	return chunks
}
