package view_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/policy/tree/treetest"
	"github.com/spokedns/spokedns/webhook/view"
)

// withReaddressing starts an instance whose webhook publishes new addresses of objects at once.
func withReaddressing(t *testing.T, rules ...policy.Rule) *instance {
	s := one()
	s.views[0].Rules = rules
	return withReaddressingSetup(t, s)
}

func withReaddressingSetup(t *testing.T, s setup) *instance {
	dns := newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "default", ManagedDNSRecordTypes: []string{"A", "AAAA", "CNAME"}})
	dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "default"})
	in := &instance{dns, "shop"}
	s.change = in.enableReaddressing
	in.configure(t, s)
	return in
}

// enableReaddressing sets the two sources without which FollowObjects does nothing. Only objects change their addresses, targets never do.
func (in *instance) enableReaddressing(c *view.Config) {
	c.Changes = in.index.Changes
	c.Failover = true
}

// readdress lets the webhook publish new addresses without external-dns, and returns the number of changes.
func (in *instance) readdress(t *testing.T) int {
	t.Helper()
	n, err := in.webhook.FollowObjects(t.Context())
	if err != nil {
		t.Error(err)
	}
	return n.Records
}

// An Ingress has the address 203.0.113.1, and changes. Only a plain change of the address is published without external-dns.
func TestNewAddressesOfObjects(t *testing.T) {
	hidden := policy.Rule{Match: policy.Match{TargetCIDRs: []string{"203.0.113.128/25"}}, Action: policy.Drop}
	for _, tt := range []struct {
		name  string
		after func(in *instance) []object
		want  string // the answer before the next synchronization
	}{
		{
			name:  "a new public address",
			after: func(in *instance) []object { return []object{in.ingress("www", "www.example.org", "203.0.113.2")} },
			want:  "203.0.113.2",
		},
		{
			name:  "an address that a rule drops",
			after: func(in *instance) []object { return []object{in.ingress("www", "www.example.org", "203.0.113.200")} },
			want:  "203.0.113.1",
		},
		{
			name:  "a private address",
			after: func(in *instance) []object { return []object{in.ingress("www", "www.example.org", "10.0.0.2")} },
			want:  "203.0.113.1",
		},
		{
			name:  "VPN address",
			after: func(in *instance) []object { return []object{in.ingress("www", "www.example.org", "100.64.0.2")} },
			want:  "203.0.113.1",
		},
		{
			name:  "no address",
			after: func(in *instance) []object { return []object{in.ingress("www", "www.example.org", "")} },
			want:  "203.0.113.1",
		},
		{
			name: "a new annotation, whose prefix external-dns may not read",
			after: func(in *instance) []object {
				o := in.ingress("www", "www.example.org", "203.0.113.2")
				o.claim.Annotations = map[string]string{"external-dns.kubernetes.io/target": "203.0.113.2"}
				return []object{o}
			},
			want: "203.0.113.1",
		},
		{
			name: "two objects request the name",
			after: func(in *instance) []object {
				return []object{in.ingress("www", "www.example.org", "203.0.113.2"), in.ingress("www-b", "www.example.org", "203.0.113.3")}
			},
			want: "203.0.113.1",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				in := withReaddressing(t, hidden)
				in.setObjects([]object{in.ingress("www", "www.example.org", "203.0.113.1")})
				in.readdress(t)
				in.synchronize(t)
				after := tt.after(in)
				in.updateObjects(after)
				in.readdress(t)
				if got := in.answers(t, "www.example.org"); got != tt.want {
					t.Errorf("the answer is %q, want %q", got, tt.want)
				}
				if changes := in.synchronize(t); tt.name == "a new public address" && changes != nil {
					t.Errorf("external-dns still plans\n%s", describe(changes))
				}
			})
		})
	}
}

// The class of an object selects its external-dns. After the class has changed, this webhook must not publish the new address.
func TestNewAddressesOfAnotherClass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := withReaddressing(t)
		ingressWith := func(class, address string) object {
			o := in.ingress("www", "www.example.org", address)
			o.claim.IngressClass = class
			return o
		}
		in.setObjects([]object{ingressWith("public", "203.0.113.1")})
		in.readdress(t)
		in.synchronize(t)
		for _, address := range []string{"203.0.113.1", "203.0.113.2"} { // at first, the status still has the old address
			reclassified := ingressWith("partners", address)
			reclassified.endpoints = nil // this external-dns no longer requests the name
			in.updateObjects([]object{reclassified})
			in.readdress(t)
		}
		if got := in.answers(t, "www.example.org"); got != "203.0.113.1" {
			t.Errorf("the answer is %q, want the address that external-dns requested", got)
		}
	})
}

// After a start or a reload, one synchronization is enough for new addresses to be published at once.
func TestTheFirstNewAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := withReaddressing(t)
		in.setObjects([]object{in.ingress("www", "www.example.org", "203.0.113.1")})
		in.synchronize(t)
		in.updateObjects([]object{in.ingress("www", "www.example.org", "203.0.113.2")})
		in.readdress(t)
		if got := in.answers(t, "www.example.org"); got != "203.0.113.2" {
			t.Errorf("the answer is %q, want 203.0.113.2", got)
		}
	})
}

