package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"fathom/cluster"
	"fathom/cmd/fathom/app"
	"fathom/internal/run"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/fleet"
)

// contextsFlag is one occurrence of --contexts.
type contextsFlag struct {
	selection string
	nextArg   int // the index of the first argument after it
}

func (f *flags) addContexts(to *pflag.FlagSet) {
	const usage = "merge the contexts of a `selection`: names with commas, a pattern such as 'prod-*', or a group; may be repeated"

	to.Func("contexts", usage, func(selection string) error {
		if selection == "" { // an unset shell variable must not select the current context
			return errors.New("name at least one context")
		}

		f.contexts = append(f.contexts, contextsFlag{selection: selection, nextArg: to.NArg()})
		return nil
	})
}

// warnOfStrayContext is for "VIEW --contexts a b", in which b is taken for a namespace or a name. That may be meant:
// contexts and namespaces share names such as default and staging.
func (f *flags) warnOfStrayContext(args []string) {
	for _, given := range f.contexts {
		if given.nextArg == 0 || given.nextArg >= len(args) { // the first argument is the view
			continue
		}

		word := args[given.nextArg]
		selected, _, err := f.selectContexts("")
		if err != nil || word == "*" { // the command reports the error; * is all namespaces
			continue
		}

		if meant, _ := f.matchContexts(word); slices.ContainsFunc(meant, func(name string) bool { return !slices.Contains(selected, name) }) {
			fmt.Fprintln(os.Stderr, safe.Sprintf("fathom: warning: %s is read as a namespace or a name; to add the context, use --contexts %s,%s",
				word, given.selection, word))
		}
	}
}

func (f *flags) matchContexts(selection string) ([]string, error) {
	all, err := f.options().ContextNames()
	if err != nil {
		return nil, err
	}

	return f.config.contextGroups().Select(all, selection)
}

// selectContexts returns the contexts of --contexts or of a command's @SELECTION, or nil, and the command without that word.
func (f *flags) selectContexts(line string) (contexts []string, rest string, err error) {
	groups := f.config.contextGroups()

	if selections, rest := cutSelections(line); len(selections) > 0 {
		contexts, err = f.options().SelectContexts(strings.Join(selections, ","), groups)
		if contexts != nil || err != nil {
			if f.contexts != nil {
				err = fmt.Errorf("@%s and --contexts cannot be used together", selections[0])
			}
			return contexts, rest, f.checkMerging(err)
		}
	}

	if f.contexts == nil {
		return nil, line, nil
	}

	for _, given := range f.contexts {
		matches, err := f.matchContexts(given.selection)
		if err != nil {
			return nil, line, f.checkMerging(err)
		}
		contexts = append(contexts, matches...)
	}

	slices.Sort(contexts)
	return slices.Compact(contexts), line, f.checkMerging(nil)
}

// cutSelections returns what follows each @ in a command for one view, and the command without these words.
func cutSelections(line string) (selections []string, rest string) {
	words := strings.Fields(line)
	if slices.Contains(words, "|") {
		return nil, line
	}

	var kept []string
	for i, word := range words {
		if strings.HasPrefix(word, "/") || word == "-f" {
			kept = append(kept, words[i:]...)
			break
		}

		if selection, ok := strings.CutPrefix(word, "@"); ok && i > 0 {
			selections = append(selections, selection)
		} else {
			kept = append(kept, word)
		}
	}

	return selections, strings.Join(kept, " ")
}

// selectOneContext returns the context that a command names with @NAME, or "", and the command without that word.
func (f *flags) selectOneContext(line string) (name, rest string) {
	selections, rest := cutSelections(line)
	if len(selections) != 1 {
		return "", line
	}

	if all, _ := f.options().ContextNames(); !slices.Contains(all, selections[0]) { // opening reports an invalid kubeconfig
		return "", line
	}
	return selections[0], rest
}

// checkMerging returns a usage error for err, or for a flag that is meant for one cluster.
func (f *flags) checkMerging(err error) error {
	switch {
	case f.wantsDemo:
		err = errors.New("--demo has no contexts")
	case f.source.name != "" && f.source.name != "api" && f.source.name != "auto", f.source.at != "", f.source.revision != 0:
		err = errors.New("--source, --at and --revision apply to one cluster, and cannot be used with several contexts")
	case f.overridesContext():
		err = errors.New("flags for the server, proxy, TLS, user and credentials apply to one context: set them in the kubeconfig instead")
	case err == nil:
		return nil
	}

	return usageError{err}
}

