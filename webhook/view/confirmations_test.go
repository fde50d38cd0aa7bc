package view_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server/confirmation"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// suspicious returns the confirmations for the names that await one, in one namespace or in all.
func (s *spoke) suspicious(namespace string) []view.Confirmation {
	return s.listed(status.Suspicious, namespace)
}

func (s *spoke) listed(situation status.Situation, namespace string) []view.Confirmation {
	defer time.Sleep(time.Minute) // until the cached listing has expired
	return confirmation.Of(s.rig.Names(status.Query{Situation: situation, Namespace: namespace, Limit: 1000}).Names, time.Now())
}

// confirm passes confirmations to the webhook as the server does, and returns those that are left after a minute.
func (s *spoke) confirm(names []view.Confirmation) []view.Confirmation {
	for range 4 {
		names = s.rig.UseConfirmations(names)
		runSpokes(15*time.Second, s)
	}
	return s.rig.UseConfirmations(names)
}

func (s *spoke) expectSuspicious(want int) {
	s.t.Helper()
	isSameName := func(a, b view.Confirmation) bool { return a.View == b.View && a.Host == b.Host }
	if got := slices.CompactFunc(s.suspicious(""), isSameName); len(got) != want {
		s.t.Fatalf("got the suspicious names %v, want %d", got, want)
	}
}

func ingressesOf(namespace string, count int) (all []string) {
	for i := range count {
		all = append(all, fmt.Sprintf("%s public %s%d 10.1.0.1", namespace, namespace, i))
	}
	return all
}

func withLimit(t *testing.T, edit func(*setup)) *spoke {
	s := startSpokes(t, "spoke-1")[0]
	s.change = func(c *view.Config) { c.MaxDeleteShare, c.MinDeletes, c.DeleteAfter = 0.5, 2, 10*time.Second }
	s.edit = edit
	s.reload()
	return s
}

// aWeek is the time after which a name is no longer young.
const aWeek = 7 * 24 * time.Hour

// requestLasting is request, for long enough that the limit protects the names from the deletion of their objects.
func (s *spoke) requestLasting(ingresses ...string) {
	s.request(ingresses...)
	time.Sleep(aWeek)
	s.request(ingresses...)
}

func TestAConfirmationReleasesExactlyItsNamesOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withLimit(t, nil)
		all := slices.Concat(ingressesOf("a", 4), ingressesOf("b", 4), ingressesOf("c", 1))
		s.requestLasting(all...)
		s.request(ingressesOf("c", 1)...)
		s.expectSuspicious(16) // eight names in two views

		if left := s.confirm(s.suspicious("a")); len(left) > 0 {
			t.Errorf("the confirmations %v are left after their names were deleted", left)
		}
		s.expect("a0", noAddress, noAddress)
		s.expect("b0", hubAddress, "10.1.0.1")
		s.expectSuspicious(8)

		s.requestLasting(all...)
		s.request(ingressesOf("c", 1)...)
		s.expect("a0", hubAddress, "10.1.0.1")
		s.expectSuspicious(16)
	})
}

func TestAConfirmationAfterARevertIsDiscarded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withLimit(t, nil)
		s.requestLasting(ingressesOf("a", 4)...)
		s.deleteIngresses()
		listed := s.suspicious("")
		s.request(ingressesOf("a", 4)...)
		if left := s.rig.UseConfirmations(listed); len(listed) != 8 || len(left) > 0 {
			t.Errorf("%d of %d confirmations are left, want none of 8", len(left), len(listed))
		}
	})
}

