// Package detect detects the public addresses of a site. It queries several independent address providers, and accepts an address only if
// enough of them agree.
//
// A Source returns one address for each query. A round queries all sources. Agree counts the answers of a round by provider, and decides
// without any I/O. Confirming requires several rounds before an address changes. Detector does this continuously, and limits the number of
// queries. Between rounds it sends canaries, which are queries of a single source, and starts a round as soon as a result differs.
//
// Each provider gets at most 28 queries an hour by default, so five providers get at most 140 together. An hour without changes takes 118
// queries. The remaining queries are enough to detect and confirm two address changes an hour without delay. A third change, and rounds
// without a quorum, may wait some minutes. A new leader starts to count at zero.
//
// If no address is detected, the address is unknown. Only the configuration can declare that a site has no address of a family.
package detect

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// Family is the address family to detect. Each family is detected separately, and an answer of the other family is invalid.
type Family = wanip.Family

// The families.
const (
	IPv4 = wanip.IPv4
	IPv6 = wanip.IPv6
)

// network returns the name that package net has for a network of one family, for example tcp4.
func network(base string, f Family) string { return fmt.Sprintf("%s%d", base, uint8(f)) }

// isOf reports whether a belongs to the family. An IPv4-mapped IPv6 address belongs to neither.
func isOf(f Family, a netip.Addr) bool {
	switch f {
	case IPv4:
		return a.Is4()
	case IPv6:
		return a.Is6() && !a.Is4In6()
	}
	return false
}

// Via is the protocol or origin of an answer. It is used to detect proxies, and to limit the queries that leave the site.
type Via string

// The protocols and origins.
const (
	ViaHTTPS  Via = "https"
	ViaDNS    Via = "dns"
	ViaSTUN   Via = "stun"
	ViaRouter Via = "router" // the site's own router; its address may be private, and it has no vote
	ViaLocal  Via = "local"  // this machine, its cluster, or its configuration
)

// external reports whether a query leaves the site.
func (v Via) external() bool { return v == ViaHTTPS || v == ViaDNS || v == ViaSTUN }

// Identity describes a source.
type Identity struct {
	Name     string // unique among the sources of a Detector; a label of metrics
	Operator string // address provider; all its sources together have one vote
	Via      Via
}

// Source detects an address in one way.
type Source interface {
	Identity() Identity
	// Lookup detects the address once, or fails when ctx ends. The address belongs to the family and is public, except that a router may
	// report any address. Every error is an *Error.
	Lookup(ctx context.Context, family Family) (netip.Addr, error)
}

// Answer is the result of one Lookup.
type Answer struct {
	Source Identity
	Addr   netip.Addr // invalid if Err is set
	Err    error      // an *Error
	At     time.Time  // when the lookup ended
	RTT    time.Duration
}

// Ask calls Lookup once and measures its time. It returns an error if the address is of the other family or not public, even if the source
// has not checked that.
func Ask(ctx context.Context, s Source, family Family) Answer {
	start := time.Now()
	id := s.Identity()
	addr, err := s.Lookup(ctx, family)
	a := Answer{Source: id, Addr: addr, Err: err, At: time.Now(), RTT: time.Since(start)}
	if a.Err == nil && id.Via != ViaRouter {
		a.Err = check(addr, family)
	}
	if a.Err != nil {
		a.Addr = netip.Addr{}
	}
	return a
}

// check returns an error unless the address belongs to the family and is public.
func check(a netip.Addr, family Family) error {
	if !isOf(family, a) {
		return &Error{Kind: WrongFamily, Err: fmt.Errorf("%s is no %s address", a, family)}
	}
	if err := wanip.Public(a); err != nil {
		return &Error{Kind: NotPublic, Err: err}
	}
	return nil
}
