package stored

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-api/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/version"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/cluster"
	"fathom/watchers/etcd/codec"
)

// resource is a resource as far as it can be known without an API server.
type resource struct {
	cluster.Resource
	alike   bool                       // its versions differ only in their names
	columns map[string][]printerColumn // of a custom resource, by version
}

type printerColumn = apiextensionsv1.CustomResourceColumnDefinition

// Definitions is the resource of CRDs.
var Definitions = apiextensionsv1.SchemeGroupVersion.WithResource("customresourcedefinitions")

// clusterScoped and shortNames are what client-go's types do not say. Tests compare them with its clients, and with an API server.
var (
	clusterScoped = strings.Fields(`apiservices certificatesigningrequests clusterrolebindings clusterroles clustertrustbundles csidrivers csinodes
		customresourcedefinitions deviceclasses devicetaintrules flowschemas ingressclasses ipaddresses mutatingadmissionpolicies
		mutatingadmissionpolicybindings mutatingwebhookconfigurations namespaces nodes persistentvolumes priorityclasses prioritylevelconfigurations
		resourcepoolstatusrequests resourceslices runtimeclasses servicecidrs storageclasses storageversionmigrations storageversions
		validatingadmissionpolicies validatingadmissionpolicybindings validatingwebhookconfigurations volumeattachments volumeattributesclasses`)
	shortNames = map[string]string{
		"certificatesigningrequests": "csr", "configmaps": "cm", "cronjobs": "cj", "customresourcedefinitions": "crd crds", "daemonsets": "ds",
		"deployments": "deploy", "endpoints": "ep", "events": "ev", "horizontalpodautoscalers": "hpa", "ingresses": "ing", "ipaddresses": "ip",
		"limitranges": "limits", "namespaces": "ns", "networkpolicies": "netpol", "nodes": "no", "persistentvolumeclaims": "pvc", "persistentvolumes": "pv",
		"poddisruptionbudgets": "pdb", "pods": "po", "priorityclasses": "pc", "replicasets": "rs", "replicationcontrollers": "rc", "resourcequotas": "quota",
		"serviceaccounts": "sa", "services": "svc", "statefulsets": "sts", "storageclasses": "sc", "volumeattributesclasses": "vac",
	}
)

// storedAsBeta are served as v1 but stored in a beta version with the same fields, so that the API server can be downgraded
// (NewStorageFactoryConfigEffectiveVersion in Kubernetes 1.38).
var storedAsBeta = []string{"clustertrustbundles", "devicetaintrules", "storageversionmigrations"}

// builtIn returns the resources that an API server stores without a CRD, each in its most stable version.
var builtIn = sync.OnceValue(func() map[schema.GroupResource]*resource {
	all := map[schema.GroupResource]*resource{}
	add := func(kind schema.GroupVersionKind) {
		plural, singular := meta.UnsafeGuessKindToResource(kind)
		if was := all[plural.GroupResource()]; was == nil || version.CompareKubeAwareVersionStrings(kind.Version, was.Version) > 0 {
			all[plural.GroupResource()] = &resource{Resource: cluster.Resource{Name: plural.Resource, Singular: singular.Resource, Kind: kind.Kind, Group: kind.Group,
				Version: kind.Version, ShortNames: strings.Fields(shortNames[plural.Resource]), Namespaced: !slices.Contains(clusterScoped, plural.Resource)},
				alike: slices.Contains(storedAsBeta, plural.Resource)}
		}
	}
	for kind := range scheme.Scheme.AllKnownTypes() {
		switch {
		case !scheme.Scheme.Recognizes(kind.GroupVersion().WithKind(kind.Kind + "List")), kind.Kind == "APIGroup", kind.Kind == "ComponentStatus": // not stored
		case kind.Group == "extensions", kind.Group == "events.k8s.io": // stored in another group
		default:
			add(kind)
		}
	}
	add(apiextensionsv1.SchemeGroupVersion.WithKind("CustomResourceDefinition"))
	add(schema.GroupVersionKind{Group: "apiregistration.k8s.io", Version: "v1", Kind: "APIService"})
	return all
})

// resource returns a resource, or nil if there is none.
func (o *Origin) resource(ctx context.Context, prefix string, of schema.GroupResource) (*resource, error) {
	if r := builtIn()[of]; r != nil {
		return r, nil
	}
	defined, _, err := o.defined(ctx, only(definitionKey(prefix, of.String())))
	if len(defined) == 0 {
		return nil, err
	}
	return defined[0], err
}

