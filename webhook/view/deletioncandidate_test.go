package view_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

const (
	deleteAfter    = 30 * time.Second
	keepAddresses  = time.Hour
	keepUnreported = 5 * time.Minute // for names whose objects external-dns does not report
)

// withDefaultDelays starts an external-dns that synchronizes every second, and a webhook with the default delays.
func withDefaultDelays(t *testing.T, change func(*setup)) *externalDNS {
	s := one()
	s.change = func(c *view.Config) {
		c.DeleteAfter, c.KeepAddresses = deleteAfter, keepAddresses
	}
	if change != nil {
		change(&s)
	}
	dns := newExternalDNS(t, one(), externaldns.Config{
		TXTOwnerID:            "me",
		ManagedDNSRecordTypes: []string{"A", "TXT"},
		TXTPrefix:             "_owner-%{record_type}.",
	})
	dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me", TXTPrefix: "_owner-%{record_type}."})
	dns.configure(t, s)
	return dns
}

// isPublished reports whether a host has an address.
func (dns *externalDNS) isPublished(t *testing.T, host string) bool {
	t.Helper()
	return strings.Contains("\n"+dns.published(t), "\n"+host+" ")
}

// maxWait is how long publishedFor waits at most.
const maxWait = 2 * time.Hour

// publishedFor synchronizes until a host has no address any more, and returns how long that took.
func (dns *externalDNS) publishedFor(t *testing.T, host string) time.Duration {
	t.Helper()
	stride := sampletest.Stride()
	step := time.Duration(stride) * time.Second
	for begun := time.Now(); time.Since(begun) < maxWait; time.Sleep(step) {
		dns.synchronize(t)
		if !dns.isPublished(t, host) {
			return time.Since(begun)
		}
		if time.Since(begun) > 10*time.Minute {
			step = time.Duration(stride) * time.Minute // long waits need less precision
		}
	}
	return maxWait
}

// ingressesIn returns n Ingresses of a namespace, with a host each.
func ingressesIn(namespace string, n int) (all []object) {
	for i := range n {
		in := instance{namespace: namespace}
		all = append(all, in.ingress(fmt.Sprint("i", i), fmt.Sprintf("h%d.%s.example.org", i, namespace), "10.0.0.1"))
	}
	return all
}

// filteredOut returns the object without endpoints, as if external-dns had no source for it, or filtered it out.
func (o object) filteredOut() object { return object{claim: o.claim} }

// withClaim returns the object with a changed claim, and without endpoints.
func (o object) withClaim(change func(*claim.Claim)) object {
	c := *o.claim
	change(&c)
	return object{claim: &c}
}

