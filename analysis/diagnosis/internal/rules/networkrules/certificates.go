package networkrules

import (
	"context"
	"crypto/x509"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/certs"
	"fathom/analysis/diagnosis/internal/rules"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

var secretResource = kinds.Resource{GVR: corev1.SchemeGroupVersion.WithResource("secrets"), Kind: "Secret", Namespaced: true}

const (
	mostSecrets = 500             // that are read in one turn
	secretAgain = time.Hour       // when a Secret is read again that may have changed unnoticed
	issuing     = 5 * time.Minute // how long cert-manager and the like may take to make the Secret of an ingress
)

// tlsSecret is a Secret with the certificate of an Ingress or a Gateway.
type tlsSecret struct {
	user    string // the first one that uses it, with its kind
	version string // its resourceVersion; empty if its metadata may not be read
}

// secretsOf returns the Secrets with the certificates of ingresses.
func secretsOf(ingresses []*kinds.IngressRow) map[types.NamespacedName]*tlsSecret {
	used := map[types.NamespacedName]*tlsSecret{}
	for _, in := range ingresses {
		for _, name := range in.Secrets.Split() {
			id := types.NamespacedName{Namespace: in.Namespace, Name: name}
			if s := used[id]; s == nil || "Ingress "+in.Name < s.user {
				used[id] = &tlsSecret{user: "Ingress " + in.Name}
			}
		}
	}
	return used
}

// usedBy returns those of the used Secrets that an Ingress names.
func usedBy(in *kinds.IngressRow, used map[types.NamespacedName]*tlsSecret) (ids []types.NamespacedName) {
	for _, name := range in.Secrets.Split() {
		if id := (types.NamespacedName{Namespace: in.Namespace, Name: name}); used[id] != nil {
			ids = append(ids, id)
		}
	}

	return ids
}

// absentSecrets returns the used Secrets that are known not to exist, and removes them from used. The others get their version.
func absentSecrets(ctx context.Context, s *rules.Facts, used map[types.NamespacedName]*tlsSecret) (map[types.NamespacedName]bool, error) {
	if len(used) == 0 {
		return nil, nil
	}

	absent := map[types.NamespacedName]bool{}
	var mu sync.Mutex

	check := func(selection string) coverage.Gap {
		versions, gap := certs.SecretVersions(ctx, s.Hub, selection)

		mu.Lock()
		defer mu.Unlock()

		for id, secret := range used {
			if version, exists := versions[id]; exists {
				secret.version = version
			} else if gap.In(id.Namespace).Level == coverage.Complete && watchers.Selects(selection, id.Namespace) {
				absent[id] = true
				delete(used, id)
			}
		}

		return gap
	}

	if gap := check(s.Namespace); gap.Level != coverage.Forbidden || !watchers.Several(s.Namespace) {
		coverage.Record(ctx, gap)
		return absent, ctx.Err()
	}

	namespaces := sets.New[string]()
	for id := range used {
		namespaces.Insert(id.Namespace)
	}
	run.Each(ctx, s.Hub.ListsAtOnce(), sets.List(namespaces), func(_ int, namespace string) { coverage.Record(ctx, check(namespace)) })

	return absent, ctx.Err()
}

// uncertified judges an ingress by its Secrets that do not exist.
func uncertified(in *kinds.IngressRow, absent map[types.NamespacedName]bool) *rules.Suspect {
	var names []string
	for _, name := range in.Secrets.Split() {
		if absent[types.NamespacedName{Namespace: in.Namespace, Name: name}] {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	why := "TLS Secret " + names[0] + " does not exist."
	if len(names) > 1 {
		why = "TLS Secrets " + strings.Join(names, ", ") + " do not exist."
	}
	reason := rules.Reason{Cause: "certificate", Short: "no TLS Secret " + names[0], Why: why, Culprit: rules.CoreObject("Secret", in.Namespace, names[0])}
	return &rules.Suspect{Meta: in.Meta, Of: rules.IngressResource, Row: in, Severity: finding.Warning, Reason: reason}
}

// expiredCertificates finds the Secrets with expired certificates among those that ingresses use.
func expiredCertificates(ctx context.Context, s *rules.Facts, used map[types.NamespacedName]*tlsSecret) (found []*rules.Suspect) {
	c := s.Certificates
	if c.IsUnused() {
		return nil
	}

	known := make(map[types.NamespacedName]certs.TLSSecret, len(used))
	fresh := readOutdatedSecrets(ctx, s, used)

	for id, use := range used {
		secret, isFresh := fresh[id]
		if !isFresh {
			secret = c.Known[id]
		}
		if c.IsForbidden() && !secret.IsCurrent(use.version, secretAgain) {
			continue
		}

		if isUnread := secret.Name == "" && !secret.Absent && !rules.IsGap(secret.Gap); isUnread {
			continue
		}

		known[id] = secret
		coverage.Record(ctx, secret.Gap)

		if noteValidity(s, secret.Leaf); use.version == "" {
			s.RerunAt(s.Now.Add(secretAgain))
		}
		if rejection := certs.Rejection(secret.Leaf, "", s.Now); rejection != "" {
			reason := rules.Reason{Cause: "certificate", Short: "certificate " + rejection,
				Why: "The certificate in tls.crt " + rejection + ". Clients of " + use.user + " will reject it."}
			if secret.Leaf.NotAfter.Before(s.Now) {
				reason.Since = secret.Leaf.NotAfter
			}

			found = append(found, &rules.Suspect{Meta: secret.Meta, Of: secretResource, Severity: finding.Critical, Reason: reason})
		}
	}

	c.Known = known
	return found
}

// readOutdatedSecrets stops at the first failure; the next sweep tries again. It gets each Secret, because a list would
// transfer the private keys of unused ones too, and needs another permission.
func readOutdatedSecrets(ctx context.Context, s *rules.Facts, used map[types.NamespacedName]*tlsSecret) map[types.NamespacedName]certs.TLSSecret {
	var outdated []types.NamespacedName
	for id, use := range used {
		if len(outdated) < mostSecrets && !s.Certificates.Known[id].IsCurrent(use.version, secretAgain) {
			outdated = append(outdated, id)
		}
	}

	unfailed, fail := context.WithCancel(ctx)
	defer fail()

	var mu sync.Mutex
	fresh := map[types.NamespacedName]certs.TLSSecret{}

	run.Each(unfailed, s.Hub.ListsAtOnce(), outdated, func(_ int, id types.NamespacedName) {
		if s.Certificates.IsForbidden() { // read-only mode can begin at any time
			return
		}

		secret := certs.ReadSecret(ctx, s.Hub, id, used[id].version)
		if secret.Gap.Fails() {
			fail()
			return
		}

		mu.Lock()
		defer mu.Unlock()
		fresh[id] = secret
	})

	return fresh
}

// judgeByCertificates gives an Ingress or Gateway the fault of a certificate that it serves, and withdraws its pass if one was
// not read. The row in the list of faults stays the Secret's. It goes by what [expiredCertificates] has read.
func judgeByCertificates(s *rules.Facts, k *rules.Scanned, of kinds.Resource, user kinds.Meta, secrets []types.NamespacedName) {
	own := k.Verdicts[user.ID()]
	verdict := own.Verdict

	for _, id := range secrets {
		secret, isRead := s.Certificates.Known[id]

		switch rejection := certs.Rejection(secret.Leaf, "", s.Now); {
		case verdict.Health.IsFault():
		case rejection != "":
			reason := rules.Reason{Cause: "certificate", Why: "The certificate in Secret " + id.Name + " " + rejection + "."}
			verdict = reason.Verdict(rules.PartialIf(len(secrets) > 1))
		case !isRead, rules.IsGap(secret.Gap):
			verdict = verdict.Unmeasured("TLS not checked", "The certificate in Secret "+id.Name+" was not read.")
		}
	}

	if !verdict.Equal(own.Verdict) {
		k.Verdicts[user.ID()] = rules.Versioned{Verdict: verdict, Version: user.ResourceVersion}
		k.Victims = append(k.Victims, &rules.Suspect{Meta: user, Of: of})
	}
}

// countUnread returns how many of the used Secrets were not even tried.
func countUnread(c *rules.Certificates, used map[types.NamespacedName]*tlsSecret) (count int) {
	for id := range used {
		if _, isRead := c.Known[id]; !isRead {
			count++
		}
	}

	return count
}

// wrongHosts finds the Ingresses with a TLS host that no certificate is for. Any Ingress of a host may bring it.
// It goes by the Secrets that [expiredCertificates] has read.
func wrongHosts(c *rules.Certificates, ingresses []*kinds.IngressRow, now time.Time) (found []*rules.Suspect) {
	leafOf := func(in *kinds.IngressRow, secret string) *x509.Certificate {
		return c.Known[types.NamespacedName{Namespace: in.Namespace, Name: secret}].Leaf
	}

	mayBeCovered := map[string]bool{}
	for _, in := range ingresses {
		for _, secret := range in.Secrets.Split() {
			for _, host := range in.Hosts.Split() {
				if leaf := leafOf(in, secret); certs.Rejection(leaf, host, now) == certs.Rejection(leaf, "", now) { // the host is not the reason
					mayBeCovered[host] = true
				}
			}
		}
	}

	for _, in := range ingresses {
		for _, host := range in.Hosts.Split() {
			if mayBeCovered[host] || in.Secrets == "" || !slices.Contains(in.TLS.Split(), host) {
				continue
			}

			secret := in.Secrets.Split()[0]
			reason := rules.Reason{Cause: "certificate", Why: "The certificate in Secret " + secret + " " + certs.Rejection(leafOf(in, secret), host, now) + "."}
			found = append(found, &rules.Suspect{Meta: in.Meta, Of: rules.IngressResource, Row: in, Severity: finding.Warning, Reason: reason})
			break
		}
	}

	return found
}

// noteValidity accepts nil.
func noteValidity(s *rules.Facts, certificate *x509.Certificate) {
	if certificate != nil {
		s.RerunAt(certificate.NotBefore, certificate.NotAfter)
	}
}
