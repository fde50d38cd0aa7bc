package simulation

import (
	"maps"
	"time"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// TestRegressionHistoriesKeepAllProperties runs the histories in this file. They contain no expected records: each name says what
// must be true, and properties_test.go checks it.
//
// A history has rules, further settings (where), initial objects named o1, o2 and so on (withObjects), and steps (then). A step that
// begins a fault names its subject: an object, a Gateway or a kind. All faults end after the last step. The histories share these fixtures:
//   - The Gateways infra/outer (198.51.100.101) and infra/inner (10.2.0.101), whose classes are outer and inner. Both serve HTTP on two
//     listeners: "HTTP", which the histories treat as public, and "office".
//   - An object that is marked with excluded() is dropped by the history's Exclusion. byAddressRule drops addresses in 10.66.0.0/16.

func routeOn(gateways ...string) object {
	return object{Name: "o1", Kind: "httproute", Namespace: "a", Hosts: []string{www}, Gateways: gateways}
}

func (o object) onListener(name string) object {
	o.Listener = name
	return o
}

func (o object) in(namespace string) object {
	o.Namespace = namespace
	return o
}

func forAMinute(s step) step {
	s.Wait = time.Minute
	return s
}

// onlyPublishing returns a history of routes whose view rewrites what matches, and drops the rest.
func onlyPublishing(m policy.Match) *history {
	toHub := policy.Rule{Match: m, Action: policy.Rewrite, Target: "hub"}
	return withRules(toHub, policy.Rule{Action: policy.Drop}).withSources("gateway-httproute")
}

// missingGatewayHistories combines each way in which a rule can match the Gateway outer with each way in which a route can lose it:
// the Gateway is deleted, loses its address, or rejects the route.
func missingGatewayHistories() map[string]*history {
	all := map[string]*history{}
	for field, m := range map[string]policy.Match{
		"gateways":           {Gateways: []string{"infra/outer"}},
		"gatewayClasses":     {GatewayClasses: []string{"outer"}},
		"gatewayLabelFilter": {GatewayLabelFilter: "gateway=outer"},
		"targetCIDRs":        {TargetCIDRs: []string{"198.51.100.0/24"}},
	} {
		rejectsRoute := fault{addressLost, "o1/outer"}
		for _, f := range []fault{{objectMissing, "outer"}, {addressLost, "outer"}, rejectsRoute} {
			route := routeOn("inner", "outer")
			missing := forAMinute(step{Begin: &f})
			all[field+" keeps a name while "+f.String()] = onlyPublishing(m).withObjects(route).then(missing)
			all[field+" keeps a name out while "+f.String()] = withRules(policy.Rule{Match: m, Action: policy.Drop}).
				withSources("gateway-httproute").withObjects(route).then(missing)
		}
	}
	return all
}

// missingInformationHistories returns regression cases in which something is missing, or a replacement is not written.
func missingInformationHistories() map[string]*history {
	public := ingress("o1", www, "198.51.100.1")
	weighted := public.annotated("set-identifier", "blue")
	weighted.Annotations[prefix+"webhook-weight"] = refusedWeight
	nodePort := wwwWithoutAddress("o2").ofKind("service")
	nodePort.NodePort = true
	const gatewayKind = "parent"                                           // the kind "gateway" is that of Istio
	publicListeners := policy.Match{Gateways: []string{"infra/outer/*t*"}} // http, tls and tcp, but not office
	dropped := routeOn("inner").ofKind("grpcroute").excluded()
	dropped.Name = "o2"
	all := missingGatewayHistories()
	maps.Copy(all, map[string]*history{
		"a new process waits for no restore of an object that only a finalizer keeps": withoutRules().
			withSources("traefik-proxy").
			where(deletesSoon).
			where(func(h *history) { h.Config.Rails.MaxDeleteShare = 0.5 }).
			withObjects(ingress("o1", www, "10.1.0.2").ofKind("ingressroute")).
			then(step{Wait: 12 * time.Second}, step{Delete: "o1", IsStuck: true}, step{Restart: true}),

		"a record stays if its weighted form is refused": withoutRules().
			where(func(h *history) { h.Installation.SetIDs = true }).
			where(deletesSoon).
			withObjects(public).
			then(forAMinute(step{Put: &weighted})),

		"a name stays while its route moves between public listeners": onlyPublishing(publicListeners).
			withObjects(routeOn("outer")).
			then(begin(statusLags, ""), forAMinute(step{Put: new(routeOn("outer").onListener("HTTP"))})),

		"a name stays if only external-dns has missed that its allowed address is back": withoutRules().
			where(func(h *history) { h.Config.Views[0].Addresses = policy.Addresses{"private"} }).
			withObjects(public, ingress("o2", www, "10.1.0.2")).
			then(begin(addressLost, "o2"), beginExternalDNSLag(), step{End: &fault{addressLost, "o2"}}),

		"without a registry, a dropped route does not take the name of an unreadable one": withoutRules().
			withSources("gateway-grpcroute", "gateway-httproute").
			where(func(h *history) {
				h.Installation.NoRegistry, h.Installation.Labelled, h.Exclusion = true, false, byLabelRule
			}).
			withObjects(dropped, routeOn("inner")).
			then(begin(forbidden, "httproute"), forAMinute(step{})),

		"a name stays while its Gateway cannot be read": withRules(toHubEvenWithoutAddress()).
			withSources("gateway-httproute").
			where(deletesSoon).
			withObjects(routeOn("outer")).
			then(begin(addressLost, "outer"), begin(forbidden, gatewayKind), step{Restart: true, Wait: 5 * time.Minute}),

		"a kept IPv6 address stays if the view does not allow the target": withRules(
			policy.Rule{Action: policy.Rewrite, Target: "hub", KeepIPv6: true},
		).
			where(func(h *history) { h.Config.Views[0].Addresses = policy.Addresses{"2001:db8::/32"} }).
			withObjects(ingress("o1", www, "2001:db8:1::1")).
			then(begin(addressLost, "o1")),

		"a shared CNAME stays if upsert-only cannot replace it": withRules(
			policy.Rule{Action: policy.Keep, Share: &policy.Share{Mode: policy.ShareFirst, Priority: 10}},
		).
			where(func(h *history) { h.Installation.Policy = "upsert-only" }).
			withObjects(ingress("o1", www, "lb1.example.net")).
			then(forAMinute(step{}), step{Put: &public}),

		"the address of a deleted Service is not taken for that of a node": withoutRules().
			withSources("service").
			withObjects(public.ofKind("service").annotated("webhook-target", "hub"), nodePort).
			then(beginExternalDNSLag(), step{Delete: "o1"}),

		"the address of a node is not taken for that of a Service that has lost its own": withoutRules().
			withSources("service").
			where(func(h *history) { h.Config.Views[0].Addresses = policy.Addresses{"public"} }).
			withObjects(public.ofKind("service"), nodePort).
			then(begin(addressLost, "o1")),

		"an object with an unknown class is not published for one without an address": withRules(dropInternal(), toHub()).
			withObjects(public.ofClass(""), wwwWithoutAddress("o2")).
			then(begin(classMissing, "")),

		"a route without its Gateway is not dropped for the address of another object": withoutRules().
			withSources("gateway-httproute", "ingress").
			where(func(h *history) { h.Exclusion = byAddressRule }).
			withObjects(routeOn("inner"), ingress("o2", www, "10.66.0.2").excluded()).
			then(beginExternalDNSLag(), begin(objectMissing, "inner")),

		"a name stays with the namespace to which it has moved": withoutRules().
			where(func(h *history) { h.Config.Names.Exclusive = new(true) }).
			withObjects(public).
			then(step{Put: new(public.in("b")), Wait: 61 * time.Minute}, step{Put: new(ingress("o2", www, "10.1.0.2"))}),
	})
	return all
}

// excludedHistories returns regression cases in which a record must leave a view, or stay out of it.
func excludedHistories() map[string]*history {
	public := ingress("o1", www, "198.51.100.1")
	internal := ingress("o1", www, "10.1.0.1").ofClass("nginx-internal")
	becomesInternal := forAMinute(step{Put: &internal})
	innerToHub := policy.Rule{Match: policy.Match{Gateways: []string{"*/inner"}}, Action: policy.Rewrite, Target: "hub", TTL: time.Minute}
	dropOffice := policy.Rule{Match: policy.Match{Gateways: []string{"*/*/office"}}, Action: policy.Drop}
	forcesDefaultTarget := func(h *history) {
		h.Installation.DefaultTarget = "198.51.100.240"
		h.Installation.ForceDefault = true
		h.Exclusion = byLabelRule
	}
	hasTemplateAndNoDelay := func(h *history) {
		h.Installation.Template = true
		h.Objects[0].Templated = true
		h.Config.Rails.DeleteAfter = 0
		h.Config.Rails.MaxDeleteShare = 0.5
	}
	prefersServiceToCRDWithTXT := func(h *history) {
		h.Config.Views[0].Prefer = []string{"service"}
		h.Objects[1].Text = "v=spf1 -all"
	}
	renamed := ingress("o1", "shop."+parentZone, "lb1.example.net")
	renamed.Class = internal.Class
	return map[string]*history{
		"a route leaves the public listener although its status keeps it": onlyPublishing(policy.Match{Gateways: []string{"infra/outer/http"}}).
			withObjects(routeOn("outer").onListener("HTTP")).
			then(begin(statusKeeps, ""), forAMinute(step{Put: new(routeOn("outer").onListener(officeListener))})),

		"a route that joins a dropped listener is not published while its status lags": withRules(dropOffice).
			withSources("gateway-httproute").
			withObjects(routeOn("inner").onListener("HTTP")).
			then(begin(statusLags, ""), step{Put: new(routeOn("inner"))}),

		"a router without an address keeps a name that an outdated route leaves": withRules(innerToHub, toHubEvenWithoutAddress()).
			withView("internal").
			withSources("gateway-httproute", "traefik-proxy").
			withObjects(wwwWithoutAddress("o2").ofKind("ingressroute")).
			where(func(h *history) {
				h.Installation.Latency = 900 * time.Millisecond
				h.Installation.MaxWait = 10 * time.Second
			}).
			then(step{Wait: 50 * time.Second}, step{Put: new(routeOn("inner")), Wait: 12 * time.Second},
				step{Put: new(routeOn().annotated("set-identifier", "internal"))}),

		"an object that cannot be read keeps the address of its annotation for scout": withoutRules().
			withObjects(internal).
			where(func(h *history) {
				h.Config.Overrides.Scout = new(true)
				h.Objects[0].Annotations = map[string]string{"bindy.firestoned.io/ip": "198.51.100.98"}
			}).
			then(forAMinute(begin(forbidden, "ingress"))),

		"a DNSEndpoint that cannot be read stays in the view of its annotation": withoutRules().
			withView("internal").
			withSources("crd").
			withObjects(public.ofKind("crd").annotated("webhook-view", "internal")).
			then(forAMinute(begin(forbidden, "crd"))),

		"an object that cannot be read keeps the address of its annotation for the hub operator": withoutRules().
			withObjects(public).
			where(func(h *history) {
				h.Objects[0].Annotations = map[string]string{"hub-dns-operator.io/target-hostname": "hub.example.net"}
			}).
			then(forAMinute(begin(forbidden, "ingress"))),

		"the default target of a dropped Service with a host name is not published for another one": withoutRules().
			where(forcesDefaultTarget).
			withSources("service").
			withObjects(wwwWithoutAddress("o1").ofKind("service"), ingress("o2", www, "lb.example.net").ofKind("service").excluded()),

		"a name becomes internal while external-dns is behind": withRules(dropInternal(), toHub()).
			withObjects(public).
			then(beginExternalDNSLag(), becomesInternal),

		"a refused name becomes internal": withRules(dropInternal(), toHub()).
			withObjects(public).
			reloads(defaultStepWait, func(c *configuration) { c.Names.Allow = []policy.Grant{{Hosts: []string{shop}}} }).
			then(becomesInternal),

		"a restored name is internal by now": withRules(dropInternal()).
			withObjects(public).
			then(becomesInternal, step{Restart: true}, step{Restore: &restore{Age: 2}, Wait: 2 * time.Minute}), // the backup is two steps old

		"a name with a record that upsert-only keeps is not called published": withoutRules().
			where(func(h *history) { h.Installation.Policy = "upsert-only" }).
			withObjects(ingress("o1", www, "10.1.0.1", "2001:db8:1::1")).
			reloads(time.Minute, func(c *configuration) { c.Views[0].Rules = []policy.Rule{toHub()} }),

		"a name with a record that create-only keeps is not called published": withoutRules().
			where(func(h *history) {
				h.Installation.Policy = "create-only"
				h.Installation.MaxWait = 10 * time.Second
			}).
			withObjects(public).
			then(step{Put: new(ingress("o1", www, "10.1.0.1", "2001:db8:1::1")), Wait: 6 * time.Second}),

		"a name from a template stays if its address returns during a synchronization": withoutRules().
			withObjects(public).
			where(deletesSoon).
			where(hasTemplateAndNoDelay).
			then(begin(addressLost, "o1"), beginExternalDNSLag(), step{End: &fault{addressLost, "o1"}}),

		"a missing Gateway of Istio does not match a rule for one of its listeners": withRules(toHub()).
			where(func(h *history) { h.Config.Views[0].Rules[0].Match.Gateways = []string{"*/*/" + officeListener} }).
			withSources("istio-virtualservice", "ingress").
			withObjects(public.ofKind("virtualservice"), ingress("o2", www, "2001:db8:1::2")).
			then(forAMinute(begin(crdMissing, "virtualservice"))),

		"an object that cannot be read is still preferred": withoutRules().
			withSources("crd", "service").
			withObjects(public.ofKind("service"), ingress("o2", www, "10.1.0.2").ofKind("crd")).
			where(prefersServiceToCRDWithTXT).
			then(forAMinute(begin(forbidden, "service"))),

		"a name is held while the rule of its preferred object is unknown": withRules(toHub()).
			withSources("crd", "service").
			withObjects(public.ofKind("service"), ingress("o2", www, "10.1.0.2").ofKind("crd")).
			where(prefersServiceToCRDWithTXT).
			where(func(h *history) { h.Config.Views[0].Rules[0].Match.AnnotationFilter = "team!=red" }).
			then(forAMinute(begin(forbidden, "service"))),

		"a name from a template stays if its address is lost while the watch is interrupted": withoutRules().
			withObjects(public).
			where(deletesSoon).
			where(hasTemplateAndNoDelay).
			then(step{Begin: &fault{forbidden, "ingress"}, Wait: time.Millisecond}, begin(addressLost, "o1")),

		"a name from a template follows its object without waiting for maxWait": withoutRules().
			withObjects(public).
			where(func(h *history) {
				h.Installation.Template = true
				h.Installation.MaxWait = 10 * time.Second
				h.Objects[0].Templated = true
			}).
			reloads(2*time.Second, func(*configuration) {}).
			then(step{Delete: "o1", Wait: 12 * time.Second}),

		"a name from a template leaves a view by its set identifier while external-dns is behind": withoutRules().
			withView("internal").
			withObjects(public, ingress("o2", "api.example.org", "10.1.0.2")).
			then(beginExternalDNSLag(), step{Put: new(public.annotated("set-identifier", "internal")), Wait: time.Minute}).
			where(func(h *history) {
				h.Installation.Template, h.Objects[0].Templated, h.Steps[1].Put.Templated = true, true, true
			}),

		"a name with the address of another program is not called published": withoutRules().
			withObjects(public).
			where(func(h *history) { h.Installation.MaxWait = 10 * time.Second }).
			then(step{Foreign: &foreignRecord{Host: www, Type: "AAAA", Value: "2001:db8:f::1"}},
				step{Put: new(ingress("o1", www, "10.1.0.1", "2001:db8:1::1"))}),

		"the default target of a deleted object is not published for another one": withRules(dropInternal()).
			where(forcesDefaultTarget).
			withObjects(internal, wwwWithoutAddress("o2")).
			then(beginExternalDNSLag(), step{Delete: "o1"}),

		"a dropped object does not hide one without an address that names its view": withRules(toHubEvenWithoutAddress()).
			withView("internal").
			where(func(h *history) { h.Exclusion = byLabelRule }).
			withObjects(public.excluded(), wwwWithoutAddress("o2").annotated("set-identifier", "public")),

		"an object that its address excludes gets no default target while it cannot be read": withoutRules().
			where(forcesDefaultTarget).
			where(func(h *history) { h.Exclusion = byAddressRule }).
			withObjects(ingress("o1", www, "10.66.0.1").excluded()).
			then(forAMinute(begin(forbidden, "ingress"))),

		"an object gets no default target for an excluded address that it gets while it cannot be read": withoutRules().
			where(forcesDefaultTarget).
			where(func(h *history) { h.Exclusion = byAddressRule }).
			withObjects(wwwWithoutAddress("o1")).
			then(forAMinute(begin(forbidden, "ingress")), step{Put: new(ingress("o1", www, "10.66.0.1").excluded()), Wait: time.Minute}),

		"an object that is dropped as it gets another host leaves its name to the next one": withRules(dropInternal()).
			withObjects(ingress("o1", www, "lb1.example.net"), ingress("o2", www, "lb2.example.net")).
			then(beginExternalDNSLag(), step{Put: &renamed, Wait: time.Minute}),

		"the node address of a deleted Service does not exclude another one": withRules(policy.Rule{
			Match: policy.Match{TargetCIDRs: []string{"10.1.0.0/16"}}, Action: policy.Drop,
		}).
			withSources("service").
			withObjects(ingress("o1", www, "10.2.0.2").ofKind("service"), wwwWithoutAddress("o2").ofKind("service")).
			where(func(h *history) { h.Objects[1].NodePort = true }).
			then(beginExternalDNSLag(), step{Delete: "o2", Wait: time.Minute}),

		"a record that somebody adds after a restore is not taken for ours": withoutRules().
			then(step{Put: &public}, step{Restore: &restore{Age: 1}, Wait: time.Millisecond},
				step{Foreign: &foreignRecord{Host: www, Type: "A", Value: "198.18.0.1"}}),

		"a record that one view keeps does not give a name back to its former namespace": withoutRules().
			withView("internal", toHubEvenWithoutAddress()).
			withObjects(public, wwwWithoutAddress("o2")).
			where(func(h *history) {
				h.Config.Names.Exclusive = new(true)
				h.Objects[1].Namespace = "b"
			}).
			then(step{Delete: "o1", Wait: time.Minute}, step{Put: new(wwwWithoutAddress("o1"))}),

		"a CNAME stays beside a forbidden address until external-dns reports an allowed one": withoutRules().
			where(func(h *history) { h.Config.Views[0].Addresses = []string{"private"} }).
			withObjects(ingress("o1", www, "lb1.example.net"), ingress("o2", www, "198.51.100.1")).
			then(beginExternalDNSLag(), step{Put: new(ingress("o3", www, "10.2.0.4"))}),

		"an address that the webhook has missed is not taken for that of a node": withoutRules().
			withSources("service").
			withObjects(wwwWithoutAddress("o1").ofKind("service"), wwwWithoutAddress("o2").ofKind("service")).
			where(func(h *history) { h.Objects[1].NodePort = true }).
			then(step{Begin: &fault{apiDown, ""}, Wait: 25 * time.Second},
				step{Put: new(ingress("o1", www, "10.1.0.200").ofKind("service").annotated("webhook-target", "10.5.0.99")), Wait: time.Millisecond}),

		"a held name keeps the address of its target, although a dropped object has the same": withRules(dropInternal(), toHub()).
			where(func(h *history) { h.Installation.NoRegistry = true }).
			withObjects(public, ingress("o2", www, "203.0.113.10").ofClass("nginx-internal")).
			then(beginExternalDNSLag(), step{Put: new(ingress("o1", www, "10.1.0.7"))}),

		"a default target is no alias, whichever object its label names": withRules(
			policy.Rule{Action: policy.Rewrite, Target: "hub", KeepAliases: true}).
			where(forcesDefaultTarget).
			where(func(h *history) {
				h.Config.Targets["hub"] = tree.Target{NAT: map[string]string{"198.51.100.0/24": "198.19.2.0/24"}}
			}).
			withSources("crd").
			withObjects(ingress("o1", www, "10.1.0.1").ofKind("crd").excluded(), ingress("o2", www, "lb.example.net").ofKind("crd")).
			then(step{Wait: 2 * time.Minute}),

		"a public address is kept beside the private one of a dropped object": withRules(
			policy.Rule{Action: policy.Rewrite, Target: "hub", KeepAliases: true}).
			where(func(h *history) { h.Exclusion = byAddressRule }).
			withSources("crd").
			withObjects(ingress("o1", www, "198.51.100.1").ofKind("crd"), ingress("o2", www, "10.66.0.2").ofKind("crd").excluded()).
			then(step{Wait: 2 * time.Minute}),

		"a dropped object does not replace the default target": withoutRules().
			where(forcesDefaultTarget).
			withObjects(public, ingress("o2", www, "10.1.0.2").excluded()),

		"the default target of a dropped object is not published for one without an address": withoutRules().
			where(forcesDefaultTarget).
			withObjects(wwwWithoutAddress("o1"), ingress("o2", www, "10.1.0.2").excluded()),

		"the set identifier of a refused object is not published for a listed host": withRules(toHubEvenWithoutObject(www)).
			where(func(h *history) {
				h.Exclusion, h.Installation.SlowInterval = byRefusal, true
				h.Config.Targets["hub"] = tree.Target{
					Static: []string{"203.0.113.31", "203.0.113.32"}, Check: &tree.Check{TCP: 80, Every: 4 * time.Second, Failures: 1},
				}
			}).
			withSources("gateway-httproute").
			withObjects(routeOn("inner").annotated("webhook-weight", "1000")).
			then(forAMinute(step{Put: new(object{
				Name: "o2", Kind: "httproute", Namespace: excludedNamespace, Hosts: []string{www}, Gateways: []string{"inner"},
			}.annotated("set-identifier", "blue").excluded())})),
	}
}
