package simulation

import (
	"context"
	"slices"
)

// A name belongs to the namespace that had it first, whereas a new webhook gives it to the oldest object. So a contested name is also right
// if it is as if only one of its namespaces had objects. The property keepsNamespace checks that its owner does not change.

// owner returns the namespace for which the object requests names. external-dns reports pods without theirs.
func (o object) owner() string {
	if o.Kind == "pod" {
		return clusterScoped
	}
	return o.Namespace
}

// rivalsFor returns the namespaces that request an exclusive name, if there are several.
func (w world) rivalsFor(host string) (all []string) {
	for _, o := range (moment{world: w}).requesting(host) {
		all = append(all, o.owner())
	}
	slices.Sort(all)
	if all = slices.Compact(all); len(all) < 2 || !w.config.Names.AreExclusive() {
		return nil
	}
	return all
}

// settleWithOwners returns the settled state of a world, with those of each namespace that contests a name.
func (s *settler) settleWithOwners(ctx context.Context, w world) *settled {
	state := s.settle(ctx, w)
	state.byOwner = map[string]*settled{}
	for _, host := range s.hosts {
		for _, namespace := range w.rivalsFor(host) {
			alone := w
			alone.objects = slices.DeleteFunc(slices.Clone(w.objects), func(o object) bool { return o.owner() != namespace })
			state.byOwner[namespace] = s.settle(ctx, alone)
		}
	}
	return state
}

// forAnyOwner returns the settled states that are right for a host.
func (s *settled) forAnyOwner(host string) []*settled {
	all := []*settled{s}
	for _, namespace := range s.rivalsFor(host) {
		all = append(all, s.byOwner[namespace])
	}
	return all
}
