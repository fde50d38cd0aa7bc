package view_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"
	"sigs.k8s.io/external-dns/registry"
	"sigs.k8s.io/external-dns/registry/noop"
	"sigs.k8s.io/external-dns/registry/txt"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/view"
)

// The tests in this file check that no record is lost by mistake, and that intended deletions still happen. Their durations and numbers
// follow from three protections, which withDefaultDelays sets up:
//   - A name without an object is deleted after 30 seconds (deleteAfter). So two minutes show whether it is deleted at all.
//   - A name whose object has lost its address is kept for an hour (keepAddresses).
//   - The deletion limit blocks the deletion of more than half of an owner's records at once.
//
// ingressesIn("a", n) returns n Ingresses for h0.a.example.org, h1.a.example.org and so on. ingressFor takes a class and a host.

// putManually writes a record like another client of the zone.
func (dns *externalDNS) putManually(name, typ string, values ...string) {
	dns.zones["public"].(*memory.Backend).Put("example.org",
		backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: 5 * time.Minute, Values: values})
}

// count returns how many published records contain a text.
func (dns *externalDNS) count(t *testing.T, text string) (n int) {
	t.Helper()
	for _, line := range strings.Split(dns.published(t), "\n") {
		if strings.Contains(line, text) {
			n++
		}
	}
	return n
}

// synchronizeFor synchronizes repeatedly for some time. With -short, a wait of many steps takes longer ones.
func (dns *externalDNS) synchronizeFor(t *testing.T, duration, step time.Duration) {
	t.Helper()
	const manySteps = 60
	if duration >= manySteps*step {
		step *= time.Duration(sampletest.Stride())
	}
	for begun := time.Now(); time.Since(begun) < duration; time.Sleep(step) {
		dns.synchronize(t)
	}
}

// restartWebhook starts the webhook again with the default delays. change can modify its configuration, or be nil.
func (dns *externalDNS) restartWebhook(t *testing.T, change func(*view.Config)) {
	s := one()
	s.change = func(c *view.Config) {
		c.DeleteAfter, c.KeepAddresses = deleteAfter, keepAddresses
		if change != nil {
			change(c)
		}
	}
	dns.webhook = view.Switch{}
	dns.configure(t, s)
}

// withDefaultDelaysAndFlags is withDefaultDelays with other flags of external-dns.
func withDefaultDelaysAndFlags(t *testing.T, flags ownership.Config) *externalDNS {
	flags.Registry, flags.TXTOwnerID = "txt", "me"
	dns := withDefaultDelays(t, nil)
	dns.webhookRegistry = ownership.New(flags)
	dns.config.TXTPrefix = flags.TXTPrefix
	dns.config.TXTSuffix = flags.TXTSuffix
	dns.config.TXTWildcardReplacement = flags.TXTWildcardReplacement
	dns.restartWebhook(t, nil)
	return dns
}

// removeRegistry starts external-dns with --registry=noop. It only manages addresses.
func (dns *externalDNS) removeRegistry(t *testing.T) {
	t.Helper()
	dns.config.ManagedDNSRecordTypes = []string{"A", "AAAA", "CNAME"}
	dns.webhookRegistry = ownership.New(ownership.Config{Registry: "noop"})
	dns.restartWebhook(t, nil)
	var err error
	if dns.customRegistry, err = noop.New(&dns.config, dns); err != nil {
		t.Fatal(err)
	}
}

// withKind changes the kind of objects.
func withKind(kind string, all []object) []object {
	for i := range all {
		all[i].claim.Kind = kind
		all[i].endpoints[0].Labels[endpoint.ResourceLabelKey] = all[i].claim.Ref.String()
	}
	return all
}

// notAccepted returns the objects as Routes that no Gateway accepts.
func notAccepted(all []object) (out []object) {
	for _, o := range all {
		out = append(out, o.withClaim(func(c *claim.Claim) {
			c.Unserved = c.Hosts
			c.Hosts, c.Targets = nil, nil
		}))
	}
	return out
}

// emptyZones sets what the chart configures before a cluster is removed.
func emptyZones(c *view.Config) {
	c.DeleteAfter = 0
	c.KeepAddresses = 0
	c.MaxDeleteShare = 1
}

