package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"image/color"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"fathom/actions/registry"
	"fathom/cluster"
	"fathom/cmd/fathom/app"
	"fathom/internal/config/k9s"
	"fathom/internal/config/settings"
	"fathom/internal/private"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/views"
	"fathom/views/filter"
	kubeviews "fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/etcd/codec"
)

// config is the configuration file, which belongs to the user. fathom never writes it.
type config struct {
	settings.File
	file    string            // empty if there is none
	given   map[string]string // the flags that the command line or a variable has set
	aliases map[string]string
	layouts views.PaneLayouts
	keys    []keymap.Own
	keyMap  *keymap.Map // with keys; built once, because the first frame waits for it
	hotKeys []k9s.HotKey
	k9s     k9s.Files
	themes  map[string]theme.Colors
	faults  error // what could not be read of k9s' files
}

// exampleConfig is shown if there is no file, and in docs/reference/configuration.md.
const exampleConfig = `# Default flags. The command line takes precedence.
flags:
  theme: deep
  read-only: true   # to override: fathom --read-only=false
  backup-dir: /var/backups/etcd

# Short names for commands: ":pp" opens ":pods -A app=payments".
aliases:
  pp: pods -A app=payments
  broken: pods -A /CrashLoop
  oncall: pods -A /!ok | events -A   # side by side

# Linked panes, one row on each line. Type :triage to open these.
layouts:
  triage:
    - pods /!ok | placement
    - logs

# Named filters. Type /@young to apply this one.
filters:
  young: age<1h restarts>0

# Additional key bindings. See docs/reference/keys.md for action names.
keys:
  pods.logs: Q
  table.down: ctrl+n
  table.up: ctrl+y

# Keys for commands.
hotkeys:
  f5: pods -A /CrashLoop

# Columns and sort order of lists.
views:
  pods:
    columns:
      - STATUS
      - RESTARTS
      - label: team
      - IMAGE: .spec.containers[*].image
      - AGE
    sort: RESTARTS desc
    thresholds:
      RESTARTS: {warn: 3, critical: 10}
      MEM: {critical: 2Gi}

# Per-context settings, matched by context or cluster name.
contexts:
  "*prod*":
    color: red      # all borders, including confirmations
    namespaces: [shop, payments]  # on the keys 1 and 2
    locked: true    # no changes until you type :unlock
    rules:
      - for: delete
        in: [shop, payments]
        deny: true
        because: Flux deletes what is gone from Git.
      - for: [scale, restart]
        type-name: true
        because: This serves customer traffic.
      - at-most: 5
        because: More at once needs a second pair of eyes.
`

const maxConfig = 64 << 10 // bytes

// defaultConfig is $XDG_CONFIG_HOME/fathom/config.yaml, by default in ~/.config. It is empty if there is no home directory.
func defaultConfig(env func(string) string) string {
	if d := env("XDG_CONFIG_HOME"); filepath.IsAbs(d) {
		return filepath.Join(d, "fathom", "config.yaml")
	}
	if home := env("HOME"); filepath.IsAbs(home) {
		return filepath.Join(home, ".config", "fathom", "config.yaml")
	}
	return ""
}

// read reads the file and sets its flags in cmd. A mistake is an error that prevents the start, because the part that cannot be
// read may be "read-only: true".
func (c *config) read(cmd *cobra.Command) error {
	if err := c.variables(cmd); err != nil {
		return err
	}
	data, err := c.data(c.named())
	if err == nil {
		err = c.parse(data, cmd)
	}
	if err != nil {
		return fmt.Errorf("%w. Fix the file, or run fathom --config=\"\" to start without it", err)
	}
	return nil
}

// named reports whether the user has named the file.
func (c *config) named() bool { return c.given["config"] != "" }

// data returns the content of the file. It is empty if there is no file, unless the user has named it.
func (c *config) data(named bool) ([]byte, error) {
	if c.file == "" {
		return nil, nil
	}
	if _, err := os.Lstat(c.file); errors.Is(err, fs.ErrNotExist) && !named {
		return nil, nil // a link to nowhere is there, and an error
	}
	data, err := settings.ReadFile(c.file, maxConfig)
	if err != nil {
		return nil, fmt.Errorf("reading the configuration: %w", err)
	}
	return data, nil
}

