package watch

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
)

// mismatch is why a Route is not attached to a listener. With a greater value, more of the listener matches.
type mismatch int

const (
	noListener mismatch = iota
	otherSection
	otherPort
	otherKind
	otherNamespace
	noMismatch
)

// Attachment returns the Attachment of a host. It is the zero value for other kinds of objects.
func (w *Watcher) Attachment(ref claim.Ref, host string) claim.Attachment {
	if found := w.lookupsOf([]claim.Ref{ref}); len(found) > 0 {
		return w.store.attachment(found[0], host)
	}
	return claim.Attachment{}
}

func (s *store) attachment(object lookup, host string) claim.Attachment {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch o := s.objects[object.id][object.key].(type) {
	case *route:
		return o.attachment(s, host)
	case *virtualService:
		return o.attachment(s, host)
	}
	return claim.Attachment{}
}

func (r *route) attachment(s *store, host string) claim.Attachment {
	out := claim.Attachment{Mesh: len(r.parents) == 0}
	var reasons []string
	isServedByGateway := false
	for _, p := range r.parents {
		found, _ := s.findParent(p)
		if found == nil {
			out.Named = append(out.Named, s.gatewayNamedBy(p, nil))
			reasons = union(reasons, []string{p.describe() + s.absence(p)})
			continue
		}
		out.Named = append(out.Named, found.gateway)
		listeners := r.listeners(s, p, found)
		listenersOfHost := r.servedHosts(listeners)[host]
		switch {
		case host == hostsOfListeners && len(listeners) > 0: // like a redirect to HTTPS, the route serves all hosts, and requests none
		case listenersOfHost == nil:
			reasons = union(reasons, []string{p.describe() + " " + r.rejection(s, p, found)})
		case p.resource == gateways:
			isServedByGateway = true
		default: // the parent is a ListenerSet
			out.ListenerSet = p.String()
		}
	}

	out.Rejected = strings.Join(reasons, "; ")
	if isServedByGateway {
		out.ListenerSet = ""
	}
	return out
}

// absence returns why findParent finds no parent, as the end of a sentence.
func (s *store) absence(p parent) string {
	if _, exists := s.objects[p.resource][p.key].(*gateway); exists {
		return " is being deleted"
	}
	return " does not exist"
}

func (p parent) describe() string {
	if p.resource == gateways {
		return "Gateway " + p.String()
	}
	return "ListenerSet " + p.String()
}

// rejection returns why an existing parent does not serve a host. It describes the listener that matches best.
func (r *route) rejection(s *store, p parent, found *parentObject) string {
	best := noListener
	var names, hostnames []string
	for _, l := range found.listeners {
		m := r.mismatch(s, p, &l, found.namespace)
		best = max(best, m)
		names = append(names, l.name)
		if m == noMismatch {
			hostnames = union(hostnames, []string{cmp.Or(l.hostname, "valid host names")})
		}
	}
	switch {
	case best == noListener && found.gateway.ListenerSet:
		return fmt.Sprintf("is not accepted by Gateway %s/%s: check its allowedListeners", found.gateway.Namespace, found.gateway.Name)
	case best == noListener:
		return "has no listener, or its controller annotation hides it from external-dns"
	case best == otherSection:
		return fmt.Sprintf("has no listener %q: sectionName must be one of %s", p.section, strings.Join(names, ", "))
	case best == otherPort:
		return fmt.Sprintf("has no such listener on port %d", p.port)
	case best == otherKind:
		return "has no listener for this kind of route: check its protocol and allowedRoutes.kinds"
	case best == otherNamespace:
		return "allows no routes from namespace " + r.base.Namespace + ": check its allowedRoutes, and the labels of the Namespace"
	}
	return "only has listeners for " + strings.Join(hostnames, ", ")
}

func (v *virtualService) attachment(s *store, host string) claim.Attachment {
	var reasons []string
	for _, k := range v.gateways {
		if g, exists := s.objects[istioGateways][k].(*istioGateway); !exists {
			reasons = append(reasons, "Gateway "+k.String()+" does not exist")
		} else if len(v.acceptingServers(g, host)) == 0 {
			reasons = append(reasons, "Gateway "+k.String()+" has no server for this host and namespace, or exportTo excludes it")
		}
	}
	hasTargetAnnotation := v.base.Targets != nil // publishes the hosts even without a Gateway
	return claim.Attachment{Mesh: len(v.gateways) == 0 && !hasTargetAnnotation, Rejected: strings.Join(reasons, "; ")}
}
