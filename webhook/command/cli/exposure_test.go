package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/command/plan"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
)

// twoGateways has a public and an internal Gateway of one class, for the Gateway API and for Istio, and objects of each kind for both.
const twoGateways = `
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: external, namespace: network}
spec:
  gatewayClassName: envoy
  allowedListeners: {namespaces: {from: All}}
  listeners:
    - {name: web, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
    - {name: partners, port: 8080, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
status: {addresses: [{value: 198.51.100.1}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: internal, namespace: network}
spec: {gatewayClassName: envoy, listeners: [{name: web, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}]}
status: {addresses: [{value: 10.0.0.1}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {name: team, namespace: a}
spec: {parentRef: {name: external, namespace: network}, listeners: [{name: own, port: 81, protocol: HTTP}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop, namespace: a}
spec: {hostnames: [shop.example.org], parentRefs: [{name: external, namespace: network, sectionName: web}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: {name: b2b, namespace: a}
spec: {hostnames: [b2b.example.org], parentRefs: [{name: external, namespace: network, port: 8080}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: set, namespace: a}
spec: {hostnames: [set.example.org], parentRefs: [{name: team, kind: ListenerSet}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: admin, namespace: a}
spec: {hostnames: [admin.example.org], parentRefs: [{name: internal, namespace: network}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: both, namespace: a, annotations: {external-dns.alpha.kubernetes.io/webhook-target: keep}}
spec: {hostnames: [both.example.org], parentRefs: [{name: internal, namespace: network}, {name: external, namespace: network}]}
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: external, namespace: istio, annotations: {external-dns.alpha.kubernetes.io/target: 198.51.100.2}}
spec: {servers: [{port: {name: HTTPS}, hosts: ["*"]}]}
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: internal, namespace: istio, annotations: {external-dns.alpha.kubernetes.io/target: 10.0.0.2}}
spec: {servers: [{port: {name: http}, hosts: ["*", own.example.org]}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: mesh, namespace: a}
spec: {hosts: [mesh.example.org], gateways: [istio/internal, istio/external, mesh]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: pinned, namespace: a, annotations: {external-dns.alpha.kubernetes.io/target: 10.0.0.3}}
spec: {hosts: [pinned.example.org], gateways: [istio/internal]}
`

// planOf returns the plan for manifests, and one view with these settings in flow style.
func planOf(t *testing.T, manifests, view string, args ...string) string {
	t.Helper()
	if !strings.Contains(view, "addresses:") {
		view = "addresses: [0.0.0.0/0, '::/0'], " + view
	}
	config := fmt.Sprintf("views: [{name: public, zones: [example.org], backend: {memory: {}}, %s}]\n"+
		"targets: {hub: {static: [203.0.113.10]}, pair: {static: [203.0.113.10, 10.9.9.9]}}", view)
	out, err := runPlan(t, manifests, append([]string{"--config=" + tempFile(t, "views.yaml", config)}, args...)...)
	if err != nil && !errors.Is(err, plan.Changes) {
		t.Fatalf("%v\n%s", err, out)
	}
	return out
}

// publishedBy returns the values that planOf publishes, by the first label of each name.
func publishedBy(t *testing.T, manifests, view string, flags ...string) map[string]string {
	t.Helper()
	var p preview.Plan
	out := planOf(t, manifests, view, append([]string{"--output=json"}, flags...)...)
	if err := json.Unmarshal([]byte(out), &p); err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for _, n := range p.Views[0].Names {
		for _, r := range n.After {
			label := strings.TrimSuffix(n.Host, ".example.org")
			all[label] = strings.TrimSpace(all[label] + " " + strings.Join(r.Values, " "))
		}
	}
	return all
}

