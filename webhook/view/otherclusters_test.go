package view_test

import (
	"context"
	"encoding/base64"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view"
)

// withTwoSpokes runs a test in simulated time, with two clusters that have exclusive names and write the same zones. The view internal
// publishes every Ingress with its own address. The view public only publishes the class public, with hubAddress.
//
// In these tests, request replaces all Ingresses of a cluster, each given as "namespace class host address". expect takes a host, its
// address in the view public, and its address in the view internal.
func withTwoSpokes(t *testing.T, test func(t *testing.T, first, second *spoke)) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-2")
		test(t, all[0], all[1])
	})
}

// The first cluster has an internal name. The second one cannot publish it until the first one gives it up, even if it cannot decrypt the
// ownership record, or its webhook has to learn its own owner ID from external-dns.
func TestAnotherSpokeCannotMakeANamePublic(t *testing.T) {
	otherKey := base64.StdEncoding.EncodeToString([]byte(strings.Repeat("k", 32)))
	for name, tt := range map[string]struct {
		firstKey, secondKey string // encrypt the ownership records of each cluster, if set
		configuredID        string // the owner ID in the configuration of the second webhook
		ownerInReport       string
	}{
		"plain": {configuredID: "spoke-2", ownerInReport: "spoke-1"},
		"encrypted": {
			firstKey:      encryptionKey,
			secondKey:     encryptionKey,
			configuredID:  "spoke-2",
			ownerInReport: "spoke-1",
		},
		"two keys": {
			firstKey:      encryptionKey,
			secondKey:     otherKey,
			configuredID:  "spoke-2",
			ownerInReport: "another encryption key",
		},
		"owner ID not configured": {configuredID: "default", ownerInReport: "spoke-1"},
	} {
		t.Run(name, func(t *testing.T) {
			withTwoSpokes(t, func(_ *testing.T, first, second *spoke) {
				second.ownership.TXTOwnerID = tt.configuredID
				first.encrypt(tt.firstKey, tt.firstKey)
				second.encrypt(tt.secondKey, tt.secondKey)
				first.request("hr internal payroll 10.1.0.1")
				second.request("dev public payroll 10.2.0.1", "dev public own 10.2.0.1")
				second.expect("payroll", noAddress, "10.1.0.1")
				second.expect("own", hubAddress, "10.2.0.1")
				second.expectReport(report.Refused, tt.ownerInReport)

				first.deleteIngresses()
				runSpokes(time.Minute, second)
				second.expect("payroll", hubAddress, "10.2.0.1")
			})
		})
	}
}

// The second cluster has published a name of the first one before its names became exclusive. Both keep their records, and warn.
func TestAContestedNameStaysWithAWarning(t *testing.T) {
	withTwoSpokes(t, func(_ *testing.T, first, second *spoke) {
		first.request("hr internal payroll 10.1.0.1")
		second.names.Exclusive = new(false)
		second.reload()
		second.request("dev public payroll 10.2.0.1")
		second.names.Exclusive = new(true)
		second.reload()
		runSpokes(time.Minute, second)
		first.request("hr internal payroll 10.1.0.2")
		first.expect("payroll", hubAddress, "10.1.0.2")
		first.expectReport(report.Contested, `"spoke-2" has payroll.example.org in view public`)
		second.expectNote(`"spoke-1" has payroll.example.org in view internal`)
	})
}

// The existing records have exactly the values that the second cluster requests, but they still belong to the first one.
func TestANameWithTheSameHubAddressIsNotOwned(t *testing.T) {
	withTwoSpokes(t, func(t *testing.T, first, second *spoke) {
		first.request("shop public www 10.1.0.1")
		second.request("dev public www 10.1.0.1")
		second.expectReport(report.LeftAlone, "spoke-1")
		for _, n := range second.rig.Explain("www.example.org") {
			check(t, "state in view "+n.View, string(n.State), string(status.LeftAlone))
		}
	})
}

// Names such as _acme-challenge.www belong to the cluster that has www, unless a grant mentions their underscore label.
func TestNamesAboutAHostBelongToItsSpoke(t *testing.T) {
	withTwoSpokes(t, func(_ *testing.T, first, second *spoke) {
		first.request("shop internal www 10.1.0.1")
		second.names.Allow = []policy.Grant{{Hosts: []string{"*"}}, {Namespaces: []string{"mail"}, Hosts: []string{"_dmarc.*"}}}
		second.reload()
		second.request("dev public _acme-challenge.www 10.2.0.1", "mail public _dmarc.www 10.2.0.1")
		second.expect("_acme-challenge.www", noAddress, noAddress)
		second.expect("_dmarc.www", hubAddress, "10.2.0.1")
	})
}

