package view

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/publishing/write"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/policy"
)

// Move is the change of a site's public address, IPv4 or IPv6. The zero Move means that the address is unknown, and changes nothing.
type Move struct {
	To   netip.Addr   // the current address
	From []netip.Addr // former addresses, which records may still have
	// Choose is set for targets with several addresses, and replaces To and From. It returns the new values of an RRset, or nil if the
	// existing values are not from the target.
	Choose func(standing []string, ttl time.Duration) []string
}

// Moves are the changes of a site's IPv4 and IPv6 address, and of the host name of a target that follows an object.
type Moves struct{ V4, V6, Host Move }

// forType returns the Move for a record type.
func (m Moves) forType(typ string) Move {
	switch typ {
	case endpoint.RecordTypeA:
		return m.V4
	case endpoint.RecordTypeAAAA:
		return m.V6
	case endpoint.RecordTypeCNAME:
		return m.Host
	}
	return Move{}
}

// newValues returns the new values of an RRset, or nil if it does not change. A former address is only replaced if it is the only value.
func (m Move) newValues(r *backend.RRset) []string {
	switch {
	case m.Choose != nil:
		if chosen := m.Choose(r.Values, r.TTL); !slices.Equal(chosen, r.Values) {
			return chosen
		}
		return nil
	case !m.To.IsValid() || len(r.Values) != 1:
		return nil
	}
	addr, err := netip.ParseAddr(r.Values[0])
	isFormerAddress := err == nil && addr != m.To && slices.Contains(m.From, addr)
	if !isFormerAddress {
		return nil
	}
	return []string{m.To.String()}
}

// Moved is the result of a FailOver.
type Moved struct {
	Records int  // records that were changed, or whose change failed
	Left    int  // records that were not changed, because external-dns may not own them
	Put     bool // postponed until external-dns's next synchronization, because the address changes too often
}

// siteTargets maps each name to which a rule gave a site's address in the last Adjust to the target of that rule, such as "hub".
type siteTargets map[hostKey]string

// targetAfter returns the target of a name after a decision, or "".
// A held name keeps its last target, so that a failover still replaces a dead address.
// A paused name does not, because the operator may have chosen that address.
func (t siteTargets) targetAfter(d *policy.Decision) string {
	lacksInformation := d.Action == policy.Hold && d.Detail != nil && d.Detail.Reason != "" && !d.Detail.Paused
	if d.Site == "" && lacksInformation {
		return t[hostKey{d.View, d.Host}]
	}
	return d.Site
}

// isUnchangedBy reports whether the decisions give a site's address to exactly the names in t, with the same targets. withTarget is the
// number of names to which they give one.
func (t siteTargets) isUnchangedBy(decisions []policy.Decision) (isUnchanged bool, withTarget int) {
	unchanged := 0
	for i := range decisions {
		d := &decisions[i]
		target := t.targetAfter(d)
		if target == "" {
			continue
		}
		withTarget++
		if t[hostKey{d.View, d.Host}] == target {
			unchanged++
		}
	}
	return withTarget == unchanged && withTarget == len(t), withTarget
}

// nextSiteTargets returns the names with a site's address, or last if nothing has changed. The host names are copies, because decisions
// share the memory of a request.
func nextSiteTargets(decisions []policy.Decision, last siteTargets) siteTargets {
	isUnchanged, withTarget := last.isUnchangedBy(decisions)
	if isUnchanged {
		return last
	}

	names := make(siteTargets, withTarget)
	for i := range decisions {
		d := &decisions[i]
		if target := last.targetAfter(d); target != "" {
			names[hostKey{d.View, strings.Clone(d.Host)}] = target
		}
	}
	return names
}

// siteTargetsOf returns which names have a site's address. Names in zones that cannot be read now are kept, because they have no decision.
func (p *Provider) siteTargetsOf(decisions []policy.Decision, snapshot *zones.Snapshot) siteTargets {
	last := p.results.current().siteTargets
	names := nextSiteTargets(decisions, last)
	if !hasUnusedZones(snapshot.Zoning) {
		return names
	}
	names = maps.Clone(names) // it may be last, which must not be modified
	for at, target := range last {
		v := p.views.ByName[at.view]
		if v == nil {
			continue
		}
		if zone, isInUse := snapshot.Zoning.ZoneOf(v, at.name); zone != "" && !isInUse {
			names[at] = target
		}
	}
	return names
}

