package policy_test

import (
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/policy/tree/treetest"
)

// viewWith returns a configuration whose view has these addresses.
func viewWith(addresses string, rules ...policy.Rule) policy.Config {
	c := oneView(rules...)
	c.Views[0].Addresses = strings.Fields(addresses)
	return c
}

func TestWhichAddressesArePrivate(t *testing.T) {
	public := compiled(t, viewWith("public"))
	for address, wantRemoved := range map[string]bool{
		"10.0.0.0": true, "172.16.0.0": true, "172.31.255.255": true, "192.168.1.1": true, "100.64.0.0": true, "100.127.255.255": true,
		"127.0.0.1": true, "169.254.1.1": true, "0.0.0.0": true, "fc00::1": true, "fd12::1": true, "fe80::1": true, "::1": true,
		"::ffff:10.0.0.1": true,
		"172.32.0.0":      false, "100.128.0.0": false, "192.0.2.1": false, "198.51.100.1": false, "203.0.113.1": false, "2001:db8::1": false,
	} {
		got := public.Allowed("public", false, "AAAA", []string{address})
		isRemoved := len(got) == 0
		if isRemoved != wantRemoved {
			t.Errorf("a public view allows %v of %s", got, address)
		}
	}
}

func TestInvalidAddressesAreRejected(t *testing.T) {
	for value, want := range map[string]string{
		"pubilc": "must be public, private, or", "": "must be public, private, or", "10.0.0.0/8,fd00::/8": "one address range",
		"10.0.0.1/8": "must be 10.0.0.0/8", "::ffff:10.0.0.0/104": "must be an address range",
	} {
		c := oneView()
		c.Views[0].Addresses = policy.Addresses{"public", value}
		found := mistakes(c.Validate())
		namesTheField := len(found) == 1 && found[0].Field == "views[0].addresses[1]"
		if !namesTheField || !strings.Contains(found[0].Want, want) {
			t.Errorf("%q: %v, want %q", value, found, want)
		}
	}
	c := oneView()
	c.Views[0].Addresses = policy.Addresses{}
	if c.Validate() == nil {
		t.Error("an empty list was accepted, and would allow all addresses")
	}
}

func TestATargetOutsideTheAddressesCausesAWarning(t *testing.T) {
	config := viewWith("private", policy.Rule{Action: policy.Rewrite, Target: "hub"})
	found := mistakes(errors.Join(config.Doubts()...))
	if len(found) != 1 || found[0].Field != "views[0].rules[0].target" {
		t.Errorf("the warnings are %v", found)
	}
}

func TestAHeldNameLosesAddressesThatAreNotAllowed(t *testing.T) {
	facts := policy.Facts{Claims: objects(), Published: records(ep("www.example.org A 10.0.0.1 198.51.100.1"))}
	r := adjust(t, viewWith("public"), facts, ep("www.example.org A 10.0.0.2", from("ingress/a/www")))
	same(t, r.Endpoints, wants("A 198.51.100.1"))
	if r.Decisions[0].Action != policy.Hold {
		t.Errorf("the decision is %v", r.Decisions[0])
	}
}

// An object whose addresses the view does not allow must not take the name from another one, by its age or by prefer.
func TestAnObjectWithoutAllowedAddressesDisplacesNone(t *testing.T) {
	old := ingress("a/www", "nginx", wwwHost, "198.51.100.1")
	route := object("httproute/a/www", wwwHost, func(c *claim.Claim) { c.Targets = []string{"10.0.0.1"} })
	old.Created = time.Unix(2, 0)
	route.Created = time.Unix(1, 0)
	for _, prefer := range [][]string{nil, {"httproute"}} {
		c := viewWith("public")
		c.Views[0].Prefer = prefer
		r := adjust(t, c, policy.Facts{Claims: objects(old, route)},
			ep("www.example.org A 198.51.100.1", from("ingress/a/www")), ep("www.example.org A 10.0.0.1", from("httproute/a/www")))
		same(t, r.Endpoints, wants("A 198.51.100.1"))
	}
}