func TestAConfirmedNameStaysIfItsObjectReturnsBeforeExternalDNSReadsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withLimit(t, nil)
		s.requestLasting(ingressesOf("a", 4)...)
		s.deleteIngresses()
		s.rig.UseConfirmations(s.suspicious(""))

		unreported := &claim.Claim{
			Ref:          claim.Ref{Kind: "ingress", Namespace: "a", Name: "a0"},
			IngressClass: "public", Hosts: []string{"a0.example.org"}, Targets: []string{"10.1.0.1"},
		}
		s.setObjects([]object{{claim: unreported}})
		runSpokes(3*time.Second, s)
		s.expect("a0", hubAddress, "10.1.0.1")
		s.expect("a1", noAddress, noAddress)

		runSpokes(6*time.Minute, s) // external-dns evidently filters it out, which nobody has confirmed
		s.expect("a0", hubAddress, "10.1.0.1")
		s.confirm(s.suspicious(""))
		s.expect("a0", noAddress, noAddress)
	})
}

// The edit still dangles for the names of namespace b, so the confirmation of the others stays in use.
func TestTheConfirmationOfAnEditReleasesNoLaterMistake(t *testing.T) {
	edit := func(c *setup) {
		c.targets["second"] = tree.Target{Static: []string{"203.0.113.20"}}
		c.views[0].Rules[0].Match.IngressClasses = []string{"legacy"}
		c.views[0].Rules[1] = policy.Rule{Action: policy.Rewrite, Target: "second"}
	}
	for name, mistake := range map[string]func(*spoke){
		"the objects are deleted": func(s *spoke) { s.request(ingressesOf("b", 1)...) },
		"a rule drops them": func(s *spoke) {
			s.edit = func(c *setup) {
				edit(c)
				c.views[0].Rules = slices.Insert(c.views[0].Rules, 0, policy.Rule{Match: policy.Match{Namespaces: []string{"a"}}, Action: policy.Drop})
			}
			s.reload()
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := withLimit(t, nil)
				s.requestLasting(slices.Concat(ingressesOf("a", 4), ingressesOf("b", 1))...)
				s.edit = edit
				s.reload()
				runSpokes(time.Minute, s)
				left := s.confirm(s.suspicious("a"))
				s.expect("a0", "203.0.113.20", "10.1.0.1")
				s.expect("b0", hubAddress, "10.1.0.1")
				if len(left) != 4 {
					t.Errorf("got %v, want only the ground of the edit for each name", left)
				}

				mistake(s)
				s.confirm(left)
				s.expect("a0", "203.0.113.20", "10.1.0.1")
			})
		})
	}
}

// The leader does not read the Lease while the objects return and vanish again. external-dns may not even synchronize in between.
func TestAConfirmationDoesNotReleaseTheSameMistakeAgain(t *testing.T) {
	for _, restored := range []time.Duration{time.Minute, 0} {
		synctest.Test(t, func(t *testing.T) {
			s := withLimit(t, nil)
			s.requestLasting(ingressesOf("a", 4)...)
			objects := s.objects
			s.deleteIngresses()
			listed := s.suspicious("")
			s.setObjects(objects)
			runSpokes(restored, s)
			s.deleteIngresses()
			check(t, "confirmations", fmt.Sprint(s.confirm(listed)), "[]")
			s.expect("a0", hubAddress, "10.1.0.1")
			s.expectSuspicious(8)
		})
	}
}

// The leader has not accepted the edit yet, because another name is not confirmed.
func TestAConfirmationOutlastsAFurtherEditOfItsRule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withLimit(t, nil)
		s.request(slices.Concat(ingressesOf("a", 1), ingressesOf("b", 1))...)
		var confirmed []view.Confirmation
		for _, classes := range [][]string{{"pubilc"}, {"pubilc", "internal"}} {
			s.edit = func(c *setup) { c.views[0].Rules[0].Match.IngressClasses = classes }
			s.reload()
			runSpokes(time.Minute, s)
			if confirmed == nil {
				confirmed = s.suspicious("a")
			}
			confirmed = s.confirm(confirmed)
			s.expect("a0", noAddress, "10.1.0.1")
			s.expectSuspicious(1)
		}
	})
}