// Before a cluster is removed, external-dns deletes all its records, and is uninstalled after a synchronization without changes. That must
// not happen while records exist, even if their zones have just joined the view.
func TestDrainedOnlyAfterAllRecordsAreDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, nil)
		useDNSZone := func(c *view.Config) {
			c.Views[0].Zones = nil
			c.Found = func() (map[string][]zonesource.Zone, error) {
				return map[string][]zonesource.Zone{"public": {{Name: "example.org", Object: "dns/example", State: zonesource.Ready}}}, nil
			}
		}
		dns.restartWebhook(t, useDNSZone)
		dns.setObjects(ingressesIn("a", 5))
		dns.settle(t)
		time.Sleep(time.Hour)
		dns.setObjects(nil)
		dns.restartWebhook(t, func(c *view.Config) {
			useDNSZone(c)
			emptyZones(c)
		})
		if changes := dns.synchronize(t); changes == nil && dns.count(t, "example.org") > 0 {
			t.Errorf("external-dns finds nothing to do, and %d names exist", dns.count(t, "example.org"))
		}
	})
}

// A cluster is removed after its Gateway controller, or while its webhook cannot read a kind of objects. Both normally keep names, but
// must not delay the removal.
func TestDrainDeletesAtOnce(t *testing.T) {
	for name, disrupt := range map[string]func(*externalDNS, []object) []object{
		"no Gateway accepts the Routes": func(_ *externalDNS, all []object) []object { return notAccepted(all) },
		"the kind cannot be read": func(dns *externalDNS, _ []object) []object {
			dns.index.Watch("httproute", kindIsUnread, "forbidden")
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dns := withDefaultDelays(t, nil)
				all := withKind("httproute", ingressesIn("a", 3))
				dns.setObjects(all)
				dns.settle(t)
				dns.setObjects(disrupt(dns, all))
				dns.restartWebhook(t, emptyZones)
				if got := dns.publishedFor(t, "h0.a.example.org"); got > time.Minute {
					t.Errorf("a name is deleted after %v", got)
				}
			})
		})
	}
}

// A Gateway controller accepts no Route for longer than names keep their addresses. The deletion limit blocks the deletion of all of them.
func TestMassDeletionOfRoutesThatNoGatewayAccepts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, nil)
		all := withKind("httproute", ingressesIn("a", 100))
		dns.setObjects(all)
		dns.settle(t)
		dns.setObjects(notAccepted(all))
		dns.synchronizeFor(t, 70*time.Minute, time.Minute)
		if n := dns.count(t, ".a.example.org"); n != 100 {
			t.Errorf("%d names are left of 100", n)
		}
	})
}

// With --txt-suffix, deletions are compared with the records that external-dns owns, too, not with all records in the zone.
func TestMassDeletionIsBlockedWithTXTSuffix(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelaysAndFlags(t, ownership.Config{TXTSuffix: "-owner"})
		for i := range 100 {
			dns.putManually(fmt.Sprintf("hand%d.example.org", i), "A", "10.9.9.9")
		}
		dns.setObjects(ingressesIn("a", 60))
		dns.settle(t)
		dns.setObjects(nil)
		dns.synchronizeFor(t, 2*time.Minute, time.Second)
		if n := dns.count(t, ".a.example.org"); n != 60 {
			t.Errorf("%d names are left of 60", n)
		}
	})
}

// A source is removed from the chart's values, from which kubernetes.kinds is derived. So neither external-dns nor the webhook reads its
// objects. Their names are kept, although they are too few (12 of 42) for the deletion limit.
func TestNamesOfARemovedSourceAreKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, nil)
		services := withKind("service", ingressesIn("a", 12))
		ingresses := ingressesIn("b", 30)
		dns.setObjects(slices.Concat(services, ingresses))
		dns.settle(t)
		dns.setObjects(ingresses)
		dns.index.Watch("service", kindIsUnread, claim.NotWanted)
		dns.synchronizeFor(t, 2*time.Minute, time.Second)
		if n := dns.count(t, ".a.example.org"); n != 12 {
			t.Errorf("%d names are left of 12", n)
		}
	})
}

