package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"time"

	"github.com/spf13/cobra"

	"fathom/actions/journal"
	"fathom/internal/figure"
	"fathom/internal/private"
	"fathom/internal/safe"
)

func newVersion() *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Print the version", Args: noArgs,
		Example: "  fathom version",
		Run: func(*cobra.Command, []string) {
			fmt.Fprintf(stdout, "fathom %s %s %s/%s\n", version, runtime.Version(), runtime.GOOS, runtime.GOARCH)
		},
	}
}

func newJournal() *cobra.Command {
	cmd := &cobra.Command{
		Use: "journal", Short: "Verify the journal of changes made with fathom",
		Example: `  # Verify the journal's hash chain
  fathom journal verify

  # List the changes
  fathom print journal

  # Browse and undo changes in the dashboard
  fathom -c journal`,
		// Without this, cobra would print the help for an unknown word and return success, which could be mistaken for
		// a valid journal.
		RunE: func(*cobra.Command, []string) error {
			return usageError{errors.New("use fathom journal verify [FILE] to check the journal, or fathom print journal to list changes")}
		},
	}
	cmd.AddCommand(&cobra.Command{
		Use: "verify [FILE]", Short: "Verify the hash chain of a journal or a request log",
		Example: `  # Verify your journal
  fathom journal verify

  # Verify a file written by --request-log
  fathom journal verify requests.jsonl`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 {
				return usageError{fmt.Errorf("journal verify accepts one file; unexpected argument %q", args[1])}
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				file, err := journal.DefaultPath()
				if err != nil {
					return err
				}
				args = []string{file}
			}
			return verifyJournal(args[0])
		},
	})
	return cmd
}

// noArgs returns a usage error if there are arguments.
func noArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usageError{fmt.Errorf("%s accepts no arguments, got %q", cmd.CommandPath(), args[0])}
	}
	return nil
}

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
	if r.Records == 0 && r.Torn != nil {
		return fmt.Errorf("%s is not a journal or a request log: it has no record", file)
	}

	fmt.Fprintf(stdout, "%s: %d records", safe.String(r.Path), r.Records)
	if r.Records > 0 {
		fmt.Fprintf(stdout, ", %s to %s", r.First.Format(time.RFC3339), r.Last.Format(time.RFC3339))
	}
	fmt.Fprintf(stdout, "\nhead: seq %d, hash %s\n", r.HeadSeq, safe.String(r.HeadHash))
	for _, g := range r.Recovered {
		fmt.Fprintf(stdout, "recovered: a crash left a partial write (%d bytes at offset %d), already recorded in the journal\n", g.Bytes, g.Offset)
	}
	if r.Torn != nil {
		fmt.Fprintf(stdout, "torn: the last record is incomplete (%d bytes at offset %d)\n", r.Torn.Bytes, r.Torn.Offset)
	}
	for _, e := range r.Open {
		fmt.Fprintf(stdout, "open: seq %d has no recorded outcome: the change may or may not have been applied\n", e.Seq)
	}
	for _, f := range r.Faults {
		fmt.Fprintf(stdout, "fault: line %d, offset %d: %s\n", f.Line, f.Offset, safe.String(f.Problem))
	}
	if r.MoreFaults+r.MoreRecovered+r.MoreOpen > 0 {
		fmt.Fprintf(stdout, "not listed: %d more faults, %d recovered writes, %d open records\n", r.MoreFaults, r.MoreRecovered, r.MoreOpen)
	}
	if !r.OK() {
		return fmt.Errorf("journal %s failed verification: %s", file, figure.Plural(len(r.Faults)+r.MoreFaults, "fault"))
	}
	return nil
}
