package kube

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/internal/diff/changes"
	"fathom/internal/figure"
	"fathom/internal/manifests"
)

// mostNamed is how many objects a sentence names.
const mostNamed = 4

// describe says what comes back and what does not, the losses first.
func (p *Restore) describe(ctx context.Context, plan []planItem) ([]string, error) {
	with := func(fates ...fate) []planItem {
		return slices.DeleteFunc(slices.Clone(plan), func(x planItem) bool { return !slices.Contains(fates, x.fate) || x.Needed && x.fate == unchanged })
	}
	lost, kept, addresses, jobs := slices.Clone(p.notes), []string(nil), []string(nil), []string(nil)
	changing := false
	for _, x := range plan {
		comes := x.fate.comes()
		changing = changing || comes || x.fate == overwritten || x.adopts
		switch address, _, _ := unstructured.NestedString(x.Object.Object, "spec", "clusterIP"); {
		case x.fate == refused:
			lost = append(lost, fmt.Sprintf("%s cannot come back: %s.", x.Target, strings.TrimSuffix(x.why, ".")))
		case x.fate == overwritten:
			lost = append(lost, willChange(x.Target, changes.Between(x.live.Object, x.body.Object, ctx.Err).What))
		case !comes && x.adopts:
			kept = append(kept, x.Target.String()+" gets its owner back.")
		case !comes:
		case x.why != "":
			lost = append(lost, fmt.Sprintf("%s comes back WITHOUT its data (%s).", x.Target, x.why))
		case x.unsure:
			lost = append(lost, fmt.Sprintf("%s gets volume %s back, but its data is GONE if the claim was deleted: the volume was not retained.", x.Target, volumeOf(x.body.Object)))
		case volumeOf(x.body.Object) != "":
			kept = append(kept, fmt.Sprintf("%s gets volume %s back, with its data.", x.Target, volumeOf(x.body.Object)))
		case manifests.AccountOf(x.Object) != "":
			lost = append(lost, x.Target.String()+" gets a new token: copies of the old one no longer work.")
		case resourceOf(x.Target) == "services" && address != "" && address != "None":
			addresses = append(addresses, x.Target.Name)
		case resourceOf(x.Target) == "jobs.batch":
			jobs = append(jobs, x.Target.Name)
		}
		if comes && x.orphan != nil {
			kept = append(kept, fmt.Sprintf("%s no longer belongs to %s.", x.Target, strings.Join(x.orphan, ", and ")))
		}
	}
	var first, last []string
	say := func(to *[]string, of []planItem, format string) {
		if len(of) > 0 {
			*to = append(*to, fmt.Sprintf(format, byKind(of)))
		}
	}
	if comes := with(created, createdUntried); len(comes) > 0 {
		first = append(first, fmt.Sprintf("Creates %s, from %s.", byKind(comes), p.from))
		kept = append(kept, "What is created gets a new UID, and nothing of its old status.")
	} else if changing {
		first = append(first, fmt.Sprintf("Goes back to %s:", p.from))
	}
	if addresses != nil {
		kept = append(kept, "These services get new addresses: "+figure.Some(addresses, mostNamed)+".")
	}
	if jobs != nil {
		kept = append(kept, "These jobs had not finished, and run again from the beginning: "+figure.Some(jobs, mostNamed)+".")
	}
	say(&last, with(remade), "Left out, because their owners make new ones: %s.")
	say(&last, with(finished), "Left out, so that finished work does not run again: %s.")
	say(&last, with(unchanged), "Already as it was: %s.")
	if n := len(with(createdUntried)); n > 0 {
		last = append(last, fmt.Sprintf("No dry run was possible for %s, which need their namespace or another of these objects first.", figure.Plural(n, "object")))
	}
	if !changing && len(with(remade)) > 0 {
		last = append(last, "If an owner was deleted, too, put that back.")
	}
	if !changing {
		return nil, actions.Refuse("Nothing is put back. %s", strings.Join(slices.Concat(lost, last), " "))
	}
	return slices.Concat(first, lost, kept, last), nil
}

// byKind names one object, and counts several: "2 deployments, 1 service".
func byKind(all []planItem) string {
	if len(all) == 1 {
		return all[0].Target.String()
	}
	var order []string
	counts := map[string]int{}
	for _, x := range all {
		if counts[x.Target.Resource]++; counts[x.Target.Resource] == 1 {
			order = append(order, x.Target.Resource)
		}
	}
	for i, resource := range order {
		if order[i] = fmt.Sprintf("%d %s", counts[resource], resource); counts[resource] == 1 {
			one := all[slices.IndexFunc(all, func(x planItem) bool { return x.Target.Resource == resource })]
			order[i] = "1 " + strings.ToLower(one.Target.Kind)
		}
	}
	return strings.Join(order, ", ")
}