// Records with set identifiers are kept like all others, even if another record exists at their names.
func TestMassDeletionOfRecordsWithSetIdentifiers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, nil)
		limits := memory.Everything()
		limits.SetIDs = true
		zone, err := memory.New(memory.Config{Zones: []string{"example.org"}, Limits: limits})
		if err != nil {
			t.Fatal(err)
		}
		dns.zones["public"] = zone
		shared := one()
		shared.names.Exclusive = new(false)
		shared.change = func(c *view.Config) { c.DeleteAfter, c.KeepAddresses = deleteAfter, keepAddresses }
		dns.webhook = view.Switch{}
		dns.configure(t, shared)
		var kept, deleted []object
		for i := range 60 {
			for _, id := range []string{"blue", "green", "grey"} {
				o := (&instance{namespace: id}).ingress(fmt.Sprint("i", i), fmt.Sprintf("h%d.example.org", i), "10.0.0.1")
				o.claim.Annotations = map[string]string{"external-dns.alpha.kubernetes.io/set-identifier": id}
				o.endpoints[0].SetIdentifier = id
				if id == "blue" {
					kept = append(kept, o)
				} else {
					deleted = append(deleted, o)
				}
			}
		}

		dns.setObjects(slices.Concat(kept, deleted))
		dns.settle(t)
		dns.setObjects(kept)
		dns.synchronize(t)
		if n := dns.count(t, "10.0.0.1"); n != 180 {
			t.Errorf("%d records are left of 180", n)
		}
	})
}

// With --txt-wildcard-replacement, the owner of a wildcard is found in its ownership record, too.
func TestWildcardWithReplacementIsDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelaysAndFlags(t, ownership.Config{TXTPrefix: "_owner-%{record_type}.", TXTWildcardReplacement: "any"})
		wild := withKind("httproute", []object{ingressFor("", "*.apps.example.org")})
		dns.setObjects(slices.Concat(ingressesIn("a", 5), wild))
		dns.settle(t)
		dns.setObjects(ingressesIn("a", 5))
		dns.index.Watch("httproute", kindIsUnread, "")
		if got := dns.publishedFor(t, "*.apps.example.org"); got > 2*time.Minute {
			t.Errorf("the name is deleted after %v", got)
		}
	})
}

// With --registry=noop, external-dns treats all records as its own. Records of types that it does not manage are not pending deletion.
func TestUnmanagedTypesAreNotPendingDeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, nil)
		dns.removeRegistry(t)
		for i := range 25 {
			dns.putManually(fmt.Sprintf("hand%d.example.org", i), "TXT", "v=spf1 -all")
		}
		dns.setObjects(ingressesIn("a", 5))
		dns.settle(t)
		dns.setObjects(ingressesIn("a", 4))
		if got := dns.publishedFor(t, "h4.a.example.org"); got == maxWait {
			t.Error("the name is never deleted")
		}
	})
}

// Two external-dns instances with different owner IDs use one webhook. Each one's deletions are compared with its own records.
func TestDeletionLimitForEachOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, nil)
		// The webhook watches all objects, but each external-dns only reports its own, which are in dns.objects.
		synchronizeBoth := func(a, b []object) {
			dns.setObjects(slices.Concat(a, b))
			all := dns.objects
			dns.config.TXTOwnerID = "other"
			dns.objects = b
			dns.synchronize(t)
			dns.config.TXTOwnerID = "me"
			dns.objects = a
			dns.synchronize(t)
			dns.objects = all
		}

		a, b := ingressesIn("a", 100), ingressesIn("z", 5)
		for range 4 { // until all names are published
			synchronizeBoth(a, b)
		}
		for range 120 / sampletest.Stride() { // for two minutes, the first owner lacks 25 of its objects, and the other one lacks 1
			synchronizeBoth(a[25:], b[:4])
			time.Sleep(time.Duration(sampletest.Stride()) * time.Second)
		}
		if n := dns.count(t, "example.org"); n != 79 { // 75 of one owner, and 4 of the other
			t.Errorf("%d names exist, want 79", n)
		}
	})
}

// interruptible is a backend that can be unavailable.
type interruptible struct {
	backend.Backend
	down bool
}

func (s *interruptible) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	if s.down {
		return nil, errors.New("no answer")
	}
	return s.Backend.List(ctx, zone)
}