func TestTheLastAllowedAddressIsKeptIfItsCheckFails(t *testing.T) {
	c := viewWith("public", policy.Rule{Action: policy.Rewrite, Target: "hub"})
	check := &tree.Check{TCP: 1, Every: time.Second, Failures: 1}
	c.Targets["hub"] = tree.Target{Static: []string{"10.0.0.9", "203.0.113.10"}, Check: check}
	states := map[string]health.State{"10.0.0.9": health.Up, "203.0.113.10": health.Down}
	facts := policy.Facts{Published: records(), Targets: treetest.Checked(c.Targets, states)}
	same(t, adjust(t, c, facts, ep("www.example.org A 10.0.0.1", from("ingress/a/www"))).Endpoints, wants("A 203.0.113.10"))
}

func TestPublicAndPrivateViewsDivideAllAddresses(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		in := ep("www.example.org A")
		for range rapid.IntRange(1, 4).Draw(rt, "count") {
			// Most of these bytes begin a private range.
			first := rapid.SampledFrom([]byte{10, 100, 127, 169, 172, 192, 203}).Draw(rt, "first")
			second := rapid.Byte().Draw(rt, "second")
			in.Targets = append(in.Targets, netip.AddrFrom4([4]byte{first, second, 0, 1}).String())
		}

		var got []string
		for _, addresses := range []string{"public", "private"} {
			r := adjust(t, viewWith(addresses), policy.Facts{}, in)
			isDropped := r.Decisions[0].Action == policy.Drop
			wantDropped := len(r.Endpoints) == 0
			if isDropped != wantDropped {
				rt.Errorf("%v publishes %v", r.Decisions[0], r.Endpoints)
			}
			for _, e := range r.Endpoints {
				got = append(got, e.Targets...)
			}
		}

		slices.Sort(got)
		want := slices.Compact(slices.Sorted(slices.Values(in.Targets)))
		if !slices.Equal(got, want) {
			rt.Errorf("the views have %v of %v", got, in.Targets)
		}
	})
}

// With any value of an annotation, a view with one range has no address outside it.
func FuzzAddresses(f *testing.F) {
	f.Add("10.0.0.0/8", "::ffff:11.0.0.1")
	f.Add("2001:db8::/32", "2001:db8::1, 10.0.0.1")
	f.Fuzz(func(t *testing.T, allowed, target string) {
		prefix, err := netip.ParsePrefix(allowed)
		if err != nil || viewWith(allowed).Validate() != nil {
			return
		}
		facts := policy.Facts{Claims: objects(www(newer+"webhook-target", target)), Published: records(ep("www.example.org A 203.0.113.10"))}
		r := adjust(t, viewWith(allowed), facts, ep("www.example.org A 10.0.0.1", from("ingress/a/www")))
		for _, e := range r.Endpoints {
			for _, value := range e.Targets {
				if addr, err := netip.ParseAddr(value); err == nil && !prefix.Contains(addr) {
					t.Errorf("%s is outside %s", addr, prefix)
				}
			}
		}
	})
}

func TestAnAddressThatIsNotAllowedDoesNotDisplaceTheCNAMEOfAnotherKind(t *testing.T) {
	route := object("httproute/a/www", wwwHost, func(c *claim.Claim) { c.Targets = []string{"10.0.0.1"} })
	r := adjust(t, viewWith("public"), policy.Facts{Claims: objects(ingress("a/www", "nginx", wwwHost, "lb.example.net"), route)},
		ep("www.example.org CNAME lb.example.net", from("ingress/a/www")), ep("www.example.org A 10.0.0.1", from("httproute/a/www")))
	same(t, r.Endpoints, wants("CNAME lb.example.net"))
}

func TestAnExcludedAddressOnlyDisplacesTheCNAMEOfItsOwnObject(t *testing.T) {
	ingressAt := func(name string, targets ...string) *claim.Claim {
		return ingress("a/"+name, "", "www.example.org", targets...)
	}
	address := ep("www.example.org A 10.0.0.1", from("ingress/a/one"))
	facts := policy.Facts{Claims: objects(ingressAt("one", "10.0.0.1"), ingressAt("www", "lb.example.net")), Published: records()}
	r := adjust(t, viewWith("public"), facts, address, ep("www.example.org CNAME lb.example.net", from("ingress/a/www")))
	same(t, r.Endpoints, wants("CNAME lb.example.net"))

	facts.Claims = objects(ingressAt("one", "10.0.0.1", "lb.example.net"))
	r = adjust(t, viewWith("public"), facts, address, ep("www.example.org CNAME lb.example.net", from("ingress/a/one")))
	same(t, r.Endpoints, wants())
}
