package detect

import (
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// Trait is a property of the site's Internet connection that users should know.
type Trait string

// The traits.
const (
	BehindCGNAT     Trait = "BehindCGNAT"     // the router's external address is not the one that the Internet sees
	SeveralEgresses Trait = "SeveralEgresses" // the site uses several public addresses at the same time
	BehindProxy     Trait = "Proxied"         // a proxy sends the site's queries
)

// Finding is a detected Trait.
type Finding struct {
	Trait  Trait
	Addrs  []netip.Addr // the addresses in question, sorted
	Detail string       // explanation for users
}

// isShared reports whether an address is one that carriers assign behind their NAT (RFC 6598).
func isShared(a netip.Addr) bool { return netip.MustParsePrefix("100.64.0.0/10").Contains(a) }

// behindCarrier explains a shared address to users.
func behindCarrier(what string, a netip.Addr) string {
	return fmt.Sprintf("%s is %s, which is behind carrier-grade NAT (RFC 6598)", what, a)
}

// findNAT compares the verified address with the router's external one. If they differ, connections from the Internet to the verified
// address do not reach the router.
func findNAT(router, verified netip.Addr) []Finding {
	if !router.IsValid() || !verified.IsValid() || router == verified {
		return nil
	}
	why := "another NAT is between them"
	if isShared(router) {
		why = "the carrier shares that one among its customers (RFC 6598)"
	} else if router.IsPrivate() {
		why = "another router is before it"
	}
	return []Finding{{Trait: BehindCGNAT, Addrs: sorted(router, verified),
		Detail: fmt.Sprintf("the router's external address is %s, but the Internet sees %s: %s", router, verified, why)}}
}

// findProxy detects a proxy: all sources over HTTPS report one address, and all sources over DNS and STUN report another address. Each
// address needs at least two providers, because a single provider may be wrong.
func findProxy(answers []Answer) []Finding {
	var https, others answerGroup
	for _, a := range answers {
		if KindOf(a.Err) == Proxied {
			return []Finding{{Trait: BehindProxy, Detail: fmt.Sprintf("%s: %v", a.Source.Name, a.Err)}}
		}
		if a.Err != nil || !a.Source.Via.external() {
			continue
		}
		if a.Source.Via == ViaHTTPS {
			https.add(a)
		} else {
			others.add(a)
		}
	}
	if !https.agrees() || !others.agrees() {
		return nil
	}

	proxied, direct := https.addrs[0], others.addrs[0]
	if proxied == direct {
		return nil
	}
	detail := fmt.Sprintf("all over HTTPS see %s, all over DNS and STUN see %s: a proxy, or routes by port", proxied, direct)
	return []Finding{{Trait: BehindProxy, Addrs: sorted(proxied, direct), Detail: detail}}
}

// answerGroup has the distinct addresses and providers of some answers.
type answerGroup struct {
	addrs     []netip.Addr
	providers []string
}

func (g *answerGroup) add(a Answer) {
	if !slices.Contains(g.addrs, a.Addr) {
		g.addrs = append(g.addrs, a.Addr)
	}
	if !slices.Contains(g.providers, a.Source.Operator) {
		g.providers = append(g.providers, a.Source.Operator)
	}
}

// agrees reports whether there are several providers, and all report the same address.
func (g *answerGroup) agrees() bool { return len(g.addrs) == 1 && len(g.providers) >= 2 }

// sightings contains the addresses reported in each round (a query of all sources) and canary (a query of one source), oldest first.
type sightings []sighting

type sighting struct {
	at        time.Time
	providers map[netip.Addr][]string // providers that reported the address
}

const sightingRetention = 30 * time.Minute

// add adds the answers of a round or canary, and removes old sightings. It ignores older answers that a periodic round has reused, because
// they were added before.
func (s sightings) add(at time.Time, answers []Answer) sightings {
	const maxAge = 2 * Timeout // a canary, and the round that it has started
	entry := sighting{at: at, providers: map[netip.Addr][]string{}}
	for _, a := range answers {
		isNewSighting := a.Err == nil && a.Source.Via.external() && at.Sub(a.At) <= maxAge
		if isNewSighting && !slices.Contains(entry.providers[a.Addr], a.Source.Operator) {
			entry.providers[a.Addr] = append(entry.providers[a.Addr], a.Source.Operator)
		}
	}
	s = slices.DeleteFunc(s, func(o sighting) bool { return at.Sub(o.at) > sightingRetention })
	return append(s, entry)
}

// divided reports whether a and b were each reported by at least two providers in the same round.
func (s sightings) divided(a, b netip.Addr) bool {
	return slices.ContainsFunc(s, func(entry sighting) bool {
		return len(entry.providers[a]) >= minDissenters && len(entry.providers[b]) >= minDissenters
	})
}

// answersToSettle is the number of consecutive answers with the same address after which the site is assumed to have only one public
// address. With the five default providers, a round and its confirmation have ten answers.
const answersToSettle = 12

// endsWithOneAddress reports whether the latest answersToSettle answers all have the same address.
func (s sightings) endsWithOneAddress() bool {
	answers := 0
	only := netip.Addr{}
	for _, entry := range slices.Backward(s) {
		for a, providers := range entry.providers {
			if only.IsValid() && a != only {
				return false
			}
			only = a
			answers += len(providers)
		}
		if answers >= answersToSettle {
			return true
		}
	}
	return false
}

// findEgresses detects several Internet connections: an address is reported, then another one, then the first one again, each by at least
// two providers. After a normal change, the old address does not return.
func (s sightings) findEgresses() []Finding {
	if s.endsWithOneAddress() {
		return nil
	}

	candidates := s.reportedBySeveralProviders()
	var several []netip.Addr
	for _, a := range candidates {
		alternatesWithA := func(b netip.Addr) bool {
			if b == a {
				return false
			}
			return s.alternates(a, b) || s.alternates(b, a)
		}
		if slices.ContainsFunc(candidates, alternatesWithA) {
			several = append(several, a)
		}
	}
	if len(several) == 0 {
		return nil
	}
	several = sorted(several...)
	return []Finding{{Trait: SeveralEgresses, Addrs: several,
		Detail: "the Internet sees in turn " + join(several) +
			": the site has several Internet connections, or providers report wrong addresses"}}
}

// reportedBySeveralProviders returns the addresses that at least two providers have reported, at any time, in no particular order.
func (s sightings) reportedBySeveralProviders() []netip.Addr {
	providersOf := map[netip.Addr]map[string]bool{}
	for _, entry := range s {
		for a, providers := range entry.providers {
			if providersOf[a] == nil {
				providersOf[a] = map[string]bool{}
			}
			for _, provider := range providers {
				providersOf[a][provider] = true
			}
		}
	}

	var addrs []netip.Addr
	for a, providers := range providersOf {
		if len(providers) >= minDissenters {
			addrs = append(addrs, a)
		}
	}
	return addrs
}

// alternates reports whether a was reported, later b, and later a again.
func (s sightings) alternates(a, b netip.Addr) bool {
	pattern := []netip.Addr{a, b, a}
	for _, entry := range s {
		if _, seen := entry.providers[pattern[0]]; seen {
			pattern = pattern[1:]
		}
		if len(pattern) == 0 {
			return true
		}
	}
	return false
}

func sorted(addrs ...netip.Addr) []netip.Addr {
	slices.SortFunc(addrs, netip.Addr.Compare)
	return addrs
}