// In the view public, www has the ownership record of another owner. So www must not be published: it could never be changed or deleted.
// This also applies if, between Adjust and Apply, another name is written and the server of the second view fails.
func TestOtherOwnersAreRespectedWhileAServerIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := one()
		s.views = append(s.views, policy.View{Name: "second", Zones: []string{"example.org"}})
		dns := withDefaultDelays(t, func(first *setup) { first.views = s.views })
		second := &interruptible{Backend: dns.zones["second"]}
		dns.zones["second"] = second
		dns.configure(t, s)
		dns.putManually("_owner-a.www.example.org", "TXT", "heritage=external-dns,external-dns/owner=old,external-dns/resource=ingress/shop/www")
		dns.setObjects([]object{ingressFor("", "www.example.org")})
		calls := 0
		dns.beforeCall = func() {
			calls++
			if calls == 2 { // the first call is Adjust, and the second is Apply
				other := endpoint.NewEndpoint("x.example.org", "A", "10.0.0.1").WithSetIdentifier("public")
				if err := dns.webhook.Apply(t.Context(), &plan.Changes{Create: eps{other}}); err != nil {
					t.Fatal(err)
				}
				second.down = true
			}
		}
		dns.synchronize(t)
		set, err := dns.zones["public"].List(t.Context(), "example.org")
		if err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(set, func(r backend.RRset) bool { return r.Name == "www.example.org" }) {
			t.Error("the name is published")
		}
	})
}

// With --policy=upsert-only, the names of deleted objects remain in the zone, and external-dns never requests their deletion.
func TestNoWarningsWithUpsertOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, nil)
		dns.setObjects(ingressesIn("a", 60))
		dns.settle(t)
		dns.setObjects(ingressesIn("a", 5))
		txtRegistry, err := txt.New(&dns.config, dns)
		if err != nil {
			t.Fatal(err)
		}
		for range 40 { // longer than deleteAfter
			if err := readAndAdjust(t.Context(), txtRegistry, dns.sourceEndpoints()); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
		if problems := dns.rig.Problems(); len(problems) > 0 || strings.Contains(dns.rig.log.String(), "refused to delete") {
			t.Errorf("the problems are %v, and the log is:\n%s", problems, dns.rig.log)
		}
	})
}

// readAndAdjust runs a synchronization that changes nothing.
func readAndAdjust(ctx context.Context, r registry.Registry, found eps) error {
	_, err := r.Records(ctx)
	_, adjustErr := r.AdjustEndpoints(found)
	return errors.Join(err, adjustErr)
}

// inViews sets up two views: public drops the ingress class internal, and inside drops the class public.
func inViews(s *setup) {
	without := func(class string) []policy.Rule {
		return []policy.Rule{{Match: policy.Match{IngressClasses: []string{class}}, Action: policy.Drop}}
	}
	s.views = []policy.View{
		{Name: "public", Zones: []string{"example.org"}, Rules: without("internal")},
		{Name: "inside", Zones: []string{"example.org"}, Rules: without("public")},
	}
}

// The public and the internal Ingress of a host are each published in their own view. While the public one is replaced, external-dns still
// finds the host for the other view.
func TestDeletionIsDelayedInEachView(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, inViews)
		public := ingressFor("public", "www.example.org")
		inside := ingressFor("internal", "www.example.org")
		inside.claim.Name = "inside"
		inside.endpoints[0].Labels[endpoint.ResourceLabelKey] = inside.claim.Ref.String()
		dns.setObjects([]object{public, inside})
		dns.settle(t)
		if n := dns.count(t, "(public)"); n != 1 {
			t.Fatalf("the published records are\n%s", dns.published(t))
		}

		dns.setObjects([]object{inside})
		dns.synchronize(t)
		if dns.count(t, "(public)") != 1 {
			t.Error("the public name is gone at once")
		}
	})
}

// The name _owner-a.txt.example.org is ambiguous: it could describe the A record of txt.example.org or the TXT record of example.org.
// Likewise, the ownership record of a.example.org could describe the A record of example.org.
func TestManualRecordsAreKept(t *testing.T) {
	for name, c := range map[string]struct{ typ, value, host string }{
		"the TXT record of the zone": {"TXT", "v=spf1 -all", "txt.example.org"},
		"the address of the zone":    {"A", "10.9.9.9", "a.example.org"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dns := withDefaultDelays(t, nil)
				dns.putManually("example.org", c.typ, c.value)
				dns.setObjects(append(ingressesIn("b", 5), ingressFor("", c.host)))
				dns.synchronizeFor(t, 2*time.Minute, time.Second)
				dns.setObjects(ingressesIn("b", 5))
				dns.synchronizeFor(t, 2*time.Minute, time.Second)
				if !strings.Contains(lines(dns.rig.records(t)), "example.org "+c.typ+" 5m0s "+c.value) {
					t.Error("the record was deleted")
				}
			})
		})
	}
}

