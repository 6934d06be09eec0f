package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"

	"fathom/analysis/rollout"
	"fathom/internal/manifests"
	"fathom/internal/mask"
	"fathom/internal/private"
	"fathom/internal/safe"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// wantedTargets is what the command line says, before the cluster is asked.
type wantedTargets struct {
	named []rollout.Target // their namespace may be empty
	types []kinds.Resource // for the selector

	masker *mask.Exporter // it has learned the manifests
}

func (o followFlags) parse(ctx context.Context, args []string, stdin io.Reader) (wanted wantedTargets, err error) {
	_, badSelector := labels.Parse(o.selector)

	switch {
	case badSelector != nil:
		err = fmt.Errorf("--selector: %w", badSelector)
	case o.settle < 0:
		err = errors.New("--settle cannot be negative")
	case o.timeout <= 0:
		err = errors.New("--timeout must be greater than zero")
	case slices.Contains(o.images, ""):
		err = errors.New("--image is empty")
	case len(args)+len(o.files) == 0 && o.selector == "" && o.release == "":
		err = errors.New("follow requires TYPE/NAME, -l, -f or --release, for example fathom follow deployment/web")
	default:
		wanted, err = parseTargets(args, o.selector != "")
	}
	if err != nil {
		return wanted, usageError{err}
	}

	wanted.masker = mask.NewExporter(false)

	if len(o.files) == 0 {
		return wanted, nil
	}

	input, err := readManifests(ctx, manifests.Source{Paths: o.files, IsRecursive: o.isRecursive, Stdin: stdin})
	if err != nil {
		return wanted, err
	}
	if skipped := input.DescribeSkipped(); skipped != "" {
		fmt.Fprintln(os.Stderr, safe.String("fathom: not followed: "+skipped))
	}

	for _, m := range input.Manifests {
		wanted.masker.Learn(m.Object.Object)

		if target, ok := rollout.TargetOf(m.Object, ""); ok && !m.IsHook() {
			wanted.named = append(wanted.named, target)
		}
	}

	return wanted, nil
}

const recursiveUsage = "also read the subdirectories of -f"

// readManifests expands ~, which the shell leaves in --filename=~/k8s.
func readManifests(ctx context.Context, source manifests.Source) (_ manifests.Input, err error) {
	source.Paths = slices.Clone(source.Paths)
	for i, path := range source.Paths {
		if source.Paths[i], err = private.Path(path); err != nil {
			return manifests.Input{}, err
		}
	}

	return source.Read(ctx)
}

// parseTargets reads kubectl's forms: TYPE/NAME..., TYPE NAME... and, with a selector, TYPE,TYPE.
func parseTargets(args []string, hasSelector bool) (wanted wantedTargets, err error) {
	typed := ""
	switch {
	case len(args) == 0 || strings.Contains(args[0], "/"):
	case len(args) > 1:
		typed, args = args[0]+"/", args[1:]
	case hasSelector:
		args = strings.Split(args[0], ",")
	}

	for _, arg := range args {
		word, name, hasName := strings.Cut(typed+arg, "/")

		switch of, ok := rollout.ResourceNamed(word); {
		case !hasName && !hasSelector, hasName && len(validation.IsDNS1123Subdomain(name)) > 0:
			return wanted, fmt.Errorf("%q is not TYPE/NAME, such as deployment/web", arg)
		case !ok:
			return wanted, fmt.Errorf("cannot follow %q: use deployment, statefulset, daemonset, replicaset or job", word)
		case hasName:
			wanted.named = append(wanted.named, rollout.Target{Of: of, Name: name})
		default:
			wanted.types = append(wanted.types, of)
		}
	}

	return wanted, nil
}

// resolve returns each target once. The release is nil without --release.
func (o followFlags) resolve(
	ctx context.Context,
	reader watchers.Reader,
	wanted wantedTargets,
	namespace, selection string,
) (targets []rollout.Target, release *rollout.Release, err error) {
	if watchers.Several(namespace) && (len(wanted.named) > 0 || o.release != "") {
		return nil, nil, usageError{fmt.Errorf("-n %s: a name needs one namespace", namespace)}
	}

	add := func(more []rollout.Target) {
		for _, target := range more {
			target.Namespace, target.Masker = cmp.Or(target.Namespace, namespace), wanted.masker
			if !slices.ContainsFunc(targets, func(t rollout.Target) bool { return t.ObjectName() == target.ObjectName() }) {
				targets = append(targets, target)
			}
		}
	}

	if o.release != "" {
		if release, err = rollout.ReadRelease(mask.Learning(ctx, wanted.masker), reader, namespace, o.release); err != nil {
			return nil, nil, err
		}
		add(release.Targets)
	}

	if o.selector != "" {
		selected, err := rollout.Select(ctx, reader, selection, o.selector, wanted.types)
		if err != nil {
			return nil, nil, err
		}
		if len(selected) == 0 {
			return nil, nil, fmt.Errorf("no workload or Job in %s has the labels %s", cmp.Or(selection, "any namespace"), o.selector)
		}
		add(selected)
	}

	if add(wanted.named); len(targets) == 0 && release == nil {
		return nil, nil, errors.New("nothing to follow: the manifests have no Deployment, StatefulSet, DaemonSet, ReplicaSet or Job")
	}
	return targets, release, rollout.ExpectImages(ctx, reader, targets, o.images)
}
