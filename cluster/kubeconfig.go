package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/client-go/util/cert"
	"k8s.io/utils/ptr"

	"fathom/cluster/credentials"
	"fathom/cluster/discover"
	"fathom/internal/figure"
	"fathom/internal/mask"
)

const fixKube = "set KUBECONFIG or pass --kubeconfig"

// errEmptyKubeconfig replaces client-go's error, which recommends the obsolete KUBERNETES_MASTER.
var errEmptyKubeconfig = clientcmd.NewEmptyConfigError("the kubeconfig is empty: " + fixKube)

// kubeProblem says why there is no API server.
type kubeProblem struct {
	why, fix     string
	tried        []string
	explicit     bool // something that the user gave explicitly is wrong
	badNamespace bool
}

func (p *kubeProblem) Error() string { return p.why + ": " + p.fix }

// tolerates reports whether the command can go on without the kubeconfig that the user named.
func (o Options) tolerates(p *kubeProblem) bool {
	namesContext := o.Flags != nil && given(o.Flags.Context)
	return o.KubeOptional && !namesContext && !p.badNamespace
}

// kubeSource is a configuration and where it came from.
type kubeSource struct {
	config   *rest.Config
	identity Identity
	route    Route
	cert     ClientCertificate
	explicit bool
	others   []string // names of the other contexts
	files    []string // all that are merged, also those that do not exist
}

func (k *kubeSource) where() string {
	if k.identity.Context == "" {
		return "the Kubernetes configuration (" + k.identity.Source + ")"
	}
	return fmt.Sprintf("context %q in %s", k.identity.Context, k.identity.Source)
}

// loadKube loads the configuration like kubectl: from flags, KUBECONFIG, ~/.kube/config, or in-cluster. After these, it
// tries the files of a control-plane node.
func loadKube(o Options) (*kubeSource, error) {
	if o.Demo {
		const why = "the demo has no API server and does not use a kubeconfig"
		return nil, &kubeProblem{why: why, fix: "start fathom without --demo", explicit: o.Flags != nil && given(o.Flags.Context)}
	}

	flags := copyFlags(o.Flags)
	env := os.Getenv(clientcmd.RecommendedConfigPathEnvVar)
	explicit := env != "" || given(flags.KubeConfig, flags.Context, flags.ClusterName, flags.AuthInfoName, flags.APIServer)
	if file := str(flags.KubeConfig); file != "" {
		if err := readableFile(file); err != nil {
			return nil, &kubeProblem{why: "kubeconfig " + err.Error(), fix: "pass another file with --kubeconfig", explicit: true}
		}
	} else if env != "" && allMissing(env) {
		return nil, &kubeProblem{why: "none of the files in KUBECONFIG exist: " + env, fix: "correct or unset KUBECONFIG", explicit: true}
	}
	src, err := fromLoader(flags)
	if err == nil {
		src.explicit = explicit
		return src, nil
	}
	p, ok := errors.AsType[*kubeProblem](err)
	if !ok && !clientcmd.IsEmptyConfig(err) {
		p = &kubeProblem{why: "invalid kubeconfig: " + mask.OneLine(err.Error()), fix: fixKube}
	}
	if p != nil {
		p.explicit = explicit
		return nil, p
	}
	if explicit { // the file has no contexts
		return nil, &kubeProblem{why: "the kubeconfig is empty: " + describe(flags, env), fix: fixKube, explicit: true}
	}
	tried := []string{"--kubeconfig", clientcmd.RecommendedConfigPathEnvVar, clientcmd.RecommendedHomeFile, "in-cluster"}
	denied := ""
	for _, f := range discover.ReadNode(o.Etcd.HostRoot).Kubeconfigs() {
		f = filepath.Join(o.Etcd.HostRoot, f)
		tried = append(tried, f)
		if err := readableFile(f); err != nil {
			if errors.Is(err, fs.ErrPermission) && denied == "" {
				denied = f
			}
			continue
		}
		flags.KubeConfig = &f
		return fromLoader(flags)
	}
	out := &kubeProblem{why: "no kubeconfig found", fix: fixKube, tried: tried}
	if denied != "" {
		out.why, out.fix = fmt.Sprintf("cannot read %s: permission denied", denied), "run fathom as root (sudo), or "+fixKube
	}
	return nil, out
}

