package delegation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/privateip"
)

// State says whether resolvers on the Internet can use a name server.
type State int

// The states of a Probe.
const (
	Serving     State = iota
	Invalid           // resolvers do not use its name
	Lame              // it responds without the zone
	Dead              // resolvers cannot reach it
	Unreachable       // it does not respond here, but may respond to queries from outside
	NotTested         // this computer lacks the IP version
)

// Probe is the result for one address of a name server, or for a name server without addresses.
type Probe struct {
	Server Server
	State  State
	Err    error // the reason for a state other than Serving
	HasKey bool  // a key of the zone matches a DS record

	isOutdatedGlue bool
}

// Probe queries all addresses of all name servers of a zone. Resolvers use both the glue and the addresses in the zone's own records.
func (in *Internet) Probe(ctx context.Context, zone string, d *Delegation, records []backend.RRset) (all []Probe) {
	for _, s := range d.Servers {
		all = append(all, probesFor(s, records)...)
	}

	var running sync.WaitGroup
	for i := range all {
		if canBeQueried := all[i].Err == nil; canBeQueried {
			running.Go(func() { in.runProbe(ctx, zone, d, &all[i]) })
		}
	}
	running.Wait()
	slices.SortStableFunc(all, func(a, b Probe) int { return strings.Compare(a.Server.Name, b.Server.Name) })
	return all
}

// probesFor returns a Probe without a result for each address that the delegation or the zone's own records have for a name server. If
// resolvers get no address for it, there is a single Probe, which has already failed.
func probesFor(delegated Server, records []backend.RRset) (probes []Probe) {
	if delegated.problem != nil {
		return []Probe{{Server: delegated, State: stateWithoutAddress(delegated.problem), Err: delegated.problem}}
	}
	inZone := ServerIn(delegated.Name, records)
	canCompareGlue := delegated.hasGlue && len(inZone.addresses) > 0
	for _, s := range delegated.Each() { // s has a single address
		probes = append(probes, Probe{Server: s, isOutdatedGlue: canCompareGlue && !inZone.has(s.addresses[0])})
	}
	for _, s := range inZone.Each() {
		if !delegated.has(s.addresses[0]) {
			probes = append(probes, Probe{Server: s})
		}
	}
	return probes
}

// LeadsTo reports whether resolvers get the zone from the address of a probe without knowing the zone's own records.
func (d *Delegation) LeadsTo(p Probe) bool {
	return p.State == Serving && anyOf(d.Servers).has(p.Server.addresses[0])
}

func stateWithoutAddress(problem error) State {
	switch {
	case errors.Is(problem, errAlias), errors.Is(problem, errNoGlue):
		return Invalid
	case errors.Is(problem, errNoAddress), errors.Is(problem, ErrNotServed):
		return Dead
	}
	return Unreachable
}

// runProbe queries the address of p for the zone's DNSSEC keys, which also shows whether it serves the zone. It stores the result in p.
func (in *Internet) runProbe(ctx context.Context, zone string, d *Delegation, p *Probe) {
	address := p.Server.addresses[0].Addr()
	if privateip.Is(address) {
		p.State = Dead
		p.Err = errors.New("the address is private, so resolvers on the Internet cannot reach it")
		return
	}
	p.HasKey, p.Err = p.Server.hasKeyFor(ctx, zone, d.DS)
	switch {
	case p.Err == nil:
		p.State = Serving
	case errors.Is(p.Err, ErrNotServed):
		p.State = Lame
	case !in.reachesFamilyOf(ctx, address):
		p.State = NotTested
		p.Err = errors.New("this computer does not reach the Internet with that IP version")
	case p.isOutdatedGlue:
		p.State = Dead
		p.Err = fmt.Errorf("the glue differs from the zone's own address records, and does not work: %w", p.Err)
	default:
		p.State = Unreachable
	}
}