func (c *config) parse(data []byte, cmd *cobra.Command) error {
	f, err := settings.Parse(c.file, data)
	if err != nil {
		return err
	}
	c.File, c.aliases, c.keys = *f, map[string]string{}, nil
	if err := c.ownThemes(); err != nil {
		return err
	}
	for i := range c.Flags {
		if err := c.flag(cmd, &c.Flags[i]); err != nil {
			return err
		}
	}
	for _, e := range c.Aliases {
		if err := c.alias(e); err != nil {
			return err
		}
	}
	c.layouts = views.PaneLayouts{}
	for _, e := range c.Layouts {
		if err := c.addLayout(e); err != nil {
			return err
		}
	}
	for _, e := range c.Filters {
		_, err := filter.ParseRows(strings.TrimPrefix(e.Value.Value, "/"))
		if _, slip := errors.AsType[filter.Slip](err); slip { // a stored configuration must open; the filter is refused when it is used
			err = nil
		}
		if err != nil || strings.ContainsFunc(e.Name, unicode.IsSpace) {
			return c.errorf(e.Line, "invalid filter %s: %v", e.Name, cmp.Or(err, errors.New("the name contains a space")))
		}
	}
	c.hotKeys = nil
	for _, e := range c.Keys {
		c.keys = append(c.keys, keymap.Own{Name: keymap.Intent(e.Name), Key: e.Value.Value, At: fmt.Sprintf("%s:%d", c.file, e.Line)})
	}
	if c.keyMap, err = app.Keys(c.keys...); err != nil {
		return err
	}
	for _, e := range c.HotKeys {
		if err := c.keyMap.Free(e.Name); err != nil {
			return c.errorf(e.Line, "%v", err)
		}
		c.hotKeys = append(c.hotKeys, k9s.HotKey{Name: e.Name, ShortCut: e.Name, Command: strings.TrimLeft(e.Value.Value, ": ")})
	}
	for _, e := range c.Views {
		name, _, _ := strings.Cut(e.Name, "@")
		cols := kubeviews.Columns(strings.ToLower(name))
		if missing := list.Missing(cols, e.Value); cols != nil && len(missing) > 0 {
			return c.errorf(missing[0].Line, "no column %s in %s. Columns: %s", missing[0].Value, name, strings.Join(titles(cols), ", "))
		}
	}
	for _, e := range c.Contexts {
		if _, err := contextRegexp(e.Name); err != nil {
			return c.errorf(e.Line, "%v", err)
		}
		if err := c.context(e.Value); err != nil {
			return err
		}
	}
	c.useK9s()
	return nil
}

func titles(cols []list.Column) (titles []string) {
	for _, c := range cols {
		if !c.Data {
			titles = append(titles, c.Title)
		}
	}
	return append(titles, "LABELS")
}

// reservedThemes cannot be redefined. The list must not grow: a custom theme wins over a built-in one that came later.
var reservedThemes = []string{"default", "deep", "deep-light"}

// ownThemes reads the skins of k9s, and the themes in the file, which take precedence.
func (c *config) ownThemes() error {
	c.readK9s()
	c.themes = map[string]theme.Colors{}
	for _, e := range c.k9s.Skins {
		colors, err := colorsOf(e.Value)
		if c.themes[e.Name] = colors; err != nil {
			c.k9s.Ignored = append(c.k9s.Ignored, fmt.Sprintf("skins/%s: %v", e.Name, err.why))
		}
	}
	for _, e := range c.Themes {
		if slices.Contains(reservedThemes, e.Name) || e.Name == "" || strings.Contains(e.Name, " ") {
			return c.errorf(e.Line, "%q is not a valid custom theme name: it must not be empty, contain spaces or match a built-in theme", e.Name)
		}
		colors, err := colorsOf(e.Value)
		if c.themes[e.Name] = colors; err != nil {
			return c.errorf(err.line, "%v", err.why)
		}
	}
	return nil
}

