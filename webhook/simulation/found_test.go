package simulation

import (
	"log/slog"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// The histories in this file contain no expected records. simulate runs each one, and checks the properties that must hold in every
// history, for example that a wanted name never vanishes. properties_test.go lists them.
//
// Every history has the Gateways inner, with a private address, and outer, with a public one. The subject of the fault addressLost is
// an object ("o1"), a Gateway ("outer"), or a Route that one Gateway no longer accepts ("o1/outer"). The exclusion byAddressRule drops
// the objects with an address like 10.66.0.2.

const (
	www    = "www.example.org"
	shop   = "shop.example.org"
	prefix = string(newerPrefix)
)

// withRules returns a history of Ingresses, with one view and the target hub.
func withRules(rules ...policy.Rule) *history {
	return &history{
		Installation: installation{Sources: []string{"ingress"}, Owner: "spoke"},
		Config: configuration{
			Views:   []viewSettings{{Name: "public", TTL: 10 * time.Second, Rules: rules}},
			Targets: tree.Targets{"hub": {Static: []string{"203.0.113.10"}}},
		},
	}
}

// withoutRules returns a history whose view publishes each name with the addresses of its objects.
func withoutRules() *history { return withRules() }

func toHub() policy.Rule { return policy.Rule{Action: policy.Rewrite, Target: "hub"} }

func toHubEvenWithoutObject(host string) policy.Rule {
	return policy.Rule{Match: policy.Match{Hosts: []string{host}}, Action: policy.Rewrite, Target: "hub", EvenWithoutObject: true}
}

func toHubEvenWithoutAddress() policy.Rule {
	return policy.Rule{Action: policy.Rewrite, Target: "hub", EvenWithoutAddress: true}
}

func dropInternal() policy.Rule {
	return policy.Rule{Match: policy.Match{IngressClasses: []string{"nginx-internal"}}, Action: policy.Drop}
}

func ingress(name, host string, addresses ...string) object {
	return object{Name: name, Kind: "ingress", Namespace: "a", Class: "nginx", Hosts: []string{host}, Addresses: addresses}
}

// wwwWithoutAddress returns an Ingress for www that has no address.
func wwwWithoutAddress(name string) object { return ingress(name, www) }

// ofKind turns an Ingress into an object of another kind with the same hosts and addresses.
func (o object) ofKind(kind string) object {
	o.Kind, o.Class = kind, ""
	return o
}

func (o object) ofClass(class string) object {
	o.Class = class
	return o
}

func (o object) annotated(name, value string) object {
	o.Annotations = map[string]string{prefix + name: value}
	return o
}

func (o object) labelled(name, value string) object {
	o.Labels = map[string]string{name: value}
	return o
}

// excluded marks an object as one that the Exclusion of its history keeps out of DNS.
func (o object) excluded() object {
	o.Excluded, o.Labels = true, map[string]string{excludedLabel: "true"}
	return o
}

// withView adds a second view on DNS server 1, and returns the history.
func (h *history) withView(name string, rules ...policy.Rule) *history {
	h.Config.Views = append(h.Config.Views, viewSettings{Name: name, Server: 1, TTL: 10 * time.Second, Rules: rules})
	return h
}

func (h *history) where(change func(*history)) *history {
	change(h)
	return h
}

func (h *history) withSources(sources ...string) *history {
	h.Installation.Sources = sources
	return h
}

func (h *history) withObjects(objects ...object) *history {
	h.Objects = objects
	return h
}

const defaultStepWait = 10 * time.Second

// then adds steps. Those without a Wait get defaultStepWait.
func (h *history) then(steps ...step) *history {
	for _, s := range steps {
		if s.Wait == 0 {
			s.Wait = defaultStepWait
		}
		h.Steps = append(h.Steps, s)
	}
	return h
}

// reloads adds a step that reloads a changed configuration, and then waits.
func (h *history) reloads(wait time.Duration, change func(*configuration)) *history {
	c := clone(&h.Config)
	change(c)
	return h.then(step{Reload: c, Wait: wait})
}

func begin(kind faultKind, subject string) step { return step{Begin: &fault{kind, subject}} }

func beginExternalDNSLag() step { return step{Begin: &fault{Kind: externalDNSLags}} }

func swapViews(c *configuration) { c.Views[0].Name, c.Views[1].Name = c.Views[1].Name, c.Views[0].Name }

// ownsApex sets a prefix with which the ownership record of the zone's own name is inside the zone.
func ownsApex(h *history) { h.Installation.TXTPrefix = "_owner-%{record_type}." }

func deletesSoon(h *history) {
	h.Config.Rails = &config.Rails{
		MaxDeleteShare: 1, MaxDeleteMin: 20, DeleteAfter: 10 * time.Second, KeepAddresses: 3 * time.Minute, LeaveOutAfter: time.Minute,
	}
}

// viewHistories returns regression cases that combine views, zones or reloads with other features. Each name says what must be true.
func viewHistories() map[string]*history {
	hubFollows := func(name string, check *tree.Check) func(*history) {
		return func(h *history) {
			h.Config.Targets["hub"] = tree.Target{Service: &tree.Object{Namespace: "infra", Name: name}, Check: check}
		}
	}
	highLatency := func(h *history) { h.Installation.Latency = 900 * time.Millisecond }
	foreign := func(host, typ, value string) step {
		return step{Foreign: &foreignRecord{Host: host, Type: typ, Value: value}}
	}
	return map[string]*history{
		"a name for one view stays out of the other during an outage": withoutRules().
			withView("internal").
			withObjects(ingress("o1", www, "10.1.0.1").annotated("set-identifier", "internal")).
			then(begin(serverDown, "1")),

		"a name leaves a view when its set identifier names another view": withoutRules().
			withView("internal").
			withObjects(ingress("o1", www, "10.1.0.1")).
			then(step{Put: new(ingress("o1", www, "10.1.0.1").annotated("set-identifier", "internal")), Wait: time.Minute}),

		"a new address stays out of the view that its record leaves": withoutRules().
			withView("internal").
			where(func(h *history) { h.Installation.Sources = []string{"crd"} }).
			withObjects(ingress("o1", www, "10.1.0.1").ofKind("crd")).
			then(step{Put: new(ingress("o1", www, "10.1.0.2").ofKind("crd").annotated("set-identifier", "public")), Wait: time.Minute}),

		"changes that were planned before views were swapped are not made": withRules(toHub()).
			withView("internal").
			where(highLatency).
			then(step{Put: new(ingress("o1", www, "10.1.0.1")), Wait: 2 * time.Second}).
			reloads(defaultStepWait, swapViews),

		"a name is deleted after views were swapped": withRules(dropInternal()).
			withView("internal").
			withObjects(ingress("o1", www, "10.1.0.1").ofClass("nginx-internal")).
			then(step{Delete: "o1"}).
			reloads(defaultStepWait, swapViews),

		"a reload can add evenWithoutAddress while a label filter is set": withoutRules().
			where(func(h *history) { h.Installation.LabelFilter = "tier!=back" }).
			withObjects(wwwWithoutAddress("o1")).
			reloads(defaultStepWait, func(c *configuration) { c.Views[0].Rules = []policy.Rule{toHubEvenWithoutAddress()} }),

		"a renamed target is still checked": withRules(toHub()).
			where(hubFollows("pair", &tree.Check{TCP: 80, Every: time.Second, Failures: 1})).
			withObjects(ingress("o1", www, "10.1.0.1")).
			reloads(defaultStepWait, func(c *configuration) { swapTargets(c, "hub", "edge") }).
			then(step{Begin: &fault{addressDown, "203.0.113.41"}, Wait: time.Minute}),

		"an address stays if no CNAME can replace it": withRules(toHub()).
			where(hubFollows("edge", nil)).
			withObjects(ingress("o1", www, "10.1.0.1")).
			then(foreign(www, "TXT", "site-verification=1"), step{Move: &move{"edge", []string{"edge.example.net"}}}),

		"an address stays if external-dns cannot create its replacement": withoutRules().
			withObjects(ingress("o1", www, "10.1.0.1")).
			then(foreign(www, "AAAA", "2001:db8:f::1"), step{Put: new(ingress("o1", www, "lb1.example.net"))}),

		"an address stays if another program has the record of its new family": withoutRules().
			withObjects(ingress("o1", www, "2001:db8:1::1")).
			then(foreign(www, "A", "198.18.0.1"), step{Put: new(ingress("o1", www, "198.51.100.1"))}),

		"a record is deleted beside that of another program": withoutRules().
			withObjects(ingress("o1", www, "10.1.0.1")).
			then(foreign(www, "AAAA", "2001:db8:f::1"), step{Delete: "o1"}),

		"a record that replaces a deleted one is not deleted": withoutRules().
			where(func(h *history) {
				h.Installation.SlowInterval = true
				h.Config.Rails = &config.Rails{MaxDeleteShare: 1, MaxDeleteMin: 1, LeaveOutAfter: time.Minute}
			}).
			withObjects(ingress("o1", www, "10.1.0.1")).
			then(step{Delete: "o1", Wait: 20 * time.Second}, foreign(www, "A", "198.18.0.1")),

		"a held name does not adopt a record that external-dns has not seen": withoutRules().
			where(highLatency).
			withObjects(ingress("o1", www, "10.1.0.1").annotated("webhook-view", "lab")).
			then(step{Restart: true, Wait: 1100 * time.Millisecond},
				step{Restart: true, Foreign: &foreignRecord{Host: www, Type: "A", Value: "198.18.0.1"}}),

		"an ownership record in the parent zone stays with its record": withoutRules().
			withObjects(ingress("o1", childZone, "10.1.0.1")).
			then(begin(updatesRejected, "zone "+childZone), step{Delete: "o1", Wait: time.Minute}),

		"no record is created without its ownership record in the parent zone": withoutRules().
			then(begin(updatesRejected, "zone "+parentZone), step{Put: new(ingress("o1", childZone, "10.1.0.1"))}),

		"no ownership record is left in the parent zone": withoutRules().
			then(begin(updatesRejected, "zone "+childZone), step{Put: new(ingress("o1", childZone, "10.1.0.1"))}),

		"the name of a child zone can get a set identifier": withoutRules().
			where(func(h *history) { h.Installation.SetIDs = true }).
			withObjects(ingress("o1", childZone, "10.1.0.1")).
			then(step{Put: new(ingress("o1", childZone, "10.1.0.1").annotated("set-identifier", "blue"))}),

		"a new TTL of a child zone's shared name is not reverted": withRules(policy.Rule{
			Action: policy.Rewrite, Target: "hub", Share: &policy.Share{Mode: policy.ShareAll},
		}).
			where(func(h *history) { h.Installation.SlowInterval = true }).
			where(highLatency).
			withObjects(ingress("o1", childZone, "10.1.0.1")).
			then(step{Wait: 25 * time.Second}, step{Put: new(ingress("o1", childZone, "10.1.0.1").annotated("ttl", "20")), Wait: time.Millisecond}),

		"a failed update is not forgotten when another name changes": withoutRules().
			where(func(h *history) { h.Installation.SlowInterval = true }).
			withObjects(ingress("o1", www, "10.1.0.1"), ingress("o2", shop, "10.1.0.2")).
			then(begin(updatesRejected, www), step{Put: new(ingress("o1", www, "198.51.100.1")), Wait: 50 * time.Second},
				step{Put: new(ingress("o2", shop, "10.1.1.2")), Wait: time.Second}),

		"a target that a view no longer allows is not replaced by the object's address": withoutRules().
			withView("internal").
			where(func(h *history) { h.Installation.DomainFilter = &zonesource.DomainFilter{Include: []string{childZone}} }).
			withSources("crd").
			withObjects(ingress("o1", www, "10.1.0.2").ofKind("crd").annotated("webhook-target", "hub")).
			reloads(defaultStepWait, func(c *configuration) { c.Views[1].Addresses = []string{"10.1.0.0/16"} }),

		"a translated address is not replaced by the object's own when the view becomes private": withoutRules().
			where(func(h *history) {
				h.Config.Targets["hub"] = tree.Target{NAT: map[string]string{"10.1.0.0/24": "198.19.0.0/24"}}
			}).
			withObjects(ingress("o1", www, "10.1.0.1").annotated("webhook-target", "hub")).
			reloads(defaultStepWait, func(c *configuration) { c.Views[0].Name, c.Views[0].Addresses = "lab", []string{"private"} }),

		"a kept name follows its target beside the IPv6 address of its object": withRules(
			policy.Rule{Action: policy.Rewrite, Target: "hub", KeepIPv6: true}).
			where(hubFollows("pair", &tree.Check{TCP: 443, Every: 3 * time.Second, Failures: 2})).
			where(func(h *history) { h.Installation.SlowInterval = true }).
			withSources("crd").
			withObjects(ingress("o1", www, "2001:db8:1::1").ofKind("crd")).
			then(step{Put: new(wwwWithoutAddress("o1").ofKind("crd")), Wait: 12 * time.Second},
				step{Move: &move{"pair", []string{"203.0.113.41", "203.0.113.43"}}}),
	}
}

// objectHistories returns regression cases in which objects share a host, or the webhook and external-dns see an object differently.
func objectHistories() map[string]*history {
	public := ingress("o1", www, "198.51.100.1")
	internal := ingress("o2", www, "10.1.0.2").ofClass("nginx-internal")
	route := object{Name: "o3", Kind: "httproute", Namespace: "a", Hosts: []string{www}, Gateways: []string{"inner", "outer"}}
	exclude := func(by exclusion) func(*history) { return func(h *history) { h.Exclusion = by } }
	longIdleWait := func(h *history) { h.Installation.MaxWait, h.Installation.IdleWait = 2*time.Second, 5*time.Minute }
	byAddress := policy.Rule{Match: policy.Match{TargetCIDRs: []string{"10.1.0.0/16"}}, Action: policy.Rewrite, Target: "hub"}
	return map[string]*history{
		"the address of a deleted object is not attributed to another object": withRules(dropInternal()).
			withObjects(public, internal).
			then(beginExternalDNSLag(), step{Delete: "o2"}),

		"the former address of an object does not get its new class": withRules(dropInternal()).
			withObjects(internal).
			then(beginExternalDNSLag(), step{Put: new(ingress("o2", www, "198.51.100.2"))}),

		"an object that the filters exclude now does not get its new class": withRules(dropInternal()).
			where(func(h *history) { h.Installation.LabelFilter = "!" + excludedLabel }).
			withObjects(internal).
			then(beginExternalDNSLag(), step{Put: &object{
				Name: "o2", Kind: "ingress", Namespace: "a", Class: "nginx", Hosts: internal.Hosts, Addresses: internal.Addresses,
				Labels: map[string]string{excludedLabel: "true"},
			}}),

		"objects whose CRD is missing are not published together": withRules(policy.Rule{Match: policy.Match{TargetCIDRs: []string{"10.0.0.0/8"}},
			Action: policy.Drop}).
			withSources("crd").
			withObjects(public.ofKind("crd"), internal.ofKind("crd")).
			then(beginExternalDNSLag(), begin(crdMissing, "crd")),

		"all objects of a new CRD are read before one is published": withRules(toHub()).
			withSources("traefik-proxy").
			withObjects(wwwWithoutAddress("o2").ofKind("ingressroute")).
			then(step{Wait: 6 * time.Second}, step{Begin: &fault{crdMissing, "ingressroute"}, Wait: 6 * time.Second},
				step{Put: new(public.ofKind("ingressroute").annotated("webhook-target", "keep")), Wait: time.Millisecond}),

		"a name stays until external-dns notices the address again": withoutRules().
			withObjects(public).
			where(func(h *history) {
				h.Config.Rails = &config.Rails{MaxDeleteShare: 1, MaxDeleteMin: 1, KeepAddresses: time.Hour, LeaveOutAfter: time.Minute}
			}).
			then(begin(addressLost, "o1"), beginExternalDNSLag(), step{End: &fault{addressLost, "o1"}}),

		"a name stays under a rule by address while the address is lost": withRules(byAddress, policy.Rule{Action: policy.Drop}).
			withObjects(ingress("o1", www, "10.1.0.1")).
			then(begin(addressLost, "o1")),

		"an object that cannot be read does not change the kind that is published": withoutRules().
			withSources("ingress", "service").
			withObjects(public, internal.ofKind("service")).
			then(step{Begin: &fault{forbidden, "ingress"}, Wait: time.Minute}),

		"an older object that a filter excludes does not contribute its address": withoutRules().
			withSources("ingress", "crd").
			where(exclude(byLabelFilter)).
			withObjects(internal.excluded(), public.ofKind("crd")),

		"a dropped object without an address does not keep a name": withRules(toHubEvenWithoutAddress()).
			where(exclude(byLabelRule)).
			withObjects(public, wwwWithoutAddress("o2").excluded()).
			then(step{Delete: "o1"}),

		"a dropped object does not hide the address of a pod": withoutRules().
			withSources("ingress", "pod").
			where(exclude(byLabelRule)).
			withObjects(public.ofKind("pod"), internal.excluded()),

		"a dropped address does not drop the TXT record of another object": withoutRules().
			withSources("ingress", "crd").
			where(exclude(byAddressRule)).
			withObjects(object{Name: "o1", Kind: "crd", Namespace: "a", Hosts: []string{www}, Text: "v=spf1 -all"},
				ingress("o2", www, "10.66.0.2").excluded()),

		"an address beside a TXT record is not replaced by the host name of a target": withoutRules().
			withSources("crd").
			withObjects(object{Name: "o1", Kind: "crd", Namespace: "a", Hosts: []string{www}, Addresses: []string{"10.1.0.1"}, Text: "text"}).
			reloads(time.Minute, func(c *configuration) {
				c.Views[0].Rules, c.Targets["hub"] = []policy.Rule{toHub()}, tree.Target{Static: []string{"hub.example.net"}}
			}),

		"an address beside a TXT record is not replaced by the host name of another object": withoutRules().
			withSources("crd").
			withObjects(object{Name: "o1", Kind: "crd", Namespace: "a", Hosts: []string{www}, Addresses: []string{"lb.example.net"}, Text: "text"},
				ingress("o2", www, "10.1.0.2").ofKind("crd")).
			then(step{Delete: "o2"}),

		"a name counts as published until the second synchronization after its object is filtered out": withoutRules().
			where(func(h *history) { h.Installation.LabelFilter, h.Installation.MaxWait = "tier!=back", 10*time.Second }).
			withObjects(ingress("o1", www, "10.1.0.1")).
			then(step{Put: new(ingress("o1", www, "10.1.0.1").labelled("tier", "back")), Wait: time.Millisecond}),

		"a name stays after an edit of NAT that only maps the addresses of nodes": withRules(toHub()).
			withSources("service").
			where(func(h *history) {
				h.Config.Targets["hub"] = tree.Target{NAT: map[string]string{"10.1.0.0/24": "198.19.1.0/24", "10.2.0.0/24": "198.19.2.0/24"}}
			}).
			withObjects(ingress("o1", www, "10.2.0.1").ofKind("service"),
				object{Name: "o2", Kind: "service", Namespace: "a", Hosts: []string{www}, Addresses: []string{"10.1.0.2"}, NodePort: true}).
			reloads(time.Minute, func(c *configuration) {
				c.Targets["hub"] = tree.Target{NAT: map[string]string{"10.1.0.0/24": "198.19.0.0/24"}}
			}),

		"an object is paused while it loses its address and its host": withoutRules().
			withObjects(ingress("o1", www, "10.1.0.1")).
			then(step{Put: new(ingress("o1", "sub.example.org").annotated("webhook-pause", "incident"))}),

		"a paused name stays after an edit that selects nothing": withRules(toHub()).
			withObjects(ingress("o1", www, "10.1.0.1")).
			then(step{Put: &object{
				Name: "o1", Kind: "ingress", Namespace: "a", Hosts: []string{www}, Addresses: []string{"10.1.0.1"},
				Annotations: map[string]string{string(newerPrefix) + "webhook-pause": "incident"},
			}}).
			reloads(time.Minute, func(c *configuration) {
				c.Views[0].Rules[0].Match.LabelFilter = "tier=unused"
				c.Views[0].Rules = append(c.Views[0].Rules, policy.Rule{Action: policy.Drop})
			}),

		"a new object does not match by the address that another object has published": withRules(byAddress).
			withObjects(public, wwwWithoutAddress("o2")),

		"a dropped address does not drop a router": withRules(toHubEvenWithoutAddress()).
			withSources("ingress", "traefik-proxy").
			where(exclude(byAddressRule)).
			withObjects(wwwWithoutAddress("o1").ofKind("ingressroute"), ingress("o2", www, "10.66.0.2").excluded()),

		"a Route has no address of a Gateway that a filter excludes": withoutRules().
			withSources("gateway-httproute").
			withObjects(route).
			where(func(h *history) { h.Installation.GatewayName = "outer" }).
			then(begin(addressLost, "outer")),

		"a Service of a type that a filter excludes has no names": withoutRules().
			withSources("service").
			withObjects(public.ofKind("service")).
			where(func(h *history) { h.Installation.ServiceTypes = []string{"ClusterIP"} }),

		"a Route's annotation with a trailing dot matches no listener's host": withRules(toHubEvenWithoutAddress()).
			withSources("gateway-httproute").
			withObjects(object{Name: "o1", Kind: "httproute", Namespace: "a", Hosts: []string{www}, Gateways: []string{"outer"}}.
				annotated("hostname", shop+".")),

		"an annotation with a prefix that external-dns does not read has no names": withRules(toHubEvenWithoutAddress()).
			withObjects(public.annotated("hostname", shop)).
			where(func(h *history) { h.Installation.Prefix = olderPrefix }),

		"an Ingress without a class stays internal while the default class is missing": withRules(dropInternal(), toHubEvenWithoutAddress()).
			where(func(h *history) { h.Config.Names.KnownClasses = true }).
			withObjects(internal.ofClass("")).
			then(begin(classMissing, "")),

		"a rule for the address of an object does not drop a listed host": withRules(toHubEvenWithoutObject(www)).
			where(exclude(byAddressRule)).
			withObjects(ingress("o1", www, "10.66.0.3").excluded()),

		"a view without a zone for its listed host does not affect other views": withRules(toHub()).
			withView("lab", toHubEvenWithoutObject(www)).
			withObjects(public).
			where(func(h *history) {
				h.Installation.SetIDs, h.Installation.TXTPrefix = true, "_owner-%{record_type}."
				h.Config.Views[1].Server = 3
			}),

		"properties that external-dns has removed cause no updates": withoutRules().
			withObjects(object{Name: "o1", Kind: "ingress", Namespace: "a", Hosts: []string{www, shop}, Addresses: public.Addresses}.
				annotated("aws-weight", "5")),

		"a refused object does not hasten a deletion beside the record of another program": withRules(toHubEvenWithoutAddress()).
			where(exclude(byRefusal)).
			withObjects(wwwWithoutAddress("o1"),
				object{Name: "o2", Kind: "ingress", Namespace: excludedNamespace, Class: "nginx", Hosts: []string{www}}.excluded()).
			then(step{Delete: "o1", Foreign: &foreignRecord{Host: www, Type: "AAAA", Value: "2001:db8:f::1"}}),

		"the set identifier of a refused object is not published for another object with its address": withoutRules().
			withSources("ingress", "crd").
			where(exclude(byRefusal)).
			where(ownsApex).
			withObjects(ingress("o1", parentZone, "lb1.example.net").ofKind("crd"), ingress("o2", parentZone, "10.1.0.2"),
				object{Name: "o3", Kind: "ingress", Namespace: excludedNamespace, Hosts: []string{parentZone}, Addresses: internal.Addresses}.
					annotated("set-identifier", "blue").excluded()).
			then(step{}),

		"a dropped router does not drop a router of another kind": withoutRules().
			withSources("traefik-proxy").
			where(exclude(byAddressRule)).
			withObjects(ingress("o1", www, "10.66.0.1").ofKind("ingressrouteudp").excluded(), ingress("o2", www, "10.2.0.2").ofKind("ingressroute")),

		"a dropped DNSEndpoint adds no properties to a rewritten record": withoutRules().
			withSources("crd", "traefik-proxy").
			where(exclude(byAddressRule)).
			where(func(h *history) {
				h.Config.Targets["hub"] = tree.Target{Static: []string{"203.0.113.20", "2001:db8::20"}}
			}).
			withObjects(object{
				Name: "o1", Kind: "crd", Namespace: "a", Hosts: []string{www}, Addresses: []string{"10.2.0.1"},
				Annotations: map[string]string{prefix + "webhook-colour": "green", prefix + "webhook-target": "hub"},
			}, ingress("o2", www, "10.66.0.2").ofKind("crd").excluded(), ingress("o3", www, "2001:db8:1::3").ofKind("ingressroute")),

		"a held name keeps a record whose set identifier the server does not store": withoutRules().
			where(deletesSoon).
			withObjects(public.annotated("set-identifier", "blue")).
			then(beginExternalDNSLag(), step{Put: new(ingress("o1", www, "10.1.0.2")), Wait: time.Minute}),

		"the record of a former set identifier is not kept like a filtered one": withoutRules().
			where(func(h *history) { h.Installation.SetIDs = true }).
			withObjects(public.annotated("set-identifier", "blue")).
			then(step{Put: new(ingress("o1", www, "10.1.0.2").annotated("set-identifier", "green")), Wait: 25 * time.Second}),

		"an unpublished CNAME does not give the name to another kind at the start": withRules(policy.Rule{Action: policy.Keep, Ready: true}).
			withSources("ingress", "istio-virtualservice").
			withObjects(ingress("o1", www, "lb1.example.net"), ingress("o2", www, "10.1.1.2").ofKind("virtualservice"),
				ingress("o3", www, "10.1.0.3")),

		"an address that is lost while the watch is interrupted is kept": withoutRules().
			where(deletesSoon).
			withObjects(public).
			then(step{Begin: &fault{forbidden, "ingress"}, Wait: time.Millisecond}, step{Begin: &fault{addressLost, "o1"}, Wait: time.Minute}),

		"a filtered object does not keep the record of a pod": withoutRules().
			withSources("ingress", "pod").
			where(exclude(byLabelFilter)).
			withObjects(public.excluded(), ingress("o2", www).ofKind("pod")).
			then(step{Delete: "o2", Wait: time.Minute}),

		"a dropped object does not shorten the delay for the record of a pod": withoutRules().
			withSources("crd", "pod").
			where(exclude(byLabelRule)).
			withObjects(public.ofKind("crd").excluded(), ingress("o2", www).ofKind("pod")).
			then(step{Delete: "o2"}),

		"a dropped pod is not published for an unreadable object": withRules(
			policy.Rule{Match: policy.Match{Namespaces: []string{"a"}}, Action: policy.Keep}, policy.Rule{Action: policy.Drop},
		).
			withSources("ingress", "pod").
			withObjects(public, ingress("o2", www).ofKind("pod")).
			then(step{Begin: &fault{forbidden, "ingress"}, Wait: time.Minute}),

		"the first pod is not delayed by idleWait": withoutRules().
			withSources("ingress", "pod").
			where(longIdleWait).
			withObjects(public).
			then(step{Wait: 30 * time.Second}, step{Put: new(ingress("o2", shop).ofKind("pod"))}),

		"a new object is not delayed by idleWait after external-dns was behind": withoutRules().
			where(longIdleWait).
			withObjects(public).
			then(beginExternalDNSLag(), step{Put: new(ingress("o2", shop, "10.1.0.2")), Wait: 40 * time.Second}),
	}
}

// exposureHistories returns regression cases with views that restrict their addresses, or with rules that match by Gateway.
func exposureHistories() map[string]*history {
	onlyPublic := func(c *configuration) { c.Views[0].Addresses = policy.Addresses{"public"} }
	startsOnlyPublic := func(h *history) { onlyPublic(&h.Config) }
	route := wwwWithoutAddress("o1").ofKind("httproute")
	route.Gateways = []string{"inner", "outer"}
	loseAddress := func(subject string) step { return step{Begin: &fault{addressLost, subject}, Wait: time.Minute} }
	return map[string]*history{
		"a name stays while the Gateway of its rule has no address": withRules(
			policy.Rule{Match: policy.Match{Gateways: []string{"infra/outer"}}, Action: policy.Keep},
		).
			withSources("gateway-httproute").
			withObjects(route).
			then(loseAddress("outer")),

		"a name stays while only its internal Gateway accepts the route": withRules(
			policy.Rule{Match: policy.Match{Gateways: []string{"infra/outer"}}, Action: policy.Rewrite, Target: "hub"},
			policy.Rule{Action: policy.Drop},
		).
			withSources("gateway-httproute").
			withObjects(route).
			then(loseAddress("o1/outer")),

		"a name stays while only a Gateway with a forbidden target accepts the route": withRules(
			policy.Rule{Match: policy.Match{Gateways: []string{"infra/inner"}}, Action: policy.Keep}, toHub(),
		).
			where(func(h *history) { h.Config.Views[0].Addresses = policy.Addresses{"private"} }).
			withSources("gateway-httproute").
			withObjects(route).
			then(loseAddress("o1/inner")),

		"a name stays while only a Gateway that external-dns does not read accepts the route": withoutRules().
			where(func(h *history) {
				h.Installation.GatewayName = "outer"
				h.Config.Rails = &config.Rails{
					MaxDeleteShare: 1, MaxDeleteMin: 20, DeleteAfter: 30 * time.Second, KeepAddresses: 100 * time.Second, LeaveOutAfter: time.Minute,
				}
			}).
			withSources("gateway-httproute").
			withObjects(route).
			then(loseAddress("o1/outer")),

		"a name stays if only external-dns has read that its public Gateway rejects the route": withoutRules().
			where(startsOnlyPublic).
			where(func(h *history) {
				h.Installation.Latency = 900 * time.Millisecond
				h.Installation.MaxWait = 10 * time.Second
			}).
			withSources("gateway-httproute").
			withObjects(route).
			then(step{Wait: 50 * time.Second}, step{Begin: &fault{addressLost, "o1/outer"}, Wait: time.Millisecond}),

		"a name stays while its public Gateway rejects a route that cannot be read": withoutRules().
			where(startsOnlyPublic).
			withSources("gateway-httproute").
			withObjects(route).
			then(begin(forbidden, "httproute"), loseAddress("o1/outer")),

		"a dropped Gateway does not decide about a host that it does not serve": withRules(
			policy.Rule{Match: policy.Match{Gateways: []string{"infra/outer"}}, Action: policy.Drop},
		).
			where(deletesSoon).
			where(ownsApex).
			withSources("gateway-httproute").
			withObjects(object{Name: "o1", Kind: "httproute", Namespace: "a", Hosts: []string{parentZone}, Gateways: route.Gateways}).
			then(loseAddress("o1/inner")),

		"a name stays while its public Gateway has no address": withoutRules().
			where(startsOnlyPublic).
			withSources("gateway-httproute").
			withObjects(route).
			then(loseAddress("outer")),

		"a name stays while its public object has no address": withoutRules().
			where(startsOnlyPublic).
			withObjects(ingress("o1", www, "198.51.100.1"), ingress("o2", www, "10.1.0.2")).
			then(loseAddress("o1")),

		"a name stays while its public router has no target": withoutRules().
			where(startsOnlyPublic).
			withSources("traefik-proxy").
			withObjects(ingress("o1", www, "198.51.100.1").ofKind("ingressroute"), ingress("o2", www, "10.1.0.2").ofKind("ingressroute")).
			then(loseAddress("o1")),

		"a kept private address is removed when the view becomes public": withoutRules().
			withObjects(ingress("o1", www, "10.1.0.1")).
			then(loseAddress("o1")).
			reloads(defaultStepWait, onlyPublic),
	}
}

// Random histories rarely produce some of these cases, so make test runs the smallest history for each.
func TestRegressionHistoriesKeepAllProperties(t *testing.T) {
	t.Setenv("POD_NAMESPACE", "dns")
	groups := []map[string]*history{
		viewHistories(), objectHistories(), exposureHistories(), missingInformationHistories(), excludedHistories(),
	}
	for _, all := range groups {
		for name, h := range all {
			t.Run(name, func(t *testing.T) {
				if !h.valid() {
					t.Fatalf("the history is invalid: %v", h.check(h.Config))
				}
				for _, f := range simulate(t, h, slog.New(slog.DiscardHandler)) {
					t.Errorf("%s: %s\n%s", f.property, f.message, h)
				}
			})
		}
	}
}
