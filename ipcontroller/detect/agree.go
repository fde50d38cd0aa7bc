package detect

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// Status is the result of detection for a family.
type Status = wanip.Status

// The statuses.
const (
	Verified  = wanip.Verified  // enough providers agree
	Holding   = wanip.Holding   // too few providers agree; the last address is kept
	Ambiguous = wanip.Ambiguous // several providers report another address; the last address is kept
	Fixed     = wanip.Static    // configured, not detected
)

// Rules define when an address is verified.
type Rules struct {
	Family Family
	Need   int // number of providers that must agree
}

// minDissenters is how many providers must report another address for a result to be ambiguous. A single provider may be wrong.
const minDissenters = 2

// Decision is the result of a round, in which all sources are queried. The leading address is the address with the most votes.
type Decision struct {
	Status     Status
	Addr       netip.Addr // the verified address, otherwise the previous address; invalid if there is neither
	Voters     []Identity // sources whose provider reported only the leading address, sorted by name
	Dissenters []Identity // sources whose provider reported another address, sorted by name
	Silent     []Identity // sources that reported no address, sorted by name
	Need       int        // number of providers that must agree
	Agreed     int        // number of providers that agree on the leading address
	Asked      int        // number of providers that were queried
	Reason     string     // explanation of Status for users
}

// Agree decides on the answers of one round, given the previous address. It does no I/O, and does not depend on the order of the answers.
//
// Each provider has one vote. A provider whose sources report different addresses does not vote, but each of its addresses can make the
// result ambiguous. A router has no vote. Addresses that are not public or belong to the other family are ignored.
//
// Addr is the previous address unless another one is verified, so a decision never removes an address.
func Agree(answers []Answer, previous netip.Addr, rules Rules) Decision {
	reported := addressesByProvider(answers, rules.Family)
	tallies := count(reported)
	lead, rival := leadAndRival(tallies)
	d := Decision{Status: Holding, Addr: previous, Need: rules.Need, Agreed: lead.votes, Asked: len(reported)}
	d.classifySources(answers, reported, rules.Family, lead.addr)

	switch {
	case len(tallies) == 0:
		d.Reason = fmt.Sprintf("none of %d providers reported an address", d.Asked)
	case rival.reported >= minDissenters:
		d.Status = Ambiguous
		d.Reason = fmt.Sprintf("%d of %d providers report %s, but %d report %s",
			lead.reported, d.Asked, lead.addr, rival.reported, rival.addr)
	case lead.votes < rules.Need:
		d.Reason = fmt.Sprintf("%d of %d providers agree on %s, and %d are needed", lead.votes, d.Asked, lead.addr, rules.Need)
	default:
		d.Status = Verified
		d.Addr = lead.addr
		d.Reason = fmt.Sprintf("%d of %d providers agree on %s", lead.votes, d.Asked, lead.addr)
	}
	return d
}

// addressesByProvider returns the distinct valid addresses that each provider has reported. Every queried provider has an entry, even if it
// has reported no address. The router is not a provider.
func addressesByProvider(answers []Answer, family Family) map[string][]netip.Addr {
	reported := map[string][]netip.Addr{}
	for _, a := range answers {
		if a.Source.Via == ViaRouter {
			continue
		}
		addrs := reported[a.Source.Operator]
		if hasValidAddress(a, family) && !slices.Contains(addrs, a.Addr) {
			addrs = append(addrs, a.Addr)
		}
		reported[a.Source.Operator] = addrs
	}
	return reported
}

// leadAndRival returns the first tally, which has the most votes, and the most reported of the others. A missing tally is zero.
func leadAndRival(tallies []tally) (lead, rival tally) {
	if len(tallies) == 0 {
		return tally{}, tally{}
	}
	for _, t := range tallies[1:] {
		if t.reported > rival.reported {
			rival = t
		}
	}
	return tallies[0], rival
}

// classifySources adds each source that can vote to Voters, Dissenters or Silent.
func (d *Decision) classifySources(answers []Answer, reported map[string][]netip.Addr, family Family, lead netip.Addr) {
	for _, a := range answers {
		switch {
		case a.Source.Via == ViaRouter:
			continue
		case !hasValidAddress(a, family):
			d.Silent = append(d.Silent, a.Source)
		case a.Addr == lead && len(reported[a.Source.Operator]) == 1:
			d.Voters = append(d.Voters, a.Source)
		default:
			d.Dissenters = append(d.Dissenters, a.Source)
		}
	}
	for _, side := range [][]Identity{d.Voters, d.Dissenters, d.Silent} {
		slices.SortFunc(side, func(a, b Identity) int { return strings.Compare(a.Name, b.Name) })
	}
}

// hasValidAddress reports whether an answer has a valid address.
func hasValidAddress(a Answer, family Family) bool {
	return a.Err == nil && check(a.Addr, family) == nil
}

// tally counts the providers that report an address.
type tally struct {
	addr     netip.Addr
	votes    int // providers that reported only this address
	reported int // providers that reported this address, alone or among other addresses
}

// count returns the reported addresses, the one with the most votes first.
func count(reported map[string][]netip.Addr) []tally {
	byAddress := map[netip.Addr]tally{}
	for _, addrs := range reported {
		for _, a := range addrs {
			t := byAddress[a]
			t.addr = a
			t.reported++
			if len(addrs) == 1 {
				t.votes++
			}
			byAddress[a] = t
		}
	}
	return slices.SortedFunc(maps.Values(byAddress), func(a, b tally) int {
		return cmp.Or(cmp.Compare(b.votes, a.votes), cmp.Compare(b.reported, a.reported), a.addr.Compare(b.addr))
	})
}
