package view_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// withInterruptions runs a test of the limit once for each event that must make no difference to it. A new leader is a restart, because
// both only get what the Lease has. edit replaces the changes of the configuration.
func withInterruptions(t *testing.T, test func(t *testing.T, s *spoke, edit func(func(*setup)), interrupt func())) {
	for _, event := range []string{"nothing", "a restart", "an unrelated edit", "an edit with a restart"} {
		t.Run(event, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := withLimit(t, nil)
				rails, ttl, current := s.change, time.Minute, func(*setup) {}
				s.change = func(c *view.Config) { rails(c); c.KeepAddresses = time.Hour }
				s.edit = func(c *setup) { current(c); c.views[1].TTL = ttl }
				reload := func() {
					before := stateOf(t, s.rig.Provider)
					if event == "a restart" || event == "an edit with a restart" {
						s.webhook = view.Switch{}
						defer func() { continueWith(t, before, s.rig.Provider) }()
					}
					s.reload()
				}
				edit := func(next func(*setup)) { current = next; reload(); runSpokes(time.Minute, s) }
				edit(current)
				test(t, s, edit, func() {
					if event == "an unrelated edit" || event == "an edit with a restart" {
						ttl += time.Second
					}
					edit(current)
				})
			})
		})
	}
}

func publishingClasses(classes ...string) func(*setup) {
	return func(c *setup) { c.views[0].Rules[0].Match.IngressClasses = classes }
}

func TestOnlyWhatAnEditHasPublishedLeavesWithoutAPerson(t *testing.T) {
	private := []string{"b lan b0 10.1.0.1", "b lan b1 10.1.0.1", "b lan b2 10.1.0.1", "b lan b3 10.1.0.1"}
	dropAll := func(c *setup) { c.views[0].Rules = []policy.Rule{{Action: policy.Drop}} }
	for _, existedBefore := range []bool{true, false} {
		withInterruptions(t, func(_ *testing.T, s *spoke, edit func(func(*setup)), interrupt func()) {
			if existedBefore {
				s.request(private...)
			}
			interrupt()
			edit(publishingClasses("public", "lan"))
			interrupt()
			s.request(slices.Concat(private, ingressesOf("a", 4))...)
			s.expect("b0", hubAddress, "10.1.0.1")
			interrupt()
			edit(dropAll)
			s.expect("b0", noAddress, "10.1.0.1")
			s.expect("a0", hubAddress, "10.1.0.1")
			s.expectSuspicious(4)
		})
	}
	withInterruptions(t, func(_ *testing.T, s *spoke, edit func(func(*setup)), interrupt func()) {
		edit(publishingClasses("public", "lan"))
		time.Sleep(time.Hour)
		interrupt()
		s.request(private...)
		edit(dropAll)
		s.expectSuspicious(4)
	})
}

func TestTheRevertOfNamesOutlastsAnUnrelatedEdit(t *testing.T) {
	withInterruptions(t, func(_ *testing.T, s *spoke, edit func(func(*setup)), interrupt func()) {
		onlyA := func(c *setup) { c.names.Allow = []policy.Grant{{Namespaces: []string{"a"}, Hosts: []string{"*"}}} }
		edit(onlyA)
		s.request(slices.Concat(ingressesOf("a", 1), ingressesOf("b", 4))...)
		interrupt()
		edit(func(*setup) {})
		s.expect("b0", hubAddress, "10.1.0.1")
		interrupt()
		edit(onlyA)
		s.expect("b0", noAddress, noAddress)
		s.expect("a0", hubAddress, "10.1.0.1")
	})
}

