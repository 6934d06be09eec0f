package main

import (
	"k8s.io/cli-runtime/pkg/genericclioptions"

	"fathom/cluster"
)

// connectionFlags returns the values of kubectl's flags. --cache-dir is accepted, but fathom has no such cache.
func connectionFlags(k *genericclioptions.ConfigFlags) *cluster.Flags {
	return &cluster.Flags{
		KubeConfig: k.KubeConfig, Context: k.Context, ClusterName: k.ClusterName, AuthInfoName: k.AuthInfoName, Namespace: k.Namespace,
		APIServer: k.APIServer, TLSServerName: k.TLSServerName, CAFile: k.CAFile, ProxyURL: k.ProxyURL, Timeout: k.Timeout,
		Insecure: k.Insecure, DisableCompression: k.DisableCompression,
		CertFile: k.CertFile, KeyFile: k.KeyFile, BearerToken: k.BearerToken,
		Impersonate: k.Impersonate, ImpersonateUID: k.ImpersonateUID,
		ImpersonateGroup: k.ImpersonateGroup, ImpersonateUserExtra: k.ImpersonateUserExtra,
	}
}
