package cluster

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// describeOverrides returns a warning if a context's cluster or user hides a different one in a later file of
// KUBECONFIG, and otherwise "". kubeadm gives these the same names in every cluster, and the first file wins.
func describeOverrides(merged *clientcmdapi.Config, name string, flags *Flags) string {
	context := merged.Contexts[name]
	if context == nil || given(flags.KubeConfig) {
		return ""
	}

	clusterName := cmp.Or(str(flags.ClusterName), context.Cluster)
	userName := cmp.Or(str(flags.AuthInfoName), context.AuthInfo)
	cluster := findOverride(merged, name, func(c *clientcmdapi.Config) definition { return clusterDefinition(c.Clusters[clusterName]) })
	user := findOverride(merged, name, func(c *clientcmdapi.Config) definition { return userDefinition(c.AuthInfos[userName]) })

	var clauses []string
	add := func(o override, what string) {
		if o != (override{}) {
			clauses = append(clauses, fmt.Sprintf("%s from %s, which overrides %s", what, o.used, o.hidden))
		}
	}

	if cluster == user {
		add(cluster, fmt.Sprintf("cluster %q and user %q", clusterName, userName))
	} else {
		add(cluster, fmt.Sprintf("cluster %q", clusterName))
		add(user, fmt.Sprintf("user %q", userName))
	}

	if len(clauses) == 0 {
		return ""
	}
	return fmt.Sprintf("context %s uses %s: make the names unique, or pass --kubeconfig", name, strings.Join(clauses, ", and "))
}

// override names two files that define one name differently.
type override struct{ used, hidden string }

// definition is a cluster or a user, without what does not affect the connection. file is empty if there is none.
type definition struct {
	file    string
	cluster clientcmdapi.Cluster
	user    clientcmdapi.AuthInfo
}

func clusterDefinition(cluster *clientcmdapi.Cluster) definition {
	if cluster == nil {
		return definition{}
	}

	d := definition{file: cluster.LocationOfOrigin, cluster: *cluster}
	d.cluster.LocationOfOrigin, d.cluster.Extensions = "", nil
	d.cluster.Server = strings.TrimSuffix(cluster.Server, "/")
	return d
}

func userDefinition(user *clientcmdapi.AuthInfo) definition {
	if user == nil {
		return definition{}
	}

	d := definition{file: user.LocationOfOrigin, user: *user}
	d.user.LocationOfOrigin, d.user.Extensions = "", nil
	return d
}

func (d definition) equals(other definition) bool {
	d.embedFiles()
	other.embedFiles()

	return reflect.DeepEqual(d.cluster, other.cluster) && reflect.DeepEqual(d.user, other.user)
}

// embedFiles makes a definition equal to its flattened copy. A file that cannot be read is compared by its path.
func (d *definition) embedFiles() {
	_ = clientcmdapi.FlattenContent(&d.cluster.CertificateAuthority, &d.cluster.CertificateAuthorityData, "")
	_ = clientcmdapi.FlattenContent(&d.user.ClientCertificate, &d.user.ClientCertificateData, "")
	_ = clientcmdapi.FlattenContent(&d.user.ClientKey, &d.user.ClientKeyData, "")
}

// findOverride looks for a hidden definition that a context may have meant: one in a file that has the context or, if
// the context's own file has no definition, in any file. What only other contexts lose is reported for them.
func findOverride(merged *clientcmdapi.Config, context string, lookup func(*clientcmdapi.Config) definition) override {
	used := lookup(merged)
	if used.file == "" {
		return override{}
	}

	home := merged.Contexts[context].LocationOfOrigin
	definedAtHome := used.file == home
	others := filepath.SplitList(os.Getenv(clientcmd.RecommendedConfigPathEnvVar))

	for _, file := range slices.Concat([]string{home}, others) {
		if file == used.file || definedAtHome && !mentions(file, context) {
			continue
		}

		config, err := (&clientcmd.ClientConfigLoadingRules{ExplicitPath: file}).Load()
		if err != nil { // KUBECONFIG may list files that do not exist
			continue
		}

		hidden := lookup(config)
		if hidden.file == "" {
			continue
		}

		mayBeMeant := !definedAtHome || config.Contexts[context] != nil
		if mayBeMeant && !hidden.equals(used) {
			return override{used: used.file, hidden: file}
		}
		definedAtHome = definedAtHome || file == home
	}

	return override{}
}

// mentions saves parsing every file again for each context of a fleet.
func mentions(file, name string) bool {
	data, err := os.ReadFile(file)
	return err == nil && bytes.Contains(data, []byte(name))
}
