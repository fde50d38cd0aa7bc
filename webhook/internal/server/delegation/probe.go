package delegation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/base/privateip"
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
		if s.problem != nil {
			all = append(all, Probe{Server: s, State: stateWithoutAddress(s.problem), Err: s.problem})
			continue
		}
		own := ServerIn(s.Name, records)
		for _, one := range s.Each() {
			isOutdated := s.hasGlue && len(own.addresses) > 0 && !own.has(one.addresses[0])
			all = append(all, Probe{Server: one, isOutdatedGlue: isOutdated})
		}
		for _, one := range own.Each() {
			if !s.has(one.addresses[0]) {
				all = append(all, Probe{Server: one})
			}
		}
	}

	var running sync.WaitGroup
	for i := range all {
		if all[i].Err == nil {
			running.Go(func() { in.probe(ctx, zone, d, &all[i]) })
		}
	}
	running.Wait()
	slices.SortStableFunc(all, func(a, b Probe) int { return strings.Compare(a.Server.Name, b.Server.Name) })
	return all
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

func (in *Internet) probe(ctx context.Context, zone string, d *Delegation, p *Probe) {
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
