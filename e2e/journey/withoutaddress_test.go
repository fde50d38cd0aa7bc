package journey_test

import (
	"fmt"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/spokedns/spokedns/e2e/stack"
)

// ingressRoute is an IngressRoute of Traefik without annotations. Its host is its name.
type ingressRoute struct{ name string }

func (r ingressRoute) object(s *site) runtime.Object {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "traefik.io/v1alpha1", "kind": "IngressRoute",
		"metadata": map[string]any{"namespace": s.ns, "name": r.name},
		"spec":     map[string]any{"routes": []any{map[string]any{"kind": "Rule", "match": "Host(`" + s.name(r.name) + "`)"}}},
	}}
}

// public adds the label dns=public to an object.
type public struct{ testObject }

func (p public) object(s *site) runtime.Object {
	o := p.testObject.object(s)
	s.must(meta.NewAccessor().SetLabels(o, map[string]string{"dns": "public"}))
	return o
}

// withTraefik gives the test its own API server with Traefik's CRDs, which both programs may read.
func (s *site) withTraefik() {
	s.Helper()
	s.ownCluster()
	crds, err := stack.TraefikCRDs()
	s.must(err)
	s.must(s.shared.api.ApplyCRDs(s.ctx, crds))
	_, err = s.shared.api.WebhookIdentity(s.ctx, stack.ReadTraefik(), stack.UseLeases())
	s.must(err)
}

// ownership returns the section externalDNS as the chart writes it for the site's external-dns.
func (s *site) ownership(owner string) string {
	return fmt.Sprintf("externalDNS: {txtOwnerID: %s, txtPrefix: '_owner-%%{record_type}.', txtWildcardReplacement: any, namespace: %s}\n",
		owner, s.ns)
}

// ownedBy checks that the A record of a host has an ownership record with this owner and object.
func (v server) ownedBy(host, owner, resource string) {
	v.Helper()
	v.answers("_owner-a."+host, "TXT", "heritage=external-dns,external-dns/owner="+owner+",external-dns/resource="+resource)
}

// Objects that external-dns skips get the hub's address and an ownership record, unless its label filter excludes them. Their names are
// deleted with them.
func TestObjectsWithoutAnAddressGetTheHubAddress(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.withTraefik()
	dns := bind(s)
	s.start(setup{
		views:   []view{{name: "public", backend: s.bind(), rules: "- {action: rewrite, target: hub, evenWithoutAddress: true}"}},
		options: s.ownership("e2e") + "rails: {deleteAfter: 0s}\nexternalDNSFilters: {labelFilter: dns=public}\n",
	}, stack.ExternalDNSConfig{
		Sources: []string{"traefik-proxy", "ingress", "gateway-httproute"}, ExtraArgs: []string{"--label-filter=dns=public"},
	})

	objects := map[string]testObject{ // by kind, which is also the name and the host
		"ingressroute": ingressRoute{name: "ingressroute"},
		"ingress":      ingress{name: "ingress", class: "nginx", hosts: []string{"ingress"}},
		"httproute":    httpRoute{name: "httproute", gateway: "edge", hosts: []string{"httproute"}},
	}

	// Two routes must not be published: one lacks the label, and the Gateway refuses the other.
	s.apply(gateway{name: "edge", class: "envoy"}, ingressRoute{name: "unlabelled"},
		public{httpRoute{name: "refused", gateway: "edge", hosts: []string{"refused"}, refused: true}})

	for kind, o := range objects {
		s.apply(public{o})
		dns.answers(kind, "A", hub4)
		dns.ownedBy(kind, "e2e", kind+"/"+s.ns+"/"+kind)
	}
	s.settle()
	s.staysSettled(2)
	dns.checkNoRecords("unlabelled", "A")
	dns.checkNoRecords("refused", "A")

	// When the object gets an address, external-dns reports it, and nothing changes.
	applies := s.loops().Applies
	s.apply(public{ingress{name: "ingress", class: "nginx", hosts: []string{"ingress"}, at: []string{"10.1.0.10"}}})
	s.staysSettled(2)
	if now := s.loops().Applies; now != applies {
		t.Errorf("an address of the Ingress caused %g changes", now-applies)
	}
	dns.answersNow("ingress", "A", hub4)

	// With the label, the route is published. It stays while the other objects are deleted.
	s.apply(public{ingressRoute{name: "unlabelled"}})
	dns.answers("unlabelled", "A", hub4)
	for kind, o := range objects {
		s.remove(o)
		dns.awaitNoRecords(kind, "A")
		dns.awaitNoRecords("_owner-a."+kind, "TXT")
	}
	dns.answersNow("unlabelled", "A", hub4)
	s.checkRunning()
}
