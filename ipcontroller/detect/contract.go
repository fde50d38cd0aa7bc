package detect

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// WAN converts the report for wanip.Writer. The result contains the address only if it is confirmed, and votes only after a round.
func (r Report) WAN() wanip.Report {
	out := wanip.Report{Family: r.Family, At: r.At, Status: r.Status, Mode: r.plan.Mode, Down: r.Down}
	if r.Status == Verified || r.Status == Fixed {
		out.Addr = r.Addr
		out.Quorum = r.Round // a round queries all sources; otherwise, a single source has confirmed the address
		if r.plan.PrefixBits > 0 {
			out.Prefix = netip.PrefixFrom(r.Addr, r.plan.PrefixBits).Masked()
		}
	}
	if !r.Round {
		return out
	}

	out.Votes = wanip.Votes{Agree: r.Agreed, Asked: r.Asked}
	for _, a := range r.Answers {
		if a.Source.Via == ViaRouter { // the site's own router has no vote
			continue
		}
		s := wanip.Source{Name: a.Source.Name, Operator: a.Source.Operator, Addr: a.Addr, RTT: a.RTT}
		if a.Err != nil {
			s.Error = a.Err.Error()
		}
		out.Votes.Sources = append(out.Votes.Sources, s)
	}
	slices.SortFunc(out.Votes.Sources, func(a, b wanip.Source) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// Behind reports whether a property of the site's Internet connection, such as carrier-grade NAT, has been detected.
func (r Report) Behind(t Trait) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Trait == t })
}

// Fallback returns a function for wanip.ReaderConfig.Fallback. It calls Settle of the family's Detector, so the same quorum and the same
// confirmation are required.
func Fallback(detectors ...*Detector) wanip.Detect {
	return func(ctx context.Context, family Family) (netip.Addr, error) {
		for _, d := range detectors {
			if d.Family() != family {
				continue
			}
			decision := d.Settle(ctx)
			if decision.Status == Verified || decision.Status == Fixed {
				return decision.Addr, nil
			}
			return netip.Addr{}, fmt.Errorf("%s: %s", family, decision.Reason)
		}
		return netip.Addr{}, fmt.Errorf("%s is not detected here", family)
	}
}
