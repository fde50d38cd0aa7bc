// The race detector makes these tables take ten minutes. It checks the same code in chain_test.go and in package chain.

//go:build !race

package view_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend/chain/chaintest"
	"github.com/spokedns/spokedns/webhook/status"
)

// storing returns a setting with which the service changes records without announcing it.
func storing(change func(*chaintest.Endpoint)) func(*chaintest.Peer) {
	return func(p *chaintest.Peer) {
		p.Store = func(e chaintest.Endpoint) chaintest.Endpoint {
			change(&e)
			return e
		}
	}
}

// proxied makes the provider behave like Cloudflare with its proxy.
func proxied(p *chaintest.Peer) {
	properties := []chaintest.Property{{Name: "proxied", Value: "true"}}
	p.Adjust = func(e chaintest.Endpoint) []chaintest.Endpoint {
		e.RecordTTL = 0
		e.ProviderSpecific = append(e.ProviderSpecific, properties...)
		return []chaintest.Endpoint{e}
	}
	const automaticTTL = 1
	storeAsProxied := storing(func(e *chaintest.Endpoint) { e.RecordTTL, e.ProviderSpecific = automaticTTL, properties })
	storeAsProxied(p)
}

// With each behavior of real providers, many names are published, changed and deleted, and no record is written twice.
func TestBehaviorsOfProviders(t *testing.T) {
	t.Parallel()
	const slow = 100 * time.Millisecond
	limit := sampletest.Size(300) + 1 // an odd limit separates a record from its ownership record
	for name, behavior := range sampletest.Variants(map[string]func(*chaintest.Peer){
		"slow":                       func(p *chaintest.Peer) { p.ChangeTime, p.WriteTimeout = slow, 10*time.Second },
		"slow, stops on disconnect":  func(p *chaintest.Peer) { p.ChangeTime, p.StopsOnDisconnect = slow, true },
		"slow, with a short timeout": func(p *chaintest.Peer) { p.ChangeTime, p.WriteTimeout = slow, 2*time.Second },
		"slow, behind a proxy":       func(p *chaintest.Peer) { p.ChangeTime, p.GatewayTimeout = slow, 3*time.Second },
		"every request is too slow":  func(p *chaintest.Peer) { p.RequestTime, p.WriteTimeout = 11*time.Second, 10*time.Second },
		"needs a listing":            func(p *chaintest.Peer) { p.NeedsListing, p.ChangeTime = true, slow/2 },
		"lists slowly":               func(p *chaintest.Peer) { p.NeedsListing, p.ListTime = true, 20*time.Second },
		"rate limit":                 func(p *chaintest.Peer) { p.ChangesPerMinute = limit },
		"rate limit, continues":      func(p *chaintest.Peer) { p.ChangesPerMinute, p.ContinuesOnError = limit, true },
		"rate limit, hides errors":   func(p *chaintest.Peer) { p.ChangesPerMinute, p.HidesErrors = limit, true },
		"rate limit, in another order": func(p *chaintest.Peer) {
			p.ChangesPerMinute = limit
			p.Unordered = true
			p.NeedsListing = true
		},
		"lists changes later": func(p *chaintest.Peer) { p.ListsAfter = 3 * time.Second },
		"proxied":             proxied,
		"drops properties":    storing(func(e *chaintest.Endpoint) { e.ProviderSpecific = nil }),
		"raises the TTL":      storing(func(e *chaintest.Endpoint) { e.RecordTTL = 600 }),
		"has no TTL":          storing(func(e *chaintest.Endpoint) { e.RecordTTL = 0 }),
		"stores one value":    storing(func(e *chaintest.Endpoint) { e.Targets = e.Targets[:1] }),
		"changes case and order": func(p *chaintest.Peer) {
			p.EachValue, p.UnstableOrder = true, true
			storing(func(e *chaintest.Endpoint) { e.DNSName = strings.ToUpper(e.DNSName) + "." })(p)
		},
	}) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				peer := chaintest.New()
				behavior(peer)
				c := startChained(t, peer, defaultChainTimeout, twoZones())
				for _, step := range []struct {
					name   string
					wanted eps
					held   string
				}{
					{"publish", manyNames("A", "203.0.113.1", "203.0.113.9"), allHeld("203.0.113.1")},
					{"change", manyNames("A", "203.0.113.2", "203.0.113.9"), allHeld("203.0.113.2")},
					{"delete", nil, "map[]"},
				} {
					c.settle(step.name, step.wanted)
					time.Sleep(2 * time.Minute) // for the repair after a rate limit
					if got := c.held(); got != step.held {
						t.Fatalf("%s: the provider has %s, want %s", step.name, got, step.held)
					}
				}
			})
		})
	}
}

// Invalid records do not affect the others, whatever a provider does after an error, and their names keep the old address.
func TestInvalidRecordsBehindProviders(t *testing.T) {
	t.Parallel()
	names := numberOfManyNames()
	invalid := []string{"h007.example.net", fmt.Sprintf("h%03d.example.org", names/2)}
	for name, behavior := range sampletest.Variants(map[string]func(*chaintest.Peer){
		"stops":                func(p *chaintest.Peer) { p.NeedsListing = true },
		"all or nothing":       func(p *chaintest.Peer) { p.NeedsListing, p.AllOrNothing = true, true },
		"all or nothing, slow": func(p *chaintest.Peer) { p.AllOrNothing, p.RequestTime = true, 4*time.Second },
		"continues":            func(p *chaintest.Peer) { p.ContinuesOnError = true },
		"responds early":       func(p *chaintest.Peer) { p.RespondsOnError, p.ChangeTime = true, 20*time.Millisecond },
		"hides errors":         func(p *chaintest.Peer) { p.HidesErrors = true },
		"deletes first, hides": func(p *chaintest.Peer) { p.HidesErrors, p.DeletesFirst = true, true },
		"deletes first, stops": func(p *chaintest.Peer) { p.DeletesFirst = true },
	}) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				peer := chaintest.New()
				behavior(peer)
				peer.RefuseWrite = func(e chaintest.Endpoint) int {
					if slices.Contains(invalid, e.DNSName) && e.Targets[0] == "203.0.113.2" {
						return http.StatusInternalServerError
					}
					return 0 // the write is accepted
				}
				c := startChained(t, peer, defaultChainTimeout, twoZones())
				c.settle("publish", manyNames("A", "203.0.113.1"))
				c.settle("change", manyNames("A", "203.0.113.2"), invalid...)
				time.Sleep(time.Minute)
				if got, want := c.held(), fmt.Sprintf("map[203.0.113.1:2 203.0.113.2:%d owner:%d]", names-2, names); got != want {
					t.Errorf("the provider has %s, want %s", got, want)
				}
				if n := c.Explain(invalid[0])[0]; n.State != status.Failed {
					t.Errorf("%s is %s: %s", n.Host, n.State, n.Why)
				}
			})
		})
	}
}
