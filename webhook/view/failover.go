package view

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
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
type Moves struct {
	V4, V6, Host Move
	// ForOwn returns the Moves for a name whose objects have these values. It is only set for targets that may need them.
	ForOwn func(own []string) Moves
}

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

// FailOver replaces a site's former address in the existing records that external-dns owns, without waiting for external-dns, whose next
// synchronization then has nothing to do. All other changes wait for that synchronization. After a restart, FailOver works as soon as
// external-dns has synchronized once.
//
// allow is called before records are changed. If it returns false, nothing is changed.
func (p *Provider) FailOver(ctx context.Context, allow func() bool) (Moved, error) {
	start := time.Now()
	moved, err := p.failover.run(ctx, allow)
	p.config.Metrics.failedOver(moved, time.Since(start), err)
	p.failover.last.Store(&failoverResult{moved, err, time.Now()})
	if err != nil {
		err = fmt.Errorf("failover: %w", err)
	}
	return moved, err
}

// carrier makes the allowed changes; see gate.
type carrier interface {
	carryOut(ctx context.Context, entries []*write.Entry, snapshot *zones.Snapshot, origin write.Origin) error
}

// failover moves the names that follow a target to its new address.
type failover struct {
	zones   *zones.Lister
	results *results
	gate    carrier
	rules   *policy.Policy
	moves   func(target string) Moves // nil if failover is turned off
	dryRun  bool

	last atomic.Pointer[failoverResult] // nil before the first failover
}

func (f *failover) run(ctx context.Context, allow func() bool) (Moved, error) {
	names := f.results.current().siteTargets
	if len(names) == 0 || f.moves == nil {
		return Moved{}, nil
	}
	moves := map[string]Moves{}
	for target := range maps.Values(names) {
		name, own, hasOwn := strings.Cut(target, " ")
		if _, ok := moves[name]; !ok {
			moves[name] = f.moves(name)
		}
		if forOwn := moves[name].ForOwn; hasOwn && forOwn != nil {
			moves[target] = forOwn(strings.Split(own, ","))
		}
	}

	// If only some zones cannot be read, the records in the others are still changed.
	snapshot, listErr := f.snapshotWithZonesOf(ctx, names)
	if snapshot == nil {
		return Moved{}, listErr
	}
	entries, notOwned := f.recordsToMove(snapshot, names, moves)
	moved := Moved{Records: len(entries), Left: notOwned}
	switch {
	case len(entries) == 0:
		return moved, listErr
	case !allow():
		moved.Put = true // postponed
		return moved, nil
	}

	err := f.gate.carryOut(ctx, entries, snapshot, write.FromWebhook)
	if f.dryRun {
		moved.Records = 0
	}
	return moved, errors.Join(err, listErr)
}

// snapshotWithZonesOf returns the current records, and takes at most half of the remaining time. It also tries to read the zones of
// these names that are hidden from external-dns because they were unreadable.
func (f *failover) snapshotWithZonesOf(ctx context.Context, names siteTargets) (*zones.Snapshot, error) {
	ctx, cancel := zones.WithHalfTime(ctx)
	defer cancel()
	snapshot, listErr := f.zones.Current(ctx)
	if snapshot == nil || !snapshot.Zoning.HasUnused() {
		return snapshot, listErr
	}
	zonesOfNames := map[zones.ViewZone]bool{}
	for at := range names {
		if v := f.zones.Views.ByName[at.view]; v != nil {
			zone, _ := snapshot.Zoning.ZoneOf(v, at.name)
			zonesOfNames[v.In(zone)] = true
		}
	}
	hasAnyName := func(at zones.ViewZone) bool { return zonesOfNames[at] }
	snapshot, hiddenErr := f.zones.Whole(ctx, snapshot, hasAnyName)
	return snapshot, errors.Join(listErr, hiddenErr)
}

// recordsToMove returns the changes for the moves, and the number of records that are not changed because external-dns may not own them.
func (f *failover) recordsToMove(
	snapshot *zones.Snapshot, names siteTargets, moves map[string]Moves,
) (entries []*write.Entry, notOwned int) {
	for i := range snapshot.Contents {
		content := &snapshot.Contents[i]
		isPublic := backend.IsPublic(content.View.Backend, content.Zone)
		for j := range content.RRsets {
			r := &content.RRsets[j]
			target := names[hostKey{content.View.Name, r.Name}]
			move := moves[target].forType(r.Type) // a name without a target gets the zero Move, which changes nothing
			values := move.newValues(r)
			values = f.rules.Allowed(content.View.Name, isPublic, r.Type, values) // without the addresses that the view excludes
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
