// Package adoption finds the requested names that external-dns does not own, and the changes that make it their owner.
package adoption

import (
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/extdns"
	"github.com/spokedns/spokedns/webhook/policy"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/pattern"
	"github.com/spokedns/spokedns/webhook/dryrun"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// Find returns the requested names that external-dns does not own, and the changes that take ownership of them. from is another owner ID
// whose names can be taken. With onlyFrom, only that owner's names are considered. With hosts, only the names that match one of them are.
func Find(ctx context.Context, s *dryrun.Session, from string, onlyFrom bool, hosts ...pattern.Pattern) ([]Name, *plan.Changes, error) {
	zones, statesByView, err := synchronize(ctx, s)
	if err != nil {
		return nil, nil, err
	}
	candidates := findCandidates(s, zones, statesByView, from)
	if onlyFrom {
		candidates = zones.onlyOwnedBy(candidates, from)
	}
	if len(hosts) > 0 {
		candidates = slices.DeleteFunc(candidates, func(n Name) bool { return !pattern.Any(hosts, n.Host) })
	}
	changes, err := changesToAdopt(ctx, s, zones, candidates, from)
	return candidates, changes, err
}

// synchronize runs external-dns until it has nothing left to do. It returns the records, and the state of each host in each view.
func synchronize(ctx context.Context, s *dryrun.Session) (*Zones, map[string][]status.Name, error) {
	if err := s.Synchronize(ctx); err != nil {
		return nil, nil, err
	}
	zones, err := ZonesOf(ctx, s)
	if err != nil {
		return nil, nil, err
	}
	statesByView, err := s.Names(nil) // nil adds no hosts from the initial zones
	return zones, statesByView, err
}

// findCandidates returns the requested names of all views that external-dns does not own.
func findCandidates(s *dryrun.Session, zones *Zones, statesByView map[string][]status.Name, fromOwner string) (candidates []Name) {
	unowned := s.Unowned()
	for _, v := range viewsOf(s) {
		candidates = append(candidates, zones.Names(statesByView[v], unowned, s.ExternalDNS.OwnerID(), fromOwner)...)
	}
	return candidates
}

// onlyOwnedBy removes the candidates that have no ownership record of an owner.
func (z *Zones) onlyOwnedBy(candidates []Name, ownerID string) []Name {
	return slices.DeleteFunc(candidates, func(n Name) bool { return !slices.Contains(z.Owners(n.View, n.Host), ownerID) })
}

// changesToAdopt returns the changes that write external-dns's ownership records for the candidates, and delete their former ones:
// those of the former owner, and its own with another prefix.
func changesToAdopt(ctx context.Context, s *dryrun.Session, zones *Zones, candidates []Name, fromOwner string) (*plan.Changes, error) {
	var taken []*endpoint.Endpoint
	for _, candidate := range candidates {
		if whyLeft := candidate.Left; whyLeft == "" {
			taken = append(taken, candidate.Records...)
		}
	}
	ownershipRecords, err := s.ExternalDNS.OwnershipRecords(ctx, taken)
	changes := zones.Changes(ownershipRecords)
	own := s.ExternalDNS.OwnerID()
	changes.Delete = slices.DeleteFunc(zones.superseded(taken, ownershipRecords, own), zones.hasConfiguredName)
	if fromOwner != own {
		changes.Delete = append(changes.Delete, zones.superseded(taken, ownershipRecords, fromOwner)...)
	}
	return changes, err
}

// ZonesOf indexes the current records of all views.
func ZonesOf(ctx context.Context, s *dryrun.Session) (*Zones, error) {
	records, err := view.Whole{InParts: s.Current()}.Records(ctx)
	if err != nil {
		return nil, err
	}
	registry := ownership.New(s.Configuration().ExternalDNS)
	for _, e := range records {
		if e.RecordType == endpoint.RecordTypeTXT && registry.HasKey() {
			e.Targets = append(endpoint.Targets{registry.Decrypt(e.Targets[0])}, e.Targets[1:]...) // an ownership value comes first
		}
	}
	views := viewsOf(s)
	return Read(records, registry.Format(), func(id string) string {
		view, _, _ := policy.SplitSetID(views, id)
		return view
	}), nil
}

func viewsOf(s *dryrun.Session) (names []string) {
	for _, v := range s.Configuration().Views {
		names = append(names, v.Name)
	}
	return names
}

// Simulate takes over the names of an owner in the copies of the zones. It returns warnings about names that would keep this owner.
func Simulate(ctx context.Context, s *dryrun.Session, from string) (warnings []string, _ error) {
	zones, statesByView, err := synchronize(ctx, s)
	if err != nil {
		return nil, err
	}
	candidates := zones.onlyOwnedBy(findCandidates(s, zones, statesByView, from), from)
	changes, err := changesToAdopt(ctx, s, zones, candidates, from)
	if err != nil {
		return nil, err
	}

	for _, v := range viewsOf(s) {
		if notUpdated := zones.unwantedHostsOf(from, v, statesByView[v]); notUpdated != nil {
			warnings = append(warnings, fmt.Sprintf("view %s would not update %s of owner %q, such as %s, because it publishes no object for them",
				v, preview.Counted(len(notUpdated), "name", "names"), from, slices.Min(notUpdated)))
		}
	}

	if err := s.Current().ApplyParts(ctx, extdns.OnePart(changes)); err != nil {
		return nil, fmt.Errorf("--from-owner=%s: the takeover would fail. In a copy of the zones: %w", from, err)
	}
	return warnings, nil
}

// unwantedHostsOf returns the existing hosts of an owner for which a view publishes no object.
func (z *Zones) unwantedHostsOf(ownerID, viewName string, states []status.Name) (hosts []string) {
	isWanted := map[string]bool{}
	for _, n := range states {
		isWanted[n.Host] = wantsToPublish(n.State)
	}
	for existing := range z.recordTypes {
		if existing.view == viewName && !isWanted[existing.host] && slices.Contains(z.Owners(viewName, existing.host), ownerID) {
			hosts = append(hosts, existing.host)
		}
	}
	return hosts
}

// wantsToPublish reports whether a view publishes a host, or would do so if external-dns owned its records.
func wantsToPublish(state status.State) bool {
	return state.IsWritten() || state == status.LeftAlone
}