// Two controllers that keep overwriting the status of an Ingress do not cause constant writes to DNS.
func TestAFlappingAddressIsRateLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := withReaddressing(t)
		in.setObjects([]object{in.ingress("www", "www.example.org", "203.0.113.1")})
		in.synchronize(t)
		writes := 0
		addresses := []string{"203.0.113.2", "203.0.113.1"}
		const burst, minutes = 3, 10
		for i := range minutes * 60 {
			in.updateObjects([]object{in.ingress("www", "www.example.org", addresses[i%2])})
			writes += in.readdress(t)
			time.Sleep(time.Second)
		}
		if writes < burst || writes > burst+minutes {
			t.Errorf("%d writes in ten minutes, want 3 at once and one a minute at most", writes)
		}
	})
}

func TestAPostponedAddressIsPublishedWithoutExternalDNS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := withReaddressing(t)
		for i := range 6 {
			in.updateObjects([]object{in.ingress("www", "www.example.org", fmt.Sprint("203.0.113.", i))})
			if in.readdress(t); i == 0 {
				in.synchronize(t)
			}
		}
		for _, want := range []string{"203.0.113.3", "203.0.113.5"} {
			if in.readdress(t); in.answers(t, "www.example.org") != want {
				t.Errorf("the answer is %q, want %s", in.answers(t, "www.example.org"), want)
			}
			time.Sleep(time.Minute)
		}
	})
}

func TestANewAddressOfATargetBuildsOnThatOfAnObject(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var last *tree.Tree
		prefix := "2001:db8:1::1"
		s := one()
		s.views[0].Rules = []policy.Rule{{Action: policy.Rewrite, Target: "hosts"}}
		s.targets = tree.Targets{"hosts": {HostPart: &tree.HostPart{Prefix: "site"}}, "site": {WANIP: &tree.WANIP{}}}
		in := withReaddressingSetup(t, s)
		s.change = func(c *view.Config) {
			in.enableReaddressing(c)
			c.Targets = func() *tree.Tree {
				last = treetest.Reading(s.targets, tree.Reading{Value: tree.ValueOf([]string{prefix})}, last)
				return last
			}
		}
		in.configure(t, s)
		www := in.ingress("www", "www.example.org", "fd00::80")
		www.endpoints[0].RecordType = "AAAA"
		in.setObjects([]object{www})
		in.synchronize(t)
		in.updateObjects([]object{in.ingress("www", "www.example.org", "fd00::81")})
		in.readdress(t)
		prefix = "2001:db8:2::1"
		in.rig.failOver(t)
		check(t, "published records", in.rig.addresses(t), "www.example.org AAAA 2001:db8:2::81")
	})
}

// updateObjects updates the objects in place, like a watch event.
func (in *instance) updateObjects(objects []object) {
	for _, o := range in.objects {
		if !slices.ContainsFunc(objects, func(n object) bool { return n.claim.Ref == o.claim.Ref }) {
			in.index.Delete(o.claim.Ref)
		}
	}
	for _, o := range objects {
		in.index.Put(o.claim)
	}
	in.objects = objects
}

// For any changes of addresses, the webhook writes only records that external-dns would request: the next synchronization keeps them.
func TestReaddressAgreesWithExternalDNS(t *testing.T) {
	addresses := []string{"203.0.113.1", "203.0.113.2", "203.0.113.200", "10.0.0.1", "10.0.0.2"}
	rapid.Check(t, func(rt *rapid.T) {
		type step struct {
			addressIndexes [3]int // for the hosts a, b and c
			synchronizes   bool
		}
		steps := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) (s step) {
			for i := range s.addressIndexes {
				s.addressIndexes[i] = rapid.IntRange(0, len(addresses)-1).Draw(t, "address")
			}
			s.synchronizes = rapid.Bool().Draw(t, "synchronizes")
			return s
		}), 1, 10).Draw(rt, "steps")
		synctest.Test(t, func(t *testing.T) {
			in := withReaddressing(t,
				policy.Rule{Match: policy.Match{TargetCIDRs: []string{"203.0.113.128/25"}}, Action: policy.Drop},
				policy.Rule{Match: policy.Match{TargetCIDRs: []string{"10.0.0.2"}}, Action: policy.Keep, Share: &policy.Share{Mode: policy.ShareAll}})
			for _, s := range steps {
				var objects []object
				requested := map[string]string{} // the address of each host
				for i, a := range s.addressIndexes {
					name := string(rune('a' + i))
					objects = append(objects, in.ingress(name, name+".example.org", addresses[a]))
					requested[name+".example.org"] = addresses[a]
				}
				in.updateObjects(objects)
				in.readdress(t)
				written := in.existingHosts(t)
				if !s.synchronizes {
					continue
				}
				in.synchronize(t)
				for host, address := range in.existingHosts(t) {
					// Only an address that the webhook has written is checked. The others were left to external-dns.
					wasUpToDate := written[host] == requested[host]
					if wasUpToDate && address != written[host] {
						t.Fatalf("%s was given %s, and external-dns makes it %s: %v", host, written[host], address, steps)
					}
				}
			}
		})
	})
}

// A new address changes nothing if its name is in no zone of any view.
func TestANewAddressOutsideOfAllZones(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := one()
		s.views = append(s.views, policy.View{Name: "internal", Zones: []string{"example.org"}})
		in := withReaddressingSetup(t, s)
		in.setObjects([]object{in.ingress("www", "www.elsewhere.net", "203.0.113.1")})
		in.readdress(t)
		in.synchronize(t)
		in.updateObjects([]object{in.ingress("www", "www.elsewhere.net", "203.0.113.2")})
		if n := in.readdress(t); n != 0 {
			t.Errorf("%d records are changed", n)
		}
	})
}
