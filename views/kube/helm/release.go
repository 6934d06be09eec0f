package helm

import (
	"context"
	"fmt"
	"strings"

	"fathom/analysis/helm"
	"fathom/internal/mask"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/views/kube"
	"fathom/watchers"
	"fathom/watchers/etcd/codec"
)

func ReleaseView() views.View {
	return views.View{Name: "release", Object: true, Title: "Helm release", Over: []keymap.Scope{keymap.Text, keymap.Scroll}, Needs: views.Objects, Open: newRelease((*helm.Release).Text)}
}

func ValuesView() views.View {
	return views.View{Name: "values", Object: true, Title: "Helm release values", Over: []keymap.Scope{keymap.Text, keymap.Scroll}, Needs: views.Objects, Open: newRelease((*helm.Release).ValuesText)}
}

func ReleaseDiffView() views.View {
	return views.View{Name: "release-diff", Object: true, Title: "Helm release diff", Over: []keymap.Scope{keymap.Text, keymap.Scroll}, Needs: views.Objects, Open: newReleaseDiff}
}

// newRelease returns how to open a revision, of which text returns what is shown.
func newRelease(text func(*helm.Release) string) func(*views.Env, pane.Ref) (pane.Pane, error) {
	return func(env *views.Env, r pane.Ref) (pane.Pane, error) {
		d := document.New(env, r, document.YAMLLine, func(ctx context.Context, _ string) (document.Page, error) {
			rel, err := readRelease(ctx, env.Hub, r.Object)
			if err != nil {
				return document.Page{}, err
			}
			helm.Mask(mask.Options{Err: ctx.Err}, rel)
			return document.Page{Text: text(rel)}, nil
		})
		name, revision, _ := helm.ParseSecretName(r.Object.Name)
		d.Scope = fmt.Sprintf("%s/%s, revision %d", r.Object.Namespace, name, revision)
		return d, nil
	}
}

// newReleaseDiff shows what has changed in the chart, the values and the manifests since the revision in the object's Base.
func newReleaseDiff(env *views.Env, r pane.Ref) (pane.Pane, error) {
	name, revision, _ := helm.ParseSecretName(r.Object.Name)
	base := pane.Object{GVR: r.Object.GVR, Kind: r.Object.Kind, Namespace: r.Object.Namespace, Name: helm.SecretName(name, int(r.Object.Base))}
	d := document.NewDiff(env, r, document.DiffSpans, func(ctx context.Context, _ string) (document.Page, error) {
		after, err := readRelease(ctx, env.Hub, r.Object)
		if err != nil {
			return document.Page{}, err
		}
		before, err := readRelease(ctx, env.Hub, base)
		if err != nil {
			return document.Page{}, err
		}
		tag := codec.NewTag()
		helm.Mask(mask.Options{Err: ctx.Err, Tag: tag}, before, after)
		diff := codec.DiffTagged(before.TextForDiff(), after.TextForDiff())
		if diff.Added+diff.Removed == 0 {
			return document.Page{Text: "# Both revisions have the same chart, values and manifests.\n"}, nil
		}
		return document.Page{Text: strings.Join(withObjects(diff), "\n") + "\n"}, nil
	})
	d.Scope = fmt.Sprintf("%s/%s, revision %d to %d", r.Object.Namespace, name, r.Object.Base, revision)
	return d, nil
}

// withObjects formats a difference. Where lines are left out, it says to which object those after them belong.
func withObjects(d codec.Difference) []string {
	lines, object, at := document.DiffLines(d, 0), "", 0
	for i, line := range lines {
		n := 1 // of d.Lines that this one stands for
		_, err := fmt.Sscanf(strings.ReplaceAll(line, ",", ""), "@@ %d", &n)
		for end := min(at+n, len(d.Lines)); at < end; at++ {
			if name, ok := strings.CutPrefix(d.Lines[at].Text, helm.ManifestStart); ok {
				object = name
			}
		}
		if err == nil && object != "" && i < len(lines)-1 {
			lines[i] += " " + object
		}
	}
	return lines
}

func readRelease(ctx context.Context, h *watchers.Hub, secret pane.Object) (*helm.Release, error) {
	u, err := kube.FetchObject(ctx, h, secret)
	if err != nil {
		return nil, err
	}
	r, err := helm.Decode(u)
	if err == nil {
		err = r.Parse(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read release %s: %w", secret.Name, err)
	}
	return r, nil
}