// While the second cluster cannot read the internal view, it cannot see who has a name there. It keeps its names, but creates none.
func TestANewNameWaitsForTheViewThatMayShowItsOwner(t *testing.T) {
	withTwoSpokes(t, func(_ *testing.T, first, second *spoke) {
		internal := second.failIn("internal")     // works until failAll
		first.request("shop public www 10.1.0.1") // shows the second cluster that it is not alone
		second.request("dev public old 10.2.0.1")
		internal.failAll(errDown)
		first.request("hr internal payroll 10.1.0.1")
		second.request("dev public payroll 10.2.0.1", "dev public old 10.2.0.1", "dev public new 10.2.0.1")
		second.expect("payroll", noAddress, "10.1.0.1")
		second.expect("old", hubAddress, "10.2.0.1")
		second.expectReport(report.Pending, "waits until zone example.org can be read")

		internal.repair()
		runSpokes(time.Minute, second)
		second.expect("payroll", noAddress, "10.1.0.1")
		second.expect("new", hubAddress, "10.2.0.1")
	})
}

// An older Ingress in dev requests the name of shop. If the webhook can decrypt the ownership record, it sees that the name is shop's, and
// publishes shop's new address. Without the key, the record is kept unchanged.
func TestAnEncryptedNameStaysWithItsNamespace(t *testing.T) {
	const noKey = ""
	for keyOfWebhook, want := range map[string]string{encryptionKey: "10.1.0.2", noKey: "10.1.0.1"} {
		withTwoSpokes(t, func(t *testing.T, s, _ *spoke) {
			s.encrypt(encryptionKey, keyOfWebhook)
			s.request("shop public www 10.1.0.1")
			s.request("dev internal www 10.1.0.66", "shop public www 10.1.0.2")
			s.expect("www", hubAddress, want)
			for _, r := range s.list("internal") {
				if r.Type == "TXT" && !ownership.Sealed(r.Values[0]) {
					t.Errorf("%s is not encrypted: %q", r.Key, r.Values)
				}
			}
			s.deleteIngresses()
			if left := s.list("internal"); len(left) > 0 {
				t.Errorf("left after the deletion: %v", left)
			}
		})
	}
}

// outdated is a backend whose cached listing lacks all changes.
type outdated struct {
	backend.Backend
	listed []backend.RRset
}

func (b *outdated) List(context.Context, string) ([]backend.RRset, error) { return b.listed, nil }
func (*outdated) Refresh(context.Context, string, []backend.Key) error    { return nil }
func (*outdated) UsesCache() bool                                         { return true }

// An Ingress gets a new address, which is written without external-dns. That must fail if another cluster has taken over the name,
// even though the cached listing still shows our ownership record.
func TestANewAddressIsNotWrittenAfterATakeover(t *testing.T) {
	for isTakenOver, want := range map[bool]string{false: "10.1.0.2", true: "10.1.0.1"} {
		withTwoSpokes(t, func(t *testing.T, s, _ *spoke) {
			s.request("shop internal www 10.1.0.1")
			var changes claim.Changes
			s.change = func(c *view.Config) {
				internal := &c.Views[1]
				internal.Backend = &outdated{Backend: internal.Backend, listed: s.list("internal")}
				// FollowObjects only runs if these two are set.
				c.Changes = func() claim.Changes { return changes }
				c.Failover = true
			}
			s.reload()
			runSpokes(time.Minute, s)
			if isTakenOver {
				key := backend.Key{Name: "_owner-a.www.example.org", Type: "TXT"}
				taken := backend.RRset{Key: key, Values: []string{"heritage=external-dns,external-dns/owner=spoke-2"}}
				s.zones["internal"].(*memory.Backend).Put("example.org", taken)
			}

			moved := *s.objects[0].claim
			moved.Targets = []string{"10.1.0.2"}
			changes.Version = 1 // makes FollowObjects look for changed objects
			s.index.Put(&moved)
			_, err := s.webhook.FollowObjects(t.Context())
			if isTakenOver && err == nil {
				t.Error("no error, although the name was taken over")
			}
			if !isTakenOver && err != nil {
				t.Error(err)
			}
			s.expect("www", noAddress, want)
		})
	}
}

