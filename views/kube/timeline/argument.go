package timeline

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/analysis/history"
	"fathom/internal/moment"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// options are the flags of the command. The pane reads them from [pane.Ref.Command].
type options struct {
	since        time.Time
	fault        time.Time // the cursor begins on the last change before it
	faultUnknown bool      // fault is only the time of looking
	dependencies bool
}

// cutOptions returns the options in a command, and its other words.
func cutOptions(typed string, now time.Time) (options, []string, error) {
	var parsed options
	var rest []string

	for words := strings.Fields(typed); len(words) > 0; {
		word := words[0]
		words = words[1:]

		flag, value, _ := strings.Cut(word, "=")
		if value != "" && (flag == "--since" || flag == "--fault") {
			words = slices.Insert(words, 0, value)
		}

		var err error
		switch flag {
		case "--since":
			parsed.since, words, err = cutTime(words, now)
		case "--fault":
			if parsed.faultUnknown = len(words) > 0 && words[0] == kube.UnknownStart; parsed.faultUnknown {
				parsed.fault, words = now, words[1:]
			} else {
				parsed.fault, words, err = cutTime(words, now)
			}
		case "--deps":
			parsed.dependencies = true
		default:
			rest = append(rest, word)
		}

		if err != nil {
			return options{}, nil, fmt.Errorf("%s: %w", flag, err)
		}
	}

	return parsed, rest, checkSince(parsed.since, now)
}

func checkSince(since, now time.Time) error {
	if since.After(now) {
		return errors.New("--since: " + since.Local().Format(time.DateTime) + " is later than the data shown")
	}

	return nil
}

// SetSince applies the flag --since to a view. All of text is the time.
func SetSince(ref *pane.Ref, text string, now time.Time) (err error) {
	if ref.View != View().Name {
		return fmt.Errorf("--since applies to the timeline and to logs, not to %s: use --at for an earlier state, or --filter 'age<1h'", ref.View)
	}
	if ref.Since, err = parseTime(text, now); err != nil {
		return fmt.Errorf("--since: %w", err)
	}

	return checkSince(ref.Since, now)
}

func parseTime(text string, now time.Time) (time.Time, error) {
	return moment.Parse(strings.Trim(text, `"'`), now)
}

// cutTime parses the time with which some words begin. A date, a time of day and a zone may be separate words.
func cutTime(words []string, now time.Time) (time.Time, []string, error) {
	err := errors.New("expected a duration such as 1h or a time such as 14:05")

	for n := min(len(words), moment.MaxWords); n > 0; n-- {
		var at time.Time
		if at, err = parseTime(strings.Join(words[:n], " "), now); !errors.Is(err, moment.ErrSyntax) {
			return at, words[n:], err
		}
	}

	return time.Time{}, nil, err
}

// parseArgument accepts a namespace and a filter, KIND/NAME, KIND NAME or app/NAME, and the options.
func parseArgument(env *views.Env, ref *pane.Ref, typed string) error {
	parsed, words, err := cutOptions(typed, env.AsOf())
	if err != nil {
		return fmt.Errorf(":timeline %w", err)
	}

	typed, err = env.JoinKindAndName(strings.Join(words, " "))
	if err != nil {
		return err
	}

	arg, isObject := views.ParseObjectArg(typed, ref.Namespace)

	switch {
	case isObject:
		return parseObject(env, ref, arg)
	case parsed.dependencies:
		return errors.New(":timeline --deps requires an object, for example deploy/web -n shop")
	}

	if err := views.ParseNamespace(env, ref, typed); err != nil {
		return fmt.Errorf(":timeline: %w", err)
	}

	return nil
}

func parseObject(env *views.Env, ref *pane.Ref, arg views.ObjectArg) error {
	ref.Namespace = arg.Namespace

	if arg.Kind == kube.AppKind {
		ref.Object = pane.Object{Kind: kube.AppKind, Namespace: arg.Namespace, Name: arg.Name}
		return nil
	}

	object, namespaced, known := env.Resource(arg.Kind)
	switch {
	case env.Resources() == nil:
		return env.Undiscovered(":timeline", "")
	case !known:
		return fmt.Errorf(":timeline %s/%s: unknown kind %q", arg.Kind, arg.Name, arg.Kind)
	}

	if namespaced && watchers.Several(arg.Namespace) && !arg.Scoped { // this view is for all namespaces by default
		arg.Namespace = env.Cluster.Identity().Namespace
	}

	object.Name = arg.Name
	if namespaced {
		object.Namespace = arg.Namespace
	}

	ref.Namespace = object.Namespace
	ref.Object = object

	if namespaced {
		return arg.RequireNamespace()
	}

	return nil
}

// queryOf returns what a pane is about, and its name for the title.
func queryOf(ref pane.Ref, parsed options) (history.Query, string) {
	query := history.Query{Namespace: ref.Namespace, Since: parsed.since, Dependencies: parsed.dependencies, Unasked: ref.Narrowed}
	object := ref.Object

	switch {
	case object.Name == "":
		return query, ""
	case object.Kind == kube.AppKind:
		query.App = object.Name
		return query, "app/" + object.Name
	case object.GVR == kinds.Namespaces() && !query.Unasked: // that lists every kind
		query.Namespace = object.Name
		return query, object.Name
	}

	query.Object = history.Object{
		ObjectName: kinds.ObjectName{Group: object.GVR.Group, Kind: object.Kind, Namespace: object.Namespace, Name: object.Name},
		GVR:        object.GVR,
	}

	title := object.Kind + " " + object.Name
	if parsed.dependencies {
		title += " and dependencies"
	}

	return query, title
}