func TestShortLivedNamesNeedNoPerson(t *testing.T) {
	for _, isConfirmed := range []bool{false, true} {
		withInterruptions(t, func(_ *testing.T, s *spoke, _ func(func(*setup)), interrupt func()) {
			lasting, previews := ingressesOf("a", 3), ingressesOf("ci", 12)
			s.requestLasting(lasting...)
			s.request(slices.Concat(lasting, previews)...)
			interrupt()
			for i := range 6 {
				s.requestFor(15*time.Second, slices.Concat(lasting, previews[i+1:])...)
			}
			s.request(lasting...)
			interrupt()
			s.expect("ci5", noAddress, noAddress)
			s.expect("ci11", hubAddress, "10.1.0.1")
			s.expectProblems()
			if isConfirmed {
				s.confirm(s.listed(status.Delayed, "ci"))
			} else {
				runSpokes(time.Hour+5*time.Minute, s)
			}
			s.expect("ci11", noAddress, noAddress)
			s.expectProblems()

			s.request(previews...)
			s.expect("a0", hubAddress, "10.1.0.1")
			s.expectSuspicious(6)
		})
	}
}

func TestALeaseFromABackupMakesNoNameShortLived(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withLimit(t, nil)
		s.request(ingressesOf("a", 4)...)
		backup, rails := stateOf(t, s.rig.Provider), s.change
		s.webhook, s.change = view.Switch{}, func(c *view.Config) { rails(c); c.LeaseUID = func() string { return "another" } }
		s.reload()
		continueWith(t, backup, s.rig.Provider)
		s.deleteIngresses()
		s.expectSuspicious(8)
	})
}

func TestOurOwnJudgementDeletesNothing(t *testing.T) {
	keeping := func(addresses policy.Addresses, isDefault bool) func(*setup) {
		return func(c *setup) {
			c.views[0].Rules, c.views[0].Addresses, c.views[0].HasDefaultAddresses, c.views[0].TTL = nil, addresses, isDefault, time.Hour
		}
	}
	byDefault := keeping(policy.OnlyPublic(), true)
	for name, c := range map[string]struct {
		before, doubtful, decided func(*setup) // a confirmation decides if that is nil
		published, afterwards     string
	}{
		"a default is stated":    {keeping(nil, false), byDefault, keeping(policy.OnlyPublic(), false), "10.1.0.1", noAddress},
		"a default is lifted":    {keeping(nil, false), byDefault, keeping(policy.Addresses{"private"}, false), "10.1.0.1", "10.1.0.1"},
		"a default is confirmed": {keeping(nil, false), byDefault, nil, "10.1.0.1", noAddress},
		"a typo is corrected":    {func(*setup) {}, publishingClasses("pubilc"), func(*setup) {}, hubAddress, hubAddress},
		"a typo is confirmed":    {func(*setup) {}, publishingClasses("pubilc"), nil, hubAddress, noAddress},
	} {
		t.Run(name, func(t *testing.T) {
			withInterruptions(t, func(t *testing.T, s *spoke, edit func(func(*setup)), interrupt func()) {
				edit(c.before)
				s.request(ingressesOf("a", 1)...)
				former := s.edit
				s.webhook, s.edit = view.Switch{}, c.doubtful // a first installation
				s.reload()
				s.request(ingressesOf("a", 2)...)
				s.edit = former
				edit(c.doubtful)
				interrupt()
				s.expect("a0", c.published, "10.1.0.1")
				s.expect("a1", noAddress, "10.1.0.1")
				s.expectProblems("DeletionsRefused public", "NamesStillPublished public")
				if c.decided == nil {
					s.confirm(s.suspicious(""))
				} else {
					edit(c.decided)
				}
				s.expect("a0", c.afterwards, "10.1.0.1")
				s.expectProblems()
			})
		})
	}
}