// When external-dns no longer requests a name, the time until its deletion depends on what the webhook knows about its object.
func TestHowLongUnrequestedNamesAreKept(t *testing.T) {
	route := func(o object) object {
		o = o.withClaim(func(c *claim.Claim) { c.Kind = "httproute" })
		o.endpoints = eps{endpoint.NewEndpoint("www.example.org", "A", "10.0.0.1").WithLabel(endpoint.ResourceLabelKey, o.claim.Ref.String())}
		return o
	}
	// unserved returns a change after which the object requests these hosts, but no Gateway accepts it.
	unserved := func(hosts ...string) func(object) []object {
		return func(o object) []object {
			return []object{o.withClaim(func(c *claim.Claim) {
				c.Hosts = nil
				c.Targets = nil
				c.Unserved = hosts
			})}
		}
	}

	for name, c := range map[string]struct {
		initial func(object) object // returns the object that first requests the name; nil means an Ingress
		change  func(object) []object
		watch   func(*claim.Index) // changes which kinds the webhook can read
		want    time.Duration      // how long the name stays after the change; maxWait means for ever
		why     string             // a part of its explanation meanwhile
	}{
		"its object is deleted": {
			change: func(object) []object { return nil },
			want:   deleteAfter,
			why:    "neither external-dns nor a known object requests it. If that does not change, it is deleted at",
		},
		"it names another host": {
			change: func(o object) []object {
				return []object{o.withClaim(func(c *claim.Claim) { c.Hosts = []string{"x.example.org"} })}
			},
			want: deleteAfter,
			why:  "nor a known object requests it",
		},
		"its host is removed": {
			change: func(o object) []object { return []object{o.withClaim(func(c *claim.Claim) { c.Hosts = nil })} },
			want:   deleteAfter,
			why:    "nor a known object requests it",
		},
		"its kind is not served": {
			change: func(object) []object { return nil },
			watch:  func(x *claim.Index) { x.Watch("ingress", kindIsUnread, "") },
			want:   deleteAfter,
			why:    "nor a known object requests it",
		},
		"its kind is not wanted": {
			change: func(object) []object { return nil },
			watch:  func(x *claim.Index) { x.Watch("ingress", kindIsUnread, claim.NotWanted) },
			want:   keepUnreported,
			why:    "add the kind there, or its --source",
		},
		"its kind cannot be read": {
			change: func(object) []object { return nil },
			watch: func(x *claim.Index) {
				x.Watch("ingress", kindIsUnread, "forbidden")
			},
			want: maxWait,
			why:  "cannot check whether ingress/shop/www still requests it: forbidden",
		},
		"external-dns does not see it": {
			change: func(o object) []object { return []object{o.filteredOut()} },
			want:   keepUnreported,
			why:    "ingress/shop/www requests the name, but external-dns does not report the object. Probable cause: a missing --source",
		},
		"its Route is not accepted": {
			initial: route,
			change:  unserved("www.example.org"),
			want:    keepAddresses,
			why:     "httproute/shop/www requests the name, but no Gateway accepts the route. Check the route's Accepted condition",
		},
		"its listener is gone": {
			initial: route,
			change:  unserved(""), // "" stands for the host names of the listener
			want:    keepAddresses,
			why:     "no Gateway accepts the route",
		},
		"it is swapped for a Route": {
			change: unserved("*.example.org"),
			want:   keepAddresses,
			why:    "no Gateway accepts the route",
		},
		"its target is invalid": {
			change: func(o object) []object {
				return []object{o.withClaim(func(c *claim.Claim) { c.Kind, c.Targets = "crd", nil })}
			},
			want: keepAddresses,
			why:  "no usable address",
		},
		"a rule keeps it out of DNS": {
			change: func(o object) []object {
				o.claim.IngressClass = "hidden"
				return []object{o}
			},
			want: 0,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dns := withDefaultDelays(t, func(s *setup) {
					s.views[0].Rules = []policy.Rule{{Match: policy.Match{IngressClasses: []string{"hidden"}}, Action: policy.Drop}}
				})
				www := ingressFor("", "www.example.org")
				// Other names keep the deletion below the limit. They belong to Services, so that c.watch does not affect them.
				others := withKind("service", ingressesIn("a", 5))
				if c.initial != nil {
					www = c.initial(www)
				}
				dns.setObjects(slices.Concat(others, []object{www}))
				dns.settle(t)
				if !dns.isPublished(t, "www.example.org") {
					t.Fatal("the name is not published")
				}

				dns.setObjects(slices.Concat(others, c.change(www)))
				begun := time.Now()
				if c.watch != nil {
					c.watch(dns.index)
				}
				dns.synchronize(t)
				time.Sleep(5 * time.Second) // until then external-dns may still apply changes
				if c.want == keepUnreported {
					time.Sleep(time.Minute) // until then another external-dns may request it
				}
				if n := dns.rig.Explain("www.example.org")[0]; !strings.Contains(n.Why, c.why) {
					t.Errorf("it is %s: %q, want a reason with %q", n.State, n.Why, c.why)
				}
				if changes := dns.synchronize(t); changes != nil && c.want > time.Second {
					t.Errorf("external-dns plans\n%s", describe(changes))
				}

				waited := time.Since(begun)
				got := min(waited+dns.publishedFor(t, "www.example.org"), maxWait)
				if got.Round(time.Minute/2) != c.want.Round(time.Minute/2) {
					t.Errorf("the name is published for %v, want %v; log:\n%s", got, c.want, dns.rig.log)
				}
			})
		})
	}
}

