package kube

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/actions"
	"fathom/internal/diff/edits"
	"fathom/internal/mask"
)

// Secrets returns the values that somebody has to know to take the change back, by field. fathom has not kept them, so
// they are masked.
func Secrets(u *actions.Undo) map[string]string {
	out := map[string]string{}
	note := func(field, masked string) string { out[field] = masked; return masked }
	fill(u.Deleted, "", note)
	for _, e := range u.Edits {
		if e.Lost {
			fill(e.Was, e.Field(), note)
		}
	}
	return out
}

// fill returns a copy of a value in which the masked texts are replaced by what write returns for them.
func fill(v any, field string, write func(field, masked string) string) any {
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for k, x := range v {
			out[k] = fill(x, strings.TrimPrefix(field+"."+k, "."), write)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, x := range v {
			at := fmt.Sprint(i)
			if m, _ := x.(map[string]any); m["name"] != nil {
				at = fmt.Sprint(m["name"])
			}
			out[i] = fill(x, field+"["+at+"]", write)
		}
		return out
	case string:
		if mask.Marked(v) {
			return write(field, v)
		}
	}
	return v
}

// restore returns a value with the secrets that the user knows, in clear text by field. The others stay masked.
func restore(u *actions.Undo, v any, field string, secrets map[string]string) any {
	return fill(v, field, func(field, masked string) string {
		s, ok := secrets[field]
		switch {
		case !ok || mask.Marked(s):
			return masked
		case u.Target.Resource == "secrets" && u.Target.Group == "" && strings.HasPrefix(field, "data."):
			return base64.StdEncoding.EncodeToString([]byte(s))
		}
		return s
	})
}

// Back returns the action that takes the change back, with its target and its input. secrets are the values of
// [Secrets] in clear text. It returns a *Refusal if one is missing without which that is not possible.
func Back(u *actions.Undo, secrets map[string]string) (actions.Action, actions.Target, string, error) {
	a, t, input, err := undoing(u, secrets)
	if a.Undoes.Action == "" {
		a.Undoes = actions.Undone{Action: u.Action, AuditID: u.AuditID}
	}
	return a, t, input, err
}

func undoing(u *actions.Undo, secrets map[string]string) (actions.Action, actions.Target, string, error) {
	missing := func() error {
		return actions.Refuse("fathom does not store secret values. To undo this, re-enter %s in %s.", strings.Join(slices.Sorted(maps.Keys(Secrets(u))), ", "), u.Target)
	}
	if u.Created {
		return uncreate(u), u.Target, "", nil
	}
	if u.Deleted != nil {
		o := restore(u, u.Deleted, "", secrets)
		if holdsMask(o) {
			return actions.Action{}, u.Target, "", missing()
		}
		manifest, err := json.Marshal(o)
		if volume := volumeOf(u.Deleted); volume != "" {
			return createClaim(volume), u.Target, string(manifest), err
		}
		return recreation(u), u.Target, string(manifest), err
	}
	var plain, secret []edits.Edit
	var stays []string
	for _, e := range edits.Reverse(u.Edits) {
		if !e.Lost {
			plain = append(plain, e)
			continue
		}
		e.Is = restore(u, e.Is, e.Field(), secrets)
		if holdsMask(e.Is) {
			stays = append(stays, e.Field())
			continue
		}
		secret = append(secret, e)
	}
	if len(plain)+len(secret) == 0 {
		return actions.Action{}, u.Target, "", missing()
	}
	return takeBack(*u, plain, secret, stays), u.Target, "", nil
}

func holdsMask(v any) (found bool) {
	fill(v, "", func(_, masked string) string { found = true; return masked })
	return found
}

// changedSince examines the fields that undo would overwrite, and whose values the record has only masked. It returns
// those that have changed since, and those of which that cannot be ruled out. all are the reversed edits.
func changedSince(u *actions.Undo, o *unstructured.Unstructured, all []edits.Edit) (changed, unproven []string) {
	if len(all) == 0 {
		return nil, nil
	}

	shown := masked(o.Object, nil)
	sameVersion := u.ResourceVersion != "" && u.ResourceVersion == o.GetResourceVersion()
	sameSpec := u.Generation > 0 && u.Generation == o.GetGeneration()

	for _, e := range all {
		now := edits.At(o.Object, e.Path)
		digest, hasDigest := u.Digests[digestKey(e)]

		switch {
		case reflect.DeepEqual(now, e.Is), reflect.DeepEqual(now, e.Was):
		case hasDigest && digest == digestOf(now):
		case hasDigest:
			changed = append(changed, e.Field())
		case sameVersion, sameSpec && e.Path[0] == "spec":
		case reflect.DeepEqual(edits.At(shown, e.Path), e.Was), mayStandFor(e.Was, now):
			unproven = append(unproven, e.Field())
		default:
			changed = append(changed, e.Field())
		}
	}

	return changed, unproven
}

// mayStandFor reports whether a value of a record fits a present one. Masking the latter need not give the same masks:
// what counts as a secret depends on the rest of the object, and on the version of fathom.
func mayStandFor(kept, now any) bool {
	switch kept := kept.(type) {
	case string:
		text, ok := now.(string)
		if mask.Marked(kept) {
			return ok && mask.MayStandFor(kept, text)
		}
		return ok && kept == text
	case []any:
		list, ok := now.([]any)
		return ok && slices.EqualFunc(kept, list, mayStandFor)
	case map[string]any:
		fields, ok := now.(map[string]any)
		return ok && maps.EqualFunc(kept, fields, mayStandFor)
	default:
		return reflect.DeepEqual(kept, now)
	}
}

// digestKey is unambiguous, unlike [edits.Edit.Field]: a key may contain a dot.
func digestKey(e edits.Edit) string { return fmt.Sprintf("%q", e.Path) }

func digestOf[T any](value T) [sha256.Size]byte {
	text, _ := json.Marshal(value) // it was decoded from JSON
	return sha256.Sum256(text)
}

// overwrite is what the user types to let undo replace a value that may be a later one.
const overwrite = "overwrite"

func refuseUnproven(t actions.Target, fields []string) error {
	reason := "%s may have been modified since this change, and fathom cannot tell whether the masked value of %s is still the one that it wrote."
	return &actions.Refusal{Reason: fmt.Sprintf(reason, t, strings.Join(fields, ", ")), Override: overwrite}
}

// masked returns a copy of an object without its secrets. What is only unpacked for display is masked as a whole.
// known has learned what is stored or shown with it, and may be nil.
func masked(o map[string]any, known *mask.Masker) map[string]any {
	v, _ := mask.Object(runtime.DeepCopyJSON(o), mask.Options{Known: known})
	m := v.(map[string]any)
	for _, e := range edits.Between(o, m) {
		text, was := e.Was.(string)
		if _, is := e.Is.(string); was && !is && e.Is != nil {
			e.Is = new(mask.Options).Mark(text)
			edits.Force(m, []edits.Edit{e})
		}
	}
	return m
}