// The second cluster creates the records before the first one has synchronized again.
func TestDeletedNamesThatAnotherOwnerCreatesNeedNoConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-2")
		first, second := all[0], all[1]
		setHeartbeat(heartbeatOn, all...)
		first.request("a public www 10.1.0.1")
		second.request("a public www 10.2.0.1")
		first.setObjects(nil)
		for slices.ContainsFunc(first.list("public"), func(r backend.RRset) bool { return r.Name == "www.example.org" }) {
			time.Sleep(10 * time.Second)
			_, _ = first.trySynchronize(t)
		}
		runSpokes(time.Minute, second)
		runSpokes(time.Minute, first)
		first.expect("www", hubAddress, "10.2.0.1")
		if got := first.listed(status.Taken, ""); len(got) > 0 {
			t.Errorf("got %v, want nothing to confirm", got)
		}
	})
}

func TestFurtherDeletionsDoNotBlockThoseThatWereConfirmedWhileTheyWaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withLimit(t, nil)
		s.change = func(c *view.Config) { c.MaxDeleteShare, c.MinDeletes, c.DeleteAfter = 0.5, 2, 10*time.Minute }
		s.reload()
		s.requestLasting(slices.Concat(ingressesOf("a", 3), ingressesOf("b", 3))...)
		s.request(ingressesOf("b", 3)...)
		left := s.confirm(s.listed(status.Delayed, "a"))
		s.deleteIngresses()
		s.confirm(left)
		runSpokes(10*time.Minute, s)
		s.expect("a0", noAddress, noAddress)
		s.expect("b0", hubAddress, "10.1.0.1")
	})
}

// One deletion is within the limit, so only its block keeps the public record.
func TestAnInternalObjectWithTheSameHostEndsNoBlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withLimit(t, nil)
		objects := ingressesOf("a", 6)
		s.requestLasting(objects...)
		s.deleteIngresses()
		s.request(objects[1:]...)
		s.request(append(objects[1:], "b internal a0 10.1.0.2")...)
		s.expect("a0", hubAddress, "10.1.0.2")
	})
}

func TestANameThatAWrongDropRuleHasBlockedCanBeMadeInternal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withLimit(t, nil)
		objects := ingressesOf("a", 6)
		s.request(objects...)
		s.edit = func(c *setup) {
			c.views[0].Rules = slices.Insert(c.views[0].Rules, 0,
				policy.Rule{Match: policy.Match{Namespaces: []string{"a"}}, Action: policy.Drop},
				policy.Rule{Match: policy.Match{IngressClasses: []string{"internal"}}, Action: policy.Drop})
		}
		s.reload()
		runSpokes(time.Minute, s)
		s.expectSuspicious(6)

		objects[0] = "a internal a0 10.1.0.1"
		s.request(objects...)
		s.expect("a0", noAddress, "10.1.0.1")
		s.expect("a1", hubAddress, "10.1.0.1")
		s.expectSuspicious(5)
	})
}

// Two deletions are within the limit, so only their block keeps these names.
func TestNeitherAnEditNorAHoldReleasesBlockedExclusions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withLimit(t, nil)
		dropping := func(matches ...policy.Match) {
			s.edit = func(c *setup) {
				for _, match := range matches {
					c.views[0].Rules = slices.Insert(c.views[0].Rules, 0, policy.Rule{Match: match, Action: policy.Drop})
				}
			}
			s.reload()
			runSpokes(2*time.Minute, s)
		}
		s.request(slices.Concat(ingressesOf("a", 2), ingressesOf("b", 4))...)
		inA := policy.Match{Namespaces: []string{"a"}, IngressClasses: []string{"public"}}
		dropping(inA, policy.Match{Namespaces: []string{"b"}})
		dropping(inA)
		dropping(inA, inA)
		s.expectSuspicious(2)

		s.index.Watch("ingress", kindIsUnread, "forbidden")
		for _, o := range s.objects { // external-dns still reports them
			s.index.Delete(o.claim.Ref)
		}
		runSpokes(2*time.Minute, s)
		s.expectSuspicious(0)
		s.index.Watch("ingress", kindIsRead, "")
		s.setObjects(s.objects)
		runSpokes(2*time.Minute, s)
		s.expect("a0", hubAddress, "10.1.0.1")
		s.expectSuspicious(2)
	})
}

