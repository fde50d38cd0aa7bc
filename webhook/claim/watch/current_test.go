package watch_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
)

func TestAClaimIsNotCurrentWhileAnotherWatchLags(t *testing.T) {
	const (
		namespace = "{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {tier: public}}}"
		class     = "{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: a}}"
		ingress   = "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: shop}, " +
			"spec: {rules: [{host: web.example.org}]}}"
	)
	gateway := strings.TrimSpace(public)
	asDefault := `name: a, annotations: {ingressclass.kubernetes.io/is-default-class: "true"}`
	for name, c := range map[string]struct{ object, missed string }{
		"a Gateway":         {"httproute/shop/r", strings.Replace(gateway, "gatewayClassName: hub", "gatewayClassName: inner", 1)},
		"a namespace":       {"ingress/shop/web", strings.Replace(namespace, "public", "internal", 1)},
		"the default class": {"ingress/shop/web", strings.Replace(class, "name: a", asDefault, 1)},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := clusterWithAllKinds(t)
			for _, object := range []string{gateway, namespace, class, ingress} {
				cluster.apply(t, object)
			}
			cluster.apply(t, route("HTTPRoute", `hostnames: [www.example.org]`, noAnnotations, toPublic))
			w := startWith(t, cluster, watch.Config{Namespaces: true})
			waitForHosts(t, w, "httproute/shop/r", "www.example.org")

			claims := []*claim.Claim{claimOf(w, c.object)}
			if !w.AreCurrent(t.Context(), claims) {
				t.Error("the claim is outdated before the change")
			}
			cluster.do(func() { cluster.stalled = true })
			if cluster.apply(t, c.missed); w.AreCurrent(t.Context(), claims) {
				t.Error("the claim is current after the change")
			}
		})
	}
}
