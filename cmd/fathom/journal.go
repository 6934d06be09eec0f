package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"fathom/actions/journal"
	"fathom/internal/private"
	"fathom/internal/safe"
)

// verifyJournal checks the hash chain of a journal and prints the result.
func verifyJournal(file string) error {
	file, err := private.Path(file)
	if err != nil {
		return err
	}
	p := newProgress(os.Stderr)
	r, err := journal.VerifyWithProgress(context.Background(), file, p.step("verifying the journal"))
	p.end()
	if err != nil {
		return err
	}
	fmt.Fprintf(stdout, "%s: %d records", safe.String(r.Path), r.Records)
	if r.Records > 0 {
		fmt.Fprintf(stdout, ", %s to %s", r.First.Format(time.RFC3339), r.Last.Format(time.RFC3339))
	}
	fmt.Fprintf(stdout, "\nhead: seq %d, hash %s\n", r.HeadSeq, safe.String(r.HeadHash))
	for _, g := range r.Recovered {
		fmt.Fprintf(stdout, "recovered: %d bytes at offset %d were left by a crash and are accounted for\n", g.Bytes, g.Offset)
	}
	if r.Torn != nil {
		fmt.Fprintf(stdout, "torn: the last %d bytes, at offset %d, are not a complete record\n", r.Torn.Bytes, r.Torn.Offset)
	}
	for _, e := range r.Open {
		fmt.Fprintf(stdout, "open: seq %d has an intent without an outcome: nobody knows whether it was done\n", e.Seq)
	}
	for _, f := range r.Faults {
		fmt.Fprintf(stdout, "fault: line %d, offset %d: %s\n", f.Line, f.Offset, safe.String(f.Problem))
	}
	if r.MoreFaults+r.MoreRecovered+r.MoreOpen > 0 {
		fmt.Fprintf(stdout, "not listed: %d more faults, %d recovered, %d open\n", r.MoreFaults, r.MoreRecovered, r.MoreOpen)
	}
	if !r.OK() {
		return fmt.Errorf("the journal %s is not as it was written: %d faults", file, len(r.Faults)+r.MoreFaults)
	}
	return nil
}