func TestRulesByGateway(t *testing.T) {
	const outside, inside, hub = "198.51.100.1", "10.0.0.1", "203.0.113.10"
	type names = map[string]string
	external := names{"shop": outside, "b2b": outside, "set": outside, "both": outside}
	rewritten := names{"shop": hub, "b2b": hub, "set": hub, "both": outside} // the annotation of "both" keeps its address
	for rule, want := range map[string]names{
		"match: {gateways: [network/external]}, action: keep":                    external,
		"match: {gateways: [Network/External]}, action: rewrite, target: hub":    rewritten,
		"match: {gateways: ['*/external'], gatewayClasses: ['*']}, action: keep": external,
		"match: {gateways: [network/external/web]}, action: keep":                {"shop": outside, "both": outside},
		"match: {gateways: [network/external/partners]}, action: keep":           {"b2b": outside, "both": outside},
		"match: {gateways: ['network/*/own']}, action: keep":                     {"set": outside},
		"match: {gateways: ['a/*']}, action: keep":                               {},
		"match: {gateways: ['*/*/https']}, action: keep":                         {"mesh": "198.51.100.2"},
		"match: {gateways: ['*/internal']}, action: keep": {
			"admin": inside, "both": inside, "mesh": "10.0.0.2", "own": "10.0.0.2", "pinned": "10.0.0.3",
		},
		"match: {gatewayClasses: [envoy], hosts: [both.example.org]}, action: keep": {"both": inside + " " + outside},
	} {
		got := publishedBy(t, twoGateways, "rules: [{"+rule+"}, {action: drop}]", "--", "--gateway-listener-sets")
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", rule, diff)
		}
	}
}

func TestAVirtualServiceIsNotPublishedWhileItsDroppedGatewayIsMissing(t *testing.T) {
	without := strings.Replace(twoGateways, "name: internal, namespace: istio", "name: other, namespace: istio", 1)
	const rules = "rules: [{match: {gateways: [istio/internal]}, action: drop}]"
	out := planOf(t, without, rules, "--diff="+tempFile(t, "old.yaml", twoGateways))
	if strings.Contains(out, "+ mesh.example.org") || !strings.Contains(out, "its Gateway istio/internal does not exist") {
		t.Errorf("want mesh.example.org held:\n%s", out)
	}
}