// FailOver replaces a site's former address in the existing records that external-dns owns, without waiting for external-dns, whose next
// synchronization then has nothing to do. All other changes wait for that synchronization. After a restart, FailOver works as soon as
// external-dns has synchronized once.
//
// allow is called before records are changed. If it returns false, nothing is changed.
func (p *Provider) FailOver(ctx context.Context, allow func() bool) (Moved, error) {
	start := time.Now()
	moved, err := p.failOver(ctx, allow)
	p.config.Metrics.failedOver(moved, time.Since(start), err)
	if err != nil {
		err = fmt.Errorf("failover: %w", err)
	}
	return moved, err
}

func (p *Provider) failOver(ctx context.Context, allow func() bool) (Moved, error) {
	names := p.results.current().siteTargets
	if len(names) == 0 || p.config.Moves == nil {
		return Moved{}, nil
	}
	moves := map[string]Moves{}
	for target := range maps.Values(names) {
		if _, ok := moves[target]; !ok {
			moves[target] = p.config.Moves(target)
		}
	}

	// If only some zones cannot be read, the records in the others are still changed.
	snapshot, listErr := p.snapshotWithZonesOf(ctx, names)
	if snapshot == nil {
		return Moved{}, listErr
	}
	entries, notOwned := p.recordsToMove(snapshot, names, moves)
	moved := Moved{Records: len(entries), Left: notOwned}
	switch {
	case len(entries) == 0:
		return moved, listErr
	case !allow():
		moved.Put = true // postponed
		return moved, nil
	}

	err := p.carryOut(ctx, entries, snapshot, write.FromWebhook)
	if p.config.DryRun {
		moved.Records = 0
	}
	return moved, errors.Join(err, listErr)
}

// currentSnapshot returns the current records, and takes at most half of the remaining time.
func (p *Provider) currentSnapshot(ctx context.Context) (*zones.Snapshot, error) {
	ctx, cancel := zones.WithHalfTime(ctx)
	defer cancel()
	return p.zones.Current(ctx)
}

// snapshotWithZonesOf is like currentSnapshot. It also tries to read the zones of these names that are hidden from external-dns
// because they were unreadable.
func (p *Provider) snapshotWithZonesOf(ctx context.Context, names siteTargets) (*zones.Snapshot, error) {
	ctx, cancel := zones.WithHalfTime(ctx)
	defer cancel()
	snapshot, listErr := p.zones.Current(ctx)
	if snapshot == nil || !hasUnusedZones(snapshot.Zoning) {
		return snapshot, listErr
	}
	zonesOfNames := map[zones.ViewZone]bool{}
	for at := range names {
		if v := p.views.ByName[at.view]; v != nil {
			zone, _ := snapshot.Zoning.ZoneOf(v, at.name)
			zonesOfNames[v.In(zone)] = true
		}
	}
	hasAnyName := func(at zones.ViewZone) bool { return zonesOfNames[at] }
	snapshot, hiddenErr := p.zones.Whole(ctx, snapshot, hasAnyName)
	return snapshot, errors.Join(listErr, hiddenErr)
}

// recordsToMove returns the changes for the moves, and the number of records that are not changed because external-dns may not own them.
func (p *Provider) recordsToMove(
	snapshot *zones.Snapshot, names siteTargets, moves map[string]Moves,
) (entries []*write.Entry, notOwned int) {
	for i := range snapshot.Contents {
		content := &snapshot.Contents[i]
		for j := range content.RRsets {
			r := &content.RRsets[j]
			target := names[hostKey{content.View.Name, r.Name}]
			move := moves[target].forType(r.Type) // a name without a target gets the zero Move, which changes nothing
			values := move.newValues(r)
			values = p.config.Policy.Allowed(content.View.Name, r.Type, values) // without the addresses that the view excludes
			if len(values) == 0 || slices.Equal(values, r.Values) {
				continue
			}
			if zone, _ := snapshot.Zoning.ZoneOf(content.View, r.Name); zone != content.Zone {
				continue // some backends list the records of a child zone in its parent, too
			}
			if !snapshot.OwnerOf(content.View, r.Key).IsCertainlyOurs() {
				notOwned++
				continue
			}
			moved := *r
			moved.Values = values
			entries = append(entries, &write.Entry{
				View: content.View, Zone: content.Zone, Key: r.Key, Old: r, New: &moved, Unit: r.Name, Why: "the address of its target has changed",
			})
		}
	}
	return entries, notOwned
}