// withAddress returns the object with another address.
func (o object) withAddress(typ, address string) object {
	c := *o.claim
	c.Targets = []string{address}
	e := endpoint.NewEndpoint(c.Hosts[0], typ, address).WithLabel(endpoint.ResourceLabelKey, c.Ref.String())
	return object{claim: &c, endpoints: eps{e}}
}

// ownershipValue returns the value of an ownership record for an Ingress.
func ownershipValue(ingress string) string {
	return "heritage=external-dns,external-dns/owner=me,external-dns/resource=ingress/shop/" + ingress
}

// A cluster is removed while an Ingress has no address. Its names are rewritten to a target.
func TestDrainDeletesNamesOfObjectsWithoutAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hub := func(s *setup) {
			s.views[0].Rules = []policy.Rule{{Action: policy.Rewrite, Target: "hub"}}
			s.targets = tree.Targets{"hub": {Static: []string{"203.0.113.10"}}}
		}

		dns := withDefaultDelays(t, hub)
		www := ingressFor("", "www.example.org")
		dns.setObjects([]object{www})
		dns.settle(t)
		dns.setObjects([]object{www.withoutAddress()})
		s := one()
		hub(&s)
		s.change = emptyZones
		dns.webhook = view.Switch{}
		dns.configure(t, s)
		if changes := dns.synchronize(t); changes == nil && dns.isPublished(t, "www.example.org") {
			t.Errorf("external-dns finds nothing to do, but the record exists:\n%s", dns.published(t))
		}
		if got := dns.publishedFor(t, "www.example.org"); got > time.Minute {
			t.Errorf("the name is deleted after %v", got)
		}
	})
}

// The public Ingress loses its address, or is replaced by an object that is not accepted yet, while the internal one of the same host is
// unchanged. The public view keeps the address.
func TestAddressIsKeptInEachView(t *testing.T) {
	for name, change := range map[string]func(object) object{
		"it has no address now": object.withoutAddress,
		"another Ingress without an address takes its place": func(o object) object {
			return o.withoutAddress().withClaim(func(c *claim.Claim) { c.Name = "new" })
		},
		"an unaccepted Route replaces it": func(o object) object {
			return o.withClaim(func(c *claim.Claim) {
				c.Kind = "httproute"
				c.IngressClass = ""
				c.Unserved = c.Hosts
				c.Hosts, c.Targets = nil, nil
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dns := withDefaultDelays(t, inViews)
				public := ingressFor("public", "www.example.org")
				inside := ingressFor("internal", "www.example.org")
				inside.claim.Name = "inside"
				inside = inside.withAddress("A", "10.0.0.2")
				dns.setObjects([]object{public, inside})
				dns.settle(t)
				if n := dns.count(t, "(public)"); n != 1 {
					t.Fatalf("the published records are\n%s", dns.published(t))
				}
				dns.setObjects([]object{change(public), inside})
				dns.synchronizeFor(t, 10*time.Minute, 10*time.Second)
				if dns.count(t, "(public)") != 1 {
					t.Errorf("the public name is gone; log:\n%s", dns.rig.log)
				}
			})
		})
	}
}

// Load balancers lose their addresses one after the other, for longer than names keep them. The deletion limit also blocks the deletion of
// their names, as for Routes.
func TestNamesOfFailedLoadBalancersAreKept(t *testing.T) {
	for name, lose := range map[string]func(object) object{
		"Ingresses": object.withoutAddress,
		"Routes":    func(o object) object { return notAccepted([]object{o})[0] },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dns := withDefaultDelays(t, nil)
				all := ingressesIn("a", 100)
				if name == "Routes" {
					all = withKind("httproute", all)
				}
				dns.setObjects(all)
				dns.settle(t)
				for i := range all {
					all[i] = lose(all[i])
					if i%10 == 9 { // after every ten objects
						dns.setObjects(slices.Clone(all))
						dns.synchronizeFor(t, time.Minute, 10*time.Second)
					}
				}
				dns.synchronizeFor(t, 80*time.Minute, time.Minute)
				if n := dns.count(t, ".a.example.org"); n != 100 {
					t.Errorf("%d names are left of 100", n)
				}
			})
		})
	}
}

