package server

import (
	"cmp"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/combine"
)

// readMember returns what a member of a combined target has now.
func (s *Server) readMember(name string, target policy.Target) combine.Reading {
	if target.WANIP != nil {
		return s.sites.reading(name)
	}
	if _, object := target.Follows(); object == nil {
		return combine.Reading{Value: combine.ValueOf(target.Values())}
	}
	current := s.objectTargets.Addresses(name)
	r := combine.Reading{Value: combine.ValueOf(current.Values)}
	switch {
	case current.IsGone:
		r.Down = [2]string{current.Problem, current.Problem}
	case len(current.Values) == 0:
		r.Value = combine.Unknown(current.Problem)
		r.IsPending = current.Problem == ""
	}
	r.Why = current.Problem
	return r
}

// reading returns the addresses of a site for a combined target. Unlike a site's only line, one behind carrier-grade NAT counts as down.
func (s *sites) reading(target string) (r combine.Reading) {
	t, _, snapshot, ok := s.lookUp(target)
	if !ok {
		return combine.Reading{Value: combine.Unknown("")}
	}
	r.IsPending = snapshot.IsStarting
	for i, family := range wanip.Families() {
		current := snapshot.Of(family)
		if !t.uses(family) || current.Kind == wanip.Absent {
			continue
		}
		r.Down[i] = snapshot.State.Of(family).Down
		if family == wanip.IPv4 && snapshot.State.BehindCGNAT {
			r.Down[i] = "it is behind carrier-grade NAT, where no client can reach it"
		}
		if current.Kind == wanip.Known {
			r.Families[i].Addresses = []string{current.Addr.String()}
		} else {
			r.Families[i].IsUnknown, r.Why = true, cmp.Or(r.Why, current.Why)
		}
	}
	r.PrefixLength = max(0, snapshot.State.IPv6.Prefix.Bits())
	return r
}

// addressesOf implements Addresses of view.Config.
func (s *Server) addressesOf(f *config.File, target string) policy.ObjectAddresses {
	if !f.Targets[target].IsCombined() {
		return s.objectTargets.Addresses(target)
	}
	node := s.combined.Node(target)
	if node == nil {
		return policy.ObjectAddresses{}
	}
	value := node.For(nil)
	return policy.ObjectAddresses{Values: value.All(), Problem: value.Why, IsGone: node.IsDown(), Combined: node}
}