func fromLoader(flags *Flags) (*kubeSource, error) {
	loader := flags.Loader()
	raw, err := loader.RawConfig()
	if err != nil {
		return nil, &kubeProblem{why: "cannot read the kubeconfig: " + mask.OneLine(err.Error()), fix: "fix the file, or pass another with --kubeconfig"}
	}
	name := cmp.Or(str(flags.Context), raw.CurrentContext)
	if p := checkContext(raw, name, flags); p != nil {
		return nil, p
	}
	cfg, err := loader.ClientConfig()
	if clientcmd.IsEmptyConfig(err) {
		return nil, errEmptyKubeconfig
	}
	if err != nil {
		return nil, err
	}
	if len(raw.Contexts) == 0 && len(raw.Clusters) == 0 && str(flags.APIServer) == "" && !inCluster(cfg) {
		return nil, errEmptyKubeconfig // kubectl's default of localhost:8080 is of no use
	}
	id := identity(raw, name, cfg, flags)
	id.Override = describeOverrides(&raw, name, flags)
	if ns, _, err := loader.Namespace(); err == nil {
		id.Namespace, id.Named = ns, str(flags.Namespace) != "" || raw.Contexts[name] != nil && raw.Contexts[name].Namespace != ""
	}
	if err := checkNamespaces(id.Namespace); err != nil {
		return nil, err
	}
	if cfg.AuthProvider != nil && cfg.AuthProvider.Name != credentials.OIDC {
		return nil, &kubeProblem{
			why: fmt.Sprintf("user %q in %s uses the legacy auth-provider %q, which is not supported", id.User, id.Source, cfg.AuthProvider.Name),
			fix: "use an exec credential plugin instead",
		}
	}
	src := &kubeSource{config: cfg, identity: id, route: RouteOf(&raw, name), others: slices.Sorted(maps.Keys(raw.Contexts))}
	src.others = slices.DeleteFunc(src.others, func(other string) bool { return other == name })
	src.files = loader.ConfigAccess().GetLoadingPrecedence()
	src.cert, err = clientCertificate(cfg)
	if err != nil {
		return nil, &kubeProblem{why: src.where() + ": " + mask.OneLine(err.Error()), fix: "fix the kubeconfig, or pass a different --kubeconfig or --context"}
	}
	return src, nil
}

// checkNamespaces accepts no namespace, one, or several as in -n shop,team-*.
func checkNamespaces(selection string) error {
	for ns := range strings.SplitSeq(selection, ",") {
		if errs := validation.IsDNS1123Label(strings.ReplaceAll(ns, "*", "x")); selection != "" && len(errs) > 0 {
			return &kubeProblem{why: fmt.Sprintf("%q is not a valid namespace name", ns), fix: "fix the -n value or the context's namespace", badNamespace: true}
		}
	}
	return nil
}

func inCluster(cfg *rest.Config) bool {
	return os.Getenv("KUBERNETES_SERVICE_HOST") != "" && cfg.BearerTokenFile != ""
}

// checkContext finds problems for which clientcmd has less helpful errors.
func checkContext(raw clientcmdapi.Config, name string, flags *Flags) *kubeProblem {
	if len(raw.Contexts) == 0 && name == "" {
		return nil
	}
	where := originOf(raw, "", flags)
	if name == "" {
		if str(flags.APIServer) != "" || str(flags.ClusterName) != "" {
			return nil
		}
		return &kubeProblem{why: "no current context is set in " + where, fix: "pass --context (available: " + contextNames(raw) + ")"}
	}
	ctx, ok := raw.Contexts[name]
	if !ok {
		return &kubeProblem{why: fmt.Sprintf("context %q does not exist in %s", name, where), fix: "pass --context (available: " + contextNames(raw) + ")"}
	}
	if _, ok := raw.Clusters[ctx.Cluster]; !ok && str(flags.ClusterName) == "" && str(flags.APIServer) == "" {
		return &kubeProblem{
			why: fmt.Sprintf("context %q in %s refers to cluster %q, which is not defined", name, where, ctx.Cluster),
			fix: "fix the kubeconfig, or choose another context (available: " + contextNames(raw) + ")",
		}
	}
	return nil
}

