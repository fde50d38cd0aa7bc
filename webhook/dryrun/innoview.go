package dryrun

import (
	"strings"

	"github.com/spokedns/spokedns/webhook/status"
)

// removeAssumedWarnings removes the warning that an annotation leaves a name in no view, if that may only be the result of an assumed
// address. The plan has its own warnings about such assumptions.
func (s *Session) removeAssumedWarnings(names map[string][]status.Name) {
	if s.settings.Manifests == nil {
		return
	}
	droppedByAddress := s.hostsDroppedByAssumedAddress(names)
	for _, inView := range names {
		for i := range inView {
			n := &inView[i]
			if n.InNoView == "" {
				continue
			}
			if hasPlaceholder := s.settings.Placeholders.Describe(n.InNoView) != n.InNoView; hasPlaceholder || droppedByAddress[n.Host] {
				n.Why = strings.TrimPrefix(strings.Replace("; "+n.Why, "; "+n.InNoView, "", 1), "; ")
				n.InNoView = ""
			}
		}
	}
}

// hostsDroppedByAssumedAddress returns the hosts that a rule drops in a view which selects by address, if any address is assumed.
func (s *Session) hostsDroppedByAssumedAddress(names map[string][]status.Name) map[string]bool {
	hosts := map[string]bool{}
	for _, v := range s.Configuration().Views {
		if !selectsByAddress(v) || len(s.settings.Manifests().WithAssumedAddress) == 0 {
			continue
		}
		for i := range names[v.Name] {
			if n := &names[v.Name][i]; n.State == status.Dropped && n.Rule > 0 {
				hosts[n.Host] = true
			}
		}
	}
	return hosts
}
