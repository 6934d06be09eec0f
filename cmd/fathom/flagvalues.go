package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/labels"

	"fathom/internal/config/settings"
	"fathom/internal/moment"
	"fathom/internal/private"
)

// configured are the flags that a variable or the file can set: how fathom looks and what it refuses to do, but not which
// cluster it connects to, or how it trusts it.
var configured = []string{"all-namespaces", "ascii", "backup-dir", "mouse", "no-color", "no-etcd", "no-sync-output", "notify", "read-only", "request-log", "theme", "work-dir"}

// pathFlags are the flags whose value is a path.
var pathFlags = []string{"backup-dir", "cache-dir", "certificate-authority", "client-certificate", "client-key", "config",
	"audit-log", "encryption-config", "etcd-cacert", "etcd-cert", "etcd-key", "exceptions", "host-root", "kubeconfig", "record",
	"request-log", "since", "work-dir"}

// pathVariables are the variables of other programs that fathom reads and that contain paths.
var pathVariables = []string{"ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_KEY", "K9S_CONFIG_DIR", "KUBECONFIG"}

// opposites are flags that contradict a default: -n shop on the command line wins over "all-namespaces: true".
var opposites = map[string]string{"all-namespaces": "namespace", "no-etcd": "etcd-endpoints"}

// variable returns the variable for a flag: FATHOM_BACKUP_DIR for backup-dir.
func variable(flag string) string {
	return "FATHOM_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// spelled is the value of a flag that people write in several ways.
type spelled struct {
	pflag.Value
	read func(string) (string, error)
}

// Set implements pflag.Value.
func (s spelled) Set(written string) error {
	value, err := s.read(written)
	if err != nil {
		return err
	}
	return s.Value.Set(value)
}

// readSpellings makes the flags of a command and of those below it take paths, booleans and durations as people write them.
// Variables and the file set the same flags, so all three agree.
func readSpellings(cmd *cobra.Command) {
	wrap := func(f *pflag.Flag) {
		switch _, done := f.Value.(spelled); {
		case done:
		case f.Value.Type() == "bool":
			f.Value = spelled{f.Value, func(s string) (string, error) {
				b, err := settings.ParseBool(s)
				return strconv.FormatBool(b), err
			}}
		case f.Value.Type() == "duration":
			f.Value = spelled{f.Value, readDuration}
			if f.DefValue == "0s" {
				f.DefValue = "0" // the only zero that pflag hides for a type that it does not know
			}
		case slices.Contains(pathFlags, f.Name):
			f.Value = spelled{f.Value, private.Path}
		}
	}
	cmd.PersistentFlags().VisitAll(wrap)
	cmd.Flags().VisitAll(wrap)
	for _, sub := range cmd.Commands() {
		readSpellings(sub)
	}
}

// readDuration returns a duration in Go's notation, which is also accepted: 500ms.
func readDuration(written string) (string, error) {
	if duration, ok := moment.ParseDuration(written); ok {
		return duration.String(), nil
	}
	if _, err := time.ParseDuration(written); err != nil {
		return "", errors.New("use a duration such as 30s, 2min or 1h30m")
	}
	return written, nil
}

// acceptConfiguredFlags lets every subcommand take each configurable flag, as it takes the environment variable and
// the configuration key. Its help lists only those that affect it.
func acceptConfiguredFlags(parent *cobra.Command) {
	for _, cmd := range parent.Commands() {
		for _, name := range configured {
			if cmd.Flag(name) == nil {
				hidden := *cmd.Root().Flag(name)
				hidden.Hidden = true
				cmd.Flags().AddFlag(&hidden)
			}
		}

		acceptConfiguredFlags(cmd)
	}
}

// lookup returns a flag of the command or, if it has none of that name, the dashboard's.
func lookup(cmd *cobra.Command, name string) *pflag.Flag {
	return cmp.Or(cmd.Flag(name), cmd.Root().Flag(name))
}

// variables sets the flags that have a variable, unless the command line sets them, and remembers what both have set.
func (c *config) variables(cmd *cobra.Command) error {
	c.given = map[string]string{}
	for _, name := range append([]string{"config"}, configured...) {
		fl, value := lookup(cmd, name), os.Getenv(variable(name))
		switch {
		case fl.Changed || cmd.Flags().Changed(opposites[name]):
		case value == "":
			continue
		default:
			if err := fl.Value.Set(value); err != nil {
				return usageError{fmt.Errorf("%s: invalid value %q: %w", variable(name), value, err)}
			}
		}
		c.given[name] = fl.Value.String()
	}
	for _, name := range pathVariables { // in the environment, so that plugins get the same files
		paths := []string{os.Getenv(name)}
		if name == "KUBECONFIG" {
			paths = filepath.SplitList(paths[0])
		}
		var err error
		for i := 0; i < len(paths) && err == nil; i++ {
			paths[i], err = private.Path(paths[i])
		}
		if value := strings.Join(paths, string(filepath.ListSeparator)); err == nil && value != os.Getenv(name) {
			err = os.Setenv(name, value)
		}
		if err != nil {
			return usageError{fmt.Errorf("%s: %w", name, err)}
		}
	}
	return nil
}

// flag sets a flag as the file says, unless the command line or a variable has set it.
func (c *config) flag(cmd *cobra.Command, e *entry) error {
	if !slices.Contains(configured, e.Name) {
		return c.errorf(e.Line, "%s cannot be set here; supported flags: %s", e.Name, strings.Join(configured, ", "))
	}
	if value, ok := c.given[e.Name]; ok {
		e.Value.Value = value
		return nil
	}
	fl := lookup(cmd, e.Name)
	err := fl.Value.Set(e.Value.Value)
	if e.Name == "theme" {
		err = c.checkTheme(e.Value.Value)
	}
	if err != nil {
		return c.errorf(e.Line, "%s: invalid value %q: %v", e.Name, e.Value.Value, err)
	}
	e.Value.Value = fl.Value.String()
	return nil
}

// setting returns the value of a flag, wherever it was set, or "" if it was not.
func (c *config) setting(flag string) string { return cmp.Or(c.given[flag], c.Flags.Get(flag).Value) }

// commaList is a flag whose values add up. Unlike pflag's slices it does not split them: "app in (a,b)".
type commaList string

// String implements pflag.Value.
func (l *commaList) String() string { return string(*l) }

// Type implements pflag.Value.
func (l *commaList) Type() string { return "string" }

// Set implements pflag.Value.
func (l *commaList) Set(value string) error {
	if *l != "" && value != "" {
		*l += ","
	}
	*l += commaList(value)
	return nil
}

// selectorList is a label selector whose values add up. As in kubectl, an empty one or one that gives a label another
// value replaces those before it, so that a command can override the default of a shell alias.
type selectorList struct{ *commaList }

// Set implements pflag.Value.
func (l selectorList) Set(value string) error {
	if value == "" || contradicts(l.String(), value) || contradicts(value, l.String()) {
		*l.commaList = ""
	}
	return l.commaList.Set(value)
}

// contradicts reports whether one selector requires a label value that the other rejects.
func contradicts(requiring, rejecting string) bool {
	selector, err := labels.Parse(requiring)
	requirements, _ := labels.ParseToRequirements(rejecting) // the command reports a syntax error

	return err == nil && slices.ContainsFunc(requirements, func(r labels.Requirement) bool {
		value, required := selector.RequiresExactMatch(r.Key())
		return required && !r.Matches(labels.Set{r.Key(): value})
	})
}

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
		return errors.New("must be one of " + strings.Join(o.of, ", "))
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
