package view_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/view"
)

// behindNAT returns a setup whose only rule rewrites to a target with one mapping.
func behindNAT(source, destination string) setup {
	s := one()
	s.views[0].Addresses = policy.Addresses{"public"}
	s.views[0].Rules = []policy.Rule{{Action: policy.Rewrite, Target: "hub"}}
	s.targets = tree.Targets{"hub": {NAT: map[string]string{source: destination}}}
	return s
}

// A name follows the addresses of its objects, stays while they have none, and is deleted when none has a mapping.
func TestANameBehindNAT(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const host = "www.example.org"
		s := behindNAT("10.20.0.0/29", "203.0.113.0/29")
		in := withReaddressingSetup(t, s)
		s.change = func(c *view.Config) {
			in.enableReaddressing(c)
			c.KeepAddresses = time.Hour
		}
		in.configure(t, s)
		synchronizeAndExpect := func(when, want string, objects ...object) {
			t.Helper()
			in.updateObjects(objects)
			in.readdress(t)
			in.synchronize(t)
			check(t, when, in.answers(t, host), want)
			if changes := in.synchronize(t); changes != nil {
				t.Errorf("%s: external-dns still plans\n%s", when, describe(changes))
			}
		}

		synchronizeAndExpect("one object", "203.0.113.1", in.ingress("www", host, "10.20.0.1"))

		in.updateObjects([]object{in.ingress("www", host, "10.20.0.2")})
		in.readdress(t)
		check(t, "a new address, without external-dns", in.answers(t, host), "203.0.113.2")
		synchronizeAndExpect("a new address", "203.0.113.2", in.ingress("www", host, "10.20.0.2"))

		lost := in.ingress("www", host, "10.20.0.2")
		lost.claim.Targets, lost.claim.Pending, lost.endpoints = nil, true, nil
		synchronizeAndExpect("a lost address", "203.0.113.2", lost)

		synchronizeAndExpect("two objects", "203.0.113.2 203.0.113.3", in.ingress("www", host, "10.20.0.2"), in.ingress("b", host, "10.20.0.3"))
		synchronizeAndExpect("one object again", "203.0.113.2", in.ingress("www", host, "10.20.0.2"))

		unmapped := in.ingress("www", host, "10.20.0.8")
		in.updateObjects([]object{unmapped})
		in.readdress(t)
		check(t, "no mapping, without external-dns", in.answers(t, host), "203.0.113.2")
		synchronizeAndExpect("no mapping", "", unmapped)
		if why := in.rig.Explain(host)[0].Why; !strings.Contains(why, "target hub has no mapping for 10.20.0.8") {
			t.Errorf("the explanation is %q", why)
		}
	})
}

func TestABlockedDeletionNamesTheMissingMapping(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := withReaddressingSetup(t, behindNAT("10.20.0.0/29", "203.0.113.0/29"))
		for _, address := range []string{"10.20.0.1", "10.20.0.8"} {
			objects := []object{in.ingress("api", "api.example.org", "10.20.0.2")}
			for i := range 25 {
				objects = append(objects, in.ingress(fmt.Sprint("h", i), fmt.Sprintf("h%d.example.org", i), address))
			}
			in.updateObjects(objects)
			in.synchronize(t)
			in.synchronize(t)
		}
		if n := in.rig.Explain("h0.example.org")[0]; !n.DeletionBlocked || !strings.Contains(n.Why, "has no mapping for 10.20.0.8") {
			t.Errorf("got %s: %s", n.State, n.Why)
		}
	})
}

// Two clusters have the same private address, and each translates it with its own mapping.
func TestClustersBehindNATShareAName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sharingClusters(t, "blue", "green")
		for i, destination := range []string{"203.0.113.0/29", "198.51.100.0/29"} {
			s := behindNAT("10.20.0.0/29", destination)
			s.views[0].Rules[0].Share = &policy.Share{Mode: policy.ShareAll}
			all[i].configure(t, s)
			all[i].requestWWWAt("10.20.0.1")
		}
		for range 3 {
			for i := range all {
				all[i].runCycle(t)
			}
			time.Sleep(10 * time.Second)
		}
		check(t, "the answer", all[0].answers(t, "www.example.org"), "198.51.100.1 203.0.113.1")
	})
}