// A name with a long label exists, and its ownership record is shorter than a new one would be: it has the format before v0.12, or another
// prefix than configured. Its load balancer gets another address.
func TestExistingLongNameIsUpdated(t *testing.T) {
	host := strings.Repeat("x", 62) + ".example.org" // with "a-", the label would exceed 63 characters
	for name, c := range map[string]struct{ prefix, ownershipName string }{
		"an ownership record from before v0.12": {"", host},
		"a prefix that is not configured":       {"_owner-%{record_type}.", "_owner-a." + host},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dns := withDefaultDelaysAndFlags(t, ownership.Config{})
				dns.config.TXTPrefix = c.prefix
				www := ingressFor("", host)
				dns.putManually(host, "A", "10.0.0.1")
				dns.putManually(c.ownershipName, "TXT", ownershipValue(www.claim.Name))
				dns.setObjects([]object{www})
				dns.settle(t)
				dns.setObjects([]object{www.withAddress("A", "10.0.0.2")})
				dns.synchronizeFor(t, time.Minute, time.Second)
				if dns.count(t, "10.0.0.2") != 1 {
					t.Errorf("the published records are\n%s\nlog:\n%s", dns.published(t), dns.rig.log)
				}
			})
		})
	}
}

// The load balancer of a name with a long label gets an address of the other family, whose ownership record would be too long.
func TestLongNameIsKeptWithAnotherAddressFamily(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelaysAndFlags(t, ownership.Config{})
		dns.config.ManagedDNSRecordTypes = []string{"A", "AAAA", "CNAME"}
		host := strings.Repeat("x", 60) + ".example.org" // a label of 63 characters has room for "a-", but not for "aaaa-"
		www := ingressFor("", host)
		dns.setObjects([]object{www})
		dns.settle(t)
		if !dns.isPublished(t, host) {
			t.Fatal("the name is not published")
		}
		dns.setObjects([]object{www.withAddress("AAAA", "fd00::1")})
		dns.synchronizeFor(t, 2*time.Minute, time.Second)
		if !dns.isPublished(t, host) {
			t.Errorf("the record was deleted; log:\n%s", dns.rig.log)
		}
	})
}

// Ownership records with another prefix, or from before v0.12, remain in the zone. They describe hosts whose names begin with a record
// type, here txt.mail.example.org. They must not be mistaken for ownership records of the manual TXT record of mail.example.org.
func TestManualRecordsAreKeptWithOldOwnershipRecords(t *testing.T) {
	for name, c := range map[string]struct {
		ownershipName string
		flags         ownership.Config
	}{
		"of another prefix": {"_old-a.txt.mail.example.org", ownership.Config{TXTPrefix: "_owner-%{record_type}."}},
		"without a prefix":  {"a-txt.mail.example.org", ownership.Config{}},
		"from before v0.12": {"txt.mail.example.org", ownership.Config{}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dns := withDefaultDelaysAndFlags(t, c.flags)
				dns.putManually("mail.example.org", "TXT", "v=spf1 -all")
				dns.putManually(c.ownershipName, "TXT", ownershipValue("txt"))
				dns.setObjects(ingressesIn("b", 5))
				dns.synchronizeFor(t, 2*time.Minute, time.Second)
				if !strings.Contains(lines(dns.rig.records(t)), "mail.example.org TXT 5m0s v=spf1 -all") {
					t.Errorf("the record was deleted; log:\n%s", dns.rig.log)
				}
			})
		})
	}
}

// Only external-dns can read its encrypted ownership records. Its source is removed.
func TestMassDeletionIsBlockedWithEncryption(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, nil)
		dns.config.TXTEncryptEnabled = true
		dns.config.TXTEncryptAESKey = "01234567890123456789012345678901"
		dns.setObjects(ingressesIn("a", 60))
		dns.settle(t)
		dns.setObjects(nil)
		dns.synchronizeFor(t, 2*time.Minute, 10*time.Second)
		if n := dns.count(t, ".a.example.org"); n != 60 {
			t.Errorf("%d names are left of 60", n)
		}
	})
}

