package view_test

import (
	"context"
	"encoding/base64"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// withTwoSpokes runs a test in simulated time.
func withTwoSpokes(t *testing.T, test func(t *testing.T, first, second *spoke)) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-2")
		test(t, all[0], all[1])
	})
}

func TestAnotherSpokeCannotMakeANamePublic(t *testing.T) {
	otherKey := base64.StdEncoding.EncodeToString([]byte(strings.Repeat("k", 32)))
	for name, tt := range map[string]struct{ firstKey, secondKey, configuredID, owner string }{
		"plain": {configuredID: "spoke-2", owner: "spoke-1"},
		"encrypted": {
			firstKey:     encryptionKey,
			secondKey:    encryptionKey,
			configuredID: "spoke-2",
			owner:        "spoke-1",
		},
		"two keys": {
			firstKey:     encryptionKey,
			secondKey:    otherKey,
			configuredID: "spoke-2",
			owner:        "another encryption key",
		},
		"owner ID not configured": {configuredID: "default", owner: "spoke-1"},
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
				second.expectNotice(view.Refused, tt.owner)

				first.request()
				runSpokes(time.Minute, second)
				second.expect("payroll", hubAddress, "10.2.0.1")
			})
		})
	}
}

func TestAContestedNameStaysWithAWarning(t *testing.T) {
	withTwoSpokes(t, func(_ *testing.T, first, second *spoke) {
		first.request("hr internal payroll 10.1.0.1")
		second.names.Exclusive = false
		second.reload()
		second.request("dev public payroll 10.2.0.1")
		second.names.Exclusive = true
		second.reload()
		runSpokes(time.Minute, second)
		first.request("hr internal payroll 10.1.0.2")
		first.expect("payroll", hubAddress, "10.1.0.2")
		first.expectNotice(view.Foreign, `"spoke-2" has payroll.example.org in view public`)
		second.expectNote(`"spoke-1" has payroll.example.org in view internal`)
	})
}

func TestANameWithTheSameHubAddressIsNotOwned(t *testing.T) {
	withTwoSpokes(t, func(t *testing.T, first, second *spoke) {
		first.request("shop public www 10.1.0.1")
		second.request("dev public www 10.1.0.1")
		second.expectNotice(view.LeftAlone, "spoke-1")
		for _, n := range second.rig.Explain("www.example.org") {
			check(t, "state in view "+n.View, string(n.State), string(view.LeftAlone))
		}
	})
}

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

func TestANewNameWaitsForTheViewThatMayShowItsOwner(t *testing.T) {
	withTwoSpokes(t, func(_ *testing.T, first, second *spoke) {
		internal := second.failIn("internal")
		first.request("shop public www 10.1.0.1")
		second.request("dev public old 10.2.0.1")
		internal.failAll(errDown)
		first.request("hr internal payroll 10.1.0.1")
		second.request("dev public payroll 10.2.0.1", "dev public old 10.2.0.1", "dev public new 10.2.0.1")
		second.expect("payroll", noAddress, "10.1.0.1")
		second.expect("old", hubAddress, "10.2.0.1")
		second.expectNotice(view.Refused, "waits until zone example.org can be read")

		internal.repair()
		runSpokes(time.Minute, second)
		second.expect("payroll", noAddress, "10.1.0.1")
		second.expect("new", hubAddress, "10.2.0.1")
	})
}

func TestAnEncryptedNameStaysWithItsNamespace(t *testing.T) {
	for keyOfWebhook, want := range map[string]string{encryptionKey: "10.1.0.2", "": "10.1.0.1"} {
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
			s.request()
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

func TestANewAddressIsNotWrittenAfterATakeover(t *testing.T) {
	for isTakenOver, want := range map[bool]string{false: "10.1.0.2", true: "10.1.0.1"} {
		withTwoSpokes(t, func(t *testing.T, s, _ *spoke) {
			s.request("shop internal www 10.1.0.1")
			var changes claim.Changes
			s.change = func(c *view.Config) {
				c.Views[1].Backend = &outdated{c.Views[1].Backend, s.list("internal")}
				c.Changes = func() claim.Changes { return changes }
				c.Moves = func(string) view.Moves { return view.Moves{} }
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
			changes.Version = 1
			s.index.Put(&moved)
			_, err := s.webhook.Readdress(t.Context())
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
