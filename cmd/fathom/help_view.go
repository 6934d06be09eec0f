package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"fathom/actions"
	"fathom/cmd/fathom/app"
	"fathom/keymap"
	"fathom/views"
)

// findView returns the built-in view that a command line names, without asking a cluster.
func findView(args []string) (views.View, bool) {
	if len(args) == 0 {
		return views.View{}, false
	}

	name := args[0]
	ofEtcd := name == "etcd" && len(args) > 1
	if ofEtcd {
		name = args[1]
	}

	for _, v := range app.Views() {
		if v.Rest || ofEtcd && !v.Etcd || !ofEtcd && slices.Contains(v.Taken, name) {
			continue
		}
		if v.Name == strings.TrimSuffix(name, ".fathom") || slices.Contains(v.Aliases, name) {
			return v, true
		}
	}

	if resource, ok := actions.BuiltInResource(name); ok && !ofEtcd {
		return views.View{Name: resource.Name, Help: "a list of " + resource.Kind + " objects", Aliases: resource.ShortNames, On: []string{resource.FullName()}}, true
	}
	return views.View{}, false
}

func opensOnlyFromRow(v views.View) bool { return v.Object && v.OfObject == nil }

func viewUsage(cmd *cobra.Command, v views.View) string {
	if opensOnlyFromRow(v) {
		return "  Open it from an object's row in the dashboard, where ? lists the keys."
	}

	name := v.Command()
	typed := name
	if v.Arg != nil || v.Object {
		typed += " [ARGUMENTS]"
	}

	arguments := typed
	if other, _, _ := cmd.Root().Find([]string{name}); other.HasParent() { // a command has the same name
		arguments = "-c '" + typed + "'"
	}

	return fmt.Sprintf("  fathom %s [flags]\n  :%s (in the dashboard)", arguments, typed)
}

func writeViewHelp(cmd *cobra.Command, v views.View) {
	w := cmd.OutOrStdout()
	fmt.Fprintf(w, "%s: %s\n\n", v.Name, cmp.Or(v.Help, "a dashboard view"))
	fmt.Fprintf(w, "Usage:\n%s\n\n", viewUsage(cmd, v))
	if len(v.Aliases) > 0 {
		fmt.Fprintf(w, "Aliases:\n  %s\n\n", strings.Join(v.Aliases, ", "))
	}

	scopes := []keymap.Scope{keymap.Scope(v.Name)}
	if len(v.On) == 1 {
		scopes = append(scopes, keymap.On(v.On[0]))
		if plural, _, hasGroup := strings.Cut(v.On[0], "."); hasGroup && plural == v.Name {
			scopes = append(scopes, keymap.On(plural))
		}
	}
	if keys, err := app.Keys(); err == nil {
		isShared := func(b keymap.Binding) bool { return !slices.Contains(scopes, b.Scope) }
		if own := slices.DeleteFunc(keys.Bindings(), isShared); len(own) > 0 {
			fmt.Fprintf(w, "Default keys:\n%s\n", keyTable(own))
		}
	}

	if !opensOnlyFromRow(v) {
		fmt.Fprintln(w, `Use "fathom print --help" for scriptable output.`)
	}
	fmt.Fprintln(w, globalFlagsHint)
}
