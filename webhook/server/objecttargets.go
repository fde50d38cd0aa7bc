package server

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// followObjectTargets publishes the new addresses of the objects that targets follow, and of combined targets, until ctx ends.
func (s *Server) followObjectTargets(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.objectTargetChanged:
		}
		s.mu.Lock()
		if f := s.Configuration(); f != nil {
			if err := s.updateHealthChecks(f); err != nil {
				s.log.ErrorContext(ctx, "the new addresses of a target cannot be checked", "error", err)
			}
		}
		s.mu.Unlock()
		s.sites.signal() // starts a failover, which updates existing records
		if s.watcher != nil {
			s.watcher.Stir() // starts a synchronization, because only external-dns creates records, and changes their type
		}
	}
}

// withCurrentAddresses returns the targets for health checks. Each has its current addresses in Static.
func (s *Server) withCurrentAddresses(targets map[string]policy.Target) map[string]policy.Target {
	targets = maps.Clone(targets)
	for name, target := range targets {
		if _, object := target.Follows(); object != nil {
			target.Static = s.objectTargets.Addresses(name).Values
		} else if node := s.combined.Node(name); node != nil {
			target.Static = node.Unchecked()
		}
		if len(target.Static) == 0 || familyOf(target.Static[0]) == hostName {
			target.Check = nil // only addresses can be checked
		}
		targets[name] = target
	}
	return targets
}

// family is the kind of a target's value.
type family int

const (
	ipv4 family = iota
	ipv6
	hostName
)

func familyOf(value string) family {
	addr, err := netip.ParseAddr(value)
	switch {
	case err != nil:
		return hostName
	case addr.Is4():
		return ipv4
	}
	return ipv6
}

// objectMoves returns the Moves of a target that follows an object. They only change records whose values the object has had.
func (s *Server) objectMoves(target string) view.Moves {
	return view.Moves{V4: s.objectMove(target, ipv4), V6: s.objectMove(target, ipv6), Host: s.objectMove(target, hostName)}
}

// objectMove is objectMoves for one family.
func (s *Server) objectMove(target string, f family) view.Move {
	isOfOtherFamily := func(value string) bool { return familyOf(value) != f }
	current := slices.DeleteFunc(slices.Clone(s.objectTargets.Addresses(target).Values), isOfOtherFamily)
	isFormer := func(value string) bool { return !slices.Contains(current, value) }

	// newValues returns what replaces the existing values of a record, or nil to keep the record unchanged.
	newValues := func(existing []string, ttl time.Duration) []string {
		if len(current) == 0 || slices.ContainsFunc(existing, isOfOtherFamily) {
			return nil
		}
		if areFromObject := s.objectTargets.Had(target, existing); !areFromObject {
			return nil
		}
		if hasHealthCheck := s.targets.Has(target); !hasHealthCheck {
			return current
		}
		// The health check knows only the current addresses, and chooses nothing for a record that has others.
		stillCurrent := slices.DeleteFunc(slices.Clone(existing), isFormer)
		return s.targets.Choose(target, f == ipv4, stillCurrent, ttl)
	}
	return view.Move{Choose: newValues}
}
