package view_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/policy/tree/treetest"
	"github.com/spokedns/spokedns/webhook/view"
)

const atBlue, atGreen, atBoth = "203.0.113.1", "203.0.113.2", atBlue + " " + atGreen

// clusterPair is two active clusters with the default delays, and the same Ingresses for h0.example.org, h1.example.org and so on.
type clusterPair struct {
	*testing.T
	blue, green     *instance
	inBlue, inGreen []object
	gateway         tree.Reading // of the target "gateway"
}

func newClusterPair(t *testing.T, names int, ruleInBlue policy.Rule) *clusterPair {
	all := sharingClusters(t, "blue", "green")
	p := &clusterPair{T: t, blue: &all[0], green: &all[1], gateway: tree.Reading{Value: tree.ValueOf([]string{atBlue})}}
	p.setRule(p.blue, ruleInBlue)
	p.setRule(p.green, keepRule())
	for i := range names {
		name := fmt.Sprint("h", i)
		p.inBlue = append(p.inBlue, p.blue.ingress(name, name+".example.org", atBlue))
		p.inGreen = append(p.inGreen, p.green.ingress(name, name+".example.org", atGreen))
	}
	p.blue.setObjects(p.inBlue)
	p.green.setObjects(p.inGreen)
	p.expectAfter(time.Minute, atBoth)
	return p
}

// setRule reloads a cluster with one rule, which shares the names that it publishes.
func (p *clusterPair) setRule(in *instance, rule policy.Rule) {
	s := one()
	if rule.Action != policy.Drop {
		rule.Share = &policy.Share{Mode: policy.ShareAll}
	}
	s.views[0].Rules = []policy.Rule{rule}
	s.targets = tree.Targets{
		"firewall": {Static: []string{atBlue}}, "gateway": {Service: &tree.Object{Namespace: "edge", Name: "gateway"}},
	}
	s.change = func(c *view.Config) {
		c.DeleteAfter, c.KeepAddresses = deleteAfter, keepAddresses
		c.Targets = func() *tree.Tree { return treetest.Reading(s.targets, p.gateway, nil) }
	}
	in.configure(p.T, s)
}

func keepRule() policy.Rule { return policy.Rule{Action: policy.Keep} }

// expectAfter runs both clusters for some time, and at least once. Then it checks the answer for h0.
func (p *clusterPair) expectAfter(d time.Duration, want string) {
	p.Helper()
	for end := time.Now().Add(d); !time.Now().After(end); time.Sleep(5 * time.Second) {
		p.blue.runCycle(p.T)
		p.green.runCycle(p.T)
	}
	if got := p.blue.answers(p.T, "h0.example.org"); got != want {
		p.Fatalf("after %v, the answer is %q, want %q", d, got, want)
	}
}

func TestAKeptAddressGivesWayToAnotherCluster(t *testing.T) {
	loseAddress := func(p *clusterPair) {
		lost := p.inBlue[0].withoutAddress()
		lost.claim.WithoutAddress = lost.claim.Hosts
		p.blue.setObjects([]object{lost})
	}
	toGateway := policy.Rule{Action: policy.Rewrite, Target: "gateway"}
	for name, c := range map[string]struct {
		rule policy.Rule
		fail func(*clusterPair)
		want string
	}{
		"the load balancer is lost":   {keepRule(), loseAddress, atGreen},
		"it is lost behind a target":  {policy.Rule{Action: policy.Rewrite, Target: "firewall"}, loseAddress, atGreen},
		"the rule needs no address":   {policy.Rule{Action: policy.Rewrite, Target: "firewall", EvenWithoutAddress: true}, loseAddress, atBoth},
		"the object is deleted":       {keepRule(), func(p *clusterPair) { p.blue.setObjects(nil) }, atGreen},
		"no Gateway accepts it":       {keepRule(), func(p *clusterPair) { p.blue.setObjects(notAccepted(p.inBlue)) }, atGreen},
		"the target's object is gone": {toGateway, func(p *clusterPair) { p.gateway.IsGone = true }, atGreen},
		"that object is unreadable":   {toGateway, func(p *clusterPair) { p.gateway.Why = "forbidden" }, atBoth},
		"all objects are unreadable": {keepRule(), func(p *clusterPair) {
			p.blue.setObjects(nil)
			p.blue.index.Watch("ingress", kindIsUnread, "forbidden")
		}, atBoth},
		"the other cluster has no address to offer": {keepRule(), func(p *clusterPair) {
			p.green.config.ManagedDNSRecordTypes = []string{"A", "MX"}
			mail := p.inGreen[0].withAddress("MX", "10 mail.example.org")
			mail.claim.Targets, mail.claim.Others = nil, map[string][]string{"h0.example.org": {"MX 10 mail.example.org"}}
			mail.claim.Beside = mail.claim.Hosts
			p.green.setObjects(withKind("crd", []object{mail}))
			p.expectAfter(time.Minute, atBlue)
			loseAddress(p)
		}, atBlue},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newClusterPair(t, 1, c.rule)
				c.fail(p)
				p.expectAfter(0, c.want)
				p.expectAfter(time.Minute, c.want)

				p.gateway.IsGone = false
				p.blue.setObjects(p.inBlue)
				p.green.setObjects(p.inGreen)
				p.expectAfter(0, atBoth)
			})
		})
	}
}