// overridesContext reports whether a flag is set that [cluster.Options.WithContext] would drop.
func (f *flags) overridesContext() bool {
	k := f.kube
	if k.Insecure != nil && *k.Insecure {
		return true
	}

	values := []*string{
		k.ClusterName, k.AuthInfoName, k.APIServer, k.ProxyURL, k.BearerToken, k.Username, k.CertFile, k.KeyFile, k.CAFile, k.TLSServerName,
	}
	return slices.ContainsFunc(values, func(value *string) bool { return value != nil && *value != "" })
}

// mergedNamespace is the one given with -n, or all. Each context may have another default.
func (f *flags) mergedNamespace() string {
	if f.allNS || f.kube.Namespace == nil {
		return pane.AllNamespaces
	}

	return *f.kube.Namespace
}

// openFirstMember returns the first of some contexts that can be opened. The current context is not contacted unless it is selected.
func openFirstMember(opts cluster.Options, contexts []string) (c *cluster.Cluster, err error) {
	for _, name := range contexts {
		var failed error
		if c, failed = openMember(opts, name); failed == nil {
			return c, nil
		}
		err = cmp.Or(err, fmt.Errorf("context %s: %w", name, failed))
	}

	return nil, err
}

// firstMerged returns the source and the views with which a dashboard of several contexts starts.
func (all *sources) firstMerged(ctx context.Context, from opening) (_ *pane.Source, start []pane.Ref, home pane.Ref, err error) {
	merged, err := all.merge(from.contexts, []*pane.Source{all.focused.shown})
	if err != nil {
		return nil, nil, home, err
	}

	merged.Namespace = from.namespace
	catalog := merged.Opener.(*fleet.Catalog)

	if len(from.commands) == 0 {
		from.commands = []string{`\overview`}
	}

	for _, line := range from.commands {
		r, err := catalog.ResolveWaiting(ctx, line, merged.Namespace)
		if err != nil {
			return nil, nil, home, err
		}
		start = append(start, r)
	}

	return merged, start, home, nil
}

// printMerged prints the rows of all contexts that answer. It fails afterwards if one has not.
func printMerged(ctx context.Context, f *flags, what printing, contexts []string) error {
	from, _, err := f.objects("")
	if err != nil {
		return err
	}

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	var crash error
	onPanic := func(p run.Panic) {
		crash = fmt.Errorf("internal error in %s: panic of type %T", p.Name, p.Value)
		cancel(crash)
	}

	process := app.NewProcess(theme.New(theme.Options{NoColor: true}), version)

	env := newMergedEnv(process, run.NewGroup(ctx, onPanic), nil, nil)
	defer closeMembers(env)

	opts := f.options().Pinned()
	opts.OnOverride = warnOfOverride

	members := make([]*views.Member, len(contexts))
	var opened []*views.Member
	var clusters []*cluster.Cluster
	for i, name := range contexts {
		c, err := openMember(opts, name)
		if members[i] = (&views.Member{Name: name, Err: err}); err == nil {
			opened, clusters = append(opened, members[i]), append(clusters, c)
		}
	}

	_ = logInForCommand(ctx, clusters...) // each cluster reports its own state
	process.Printing, process.Patience = true, patienceOf(ctx)

	for i, member := range opened {
		if member.Env, member.Err = wireMember(ctx, process, clusters[i], from.Files, onPanic); member.Err == nil {
			member.Env.Hub.WholeCells()
			f.config.apply(member.Env)
			member.Catalog = f.newCatalog(member.Env)
		}
	}
	env.Members = members

	if err := printMergedView(ctx, env, what, f.mergedNamespace()); err != nil {
		return cmp.Or(crash, err)
	}
	return nil
}

func printMergedView(ctx context.Context, env *views.Env, what printing, namespace string) error {
	catalog, err := fleet.NewCatalog(env)
	if err != nil {
		return err
	}

	ref, err := catalog.ResolveWaiting(ctx, what.line, namespace)
	if err == nil {
		ref, err = what.applyFlags(ref, env.FirstOpenMember().Env)
	}
	if err != nil {
		return err
	}

	p, err := catalog.Pane(ref)
	if err != nil {
		return err
	}

	return what.write(ctx, p)
}

// closeMembers closes all at once, since each may wait for a watcher that hangs.
func closeMembers(env *views.Env) {
	closing := run.NewGroup(context.Background(), nil)
	defer closing.Stop()

	for _, member := range env.Members {
		if member.Err == nil {
			closing.Go("closing a context", func(context.Context) { member.Env.Close() })
		}
	}
	env.Group.Cancel()
}

func (c *config) contextGroups() cluster.ContextGroups {
	groups := cluster.ContextGroups{}

	for _, group := range c.Groups {
		for _, text := range group.Value {
			for pattern := range strings.SplitSeq(text.Value, ",") {
				groups[group.Name] = append(groups[group.Name], strings.TrimSpace(pattern))
			}
		}
	}

	return groups
}