// A record that an object requests beside the address of another object is deleted after the same delay.
func TestOtherRecordTypesAreKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, nil)
		www := ingressFor("", "www.example.org")
		spf := object{claim: &claim.Claim{
			Ref: claim.Ref{Kind: "crd", Namespace: "shop", Name: "spf"}, Hosts: []string{"www.example.org"}, Beside: []string{"www.example.org"},
			Others: map[string][]string{"www.example.org": {"TXT v=spf1 -all"}},
		}}
		spf.endpoints = eps{record("TXT", "www.example.org", "v=spf1 -all").WithLabel(endpoint.ResourceLabelKey, "crd/shop/spf")}
		dns.setObjects([]object{www, spf})
		dns.settle(t)
		const exists, isGone = true, false
		wantTXT := func(when string, want bool) {
			t.Helper()
			dns.synchronize(t)
			if got := strings.Contains(lines(dns.rig.records(t)), "www.example.org TXT 5m0s v=spf1 -all"); got != want {
				t.Errorf("%s: the TXT record exists: %t", when, got)
			}
		}

		dns.setObjects([]object{www})
		wantTXT("its object is deleted", exists)
		time.Sleep(deleteAfter - time.Second)
		wantTXT("just before the delay ends", exists)

		dns.setObjects([]object{www, spf})
		wantTXT("its object is back", exists)
		dns.setObjects([]object{spf})
		time.Sleep(deleteAfter)
		wantTXT("the Ingress is deleted", exists)
		time.Sleep(deleteAfter)
		wantTXT("the A record is deleted", exists)
		if dns.isPublished(t, "www.example.org") {
			t.Error("the A record still exists")
		}

		dns.setObjects(nil)
		wantTXT("all objects are deleted", exists)
		time.Sleep(deleteAfter)
		wantTXT("after the delay", isGone)
	})
}

// Too many names are deleted at once. They are kept until the limit is raised, or until objects request them again, in any order. Deletions
// in one namespace do not block those in another.
func TestMassDeletionIsBlocked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, nil)
		a, b := ingressesIn("a", 30), ingressesIn("b", 100)
		wantNames := func(when string, want int) {
			t.Helper()
			dns.synchronize(t)
			if got := strings.Count(dns.published(t), "\n") + 1; got != want {
				t.Errorf("%s: %d names exist, want %d; log:\n%s", when, got, want, dns.rig.log)
			}
		}

		dns.setObjects(slices.Concat(a, b))
		dns.settle(t)
		time.Sleep(aWeek)
		// Namespace a deletes two objects, which is below the limit. Namespace b deletes all, which is blocked.
		dns.setObjects(a[2:])
		wantNames("deleted", len(a)+len(b))
		if len(dns.rig.Problems()) > 0 || len(dns.rig.Health().Stopped) > 0 {
			t.Errorf("there are problems at once: %v", dns.rig.Problems())
		}
		time.Sleep(deleteAfter)
		wantNames("after the delay", len(a[2:])+len(b))

		const why = `refused to delete 100 records in view public, ` +
			`zone example.org: that is more than 50% of the records of owner "me", for namespace b. `
		problems := problem.Where(dns.rig.Problems(), func(k problem.Kind) bool { return k == problem.DeletionsRefused })
		if len(problems) != 1 || !strings.HasPrefix(problems[0].Message, why) {
			t.Errorf("the problems are %v, want once %q", problems, why)
		}
		if logged := strings.Count(dns.rig.log.String(), "refused to delete many"); logged != 1 || len(dns.rig.Health().Stopped) != 1 {
			t.Errorf("it is logged %d times, and the health is %+v", logged, dns.rig.Health())
		}
		if n := dns.rig.counter(t, "spokedns_deletions_refused_total", "object_namespace", "b"); n != 100 {
			t.Errorf("%v refused deletions are counted", n)
		}
		if n := dns.rig.Explain("h7.b.example.org")[0]; n.State != status.Failed || !strings.Contains(n.Why, "rails.maxDeleteShare") {
			t.Errorf("%+v, want advice in the reason", n)
		}

		more := ingressesIn("c", 40)
		dns.setObjects(slices.Concat(a[2:], more))
		time.Sleep(time.Minute)
		wantNames("another namespace adds names", len(a[2:])+len(more)+len(b))

		// Most objects of b return one by one. The names of the other ten stay until the limit is raised.
		const restored = 90
		for i := range restored {
			dns.setObjects(slices.Concat(a[2:], more, b[:i+1]))
			dns.synchronize(t)
			time.Sleep(5 * time.Second)
		}
		wantNames("restored one after the other", len(a[2:])+len(more)+len(b))

		s := one()
		s.change = func(c *view.Config) { c.DeleteAfter, c.MaxDeleteShare = deleteAfter, 0.9 }
		dns.configure(t, s)
		wantNames("the share is raised", len(a[2:])+len(more)+restored)
		if stopped := dns.rig.Health().Stopped; len(stopped) > 0 {
			t.Errorf("still reported: %q", stopped)
		}
	})
}

