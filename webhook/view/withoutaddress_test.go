package view_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view"
)

// withoutAddress returns the object after its controller has cleared its status: external-dns finds no endpoints.
func (o object) withoutAddress() object {
	c := *o.claim
	c.Targets, c.Pending = nil, true
	return object{claim: &c}
}

// When an object loses its address, the view that published this address keeps it for KeepAddresses. The view that rewrites the name to
// the hub keeps the name until a rule excludes it.
func TestNameIsKeptWithoutAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := setup{
			views: []policy.View{
				{Name: "public", Zones: []string{"example.org"}, Rules: []policy.Rule{
					{Match: policy.Match{IngressClasses: []string{"internal"}}, Action: policy.Drop}, {Action: policy.Rewrite, Target: "hub"},
				}},
				{Name: "inside", Zones: []string{"example.org"}},
			},
			targets: tree.Targets{"hub": {Static: []string{"203.0.113.10"}}},
			change:  func(c *view.Config) { c.KeepAddresses = time.Hour },
		}
		dns := newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A"}})
		dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me"})
		dns.configure(t, s)
		www := ingressFor("", "www.example.org")
		gone := ingressFor("", "gone.example.org")
		fresh := ingressFor("", "fresh.example.org")
		dns.setObjects([]object{www, gone})
		dns.settle(t)
		expect := func(when string, want ...string) {
			t.Helper()
			dns.settle(t)
			check(t, when, dns.published(t), want...)
		}

		hub := "www.example.org A 5m0s 203.0.113.10 (public)"
		inside := "www.example.org A 5m0s 10.0.0.1 (inside)"

		dns.setObjects([]object{www.withoutAddress(), fresh.withoutAddress()}) // www loses its address, and fresh never had an address
		expect("without an address", inside, hub)
		n := dns.rig.Explain("www.example.org") // one result for each view: public, inside
		if n[0].State != status.Published || !hasStateAndReason(n[1], status.Held, "no usable address") {
			t.Errorf("%+v, want the name to be held in view inside, with a reason", n)
		}

		s.targets = tree.Targets{"hub": {Static: []string{"203.0.113.20"}}}
		dns.configure(t, s)
		hub = strings.Replace(hub, ".10", ".20", 1)
		expect("when the hub moves", inside, hub)

		time.Sleep(61 * time.Minute)
		expect("after an hour", hub)
		dns.setObjects([]object{www})
		expect("with its address again", inside, hub)

		internal := ingressFor("internal", "www.example.org")
		dns.setObjects([]object{internal.withoutAddress()})
		expect("dropped by a rule", inside)
		dns.setObjects(nil)
		expect("without the object")
	})
}

// An IngressRoute has no address, and external-dns finds nothing for it. Its name is owned, kept and deleted like any other.
func TestNameIsPublishedWithoutAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := setup{
			views: []policy.View{
				{Name: "public", Zones: []string{"example.org"}, Rules: []policy.Rule{
					{Action: policy.Rewrite, Target: "hub", EvenWithoutAddress: true},
				}},
				{Name: "inside", Zones: []string{"example.org"}},
			},
			targets: tree.Targets{"hub": {Static: []string{"203.0.113.10"}}},
			filters: policy.Filters{LabelFilter: "!private"},
			change:  func(c *view.Config) { c.DeleteAfter, c.KeepAddresses = 30*time.Second, time.Hour },
		}
		dns := newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A"}})
		dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me"})
		dns.configure(t, s)
		route := func(name string, labels map[string]string) object {
			hosts := []string{name + ".example.org"}
			return object{claim: &claim.Claim{
				Ref: claim.Ref{Kind: "ingressroute", Namespace: "shop", Name: name}, Hosts: hosts, WithoutAddress: hosts, Labels: labels,
			}}
		}
		after := func(d time.Duration, when string, want ...string) {
			t.Helper()
			dns.settle(t)
			time.Sleep(d)
			dns.settle(t)
			check(t, when, dns.published(t), want...)
		}

		const (
			a = "a.example.org A 5m0s 203.0.113.10 (public)"
			b = "b.example.org A 5m0s 203.0.113.10 (public)"
			c = "c.example.org A 5m0s 203.0.113.10 (public)"
		)
		dns.setObjects([]object{route("a", nil), route("b", nil), route("c", nil)})
		after(24*time.Hour, "created", a, b, c)
		n := dns.rig.Explain("a.example.org") // one result for each view: public, inside
		switch {
		case n[0].State != status.Published:
			t.Errorf("%+v, want the name published in view public", n)
		case n[0].Object != "ingressroute/shop/a":
			t.Errorf("%+v, want the IngressRoute as the object", n)
		case !strings.Contains(n[1].Why, "evenWithoutAddress"):
			t.Errorf("%+v, want a reason in view inside", n)
		}
		if err := dns.rig.Drained(); err == nil {
			t.Error("Drained returns no error, although records are still published")
		}

		// A new label makes the filter exclude c. Its name is kept for a few minutes.
		dns.setObjects([]object{route("a", nil), route("b", nil), route("c", map[string]string{"private": "yes"})})
		after(time.Minute, "just filtered", a, b, c)
		if why := dns.rig.Explain("c.example.org")[0].Why; !strings.Contains(why, "excludes it (externalDNSFilters.labelFilter") {
			t.Errorf("the reason is %q", why)
		}

		after(5*time.Minute, "filtered", a, b)
		if n := dns.rig.Explain("c.example.org")[0]; n.State != status.Dropped {
			t.Errorf("%+v, want the state Dropped", n)
		}

		// The name of the deleted object b is kept for the 30 seconds of DeleteAfter.
		dns.setObjects([]object{route("a", nil)})
		after(20*time.Second, "just deleted", a, b)
		after(11*time.Second, "deleted", a)
	})
}

