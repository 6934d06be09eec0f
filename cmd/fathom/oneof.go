package main

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// oneOf is a flag with a fixed set of values.
type oneOf struct {
	word *string
	of   []string
}

// String implements pflag.Value.
func (o oneOf) String() string { return *o.word }

// Type implements pflag.Value.
func (o oneOf) Type() string { return "string" }

// Set implements pflag.Value.
func (o oneOf) Set(word string) error {
	if !slices.Contains(o.of, word) {
		return errors.New("it is one of " + strings.Join(o.of, ", "))
	}
	*o.word = word
	return nil
}

// outputFlag adds the flag -o with a set of formats. The first one is the default.
func outputFlag(cmd *cobra.Command, to *string, formats ...string) {
	*to = formats[0]
	cmd.Flags().VarP(oneOf{to, formats}, "output", "o", "format: "+strings.Join(formats, ", "))
	_ = cmd.RegisterFlagCompletionFunc("output", offer(func(*cobra.Command) []string { return formats })) // the flag exists
}