// After each of these edits, the public rule can publish nothing. Its names stay until they are confirmed, one namespace after the other.
func TestAnEditAfterWhichARulePublishesNothingNeedsAConfirmation(t *testing.T) {
	target := func(hub tree.Target) func(*setup) { return func(c *setup) { c.targets["hub"] = hub } }
	for name, c := range map[string]struct {
		edit func(*setup)
		want string
	}{
		"misspelled class": {func(c *setup) { c.views[0].Rules[0].Match.IngressClasses = []string{"pubilc"} }, "selects no object"},
		"private target":   {target(tree.Target{Static: []string{"10.0.0.4"}}), `target "hub" is 10.0.0.4`},
		"reversed NAT":     {target(tree.Target{NAT: map[string]string{hubAddress: "10.1.0.1"}}), "maps no address of its objects"},
		"no rewrite":       {func(c *setup) { c.views[0].Rules[0].Action, c.views[0].Rules[0].Target = policy.Keep, "" }, "such as 10.1.0.1"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := withLimit(t, onlyPublicAddresses)
				others := slices.Concat(ingressesOf("a", 3), ingressesOf("b", 3))
				s.request(append(others, "c public admin 10.1.0.1")...)
				s.edit = func(edited *setup) { onlyPublicAddresses(edited); c.edit(edited) }
				s.reload()
				runSpokes(time.Hour, s)
				s.expect("a0", hubAddress, "10.1.0.1")
				s.expectNote(c.want)
				s.expectSuspicious(7)

				s.request(append(others, "c internal admin 10.1.0.1")...)
				s.expect("admin", noAddress, "10.1.0.1")

				left := s.confirm(s.suspicious("a"))
				s.expect("a0", noAddress, "10.1.0.1")
				s.expect("b0", hubAddress, "10.1.0.1")
				s.expectSuspicious(3)

				left = s.confirm(append(left, s.suspicious("b")...))
				s.expect("b0", noAddress, "10.1.0.1")
				s.expectSuspicious(0)
				s.expectNote(noNotes)
				check(t, "confirmations", fmt.Sprint(left), "[]")

				// After a revert, the same edit needs another confirmation.
				mistake := s.edit
				s.edit = onlyPublicAddresses
				s.reload()
				runSpokes(time.Minute, s)
				s.edit = mistake
				s.reload()
				runSpokes(time.Minute, s)
				s.expect("a0", hubAddress, "10.1.0.1")
				s.expectSuspicious(6)
			})
		})
	}
}

func TestAnEditOfTheMatchDoesNotAcceptAWrongTarget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withLimit(t, onlyPublicAddresses)
		s.request(ingressesOf("a", 2)...)
		for _, classes := range [][]string{{"public"}, {"public", "next"}} {
			s.edit = func(c *setup) {
				onlyPublicAddresses(c)
				c.targets["hub"] = tree.Target{Static: []string{"10.0.0.4"}}
				c.views[0].Rules[0].Match.IngressClasses = classes
			}
			s.reload()
			runSpokes(time.Minute, s)
			s.expect("a0", hubAddress, "10.1.0.1")
			s.expectSuspicious(2)
		}
	})
}

func onlyPublicAddresses(c *setup) { c.views[0].Addresses = policy.Addresses{"public"} }

// A view that is restricted to public addresses loses its private ones. That is what the edit says, although a rule loses all its names.
func TestRestrictingTheAddressesOfAViewNeedsNoConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		privateHub := func(c *setup) { c.targets["hub"] = tree.Target{Static: []string{"10.0.0.4"}} }
		s := withLimit(t, privateHub)
		s.request(ingressesOf("a", 1)...)
		s.edit = func(c *setup) { privateHub(c); onlyPublicAddresses(c) }
		s.reload()
		runSpokes(time.Minute, s)
		s.expect("a0", noAddress, "10.1.0.1")
		s.expectNote(noNotes)
	})
}