// Records of types that external-dns does not manage do not raise the deletion limit for the others.
func TestMassDeletionIsBlockedWithoutRegistry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, nil)
		dns.removeRegistry(t)
		for i := range 100 {
			dns.putManually(fmt.Sprintf("hand%d.example.org", i), "TXT", "v=spf1 -all")
		}
		dns.setObjects(ingressesIn("a", 60))
		dns.settle(t)
		dns.setObjects(nil)
		dns.synchronizeFor(t, 2*time.Minute, time.Second)
		if n := dns.count(t, ".a.example.org"); n != 60 {
			t.Errorf("%d names are left of 60", n)
		}
	})
}

// A name results from --fqdn-template, and the load balancer of its Service has no address for a while.
func TestNameFromTemplateIsKeptWithoutAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, nil)
		shop := withKind("service", []object{ingressFor("", "shop.example.org")})[0]
		shop.claim.Hosts = nil // only external-dns knows the name
		dns.setObjects(append(ingressesIn("a", 5), shop))
		dns.settle(t)
		if !dns.isPublished(t, "shop.example.org") {
			t.Fatal("the name is not published")
		}
		dns.setObjects(append(ingressesIn("a", 5), shop.withoutAddress()))
		dns.synchronizeFor(t, 10*time.Minute, time.Second)
		if !dns.isPublished(t, "shop.example.org") {
			t.Errorf("the record was deleted; log:\n%s", dns.rig.log)
		}
	})
}

// With names.knownClasses, an Ingress whose class does not exist is held, also while the classes cannot be read.
func TestUnknownClassIsHeldWhileClassesCannotBeRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		classes := []string{"nginx", "internal"}
		dns := withDefaultDelays(t, func(s *setup) {
			s.names.KnownClasses = true
			s.views[0].Rules = []policy.Rule{{Match: policy.Match{IngressClasses: []string{"internal"}}, Action: policy.Drop}}
			setDelays := s.change
			s.change = func(c *view.Config) {
				setDelays(c)
				c.IngressClasses = func() []string { return classes }
			}
		})
		dns.setObjects([]object{ingressFor("nginx", "www.example.org"), ingressFor("internl", "secret.example.org")})
		dns.settle(t)
		if dns.isPublished(t, "secret.example.org") || !dns.isPublished(t, "www.example.org") {
			t.Fatalf("the published records are\n%s", dns.published(t))
		}

		classes = nil // they cannot be read
		dns.synchronize(t)
		if dns.isPublished(t, "secret.example.org") {
			t.Error("the name is published")
		}
	})
}

// The webhook does not watch this kind of objects. While the public Ingress is replaced, external-dns finds the host only for the
// other view.
func TestDeletionIsDelayedInEachViewWithoutClaims(t *testing.T) {
	for name, reason := range map[string]string{"the kind cannot be read": "forbidden", "the kind is left out": claim.NotWanted} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				without := func(namespace string) []policy.Rule {
					return []policy.Rule{{Match: policy.Match{Namespaces: []string{namespace}}, Action: policy.Drop}}
				}
				dns := withDefaultDelays(t, func(s *setup) {
					s.views = []policy.View{
						{Name: "public", Zones: []string{"example.org"}, Rules: without("internal")},
						{Name: "inside", Zones: []string{"example.org"}, Rules: without("public")},
					}
				})
				dns.index.Watch("ingress", kindIsUnread, reason)
				public := (&instance{namespace: "public"}).ingress("www", "www.example.org", "10.0.0.1")
				inside := (&instance{namespace: "internal"}).ingress("www", "www.example.org", "10.0.0.1")
				dns.objects = []object{public} // unlike setObjects, this shows the object only to external-dns
				dns.settle(t)
				dns.objects = []object{inside}
				dns.synchronize(t)
				if dns.count(t, "(public)") != 1 {
					t.Errorf("the public name is gone at once; log:\n%s", dns.rig.log)
				}
			})
		})
	}
}

