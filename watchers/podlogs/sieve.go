package podlogs

// sieve takes the lines of one log, and passes on the records that match with those around them.
type sieve struct {
	matches func(record []Line) bool
	keep    func(record []Line)
	context int
	matched int

	sequence
	record []Line
	before [][]Line // the last records that were not passed on, the oldest first
	after  int      // how many more are passed on because they follow a match
}

func (s *sieve) add(line Line) {
	if s.stamp(&line); !line.Continues {
		s.endRecord()
	}

	s.record = append(s.record, line)
}

func (s *sieve) endRecord() {
	switch {
	case len(s.record) == 0:
	case s.matches(s.record):
		for _, record := range s.before {
			s.keep(record)
		}
		s.keep(s.record)
		s.before, s.after = s.before[:0], s.context
		s.matched++
	case s.after > 0:
		s.keep(s.record)
		s.after--
	case len(s.before) < s.context:
		s.before, s.record = append(s.before, s.record), nil
	case s.context > 0: // the next record reuses the memory of the oldest
		oldest := s.before[0]
		s.before[copy(s.before, s.before[1:])] = s.record
		s.record = oldest
	}

	s.record = s.record[:0]
}
