package cluster

import (
	"strings"

	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// Route is how a context of the kubeconfig leads to its cluster, and as whom. Flags do not affect it.
type Route struct{ Server, Proxy, TLSName, User string }

// RouteOf returns the zero Route if there is no such context.
func RouteOf(config *clientcmdapi.Config, name string) Route {
	context := config.Contexts[name]
	if context == nil {
		return Route{}
	}

	route := Route{User: context.AuthInfo}
	if c := config.Clusters[context.Cluster]; c != nil {
		route.Server = strings.TrimSuffix(c.Server, "/")
		route.Proxy = c.ProxyURL
		route.TLSName = c.TLSServerName
	}
	return route
}

// Route returns the route that the kubeconfig had when the cluster was opened.
func (c *Cluster) Route() Route { return c.route }