func TestOurOwnJudgementDelaysNoOtherDeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withLimit(t, publishingClasses("public", "future"))
		s.request(ingressesOf("a", 2)...)
		s.request("a internal a0 10.1.0.1", "a publik a1 10.1.0.1") // the rule has worked, so it is not misspelled
		s.expect("a0", noAddress, "10.1.0.1")
		s.expect("a1", noAddress, "10.1.0.1")

		for _, isDefault := range []bool{false, true} {
			s.edit = func(c *setup) {
				c.views[0].Rules = []policy.Rule{{Match: policy.Match{IngressClasses: []string{"internal"}}, Action: policy.Drop}}
				if isDefault {
					c.views[0].Addresses, c.views[0].HasDefaultAddresses = policy.OnlyPublic(), true
				}
			}
			s.reload()
			s.request(ingressesOf("a", 3)...)
		}
		s.request("a internal a0 10.1.0.1", "a public a1 10.1.0.1")
		s.expect("a0", noAddress, "10.1.0.1")
		s.expect("a1", "10.1.0.1", "10.1.0.1")
		s.expect("a2", noAddress, noAddress)
	})
}

func withDefaultAddresses(c *setup) {
	c.views[0].Rules, c.views[0].Addresses, c.views[0].HasDefaultAddresses = nil, policy.OnlyPublic(), true
}

func TestOurOwnJudgementDoesNotKeepWhatAnEditHasPublished(t *testing.T) {
	for name, edits := range map[string][2]func(*setup){
		"a default":      {withDefaultAddresses, func(c *setup) { c.views[0].Rules = nil }},
		"a future class": {publishingClasses("publik"), publishingClasses("publik", "public")},
	} {
		t.Run(name, func(t *testing.T) {
			withInterruptions(t, func(_ *testing.T, s *spoke, edit func(func(*setup)), interrupt func()) {
				edit(edits[0])
				s.request(ingressesOf("a", 4)...)
				edit(edits[1])
				interrupt()
				edit(edits[0])
				s.expect("a0", noAddress, "10.1.0.1")
				s.expectProblems()
			})
		})
	}
}

// The ownership record names an Ingress that another one has replaced.
func TestOurOwnJudgementKeepsTheRecordOfAReplacedObject(t *testing.T) {
	for _, doubtful := range []func(*setup){withDefaultAddresses, publishingClasses("pubilc")} {
		synctest.Test(t, func(t *testing.T) {
			s := withLimit(t, func(c *setup) { c.views[0].Rules = nil })
			s.request(ingressesOf("former", 1)...)
			s.webhook, s.edit = view.Switch{}, doubtful
			s.reload()
			s.request("a public former0 10.1.0.1")
			s.expect("former0", "10.1.0.1", "10.1.0.1")
			s.expectSuspicious(1)
		})
	}
}

func TestAPreviewCanGetANewHostForEachCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withLimit(t, nil)
		s.requestLasting(ingressesOf("a", 4)...)
		lasting := s.objects
		for commit := range 20 {
			preview := ingressFor("public", fmt.Sprintf("c%d.example.org", commit))
			preview.claim.Name = "preview"
			preview.endpoints[0].Labels["resource"] = preview.claim.Ref.String()
			s.setObjects(append(slices.Clip(lasting), preview))
			runSpokes(30*time.Second, s)
			s.expectSuspicious(0)
		}
		s.expect("c17", noAddress, noAddress)
	})
}

// The former rules would have published the names, too, as soon as their objects have an address.
func TestNamesThatAnEditOnlyPublishesEarlierAreNotExempt(t *testing.T) {
	withInterruptions(t, func(_ *testing.T, s *spoke, edit func(func(*setup)), interrupt func()) {
		edit(func(c *setup) { c.views[0].Rules[0].EvenWithoutAddress = true })
		interrupt()
		var waiting []object
		for i := range 4 {
			o := ingressFor("public", fmt.Sprintf("a%d.example.org", i)).withoutAddress()
			o.claim.WithoutAddress = o.claim.Hosts
			waiting = append(waiting, o)
		}
		s.setObjects(waiting)
		runSpokes(time.Minute, s)
		edit(func(c *setup) { c.views[0].Rules = []policy.Rule{{Action: policy.Drop}} })
		s.expect("a0", hubAddress, noAddress)
	})
}
