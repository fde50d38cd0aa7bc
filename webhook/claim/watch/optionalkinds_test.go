package watch_test

import (
	"fmt"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
)

const ofOtherControllers = `
apiVersion: zalando.org/v1
kind: RouteGroup
metadata: {name: r, namespace: a, annotations: {external-dns.kubernetes.io/hostname: b.example.org}}
spec: {hosts: [A.example.org]}
status: {loadBalancer: {routegroup: [{hostname: lb.example.net}]}}
---
apiVersion: configuration.konghq.com/v1beta1
kind: TCPIngress
metadata: {name: t, namespace: a}
spec: {rules: [{host: t.example.org}, {port: 22}]}
status: {loadBalancer: {ingress: [{ip: 10.0.0.1}]}}
---
apiVersion: getambassador.io/v3alpha1
kind: Host
metadata: {name: h, namespace: a, annotations: {external-dns.ambassador-service: emissary/edge}}
spec: {hostname: h.example.org}
---
{apiVersion: getambassador.io/v3alpha1, kind: Host, metadata: {name: plain, namespace: a}, spec: {hostname: p.example.org}}
---
apiVersion: getambassador.io/v3alpha1
kind: Host
metadata: {name: dotted, namespace: a, annotations: {external-dns.ambassador-service: edge.emissary}}
spec: {hostname: d.example.org}
---
apiVersion: getambassador.io/v3alpha1
kind: Host
metadata: {name: short, namespace: emissary, annotations: {external-dns.ambassador-service: edge}}
spec: {hostname: s.example.org}
---
{apiVersion: v1, kind: Service, metadata: {name: edge, namespace: emissary}, spec: {externalIPs: [10.0.0.2]}}
`

// A RouteGroup and a TCPIngress have their addresses in the status. A Host of Emissary has those of the Service in its annotation, which is
// NAMESPACE/NAME, NAME.NAMESPACE, or a NAME in the namespace default. Without the annotation, a Host requests nothing.
func TestObjectsOfSkipperKongAndEmissary(t *testing.T) {
	c := clusterWithAllKinds(t)
	c.serveKinds("/apis/zalando.org/v1", "routegroups")
	c.serveKinds("/apis/configuration.konghq.com/v1beta1", "tcpingresses")
	c.serveKinds("/apis/getambassador.io/v3alpha1", "hosts")
	c.apply(t, ofOtherControllers)
	w := start(t, c, watch.Keep{}, claim.OptionalKinds()...)
	for object, want := range map[string]string{
		"routegroup/a/r":      "[a.example.org b.example.org] [lb.example.net]",
		"tcpingress/a/t":      "[t.example.org] [10.0.0.1]",
		"host/a/h":            "[h.example.org] [10.0.0.2]",
		"host/a/dotted":       "[d.example.org] [10.0.0.2]",
		"host/emissary/short": "[s.example.org] []", // there is no Service default/edge
		"host/a/plain":        "[] []",
	} {
		if got := claimOf(w, object); fmt.Sprint(got.Hosts, got.Targets) != want {
			t.Errorf("%s has the hosts %v and the targets %v, want %s", object, got.Hosts, got.Targets, want)
		}
	}
	if !claimOf(w, "host/emissary/short").Pending {
		t.Error("a Host whose Service is missing does not await an address")
	}
}

func TestKindWithoutPermissionIsLikeAnUnlistedOne(t *testing.T) {
	c := clusterWithAllKinds(t)
	c.serveKinds("/apis/zalando.org/v1", "routegroups")
	c.serveKinds("/apis/getambassador.io/v3alpha1", "hosts")
	c.apply(t, ofOtherControllers)
	c.forbidden["/apis/zalando.org/v1/routegroups"], c.forbidden["/api/v1/services"] = true, true

	required := start(t, c, watch.Keep{}, "routegroup")
	if _, why := required.Snapshot().Watched("routegroup"); why == "" {
		t.Error("a required kind has no reason, so its names would not be held")
	}
	w := startWith(t, c, watch.Config{Kinds: []string{}, IfPermitted: []string{"routegroup", "host"}})
	for kind, want := range map[string]string{"routegroup": "", "service": claim.NotWanted} {
		if watched, why := w.Snapshot().Watched(kind); watched || why != want {
			t.Errorf("%s is watched: %t, with the reason %q, want %q", kind, watched, why, want)
		}
	}
	if host := claimOf(w, "host/a/h"); host.Unknown != "" || host.Pending {
		t.Errorf("a Host waits for its Service: %+v", host)
	}

	c.do(func() { c.forbidden = map[string]bool{} })
	eventually(t, "with the permissions", func() string {
		return failsIf(claimOf(w, "routegroup/a/r") == nil || claimOf(w, "host/a/h").Targets == nil, "the objects are not read")
	})
}