// Such a record would not follow the next address.
func TestARecordWithoutAnOwnerIsReportedWhateverItsValue(t *testing.T) {
	for _, address := range []string{hubAddress, "203.0.113.99"} {
		withTwoSpokes(t, func(t *testing.T, s, _ *spoke) {
			manual := &backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "A"}, TTL: time.Hour, Values: []string{address}}
			if err := s.zones["public"].Apply(t.Context(), "example.org", []backend.Change{{New: manual}}); err != nil {
				t.Fatal(err)
			}
			s.request("shop public www 10.1.0.1")
			s.expect("www", address, "10.1.0.1")
			s.expectReport(report.LeftAlone, "spokedns takeover")
			names := s.rig.Explain("www.example.org")
			check(t, "state in view public", string(names[0].State), string(status.LeftAlone))
			check(t, "state in view internal", string(names[1].State), string(status.Published))
		})
	}
}

func TestARecordThatExternalDNSExcludesNeedsNoOwner(t *testing.T) {
	withTwoSpokes(t, func(t *testing.T, s, _ *spoke) {
		manual := &backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "A"}, TTL: time.Hour, Values: []string{hubAddress}}
		if err := s.zones["public"].Apply(t.Context(), "example.org", []backend.Change{{New: manual}}); err != nil {
			t.Fatal(err)
		}
		s.change = func(c *view.Config) { c.Manages = func(host, _ string) bool { return host != manual.Name } }
		s.reload()
		s.request("shop public www 10.1.0.1")
		s.expect("www", hubAddress, "10.1.0.1")
		check(t, "state in view public", string(s.rig.Explain(manual.Name)[0].State), string(status.Published))
	})
}

// An idle external-dns may not synchronize again for a minute.
func TestTheFirstSynchronizationReportsARecordWithoutAnOwner(t *testing.T) {
	for value, typ := range map[string]string{hubAddress: "A", "198.51.100.7": "A", "shop.example.net": "CNAME"} {
		withTwoSpokes(t, func(t *testing.T, s, _ *spoke) {
			manual := &backend.RRset{Key: backend.Key{Name: "www.example.org", Type: typ}, TTL: time.Hour, Values: []string{value}}
			if err := s.zones["public"].Apply(t.Context(), "example.org", []backend.Change{{New: manual}}); err != nil {
				t.Fatal(err)
			}
			s.requestFor(0, "shop public www 10.1.0.1")
			if _, err := s.trySynchronize(t); err != nil {
				t.Fatal(err)
			}
			check(t, "state with "+value, string(s.rig.Explain(manual.Name)[0].State), string(status.LeftAlone))
		})
	}
}

// Beside another cluster's apex, a wildcard can have the name of its load balancer, but no alias that would answer _acme-challenge.
func TestAWildcardBesideTheApexOfAnotherSpoke(t *testing.T) {
	withTwoSpokes(t, func(_ *testing.T, first, second *spoke) {
		ask := func(s *spoke, host, target string, annotations map[string]string) {
			c := &claim.Claim{
				Ref: claim.Ref{Kind: "ingress", Namespace: s.cluster, Name: "x"}, Hosts: []string{host}, Targets: []string{target},
				Annotations: annotations,
			}
			e := endpoint.NewEndpoint(host, endpoint.SuitableType(target), target).WithLabel(endpoint.ResourceLabelKey, c.Ref.String())
			s.setObjects([]object{{claim: c, endpoints: eps{e}}})
			runSpokes(time.Minute, s)
		}
		ask(first, "example.org", "10.1.0.1", nil)
		for _, own := range []string{"10.2.0.1", "lb.example.net"} {
			ask(second, "*.example.org", own, nil)
			second.expect("*", noAddress, own)
			for _, chosen := range []string{own, "x.example.net"} {
				ask(second, "*.example.org", chosen, map[string]string{"external-dns.kubernetes.io/target": chosen})
				second.expect("*", noAddress, own)
			}
		}
	})
}

// Two instances of external-dns have had one view each. The dry run of their successor has the first one's owner ID.
func TestAMigrationIsNotToldToRemoveItsNames(t *testing.T) {
	withTwoSpokes(t, func(t *testing.T, first, second *spoke) {
		second.request("shop internal www 10.1.0.1")
		first.names.Exclusive = new(false)
		first.reload()
		first.request("shop public www 10.1.0.1")
		first.names.Exclusive, first.change = new(true), func(c *view.Config) { c.DryRun = true }
		first.reload()
		runSpokes(time.Minute, first)
		first.expectReports(time.Now(), "shop NameLeftAlone www.example.org: not owned by external-dns in view internal")
	})
}
