package rootcause

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"

	"fathom/analysis/rbac"
	"fathom/cluster"
)

// forbidden matches forbiddenMessage in k8s.io/apiserver, without the backslashes of structured logs.
var forbidden = regexp.MustCompile(`User "system:serviceaccount:([^:]+):([^"]+)" cannot (\w+) resource "([^"]+)"` +
	`(?: in API group "([^"]*)"(?: in the namespace "([^"]+)"| (at the cluster scope))?)?`)

// missingPermission also looks for a binding that would grant the request, but for its subject or its scope.
func (in *inquiry) missingPermission(ctx context.Context) Finding {
	var m []string
	for _, line := range append(in.lastMessages(5), in.err.Line) { // a client may log the status first, and then the body
		if found := forbidden.FindStringSubmatch(strings.ReplaceAll(line, `\`, "")); found != nil {
			m = found
		}
	}
	if m == nil {
		return Finding{}
	}

	account, clusterWide := rbac.Account(m[1], m[2]), m[7] != ""
	request := cluster.Access{Verb: m[3], Group: m[5], Namespace: m[6]}
	request.Resource, request.Subresource, _ = strings.Cut(m[4], "/")

	needs := "needs " + request.Verb + " on " + strings.TrimSuffix(m[4]+"."+request.Group, ".")
	switch {
	case clusterWide:
		needs += " at the cluster scope"
	case request.Namespace != "":
		needs += " in namespace " + request.Namespace
	}

	culprit := in.local("ServiceAccount", account.Name)
	why := "ServiceAccount " + account.Name + " " + needs + "."

	return Finding{Culprit: culprit, Short: "forbidden: " + needs, Why: sentences(why, in.nearestBinding(ctx, account, request, clusterWide))}
}

func (in *inquiry) nearestBinding(ctx context.Context, account rbacv1.Subject, request cluster.Access, clusterWide bool) (nearest string) {
	policy, _ := rbac.ReadPolicy(ctx, in.reader, account.Namespace, true) // what it has read is true
	if policy == nil {
		return ""
	}

	for _, grant := range policy.Grants() {
		within := request
		within.Namespace = grant.Namespace
		allows := grant.Allows(within)
		inScope := grant.Namespace == "" || !clusterWide && (request.Namespace == "" || request.Namespace == grant.Namespace)
		binding := grant.Kind() + " " + grant.Name

		for i, subject := range grant.Subjects {
			if subject.Kind != rbacv1.ServiceAccountKind || subject.Name != account.Name {
				continue
			}

			switch isOwn := subject.Namespace == account.Namespace || subject.Namespace == ""; {
			case isOwn && allows && !inScope:
				return binding + " grants that only in namespace " + grant.Namespace + "."
			case isOwn && !allows && inScope:
				nearest = grant.Role + ", which " + binding + " binds, does not grant that."
			case !isOwn && allows && inScope && in.isAbsent(ctx, subject):
				return fmt.Sprintf("%s sets subjects[%d].namespace to %s instead of %s.", binding, i, subject.Namespace, account.Namespace)
			}
		}
	}

	return nearest
}

func (in *inquiry) isAbsent(ctx context.Context, account rbacv1.Subject) bool {
	return account.Name != "default" && in.reader.Get(ctx, core("serviceaccounts"), account.Namespace, account.Name).Absent()
}