// hubForAll returns an external-dns whose view public has the rules first, followed by a rewrite of all objects to the hub, even
// without an address. The view inside keeps all addresses. change edits the configuration, unless it is nil.
func hubForAll(t *testing.T, names policy.Names, change func(*view.Config), first ...policy.Rule) *externalDNS {
	t.Helper()
	s := setup{
		views: []policy.View{
			{Name: "public", Zones: []string{"example.org"}, Rules: append(first, policy.Rule{
				Action: policy.Rewrite, Target: "hub", EvenWithoutAddress: true,
			})},
			{Name: "inside", Zones: []string{"example.org"}},
		},
		targets: tree.Targets{"hub": {Static: []string{"203.0.113.10"}}},
	}
	rules, err := policy.New(policy.Config{Views: s.views, Targets: s.targets, Names: names})
	if err != nil {
		t.Fatal(err)
	}

	s.change = func(c *view.Config) {
		c.Policy = rules
		c.DeleteAfter = 30 * time.Second
		c.KeepAddresses = time.Hour
		c.MaxDeleteShare = 0.5
		if change != nil {
			change(c)
		}
	}
	dns := newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A"}})
	dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me"})
	dns.configure(t, s)
	return dns
}

// awaitingAddress returns the object without its address, and marks its hosts as candidates for rules with evenWithoutAddress.
func (o object) awaitingAddress() object {
	o = o.withoutAddress()
	o.claim.WithoutAddress = o.claim.Hosts
	return o
}

// publishes synchronizes the objects, and compares the published records. Without want, nothing may be published.
func (dns *externalDNS) publishes(t *testing.T, when string, objects []object, want ...string) {
	t.Helper()
	dns.setObjects(objects)
	dns.settle(t)
	check(t, when, dns.published(t), want...)
}

const wwwAtHub, wwwInside = "www.example.org A 5m0s 203.0.113.10 (public)", "www.example.org A 5m0s 10.0.0.1 (inside)"

// A name that the public view excludes must not be rewritten to the hub just because its object has no address.
func TestInternalNameStaysInternalWithoutAddress(t *testing.T) {
	t.Run("dropped by its address", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			dns := hubForAll(t, policy.Names{}, nil, policy.Rule{Match: policy.Match{TargetCIDRs: []string{"10.0.0.0/24"}}, Action: policy.Drop})
			www := ingressFor("", "www.example.org")
			dns.publishes(t, "new", []object{www.awaitingAddress()})
			dns.publishes(t, "with an address", []object{www}, wwwInside)
			dns.publishes(t, "status cleared", []object{www.awaitingAddress()}, wwwInside)
		})
	})
	t.Run("limited by its set identifier", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			dns := hubForAll(t, policy.Names{}, nil)
			www := ingressFor("", "www.example.org")
			www.claim.Annotations = map[string]string{"external-dns.kubernetes.io/set-identifier": "inside"}
			www.endpoints[0].SetIdentifier = "inside"
			dns.publishes(t, "new", []object{www.awaitingAddress()})
			dns.publishes(t, "with an address", []object{www}, wwwInside)
			dns.publishes(t, "status cleared", []object{www.awaitingAddress()}, wwwInside)
		})
	})
}

