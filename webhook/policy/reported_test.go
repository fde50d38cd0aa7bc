package policy_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

func indexOf(claims ...*claim.Claim) *claim.Index {
	index := claim.NewIndex()
	const isComplete = true
	index.Watch("ingress", isComplete, "")
	for _, c := range claims {
		index.Put(c)
	}
	return index
}

// An address that no object has is published, because flags such as --default-targets cause it. That does not apply while it is known to
// be the former address of an object, or while the webhook may lack changes.
func TestAnAddressThatNoObjectHas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		index := indexOf(ingress("a/www", "nginx", shop, "10.0.0.1"))
		const existing = "198.51.100.9" // the address in the zone, which is kept while the name is held
		published := records(ep(shop + " A " + existing))
		// interrupted is the error of the webhook's watch, reported is the address from external-dns, and want is the one to publish.
		expect := func(when, interrupted, reported, want string) {
			t.Helper()
			facts := policy.Facts{Claims: index.Snapshot(), Published: published, Interrupted: interrupted}
			r := adjust(t, oneView(), facts, ep(shop+" A "+reported, from("ingress/a/www")))
			if got := r.Endpoints[0].Targets.String(); got != want {
				t.Errorf("%s: %s is published, want %s", when, got, want)
			}
		}
		const uninterrupted = ""
		expect("no object ever had it", uninterrupted, "10.0.0.7", "10.0.0.7")
		expect("a watch is interrupted", "connection refused", "10.0.0.7", existing)
		expect("a watch is interrupted, and both agree", "connection refused", "10.0.0.1", "10.0.0.1")
		index.Put(ingress("a/www", "nginx", shop, "10.0.0.2"))
		expect("the object has just had it", uninterrupted, "10.0.0.1", existing)
		expect("external-dns has caught up", uninterrupted, "10.0.0.2", "10.0.0.2")
		time.Sleep(11 * time.Minute) // the index remembers former addresses for 10 minutes
		expect("the object had it long ago", uninterrupted, "10.0.0.1", "10.0.0.1")
	})
}

// A route and a younger Ingress request one name, and external-dns reports only the Ingress. The route's address is not published, whether
// or not the webhook is configured with the sources of external-dns.
func TestAnUnreportedOlderObjectGivesNoAddress(t *testing.T) {
	route := createdAt(1, object("httproute/a/git", shop, func(c *claim.Claim) { c.Targets = []string{"10.0.0.1"} }))
	public := createdAt(2, ingress("a/git", "nginx", shop, "198.51.100.1"))
	reported := ep(shop+" A 198.51.100.1", from("ingress/a/git"))
	for _, sources := range [][]string{nil, {"ingress"}} {
		c := oneView()
		c.Filters.Sources = sources
		same(t, adjust(t, c, policy.Facts{Claims: objects(route, public)}, reported).Endpoints, eps(reported))
	}
}

// If the configuration has a filter that external-dns lacks, a dropped object must still be recognized by its address.
func TestAnObjectCountsIfExternalDNSReportsItDespiteTheFilters(t *testing.T) {
	c := withoutInternal()
	c.Filters.IngressClasses = []string{"nginx"}
	internal := ingress("a/int", "nginx-internal", shop, "10.0.0.1")
	public := ingress("a/pub", "nginx", shop, "198.51.100.1")
	facts := policy.Facts{Claims: objects(internal, public)}
	r := adjust(t, c, facts, ep(shop+" A 10.0.0.1 198.51.100.1", from("ingress/a/pub")))
	same(t, r.Endpoints, eps(ep(shop+" A 198.51.100.1", from("ingress/a/pub"))))
}

// With --force-default-targets, external-dns reports the equal endpoints of both objects once, here for the Service. Although a rule
// drops the Service, the name is published for the Ingress.
func TestReplacedTargetsApplyToObjectsOfAllKinds(t *testing.T) {
	dropServices := policy.Rule{Match: policy.Match{Kinds: []string{"service"}}, Action: policy.Drop}
	rewriteToHub := including() // to 203.0.113.10
	c := oneView(dropServices, rewriteToHub)
	service := object("service/a/www", shop, func(c *claim.Claim) { c.Targets = []string{"10.0.0.2"} })
	facts := policy.Facts{Claims: objects(service, ingress("a/www", "nginx", shop, "10.0.0.1"))}
	r := adjust(t, c, facts, ep(shop+" A 198.51.100.7", from("service/a/www"))) // the default target
	same(t, r.Endpoints, eps(ep(shop+" A 203.0.113.10", from("ingress/a/www"))))
}

// If external-dns reports an object's former host or address, it is usually behind, and the name is held. That does not apply if the
// current object can result in the same endpoint.
func TestNoHoldIfTheCurrentObjectExplainsWhatIsReported(t *testing.T) {
	service := func(host string, targets ...string) *claim.Claim {
		return object("service/a/www", host, func(c *claim.Claim) { c.Targets = targets })
	}
	for name, c := range map[string]struct {
		now      *claim.Claim
		reported string
	}{
		"a template gives it the name, and it has a new address":   {service("other.example.org", "10.0.0.2"), "10.0.0.2"},
		"it is a NodePort Service now, and a node has the address": {service(shop), "10.0.0.1"},
	} {
		index := indexOf(service(shop, "10.0.0.1"))
		index.Put(c.now)
		facts := policy.Facts{Claims: index.Snapshot(), Published: records()}
		d := adjust(t, oneView(), facts, ep(shop+" A "+c.reported, from("service/a/www"))).Decisions[0]
		if d.Action != policy.Keep {
			t.Errorf("%s: the decision is %v, want keep", name, d)
		}
	}
}

// An Ingress gets a class that a rule drops and that the filters exclude, but external-dns still reports it. Whether external-dns is behind
// or lacks the filter, the view must not have the name.
func TestAnObjectThatIsDroppedAndFilteredAtOnceIsNotHeld(t *testing.T) {
	c := withoutInternal()
	internal := ingress("a/www", "nginx-internal", shop, "10.0.0.1")
	c.Filters.IngressClasses = []string{"nginx"}
	index := indexOf(internal)
	index.Deselect(internal.Ref) // the filters have just begun to exclude it
	facts := policy.Facts{Claims: index.Snapshot(), Published: records(ep(shop + " A 10.0.0.1"))}
	same(t, adjust(t, c, facts, ep(shop+" A 10.0.0.1", from("ingress/a/www"))).Endpoints, nil)
}
