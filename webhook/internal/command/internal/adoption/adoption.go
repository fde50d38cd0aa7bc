// Package adoption finds the requested names that external-dns does not own, and the changes that make it their owner.
package adoption

import (
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/policy"

	"github.com/spokedns/spokedns/webhook/internal/dryrun"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/view"
)

// Find returns the requested names that external-dns does not own, and the changes that take ownership of them. from is another owner ID
// whose names can be taken. With onlyFrom, only that owner's names are considered.
func Find(ctx context.Context, s *dryrun.Session, from string, onlyFrom bool) ([]Name, *plan.Changes, error) {
	zones, names, err := synchronized(ctx, s)
	if err != nil {
		return nil, nil, err
	}
	return find(ctx, s, zones, names, from, onlyFrom)
}

// synchronized returns the records, and the names of each view, when external-dns has nothing left to do.
func synchronized(ctx context.Context, s *dryrun.Session) (*Zones, map[string][]view.Name, error) {
	if err := s.Synchronize(ctx); err != nil {
		return nil, nil, err
	}
	zones, err := ZonesOf(ctx, s)
	if err != nil {
		return nil, nil, err
	}
	names, err := s.Names(nil)
	return zones, names, err
}

func find(
	ctx context.Context, s *dryrun.Session, zones *Zones, names map[string][]view.Name, from string, onlyFrom bool,
) (all []Name, _ *plan.Changes, _ error) {
	unowned := s.ExternalDNS.Unowned()
	for _, v := range viewsOf(s) {
		all = append(all, zones.Names(names[v], unowned, s.ExternalDNS.OwnerID(), from)...)
	}
	all = slices.DeleteFunc(all, func(n Name) bool { return onlyFrom && !slices.Contains(zones.Owners(n.View, n.Host), from) })

	var taken []*endpoint.Endpoint
	for _, n := range all {
		if n.Left == "" { // there is no reason to leave the name
			taken = append(taken, n.Records...)
		}
	}
	ownershipRecords, err := s.ExternalDNS.OwnershipRecords(ctx, taken)
	changes := zones.Changes(ownershipRecords)
	if from != s.ExternalDNS.OwnerID() {
		changes.Delete = zones.superseded(taken, ownershipRecords, from)
	}
	return all, changes, err
}

// ZonesOf indexes the current records of all views.
func ZonesOf(ctx context.Context, s *dryrun.Session) (*Zones, error) {
	records, err := s.Current().Records(ctx)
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
	return Read(records, func(id string) string {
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
	zones, names, err := synchronized(ctx, s)
	if err != nil {
		return nil, err
	}
	const onlyFrom = true
	_, changes, err := find(ctx, s, zones, names, from, onlyFrom)
	if err != nil {
		return nil, err
	}

	for _, v := range viewsOf(s) {
		published := map[string]bool{}
		for _, n := range names[v] {
			published[n.Host] = n.State == view.Published || n.State == view.LeftAlone
		}
		var notUpdated []string
		for name := range zones.recordTypes {
			if name.view == v && !published[name.host] && slices.Contains(zones.Owners(v, name.host), from) {
				notUpdated = append(notUpdated, name.host)
			}
		}
		if notUpdated != nil {
			warnings = append(warnings, fmt.Sprintf("view %s would not update %s of owner %q, such as %s, because it publishes no object for them",
				v, preview.Counted(len(notUpdated), "name", "names"), from, slices.Min(notUpdated)))
		}
	}

	if err := s.Current().Apply(ctx, changes); err != nil {
		return nil, fmt.Errorf("--from-owner=%s: the takeover would fail. In a copy of the zones: %w", from, err)
	}
	return warnings, nil
}