// If a source is missing, external-dns does not report existing objects. A few of their names are deleted after a delay, many are kept.
func TestNamesOfAMissingSource(t *testing.T) {
	for name, c := range map[string]struct {
		missing, others int
		kept            bool
	}{
		"less than half": {missing: 4, others: 5, kept: false},
		"most":           {missing: 6, others: 5, kept: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dns := withDefaultDelays(t, nil)
				a, b := ingressesIn("a", c.missing), ingressesIn("b", c.others)
				dns.setObjects(slices.Concat(a, b))
				dns.settle(t)
				for i := range a {
					a[i] = a[i].filteredOut()
				}
				dns.setObjects(slices.Concat(a, b))
				lasted := dns.publishedFor(t, "h0.a.example.org")
				if c.kept && lasted != maxWait {
					t.Errorf("the names are deleted after %v; log:\n%s", lasted, dns.rig.log)
				}
				if !c.kept && lasted.Round(time.Minute) != keepUnreported {
					t.Errorf("the names are kept for %v; log:\n%s", lasted, dns.rig.log)
				}
				log := dns.rig.log.String()
				if strings.Count(log, "external-dns no longer requests it") > c.missing || !strings.Contains(log, "Probable cause: ") {
					t.Errorf("the message is missing or repeated:\n%s", log)
				}
			})
		})
	}
}

// partialIndex is an index that may be incomplete.
type partialIndex struct {
	complete
	syncErr error
}

func (u *partialIndex) Synced() error { return u.syncErr }

// objectsInStates returns an object for each host whose state is not "gone". A "served" object is a normal Ingress, a "pending" one has no
// address, an "unserved" one is a route that no Gateway accepts, and an "unseen" one is filtered out by external-dns.
func objectsInStates(states map[string]string) []object {
	var objects []object
	for host, state := range states {
		o := (&instance{namespace: "a"}).ingress(host, host+".example.org", "10.0.0.1")
		switch state {
		case "gone":
			continue
		case "pending":
			o = o.withoutAddress()
		case "unserved":
			o = o.withClaim(func(c *claim.Claim) {
				c.Kind = "httproute"
				c.Unserved = c.Hosts
				c.Hosts = nil
			})
		case "unseen":
			o = o.filteredOut()
		}
		objects = append(objects, o)
	}
	return objects
}

// retentionModel knows which names must exist, and which must be deleted. The keys of its maps are hosts without their zone.
type retentionModel struct {
	states         map[string]string    // see objectsInStates
	lastRequested  map[string]time.Time // when the host last had an object
	filteredSince  map[string]time.Time // when its object became "unseen" by external-dns
	existed        map[string]bool      // whether it was published at the last call of observe
	lastUnreadable time.Time            // when the webhook last started, or could not read the objects
}

func newRetentionModel() *retentionModel {
	return &retentionModel{
		states: map[string]string{}, lastRequested: map[string]time.Time{}, filteredSince: map[string]time.Time{},
		existed: map[string]bool{}, lastUnreadable: time.Now(),
	}
}

func (m *retentionModel) setState(host, state string) {
	if state == "unseen" && m.states[host] != "unseen" {
		m.filteredSince[host] = time.Now()
	}
	m.states[host] = state
}

func (m *retentionModel) noteRequests() {
	for host, state := range m.states {
		if state != "gone" {
			m.lastRequested[host] = time.Now()
		}
	}
}

// observe stores which names are published, and returns an error if one was deleted too early or is kept too long.
func (m *retentionModel) observe(t *testing.T, dns *externalDNS) error {
	const latestDeletion = deleteAfter + time.Second
	for host, last := range m.lastRequested {
		exists := dns.isPublished(t, host+".example.org")
		mayExpire := m.states[host] == "unseen" && time.Since(m.filteredSince[host]) >= keepUnreported
		mustStay := m.existed[host] && time.Since(last) < deleteAfter && !mayExpire
		if mustStay && !exists {
			return fmt.Errorf("%s is missing, although it was requested %v ago", host, time.Since(last))
		}
		mustBeGone := time.Since(last) > latestDeletion && time.Since(m.lastUnreadable) > latestDeletion
		if mustBeGone && exists {
			return fmt.Errorf("%s exists, although no object has requested it for %v", host, time.Since(last))
		}
		m.existed[host] = exists
	}
	return nil
}