const maxNames = 8

func contextNames(raw clientcmdapi.Config) string {
	names := slices.Sorted(maps.Keys(raw.Contexts))
	if len(names) == 0 {
		return "none"
	}
	return figure.Some(names, maxNames)
}

// originOf returns the file that defines a context.
func originOf(raw clientcmdapi.Config, name string, flags *Flags) string {
	if c := raw.Contexts[name]; c != nil && c.LocationOfOrigin != "" {
		return c.LocationOfOrigin
	}
	return describe(flags, os.Getenv(clientcmd.RecommendedConfigPathEnvVar))
}

func describe(flags *Flags, env string) string {
	switch {
	case str(flags.KubeConfig) != "":
		return *flags.KubeConfig
	case env != "":
		return "KUBECONFIG=" + env
	default:
		return clientcmd.RecommendedHomeFile
	}
}

func identity(raw clientcmdapi.Config, name string, cfg *rest.Config, flags *Flags) Identity {
	id := Identity{Context: name, Server: bare(cfg.Host), Source: originOf(raw, name, flags)}
	if c := raw.Contexts[name]; c != nil {
		id.Cluster, id.User = c.Cluster, c.AuthInfo
	} else if inCluster(cfg) {
		id.Source, id.Cluster, id.User = "in-cluster", "in-cluster", "service account"
	} else {
		id.Source = "flags"
	}
	id.Cluster, id.User = cmp.Or(str(flags.ClusterName), id.Cluster), cmp.Or(str(flags.AuthInfoName), id.User)
	if v := cfg.Impersonate.UserName; v != "" {
		id.User += " as " + v
	}
	return id
}

// bare returns a server's URL without user, password and parameters, which may contain credentials. Use it for the
// screen and the journal.
func bare(server string) string {
	u, err := url.Parse(server)
	if err != nil {
		return mask.Line(server)
	}
	u.User, u.RawQuery, u.ForceQuery, u.Fragment, u.RawFragment = nil, "", false, "", ""
	return u.String()
}

// clientCertificate reads the CA and the client certificate, to report problems with the files before anything is sent.
func clientCertificate(cfg *rest.Config) (ClientCertificate, error) {
	out := ClientCertificate{Use: "client certificate for the API server", Source: cfg.CertFile}
	if err := checkSizes(maxPEM, cfg.CAFile, cfg.CertFile, cfg.KeyFile); err != nil {
		return out, fmt.Errorf("not a PEM certificate or key: %w", err)
	}
	cfg = rest.CopyConfig(cfg)
	cfg.AuthProvider = nil // package credentials stands in for it
	if _, err := rest.TLSConfigFor(cfg); err != nil {
		return out, err
	}
	pem := cfg.CertData
	if len(pem) == 0 && cfg.CertFile != "" {
		b, err := os.ReadFile(cfg.CertFile)
		if err != nil {
			return out, err
		}
		pem = b
	}
	if len(pem) == 0 {
		return out, nil
	}
	out.Source = cmp.Or(out.Source, "in the kubeconfig")
	certs, err := cert.ParseCertsPEM(pem)
	if err != nil {
		return out, fmt.Errorf("%s: %w", out.Use, err)
	}
	out.Leaf = certs[0]
	return out, nil
}

func readableFile(file string) error {
	f, err := os.Open(file)
	if err != nil {
		return fmt.Errorf("%s cannot be read: %w", file, errors.Unwrap(err)) // without "open FILE"
	}
	defer f.Close()
	if st, err := f.Stat(); err == nil && st.IsDir() {
		return fmt.Errorf("%s is a directory", file)
	}
	return nil
}

func allMissing(env string) bool {
	return !slices.ContainsFunc(filepath.SplitList(env), func(f string) bool {
		_, err := os.Stat(f)
		return f != "" && !errors.Is(err, fs.ErrNotExist)
	})
}

func str(p *string) string { return ptr.Deref(p, "") }

func given(ps ...*string) bool {
	return slices.ContainsFunc(ps, func(p *string) bool { return str(p) != "" })
}