func TestEachNameThatIsNotAsRequestedHasASituation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-2")
		s, other := all[0], all[1]
		s.change = func(c *view.Config) { c.DeleteAfter = time.Hour }
		s.reload()
		other.request("x internal theirs 10.2.0.1")
		s.request("a public www 10.1.0.1", "a public gone 10.1.0.1")
		s.request("a public www 10.1.0.1", "a public theirs 10.1.0.1", "a internal invalid 10.1.0.300")

		var got []string
		for _, host := range []string{"www", "gone", "theirs", "invalid"} {
			names := s.rig.Explain(host + ".example.org")
			n := names[len(names)-1] // in the internal view
			got = append(got, fmt.Sprintf("%s:%s:%t", host, n.Situation, n.Until.After(time.Now())))
		}
		check(t, "situations", strings.Join(got, " "), "www::false gone:delayed:true theirs:taken:false invalid:needs-correction:false")
	})
}

func TestAListingIsBehindWhileAZoneIsUnavailable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		public := s.failIn("public")
		behind := func() float64 {
			defer time.Sleep(time.Minute) // until the cached listing has expired
			return s.rig.Names(status.Query{}).SecondsBehind
		}
		s.request("a public www 10.1.0.1")
		if got := behind(); got > 60 {
			t.Errorf("after a synchronization, the listing is %v seconds behind", got)
		}
		public.failList(errDown)
		s.runSeconds(600)
		if got := behind(); got < 300 {
			t.Errorf("in an outage of ten minutes, the listing is %v seconds behind", got)
		}
	})
}

func TestABlockedExclusionNamesItsRule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withLimit(t, onlyPublicAddresses)
		s.request(ingressesOf("a", 30)...)
		s.edit = func(c *setup) {
			onlyPublicAddresses(c)
			c.views[0].Rules = slices.Insert(c.views[0].Rules, 0, policy.Rule{Name: "all", Match: c.views[0].Rules[0].Match, Action: policy.Drop})
		}
		s.reload()
		runSpokes(time.Minute, s)
		for _, text := range []string{s.rig.Explain("a0.example.org")[0].Why, fmt.Sprint(s.rig.Health().Stopped)} {
			if !strings.Contains(text, "drop by rule 1 (all)") || !strings.Contains(text, "revert the edit") {
				t.Errorf("got %q, want the rule, and the advice to revert it", text)
			}
		}
	})
}

func TestAHeldNameNamesItsOwnRule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		withTwoRules := func(c *setup) {
			onlyPublicAddresses(c)
			first := c.views[0].Rules[0]
			first.Match.Namespaces = []string{"a"}
			c.views[0].Rules = slices.Insert(c.views[0].Rules, 0, first)
		}
		s := withLimit(t, withTwoRules)
		s.request(slices.Concat(ingressesOf("a", 1), ingressesOf("b", 1))...)
		s.edit = func(c *setup) {
			withTwoRules(c)
			c.targets["hub"] = tree.Target{Static: []string{"10.0.0.4"}}
		}
		s.reload()
		runSpokes(time.Minute, s)
		for host, rule := range map[string]string{"a0.example.org": "rule 1", "b0.example.org": "rule 2"} {
			if n := s.rig.Explain(host)[0]; !hasStateAndReason(n, status.Held, rule+" of view public can publish nothing") {
				t.Errorf("%s: got %q, want %s", host, n.Why, rule)
			}
		}
	})
}

func TestADecisionKeepsItsAgeWhileItsRuleStays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withLimit(t, onlyPublicAddresses)
		s.request(ingressesOf("a", 1)...)
		before := s.rig.Explain("a0.example.org")
		runSpokes(time.Minute, s)
		s.edit = func(c *setup) {
			onlyPublicAddresses(c)
			c.views[0].Rules[0].Name = "renamed"
		}
		s.reload()
		s.reload()
		runSpokes(time.Minute, s)
		after := s.rig.Explain("a0.example.org")
		if !after[0].Since.After(before[0].Since) || !after[1].Since.Equal(before[1].Since) {
			t.Errorf("got %+v, want only the public decision to be newer than in %+v", after, before)
		}
	})
}
