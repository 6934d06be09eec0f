package network

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Certificates reads those of routes. A Secret has the key as well, and each reading is in the audit log, so it is read again only
// when it has changed.
type Certificates struct {
	Hub     *watchers.Hub
	Secrets bool // they may be read; otherwise only their names are
	known   map[kinds.ObjectName]*secret
}

type secret struct {
	looked, read time.Time
	absent       bool
	version      string
	certificate  *x509.Certificate // nil if it was not read
}

const (
	lookAgain = 15 * time.Second // the metadata of a Secret
	readAgain = 5 * time.Minute  // a Secret whose metadata may not be listed
)

func (c *Certificates) of(ctx context.Context, name kinds.ObjectName) *secret {
	was := c.known[name]
	if was != nil && time.Since(was.looked) < lookAgain {
		return was
	}
	ctx, cancel := context.WithTimeout(watchers.Unasked(ctx), 5*time.Second)
	defer cancel()
	gvr, s := corev1.SchemeGroupVersion.WithResource("secrets"), &secret{looked: time.Now(), absent: true}
	err := c.Hub.EachMeta(ctx, gvr, name.Namespace, func(o *unstructured.Unstructured) {
		if o.GetName() == name.Name {
			s.absent, s.version = false, o.GetResourceVersion()
		}
	})
	s.absent = s.absent && err == nil
	// Without the right to list, nothing tells that it has changed.
	if was != nil && was.certificate != nil && was.version == s.version && (s.version != "" || time.Since(was.read) < readAgain) {
		s.certificate, s.read = was.certificate, was.read
	} else if c.Secrets && !s.absent {
		s.read = time.Now()
		o, err := c.Hub.Object(ctx, gvr, name.Namespace, name.Name)
		if s.absent = apierrors.IsNotFound(err); err == nil {
			data, _ := base64.StdEncoding.DecodeString(watchers.TextAt(o.Object, "data", corev1.TLSCertKey))
			if block, _ := pem.Decode(data); block != nil {
				s.certificate, _ = x509.ParseCertificate(block.Bytes)
			}
		}
	}
	if c.known == nil {
		c.known = map[kinds.ObjectName]*secret{}
	}
	c.known[name] = s
	return s
}

// certificate adds the hop for the certificate of a host. Any route of the entry may bring it, and the best one counts.
func (t *tracer) certificate(ctx context.Context, r *Route, ofHost []*Route, host string, certificates *Certificates) {
	names := slices.Clone(r.entry.secrets)
	for _, o := range ofHost {
		if o.entry == r.entry {
			names = append(names, o.secrets...)
		}
	}
	const warning = "a certificate error"
	best := Hop{Line: scan.Line{Object: r.Object}, Stage: atCertificate, State: Unknown, Why: "The route names no certificate for " + host + ", so a default or one of the load balancer is used."}
	for i, name := range slices.Compact(names) {
		h := Hop{Line: scan.Line{Object: name}, Stage: atCertificate}
		switch s := certificates.of(ctx, name); {
		case s.absent:
			h.Object, h.Why = r.Object, called(name)+" does not exist."
			h.fails(Blocks, warning, "Create it or, with cert-manager, look at its Certificate.")
			if r.entry.protocol == "" && (r.entry.controller == "ingress-nginx" || r.entry.controller == "traefik") {
				h.State, h.Why = Suspect, h.Why+" So the controller uses its default certificate, which is self-signed unless one was set."
			}
		case s.certificate == nil && !certificates.Secrets:
			h.State, h.Why = Unknown, "It is in "+called(name)+", which read-only mode does not read."
		case s.certificate == nil:
			h.State, h.Why = Unknown, "No certificate could be read from "+called(name)+"."
		case t.Now.After(s.certificate.NotAfter):
			h.Why = fmt.Sprintf("The certificate in %s expired on %s.", called(name), s.certificate.NotAfter.UTC().Format(time.DateOnly))
			h.fails(Blocks, warning, "Renew it.")
		case s.certificate.VerifyHostname(host) != nil:
			h.Why = fmt.Sprintf("The certificate in %s is not for %s, but for %s.", called(name), host, cmp.Or(figure.Some(s.certificate.DNSNames, 3), "no host"))
			h.fails(Blocks, warning, "Get one that names the host.")
		default:
			h.Why = fmt.Sprintf("It is for %s, until %s. Who trusts its issuer is not known.", host, s.certificate.NotAfter.UTC().Format(time.DateOnly))
		}
		if i == 0 || h.State < best.State {
			best = h
		}
	}
	t.hops = append(t.hops, &best)
}
