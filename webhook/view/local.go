package view

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/view/write"
)

// viewScope is the set of views that an Apply changes.
type viewScope int8

const (
	allViews viewScope = iota
	localViews
)

// limit removes the changes of other views.
func (s viewScope) limit(entries []*write.Entry) []*write.Entry {
	if s == allViews {
		return entries
	}
	return slices.DeleteFunc(entries, func(x *write.Entry) bool { return x.View == nil || !x.View.Local })
}

// ApplyLocally is ApplyParts for a replica on standby. It leaves the changes of views that are not local to the leader.
func (s *Switch) ApplyLocally(ctx context.Context, parts iter.Seq2[*plan.Changes, error]) error {
	return s.do(func(p *Provider) error { return p.applier.applyIn(ctx, localViews, parts) })
}

// ErrLocalWrite marks an error of Published: the last synchronization could not write a local zone.
var ErrLocalWrite = errors.New("the zone could not be written")

// localFailureIn returns why a local zone could not be written, or nil. A record that every replica rejects does not count.
func localFailureIn(out *write.Outcome) error {
	for _, f := range out.Failures {
		if v := f.Entry.View; v != nil && v.Local && (f.Kind == backend.Temporary || f.Kind == backend.Denied) {
			return fmt.Errorf("view %s: %w: %w", v.Name, ErrLocalWrite, f.Err)
		}
	}
	return nil
}

// Published returns why the local views may lack names, or nil if they have the result of a complete synchronization.
func (p *Provider) Published() error {
	if objects, _ := p.synchronization.LastComplete(time.Now()); objects == nil {
		return errors.New("external-dns has not completed a synchronization yet: see its log")
	}
	for _, b := range backendHealth(p.zones) {
		switch isLocal := p.zones.Views.ByName[b.View].Local; {
		case isLocal && p.config.DryRun:
			return fmt.Errorf("view %s: %s", b.View, DryRunReason)
		case isLocal && b.Broken != "":
			return fmt.Errorf("view %s: %s", b.View, b.Why)
		}
	}
	return p.synchronization.LocalFailure(time.Now())
}

// LocalZones returns the zones of the local views, sorted.
func (p *Provider) LocalZones() (all []string) {
	for _, v := range p.zones.Views.All {
		if v.Local {
			all = append(all, v.Zones...)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// LacksHeldNames returns an error if a new replica lacks names in its local views that the leader may still have: the former rules decide
// about the names of a mistyped condition, but not about those of a mistyped zone, filter or target. ofLeader are its LocalZones.
func (p *Provider) LacksHeldNames(ofLeader []string) error {
	const advice = "so this replica does not replace the leader: correct the value, or delete all old pods"
	own := p.LocalZones()
	if objects := p.facts.objects(); objects != nil && !slices.Equal(own, ofLeader) {
		for host := range claim.Hosts(objects) {
			contains := func(zone string) bool { return backend.InZone(host, zone) }
			if i := slices.IndexFunc(ofLeader, contains); i >= 0 && !slices.ContainsFunc(own, contains) {
				return fmt.Errorf("zones lacks %s, in which objects request names such as %s, %s", ofLeader[i], host, advice)
			}
		}
	}
	_, dangling := p.ruleEdits.get()
	for _, edit := range dangling {
		if p.edits.emptiesLocalView(edit) {
			return fmt.Errorf("%s, %s", edit.Problem(), advice)
		}
	}
	return nil
}