// Whatever happens to objects, Gateways, permissions, filters, the API server and the webhook: every name exists that an object has
// requested in the last half minute, and names that were not requested for longer are deleted. If external-dns filters out an object, its
// name may be deleted after five minutes.
func TestRequestedNamesAreNeverDeleted(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		type step struct {
			host, action string
			seconds      int
		}
		steps := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) step {
			return step{
				host: rapid.SampledFrom([]string{"x", "y", "z"}).Draw(t, "host"),
				action: rapid.SampledFrom([]string{
					"served", "served", "gone", "gone", "pending", "unserved", "unseen", "forbid", "allow", "API down", "API up", "restart",
				}).Draw(t, "what"),
				seconds: rapid.SampledFrom([]int{1, 2, 10, 29, 31, 70}).Draw(t, "seconds"), // below and above deleteAfter
			}
		}), 1, 25).Draw(rt, "steps")

		var violation string
		synctest.Test(t, func(t *testing.T) {
			facts := &partialIndex{}
			usePartialIndex := func(s *setup) {
				setDelays := s.change
				s.change = func(c *view.Config) {
					setDelays(c)
					facts.Index = c.Claims.(complete).Index
					c.Claims = facts
				}
			}

			dns := withDefaultDelays(t, usePartialIndex)
			model := newRetentionModel()
			for i, current := range steps {
				switch current.action {
				case "forbid":
					dns.index.Watch("ingress", kindIsUnread, "forbidden")
				case "allow":
					dns.index.Watch("ingress", kindIsRead, "")
				case "API down":
					facts.syncErr = errors.New("no answer")
				case "API up":
					facts.syncErr = nil
				case "restart":
					dns.webhook = view.Switch{}
					model.lastUnreadable = time.Now()
					s := one()
					s.change = func(c *view.Config) { c.DeleteAfter, c.KeepAddresses = deleteAfter, keepAddresses }
					usePartialIndex(&s)
					dns.configure(t, s)
				default: // the action is the new state of the host's object
					model.setState(current.host, current.action)
				}
				dns.setObjects(objectsInStates(model.states))

				for range current.seconds {
					model.noteRequests()
					if watched, _ := dns.index.Snapshot().Watched("ingress"); !watched || facts.syncErr != nil {
						model.lastUnreadable = time.Now()
					}
					_, _ = dns.trySynchronize(t) // while the API server is down, it fails
					if err := model.observe(t, dns); err != nil {
						violation = fmt.Sprintf("step %d: %v\n%s", i, err, dns.rig.log)
						return
					}
					time.Sleep(time.Second)
				}
			}
		})
		if violation != "" {
			rt.Fatal(violation)
		}
	})
}

// external-dns may omit an object because it has not seen its new address yet. The webhook assumes so only until external-dns catches up.
func TestANewAddressIsOnlyAwaitedUntilExternalDNSIsCurrent(t *testing.T) {
	shop := ingressFor("nginx", "www.example.org")
	other := shop.withClaim(func(c *claim.Claim) { c.Name = "other" }).filteredOut()
	for name, c := range map[string]struct {
		before, after [][]object // successive states of the cluster; only those in before are synchronized
		awaited       bool       // the webhook assumes that external-dns has not seen the address yet
	}{
		"it was reported since": {
			before:  [][]object{{shop.withoutAddress()}, {shop}},
			after:   [][]object{{shop.filteredOut()}},
			awaited: false,
		},
		"it has lost and regained its address": {
			before:  [][]object{{shop}},
			after:   [][]object{{shop.withoutAddress()}, {shop.filteredOut()}},
			awaited: true,
		},
		"the former object was deleted afterwards": {
			before:  [][]object{{shop}},
			after:   [][]object{{shop, other.withoutAddress()}, {shop, other}, {other}},
			awaited: false,
		},
		"the former object was deleted before": {
			before:  [][]object{{shop}},
			after:   [][]object{{other.withoutAddress()}, {other}},
			awaited: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dns := withDefaultDelays(t, nil)
				for _, objects := range c.before {
					dns.setObjects(objects)
					time.Sleep(time.Second)
					dns.settle(t)
					time.Sleep(time.Second)
				}
				for _, objects := range c.after {
					dns.setObjects(objects)
					time.Sleep(time.Second)
				}
				dns.synchronizeFor(t, 2*time.Minute, 10*time.Second)
				if got := strings.Contains(dns.rig.log.String(), "has just got its address"); got != c.awaited {
					t.Errorf("the address is awaited: %t, want %t; log:\n%s", got, c.awaited, dns.rig.log)
				}
			})
		})
	}
}