// noColor is a colour that does not exist.
type noColor struct {
	line int
	why  error
}

// colorsOf returns the colours of a theme. An error is about the last one that does not exist; the others are there.
func colorsOf(t settings.Theme) (c theme.Colors, wrong *noColor) {
	for _, one := range []struct {
		to   *color.Color
		from settings.Text
	}{
		{&c.Background, t.Background}, {&c.Text, t.Text}, {&c.Faint, t.Faint}, {&c.Border, t.Border}, {&c.Accent, t.Accent}, {&c.Good, t.Good},
		{&c.Info, t.Info}, {&c.Warn, t.Warn}, {&c.Bad, t.Bad}, {&c.Pending, t.Pending}, {&c.Cursor, t.Cursor},
	} {
		if one.from.Value == "" {
			continue
		}
		var err error
		if *one.to, err = theme.Named(one.from.Value); err != nil {
			wrong = &noColor{one.from.Line, err}
		}
	}
	return c, wrong
}

// checkTheme reports whether there is a theme with a name.
func (c *config) checkTheme(name string) error {
	if _, own := c.themes[name]; own || name == "" || slices.Contains(theme.Names(), name) {
		return nil
	}
	return fmt.Errorf("must be one of %s", strings.Join(append(theme.Names(), slices.Sorted(maps.Keys(c.themes))...), ", "))
}

// readK9s reads k9s' files. A mistake in them is no reason not to start.
func (c *config) readK9s() {
	c.k9s, c.faults = k9s.Files{}, nil
	if c.K9s.Value == "none" {
		return
	}
	folder, err := private.Path(c.K9s.Value)
	if err == nil && folder != "" {
		_, err = os.ReadDir(folder)
	}
	if c.k9s, c.faults = k9s.Load(k9s.Find(os.Getenv, runtime.GOOS, folder)); err != nil {
		c.faults = errors.Join(c.errorf(c.K9s.Line, "k9s: %v", err), c.faults)
	}
}

// warnOfFaults is for a command whose aliases and columns may come from k9s' files.
func (c *config) warnOfFaults() {
	if c.faults == nil {
		return
	}

	for fault := range strings.SplitSeq(c.faults.Error(), "\n") {
		fmt.Fprintln(os.Stderr, safe.String("fathom: "+fault))
	}
}

// k9sIn returns k9s' settings for a context.
func (c *config) k9sIn(id cluster.Identity) k9s.Settings { return c.k9s.For(id.Cluster, id.Context) }

// useK9s removes the columns in k9s' files that fathom does not have.
func (c *config) useK9s() {
	for i := range c.k9s.Views {
		e := &c.k9s.Views[i]
		name, _, _ := strings.Cut(e.Name, "@")
		if cols := kubeviews.Columns(name); cols != nil {
			for _, missing := range list.Missing(cols, e.Value) {
				c.ignore("views.yaml", missing.Line, "%s has no column %s", name, missing.Value)
				e.Value.Columns = slices.DeleteFunc(e.Value.Columns, func(c settings.Column) bool { return c.Line == missing.Line && c.Title == missing.Value })
			}
		}
		if _, known := codec.GroupOf(name); !known && !strings.Contains(name, ".") {
			c.ignore("views.yaml", e.Line, "unknown resource %s: use the resource name, not an alias", name)
		}
	}
}

// ignore adds something in k9s' files that has no effect, and why.
func (c *config) ignore(file string, line int, format string, args ...any) {
	c.k9s.Ignored = append(c.k9s.Ignored, settings.At(file, line, format, args...).Error())
}

// sources says in comments what else was read, and what of it has no effect.
func (c *config) sources() string {
	var b strings.Builder
	if notices := c.notices(c.k9s.All()...); len(notices) > 0 {
		fmt.Fprintf(&b, "\n# Overridden built-in aliases and keys:\n#   %s\n", strings.Join(notices, "\n#   "))
	}
	if len(c.k9s.Read) > 0 {
		b.WriteString("\n# Also loaded from k9s:\n")
	}
	for _, r := range c.k9s.Read {
		fmt.Fprintf(&b, "#   %s: %s\n", r.File, r.What)
	}
	if c.faults != nil {
		fmt.Fprintf(&b, "# Files with errors:\n#   %s\n", strings.ReplaceAll(c.faults.Error(), "\n", "\n#   "))
	}
	if len(c.k9s.Ignored) > 0 {
		b.WriteString("# Ignored:\n")
	}
	for _, what := range c.k9s.Ignored {
		fmt.Fprintf(&b, "#   %s\n", what)
	}
	return b.String()
}