// The webhook can see the first address of an object before external-dns does. The name must not be deleted in between.
func TestNameIsKeptWhileExternalDNSNoticesTheFirstAddress(t *testing.T) {
	for name, change := range map[string]func(*view.Config){
		"defaults": nil, "deleteAfter: 0s": func(c *view.Config) { c.DeleteAfter = 0 },
		"maxDeleteShare: 1": func(c *view.Config) { c.MaxDeleteShare = 1 },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dns := hubForAll(t, policy.Names{}, change)
				www := ingressFor("", "www.example.org")
				dns.publishes(t, "new", []object{www.awaitingAddress()}, wwwAtHub)
				dns.publishes(t, "only the webhook has seen the address", []object{{claim: www.claim}}, wwwAtHub)
				dns.publishes(t, "both have seen it", []object{www}, wwwInside, wwwAtHub)
			})
		})
	}
}

// The older IngressRoute has the name. While its kind cannot be read, it seems to be gone, but an Ingress of another namespace must not
// get the name.
func TestNoOtherTeamGetsTheNameOfAnUnreadableObject(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		other := ingressFor("", "www.example.org")
		keep := policy.Rule{Match: policy.Match{Kinds: []string{"ingress"}}, Action: policy.Keep}
		dns := hubForAll(t, policy.Names{Exclusive: new(true)}, nil, keep)
		route := object{claim: &claim.Claim{
			Ref: claim.Ref{Kind: "ingressroute", Namespace: "a", Name: "www"}, Hosts: other.claim.Hosts, WithoutAddress: other.claim.Hosts,
		}}
		route.claim.Created = time.Now()
		other.claim.Created = time.Now().Add(time.Hour)
		dns.publishes(t, "one team", []object{route}, wwwAtHub)
		dns.publishes(t, "the other team is refused", []object{route, other}, wwwAtHub)
		dns.index.Watch("ingressroute", kindIsUnread, "forbidden")
		dns.publishes(t, "unreadable", []object{other}, wwwAtHub)
		if n := dns.rig.Explain("www.example.org")[0]; n.State != status.Held || !strings.Contains(n.Why, "ingressroute/a/www") {
			t.Errorf("%+v, want the name to be held for the IngressRoute", n)
		}
		dns.index.Watch("ingressroute", kindIsRead, "")
		dns.publishes(t, "readable again", []object{route, other}, wwwAtHub)
	})
}

// Objects of two namespaces have the same host and load balancer. The view drops the object in canary, and the object in prod loses
// its address. The record is kept for the usual time if it was published for prod, and not at all if it was published for canary.
func TestDroppedObjectDoesNotAffectHowLongALostAddressIsKept(t *testing.T) {
	ingress := func(namespace string) object {
		return (&instance{namespace: namespace}).ingress("front", "www.example.org", "10.0.0.1")
	}
	// first is the namespace whose object is published first. want is how long the record is kept.
	for first, want := range map[string]time.Duration{"prod": keepAddresses, "canary": 0} {
		synctest.Test(t, func(t *testing.T) {
			dns := withDefaultDelays(t, nil)
			dns.setObjects([]object{ingress(first)})
			dns.settle(t)
			s := one()
			s.views[0].Rules = []policy.Rule{{Match: policy.Match{Namespaces: []string{"canary"}}, Action: policy.Drop}}
			s.change = func(c *view.Config) { c.DeleteAfter, c.KeepAddresses = deleteAfter, keepAddresses }
			dns.configure(t, s)
			dns.setObjects([]object{ingress("canary"), ingress("prod").withoutAddress()})
			if got := dns.publishedFor(t, "www.example.org"); got < want || got > want+time.Minute {
				t.Errorf("published for %s: the record is kept for %v, want %v", first, got, want)
			}
		})
	}
}

// Only the view that would publish the name reports it, with patience for an address that is not late yet.
func TestAnObjectThatGetsNoAddressGetsAReport(t *testing.T) {
	withTwoSpokes(t, func(t *testing.T, s, _ *spoke) {
		o := ingressFor("internal", "www.example.org").withoutAddress()
		o.claim.Created = time.Now()
		s.setObjects([]object{o})
		runSpokes(time.Minute, s)
		var waiting []report.Subject
		for _, r := range s.rig.reported() {
			if r.Reason == report.WithoutAddress {
				waiting = append(waiting, r.Subject)
			}
		}
		if len(waiting) != 1 || waiting[0].View != "internal" || waiting[0].Patience != report.Long {
			t.Errorf("got %+v, want one patient report in view internal", waiting)
		}
		s.expectReport(report.WithoutAddress, "evenWithoutAddress")
	})
}