func TestAClusterOnlyReturnsWithItsNewAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newClusterPair(t, 1, keepRule())
		p.blue.setObjects([]object{p.inBlue[0].withoutAddress()})
		p.expectAfter(0, atGreen)
		p.blue.setObjects([]object{p.inBlue[0].withAddress("A", "203.0.113.3")})
		p.blue.beforeCall = func() { // also between Adjust and Apply
			err := p.blue.webhook.UpdateSharedNames(t.Context())
			if got := p.blue.answers(t, "h0.example.org"); err != nil || strings.Contains(got, atBlue) {
				t.Errorf("the answer is %q (error: %v), want no former address", got, err)
			}
		}
		p.expectAfter(0, atGreen+" 203.0.113.3")
	})
}

func TestAnOutageOfAllLoadBalancersKeepsTheLastAnswer(t *testing.T) {
	for between, want := range map[time.Duration]string{0: atBoth, time.Minute: atGreen} {
		synctest.Test(t, func(t *testing.T) {
			p := newClusterPair(t, 1, keepRule())
			p.blue.setObjects([]object{p.inBlue[0].withoutAddress()})
			p.expectAfter(between, atGreen)
			p.green.setObjects([]object{p.inGreen[0].withoutAddress()})
			p.expectAfter(keepAddresses-5*time.Minute, want)
			p.expectAfter(10*time.Minute, "")
		})
	}
}

func TestAMassDeletionInOneClusterNeedsNoConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newClusterPair(t, 24, keepRule())
		p.blue.setObjects(nil)
		p.expectAfter(0, atGreen)
		p.expectAfter(6*time.Minute, atGreen)
		if blocked := stateOf(t, p.blue.webhook.Provider())["blockedDeletions"]; len(blocked) > 0 {
			t.Errorf("deletions are still blocked: %v", blocked)
		}
		p.green.setObjects(p.inGreen[1:])
		p.expectAfter(time.Minute, "")
	})
}

func TestAMassDeletionInAllClustersCostsNoName(t *testing.T) {
	const names = 24
	for name, deleteAll := range map[string]func(*clusterPair){
		"each cluster begins with another half": func(p *clusterPair) {
			p.blue.setObjects(p.inBlue[names/2:])
			p.green.setObjects(p.inGreen[:names/2])
			p.expectAfter(15*time.Second, atGreen)
			p.blue.setObjects(nil)
			p.green.setObjects(nil)
			p.expectAfter(10*time.Minute, atGreen)
		},
		"the second one follows much later": func(p *clusterPair) {
			p.blue.setObjects(nil)
			p.expectAfter(10*time.Minute, atGreen)
			p.green.setObjects(nil)
			p.expectAfter(10*time.Minute, atGreen)
		},
		"only the first one exceeds its limit": func(p *clusterPair) {
			others := ingressesIn("a", 2*names)
			p.green.setObjects(slices.Concat(p.inGreen, others))
			p.blue.setObjects(nil)
			p.expectAfter(3*time.Minute, atGreen)
			p.green.setObjects(others)
			p.expectAfter(10*time.Minute, atBlue)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newClusterPair(t, names, keepRule())
				deleteAll(p)
				for _, o := range p.inBlue {
					if host := o.claim.Hosts[0]; p.blue.answers(t, host) == "" {
						t.Errorf("%s has no answer", host)
					}
				}
			})
		})
	}
}

// Blue has given way to green, which then stops. Blue only returns if its address may work.
func TestOnlyAWorkingAddressReplacesALostCluster(t *testing.T) {
	for name, c := range map[string]struct {
		fail func(*clusterPair)
		want string
	}{
		"a wrong rule":   {func(p *clusterPair) { p.setRule(p.blue, policy.Rule{Action: policy.Drop}) }, atBlue},
		"a wrong filter": {func(p *clusterPair) { p.blue.objects = nil }, atBlue},
		"no Gateway":     {func(p *clusterPair) { p.blue.setObjects(notAccepted(p.inBlue)) }, atGreen},
		"no objects":     {func(p *clusterPair) { p.blue.setObjects(nil) }, atGreen},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newClusterPair(t, 24, keepRule())
				c.fail(p)
				p.expectAfter(2*time.Minute, atGreen)
				if why := p.blue.rig.Explain("h0.example.org")[0].Why; !strings.HasPrefix(why, "another cluster answers") {
					t.Errorf("blue reports %q", why)
				}
				p.green = p.blue // only blue runs
				p.expectAfter(7*time.Minute, c.want)
			})
		})
	}
}