// The field of an IngressRoute takes precedence over its annotation. For an HTTPProxy, Contour's annotation comes first, then that of
// Kubernetes, and then the field.
func TestClassesOfRoutersAndHTTPProxies(t *testing.T) {
	const manifest = `apiVersion: %s
kind: %s
metadata:
  name: %s
  annotations: {external-dns.alpha.kubernetes.io/target: 198.51.100.1, %s}
spec:
  ingressClassName: '%s'
  %s
status: {currentStatus: valid}`
	const unrelated = "a: b" // an annotation that sets no class
	const noClass = ""
	var manifests []string
	for name, o := range map[string]struct{ kind, annotations, class string }{
		"annotated": {"IngressRoute", "kubernetes.io/ingress.class: public", noClass},
		"field":     {"IngressRoute", "kubernetes.io/ingress.class: private", "public"},
		"none":      {"IngressRoute", unrelated, noClass},
		"proxy":     {"HTTPProxy", unrelated, "public"},
		"contour":   {"HTTPProxy", "projectcontour.io/ingress.class: public, kubernetes.io/ingress.class: private", "private"},
		"hidden":    {"HTTPProxy", "kubernetes.io/ingress.class: private", "public"},
	} {
		api := "traefik.io/v1alpha1"
		hostField := "routes: [{match: 'Host(`" + name + ".example.org`)'}]"
		if o.kind == "HTTPProxy" {
			api = "projectcontour.io/v1"
			hostField = "virtualhost: {fqdn: " + name + ".example.org}"
		}
		manifests = append(manifests, fmt.Sprintf(manifest, api, o.kind, name, o.annotations, o.class, hostField))
	}

	got := publishedBy(t, strings.Join(manifests, "\n---\n"), "rules: [{match: {ingressClasses: [public]}, action: keep}, {action: drop}]")
	want := map[string]string{"annotated": "198.51.100.1", "field": "198.51.100.1", "proxy": "198.51.100.1", "contour": "198.51.100.1"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// mixedAddresses has private and public addresses from a load balancer, an annotation, a DNSEndpoint and a target.
const mixedAddresses = `
apiVersion: v1
kind: Service
metadata: {name: lb, annotations: {external-dns.alpha.kubernetes.io/hostname: lb.example.org}}
spec: {type: LoadBalancer}
status: {loadBalancer: {ingress: [{ip: 10.0.0.1}, {ip: 198.51.100.1}, {ip: "fd00::1"}]}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: pinned, annotations: {external-dns.alpha.kubernetes.io/webhook-target: 100.64.0.1}}
spec: {rules: [{host: pinned.example.org}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: pair, annotations: {external-dns.alpha.kubernetes.io/webhook-target: pair}}
spec: {rules: [{host: pair.example.org}]}
---
apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata: {name: mail}
spec:
  endpoints:
    - {dnsName: mail.example.org, recordType: A, targets: [192.168.0.1]}
    - {dnsName: mail.example.org, recordType: TXT, targets: [192.168.0.2]}
    - {dnsName: alias.example.org, recordType: CNAME, targets: [lb.example.net]}
`

func TestAddressesOfAView(t *testing.T) {
	const alias, text = "lb.example.net", "192.168.0.2"
	for addresses, want := range map[string]map[string]string{
		"public": {"lb": "198.51.100.1", "pair": "203.0.113.10", "mail": text, "alias": alias},
		"Private": {
			"lb": "10.0.0.1 fd00::1", "pinned": "100.64.0.1", "pair": "10.9.9.9", "mail": "192.168.0.1 " + text, "alias": alias,
		},
		"[10.0.0.0/24, 203.0.113.10]": {"lb": "10.0.0.1", "pair": "203.0.113.10", "mail": text, "alias": alias},
	} {
		got := publishedBy(t, mixedAddresses, "addresses: "+addresses, "--", "--managed-record-types=A", "--managed-record-types=AAAA",
			"--managed-record-types=CNAME", "--managed-record-types=TXT", "--txt-prefix=owner-")
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("addresses: %s (-want +got):\n%s", addresses, diff)
		}
	}
}

func TestPlanSaysWhatBecomesPublic(t *testing.T) {
	for _, format := range []string{"text", "markdown", "json"} {
		got := planOf(t, mixedAddresses, "addresses: public", "--output="+format)
		for _, want := range []string{
			"3 names become PUBLIC in view public: alias.example.org, lb.example.org, pair.example.org",
			"drop, no address is left", "addresses: public does not allow 100.64.0.1",
		} {
			if !strings.Contains(got, want) {
				t.Errorf("the plan lacks %q:\n%s", want, got)
			}
		}
	}
	got := planOf(t, mixedAddresses, "addresses: public", "--diff="+tempFile(t, "old.yaml", mixedAddresses))
	if strings.Contains(got, "PUBLIC") {
		t.Errorf("no name is new:\n%s", got)
	}
}

func TestPlanSaysWhatBecomesPublicInAPublicZoneWithPrivateAddresses(t *testing.T) {
	const view = "views: [{name: home, zones: [example.org], backend: {gandi: {personalAccessToken: x}}, addresses: [public, private]}]"
	got, err := runPlan(t, mixedAddresses, "--empty-zones", "--config="+tempFile(t, "views.yaml", view))
	if !errors.Is(err, plan.Changes) || !strings.Contains(got, "names become PUBLIC in view home: ") {
		t.Errorf("%v, want a warning:\n%s", err, got)
	}
}

func TestPlanWarnsOfAnInternalNameThatARoutePublishes(t *testing.T) {
	const rules = "rules: [{match: {ingressClasses: [nginx-internal]}, action: drop}, {action: rewrite, target: hub}]"
	for _, view := range []string{rules, rules + ", prefer: [httproute, ingress]"} {
		got := planOf(t, strings.ReplaceAll(shop, "namespace: shop", "namespace: a")+"---"+twoGateways, view)
		for _, want := range []string{
			"Note: view public drops ingress/a/admin, but publishes its name admin.example.org for httproute/a/admin\n",
			`WARNING: views[0].rules[0].match.ingressClasses: "nginx-internal": view public drops Ingresses by class, but publishes all Services`,
		} {
			if !strings.Contains(got, want) {
				t.Errorf("the plan lacks %q:\n%s", want, got)
			}
		}
	}
}

func TestPlanWarnsOfNamesThatMayBePublic(t *testing.T) {
	wildcard := strings.ReplaceAll(shop, "www.example.org", "'*.example.org'")
	withPublicAddresses := planOf(t, shop, "addresses: public")
	withWildcard := planOf(t, wildcard, "rules: [{match: {ingressClasses: [nginx]}, action: keep}, {action: drop}]")
	wantWarning := func(got, want string) {
		t.Helper()
		if !strings.Contains(got, "WARNING: "+want+"\n") {
			t.Errorf("the plan lacks %q:\n%s", want, got)
		}
	}
	wantWarning(withPublicAddresses,
		"1 name may be PUBLIC in view public with another address than the assumed 10.0.0.1; plan with the expected --address: www.example.org")
	wantWarning(withWildcard, "view public publishes *.example.org, which also answers for 1 dropped name, such as admin.example.org")
}