// A CNAME cannot exist beside a TXT record. Another object requests a TXT record at the name of an Ingress.
func TestAliasIsKeptBesideARequestedTXT(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, nil)
		dns.config.ManagedDNSRecordTypes = []string{"A", "AAAA", "CNAME", "TXT"}
		www := ingressFor("", "www.example.org").withAddress("CNAME", "lb.example.net")
		spf := object{claim: &claim.Claim{
			Ref: claim.Ref{Kind: "crd", Namespace: "mail", Name: "spf"}, Hosts: []string{"www.example.org"}, Beside: []string{"www.example.org"},
			Others: map[string][]string{"www.example.org": {"TXT v=spf1 -all"}},
		}}
		spf.endpoints = eps{record("TXT", "www.example.org", "v=spf1 -all").WithLabel(endpoint.ResourceLabelKey, "crd/mail/spf")}
		dns.setObjects([]object{www})
		dns.settle(t)
		dns.setObjects([]object{www, spf})
		dns.synchronizeFor(t, time.Minute, time.Second)
		if !dns.isPublished(t, "www.example.org") {
			t.Errorf("the record was deleted; log:\n%s", dns.rig.log)
		}
	})
}

// With --registry=crd, names are deleted after the same delay, and the deletion limit applies.
func TestDeletionsWithCRDRegistry(t *testing.T) {
	for _, deleted := range []int{1, 60} {
		synctest.Test(t, func(t *testing.T) {
			in, _ := newCRD(t)
			in.restartWebhook(t, nil)
			all := ingressesIn("a", 100)
			in.setObjects(all)
			in.settle(t)
			in.setObjects(all[deleted:])
			in.synchronizeFor(t, 20*time.Second, time.Second)
			if got := in.count(t, ".a.example.org"); got != 100 {
				t.Errorf("%d names are left of 100 after 20 seconds", got)
			}
			in.synchronizeFor(t, 2*time.Minute, time.Second)
			want := 99
			if deleted > 50 { // more than half, so the deletions are blocked
				want = 100
			}
			if got := in.count(t, ".a.example.org"); got != want {
				t.Errorf("%d names are left of 100, want %d", got, want)
			}
		})
	}
}

// The webhook restarts between two calls of a synchronization that deletes one name or most. The delay and the deletion limit still apply.
func TestRestartBetweenAdjustAndApply(t *testing.T) {
	for _, deleted := range []int{1, 60} {
		for _, restartsBeforeCalls := range [][]int{{1, 3, 5, 7}, {2, 4, 6}} { // calls of Adjust and Apply, counted from 1
			synctest.Test(t, func(t *testing.T) {
				dns := withDefaultDelays(t, nil)
				all := ingressesIn("a", 100)
				dns.setObjects(all)
				dns.settle(t)
				dns.setObjects(all[deleted:])
				calls := 0
				dns.beforeCall = func() {
					calls++
					if slices.Contains(restartsBeforeCalls, calls) {
						dns.restartWebhook(t, nil)
					}
				}
				dns.synchronizeFor(t, 25*time.Second, 5*time.Second) // shorter than deleteAfter
				if got := dns.count(t, ".a.example.org"); got != 100 {
					t.Errorf("%d names are left of 100 at first", got)
				}

				dns.synchronizeFor(t, 5*time.Minute, 10*time.Second)
				want := 100
				if deleted == 1 { // the deletion of 60 is blocked
					want = 99
				}
				if got := dns.count(t, ".a.example.org"); got != want {
					t.Errorf("%d names are left of 100, of which %d are not wanted", got, deleted)
				}
			})
		}
	}
}

// The ownership record of a zone's own name is in the zone above, if the prefix of external-dns does not end with a dot.
func TestTheNameOfAZoneIsKeptLikeOtherNames(t *testing.T) {
	for _, host := range []string{"www.sub.example.org", "sub.example.org"} {
		t.Run(host, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dns := withDefaultDelaysAndFlags(t, ownership.Config{TXTPrefix: "txt-"})
				s := one()
				s.views[0].Zones = []string{"example.org", "sub.example.org"}
				s.change = func(c *view.Config) { c.DeleteAfter = deleteAfter }
				dns.configure(t, s)
				dns.setObjects([]object{ingressFor("", host), ingressFor("", "other.example.org")})
				dns.settle(t)
				dns.setObjects([]object{ingressFor("", "other.example.org")})
				for begun := time.Now(); time.Since(begun) < deleteAfter; time.Sleep(time.Second) {
					if changes := dns.synchronize(t); changes != nil {
						t.Fatalf("external-dns plans after %s:\n%s", time.Since(begun), describe(changes))
					}
				}
				dns.synchronize(t)
				if n := dns.count(t, host); n != 0 {
					t.Errorf("the name is not deleted:\n%s", dns.published(t))
				}
			})
		})
	}
}