// Blue has no leader, and the DNS service has been down for longer than the timeout of all heartbeats.
func TestAClusterWithoutALeaderStaysAfterAnOutageOfTheZone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newClusterPair(t, 1, keepRule())
		time.Sleep(10 * time.Minute)
		withoutLeader := p.blue
		p.blue = p.green // only green synchronizes
		for range 30 {
			p.expectAfter(15*time.Second, atBoth)
			if err := withoutLeader.webhook.UpdateWithoutLeader(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	})
}

func TestAFailoverIsExplainedByItsCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newClusterPair(t, 1, keepRule())
		for range 12 { // six minutes without blue
			time.Sleep(30 * time.Second)
			p.green.runCycle(t)
		}
		if n := p.green.rig.Explain("h0.example.org")[0]; n.History[0].Why != "cluster blue has no heartbeat" || len(n.Hints) > 0 {
			t.Errorf("the last change is %+v, with the hints %q", n.History[0], n.Hints)
		}
	})
}

func TestASecondClusterIsToldHowToShareAName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sharingClusters(t, "blue", "green")
		for i, address := range []string{atBlue, atGreen} {
			all[i].disableSharing(t)
			all[i].requestWWWAt(address)
			all[i].synchronizeFor(t, time.Minute, 10*time.Second)
		}
		if why := all[1].rig.Explain("www.example.org")[0].Why; !strings.Contains(why, "in both clusters, set share: true") {
			t.Errorf("the second cluster reports %q", why)
		}
	})
}

func TestASharedNameFailsOverWhileExternalDNSIsDown(t *testing.T) {
	type change struct {
		objects func(*clusterPair) []object
		want    string
	}
	lose := change{func(p *clusterPair) []object { return []object{p.inBlue[0].withoutAddress()} }, atGreen}
	for name, changes := range map[string][]change{
		"the address returns": {lose, {func(p *clusterPair) []object { return []object{p.inBlue[0].withAddress("A", atBlue)} }, atBoth}},
		"another one follows": {lose, {func(p *clusterPair) []object { return []object{p.inBlue[0].withAddress("A", "203.0.113.3")} }, atGreen}},
		"the object is gone":  {{func(*clusterPair) []object { return nil }, atGreen}},
		"no Gateway has it":   {{func(p *clusterPair) []object { return notAccepted(p.inBlue) }, atGreen}},
		"another one is new": {{func(p *clusterPair) []object {
			return append(p.inBlue, p.blue.ingress("new", "new.example.org", atBlue))
		}, atBoth}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newClusterPair(t, 1, keepRule())
				for i, c := range changes {
					p.blue.setObjects(c.objects(p))
					for range 5 {
						time.Sleep(5 * time.Second)
						p.green.runCycle(t)
						if err := p.blue.webhook.UpdateSharedNames(t.Context()); err != nil {
							t.Fatal(err)
						}
					}
					if got := p.blue.answers(t, "h0.example.org"); got != c.want {
						t.Errorf("after change %d, the answer is %q, want %q", i, got, c.want)
					}
				}
			})
		})
	}
}

func TestAClusterLeavesTheAnswerButKeepsItsMailRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newClusterPair(t, 1, keepRule())
		p.blue.config.ManagedDNSRecordTypes = []string{"A", "MX"}
		mail := p.inBlue[0].withAddress("MX", "10 mail.example.org")
		mail.claim.Targets, mail.claim.Others = nil, map[string][]string{"h0.example.org": {"MX 10 mail.example.org"}}
		mail.claim.Beside = mail.claim.Hosts
		for _, c := range []struct {
			web  object
			want string
		}{{p.inBlue[0], atBoth}, {p.inBlue[0].withoutAddress(), atGreen}, {p.inBlue[0], atBoth}} {
			p.blue.setObjects(append(withKind("crd", []object{mail}), c.web))
			p.expectAfter(time.Minute, c.want)
			listed, err := p.blue.zones["public"].List(t.Context(), "example.org")
			for _, key := range []backend.Key{{Name: "h0.example.org", Type: "MX"}, {Name: "mx-h0.example.org", Type: "TXT"}} {
				if !slices.ContainsFunc(listed, func(r backend.RRset) bool { return r.Key == key }) {
					t.Errorf("with the answer %s, the zone lacks %s: %v (error: %v)", c.want, key, listed, err)
				}
			}
		}

		p.blue.setObjects(withKind("crd", []object{mail}))
		p.blue.beforeCall = func() { // also between Adjust and Apply
			if err := p.blue.webhook.UpdateSharedNames(t.Context()); err != nil || p.blue.answers(t, "h0.example.org") != atGreen {
				t.Errorf("without its Ingress, the answer is %q (error: %v)", p.blue.answers(t, "h0.example.org"), err)
			}
		}
		for range 4 { // external-dns is down
			time.Sleep(5 * time.Second)
			_ = p.blue.webhook.UpdateSharedNames(t.Context())
		}
		p.expectAfter(2*deleteAfter+time.Minute, atGreen)
	})
}
