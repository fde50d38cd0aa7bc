package chain_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/chain/chaintest"
)

// requireHeld compares the peer's records with lines "name type values".
func requireHeld(t *testing.T, p *chaintest.Peer, want ...string) {
	t.Helper()
	var got []string
	for _, e := range p.Held() {
		got = append(got, fmt.Sprint(strings.TrimSuffix(e.DNSName, ".zone.example"), " ", e.RecordType, " ", strings.Join(e.Targets, " ")))
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the peer holds (-want +got):\n%s", diff)
	}
}

// prepareAliasSwap adds a host with its ownership record to a peer, and returns the changes that replace it by an alias.
func prepareAliasSwap(p *chaintest.Peer) []backend.Change {
	address := rrset("www.zone.example", "A", time.Minute, "192.0.2.1")
	alias := rrset("www.zone.example", "CNAME", time.Minute, "lb.example.net")
	owner := rrset("a-www.zone.example", "TXT", time.Minute, "owner")
	aliasOwner := rrset("cname-www.zone.example", "TXT", time.Minute, "owner")
	p.Put(wire(address))
	p.Put(wire(owner))
	return []backend.Change{
		{Old: &address, Unit: address.Name}, {New: &alias, Unit: address.Name},
		{New: &aliasOwner, Unit: address.Name}, {Old: &owner, Unit: address.Name}}
}

// A provider deletes the address and then rejects the alias. The address and its ownership record must be restored.
func TestAnAddressIsRestoredIfTheAliasIsRejected(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusBadRequest, http.StatusInternalServerError, http.StatusBadGateway, http.StatusTooManyRequests} {
		for name, order := range map[string]func(*chaintest.Peer){
			"deletes first": func(p *chaintest.Peer) { p.DeletesFirst = true },
			"creates first": func(p *chaintest.Peer) { p.CreatesFirst = true },
		} {
			p := chaintest.New()
			order(p)
			changes := prepareAliasSwap(p)
			p.Refuse = func(e chaintest.Endpoint) int {
				if e.RecordType == "CNAME" {
					return status
				}
				return 0
			}
			b := open(t, chain.Config{URL: serve(t, p)})
			if err := b.Apply(t.Context(), zone, changes); err == nil {
				t.Errorf("%s, %d: no error", name, status)
			}

			held := p.Held()
			hasAddress := slices.ContainsFunc(held, func(e chaintest.Endpoint) bool { return e.RecordType == "A" })
			hasOwnership := slices.ContainsFunc(held, func(e chaintest.Endpoint) bool { return e.DNSName == "a-www.zone.example" })
			if !hasAddress || !hasOwnership {
				t.Errorf("%s, %d: the peer holds %v, want the address and its ownership record", name, status, held)
			}

			p.Do(func() { p.Refuse = nil })
			if err := b.Apply(t.Context(), zone, changes); err != nil {
				t.Errorf("%s, %d: once it is accepted: %v", name, status, err)
			}
			requireHeld(t, p, `cname-www TXT "owner"`, "www CNAME lb.example.net")
		}
	}
}

// If a service does not accept an alias beside an address, the address is deleted first. If the alias is rejected even then, the address
// is restored, and not deleted again in every synchronization.
func TestAnAddressIsDeletedFirstIfItBlocksTheAlias(t *testing.T) {
	t.Parallel()
	for _, accepted := range []bool{true, false} {
		p := chaintest.New()
		p.CreatesFirst, p.AllOrNothing = true, true
		p.Jealous = true // rejects a CNAME while the address exists
		changes := prepareAliasSwap(p)

		// The swap is sent among valid hosts, so the backend first has to find out which change is rejected.
		const otherHosts = 40
		const wantRecords = otherHosts + 2 // with www and its ownership record
		withHosts := slices.Clone(changes)
		for i := range otherHosts {
			r := rrset(fmt.Sprintf("h%02d.zone.example", i), "A", time.Minute, "192.0.2.1")
			withHosts = append(withHosts, backend.Change{New: &r, Unit: r.Name})
		}
		b := open(t, chain.Config{URL: serve(t, p)})
		if !accepted { // the alias fails with its ownership record, even after the address was deleted
			p.Do(func() { p.Refuse = refusing(http.StatusBadRequest, "cname-www.zone.example").Refuse })
		}
		err := b.Apply(t.Context(), zone, withHosts)
		if succeeded := err == nil; succeeded != accepted {
			t.Errorf("accepted %v: %v", accepted, err)
		}
		if held := len(p.Held()); held != wantRecords {
			t.Errorf("accepted %v: the peer holds %d records, want %d", accepted, held, wantRecords)
		}
		if accepted {
			continue
		}

		// The same alias is requested again. The address must not be deleted in a request of its own.
		p.Applied() // discards the requests so far
		if err := b.Apply(t.Context(), zone, changes); err == nil {
			t.Error("no error when it is refused again")
		}

		for _, c := range p.Applied() {
			if len(c.Delete) > 0 && len(c.Create) == 0 {
				t.Errorf("the address is deleted again for the rejected alias: %v", c.Delete)
			}
		}

		// An alias with another target is tried at once.
		p.Do(func() { p.Refuse = nil })
		alias := changes[1].New
		alias.Values = []string{"other.example.net"}
		if err := b.Apply(t.Context(), zone, changes); err != nil {
			t.Errorf("another target: %v", err)
		}
		want := slices.Concat([]string{`cname-www TXT "owner"`}, hostLines(otherHosts), []string{"www CNAME other.example.net"})
		requireHeld(t, p, want...)
	}
}

func hostLines(n int) (out []string) {
	for i := range n {
		out = append(out, fmt.Sprintf("h%02d A 192.0.2.1", i))
	}
	return out
}