func definitionKey(prefix, name string) string {
	key, _ := codec.KeyOf(prefix, codec.ObjectID{Group: Definitions.Group, Resource: Definitions.Resource, Name: name})
	return key
}

// defined returns the custom resources whose definitions are in a span. Those can be large, so each is only read once.
func (o *Origin) defined(ctx context.Context, s span) (all []*resource, unread []cluster.GroupFailure, err error) {
	var found []keyValue
	s.keysOnly = true
	got, err := o.each(ctx, s, func(kv keyValue) error { found = append(found, kv); return nil })
	for _, kv := range found {
		id := fmt.Sprint(kv.key, " ", kv.revision)
		if r, ok := o.definitions.Load(id); ok {
			all = append(all, r.(*resource))
			continue
		}
		one := only(kv.key)
		one.revision = got.revision
		_, failed := o.each(ctx, one, func(kv keyValue) error {
			value, err := o.keys.open(builtIn()[Definitions.GroupResource()], kv)
			var r *resource
			if err == nil {
				r, err = definedBy(value)
			}
			if err != nil {
				unread = append(unread, cluster.GroupFailure{GroupVersion: kv.key[strings.LastIndexByte(kv.key, '/')+1:], Err: err.Error()})
				return nil
			}
			all = append(all, r)
			o.definitions.Store(id, r)
			return nil
		})
		if failed != nil {
			return nil, nil, failed
		}
	}
	return all, unread, err
}

// definedBy reads a CRD in v1 or v1beta1, without its schemas.
func definedBy(value []byte) (*resource, error) {
	var crd struct {
		Spec struct {
			Group, Scope             string
			Names                    apiextensionsv1.CustomResourceDefinitionNames
			Conversion               struct{ Strategy string }
			AdditionalPrinterColumns []printerColumn
			Versions                 []struct {
				Name                     string
				Served, Storage          bool
				AdditionalPrinterColumns []printerColumn
			}
		}
	}
	if json.Unmarshal(value, &crd) != nil || len(crd.Spec.Versions) == 0 {
		return nil, errors.New("the CRD cannot be decoded")
	}
	s := &crd.Spec
	r := &resource{alike: s.Conversion.Strategy != "Webhook", columns: map[string][]printerColumn{}, Resource: cluster.Resource{Name: s.Names.Plural,
		Singular: cmp.Or(s.Names.Singular, strings.ToLower(s.Names.Kind)), ShortNames: s.Names.ShortNames, Kind: s.Names.Kind, Group: s.Group, Namespaced: s.Scope != "Cluster"}}
	for _, v := range s.Versions {
		r.columns[v.Name] = slices.Concat(v.AdditionalPrinterColumns, s.AdditionalPrinterColumns)
		// Only a webhook could make another version of what is stored.
		if r.Version == "" || !r.alike && v.Storage || r.alike && v.Served && version.CompareKubeAwareVersionStrings(v.Name, r.Version) > 0 {
			r.Version = v.Name
		}
	}
	return r, nil
}

// Resources implements [watchers.Origin]. Alpha and beta resources are only there if they have objects, because most clusters do not serve them.
func (o *Origin) Resources(ctx context.Context) (*cluster.Resources, error) {
	if o.can.api != nil {
		return o.can.api.At(o.Revision).Resources(ctx)
	}
	if o.can.kept != nil {
		return o.can.kept.resources(), nil
	}
	if o.can.dump != nil {
		return resourcesOfDump(o.can.dump), nil
	}
	prefix, err := o.store.prefix(ctx)
	if err != nil {
		return nil, err
	}
	custom, unread, err := o.defined(ctx, below(definitionKey(prefix, "")))
	if err != nil {
		return nil, err
	}
	out := &cluster.Resources{At: time.Now(), Partial: unread}
	for _, r := range BuiltIn() {
		used := !strings.Contains(r.Version, "alpha") && !strings.Contains(r.Version, "beta")
		if !used && !o.can.onlyPods {
			_, s, _ := o.locate(ctx, r.GVR(), "", "") // the prefix is known by now
			s.limit, s.keysOnly = 1, true
			if _, err := o.each(ctx, s, func(keyValue) error { used = true; return nil }); err != nil {
				return nil, err
			}
		}
		if used {
			out.List = append(out.List, r)
		}
	}
	for _, r := range custom {
		out.List = append(out.List, r.Resource)
	}
	return out, nil
}