// errorf returns an error about a line of the file.
func (c *config) errorf(line int, format string, args ...any) error {
	return settings.At(c.file, line, format, args...)
}

type entry = settings.Entry[settings.Text]

// context checks the settings for contexts.
func (c *config) context(s settings.Context) error {
	if _, err := theme.ParseColor(s.Color.Value); s.Color.Value != "" && err != nil {
		return c.errorf(s.Color.Line, "%v", err)
	}
	if _, err := prometheusTarget(s.Prometheus); err != nil {
		return c.errorf(s.Prometheus.Line, "prometheus: %v", err)
	}
	if _, err := forwardOptions(s.Etcd); err != nil {
		return c.errorf(s.Etcd.Line, "etcd: %v", err)
	}
	for _, r := range s.Rules {
		for _, f := range r.For {
			if err := c.checkPlugin(f); err != nil {
				return err
			}
			short, does, _ := strings.Cut(f.Value, ".")
			_, full := registry.Lookup(f.Value)
			for _, v := range app.Views() {
				if !full && does != "" && slices.Contains(v.Aliases, short) && len(v.On) > 0 && !slices.Contains(v.On, short) {
					return c.errorf(f.Line, "use the full resource name: %s.%s", v.On[0], does)
				}
			}
		}
		if why, line := registry.Known().CheckRule(r); why != "" {
			return c.errorf(line, "%s", why)
		}
	}
	return nil
}

func newConfig(f *flags) *cobra.Command {
	cmd := &cobra.Command{
		Use: "config", Short: "Print the configuration file, or an example if there is none", Args: noArgs,
		Example: `  # Print your configuration
  fathom config

  # Print and validate another file
  fathom config --config team.yaml`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.config.variables(cmd); err != nil {
				return err
			}
			data, err := f.config.data(f.config.named())
			if err != nil {
				return err
			}
			about := ""
			if len(data) == 0 {
				about, data = "# The file is missing or empty. The settings below are an example and are not in effect.\n", []byte(exampleConfig)
			}
			fmt.Fprintf(stdout, "# %s\n%s%s", f.config.file, about, data)
			if about != "" {
				data = nil
			}
			if err := f.config.parse(data, cmd); err != nil {
				return err
			}
			fmt.Fprint(stdout, f.config.unmatched(f.kubeconfig()), f.config.sources())
			return nil
		},
	}
	cmd.AddCommand(&cobra.Command{
		Use: "schema", Short: "Print the configuration file's JSON schema, for editors", Args: noArgs,
		Example: "  fathom config schema >config.schema.json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := json.MarshalIndent(configSchema(cmd.Root()), "", "  ")
			fmt.Fprintf(stdout, "%s\n", s)
			return err
		},
	})
	return cmd
}

// configSchema returns the schema of the configuration file, with the names of flags and keys.
func configSchema(root *cobra.Command) map[string]any {
	s := settings.Schema()
	part := func(name string) map[string]any { return s["properties"].(map[string]any)[name].(map[string]any) }
	flags := map[string]any{}
	for _, name := range configured {
		f := cmp.Or(root.PersistentFlags().Lookup(name), root.Flags().Lookup(name))
		flags[name] = map[string]any{"type": map[bool]string{true: "boolean", false: "string"}[f.Value.Type() == "bool"], "description": f.Usage}
	}
	part("flags")["properties"], part("flags")["additionalProperties"] = flags, false
	var names []string
	if keys, err := app.Keys(); err == nil {
		names = keys.Names()
	}
	part("keys")["propertyNames"] = map[string]any{"enum": names}
	return s
}
