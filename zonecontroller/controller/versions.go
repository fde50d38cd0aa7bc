package controller

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// A version is the RRset that one DNSRecord contributes to the zone. zoneState.versions has the published ones, plan.parts the next ones.
// The published version of a DNSRecord stays in DNS until the object is deleted, or the primaries have its next version.

// absence describes the published versions that are kept although their objects are not in the zone.
type absence struct {
	moving bool      // some objects name another zone, which does not answer them yet
	until  time.Time // when the wait for restored objects ends; zero: none are awaited
}

// forgetDeleted removes the published versions of objects that have left the zone.
func (r *reconciliation) forgetDeleted(ctx context.Context) (kept absence, err error) {
	present := make(map[types.NamespacedName]bool, len(r.records))
	for i := range r.records {
		if r.records[i].DeletionTimestamp == nil {
			present[keyOf(&r.records[i])] = true
		}
	}
	// After a restore, DNSRecords that may still arrive count as present.
	r.state.awaited, kept.until = r.state.awaited.remaining(present, r.now)
	for _, id := range r.state.awaited.objects {
		present[id] = true
	}

	for id := range r.state.versions {
		if present[id] || r.held[id] { // a held DNSRecord has left the zone by mistake
			continue
		}
		isMoving, err := r.isMovingToOtherZone(ctx, id)
		if err != nil {
			return kept, err
		}
		if isMoving {
			kept.moving = true
		} else {
			delete(r.state.versions, id)
		}
	}
	return kept, nil
}

// isMovingToOtherZone reports whether a DNSRecord that has left this zone names another one, which does not answer it yet.
func (r *reconciliation) isMovingToOtherZone(ctx context.Context, id types.NamespacedName) (bool, error) {
	var record v1alpha1.DNSRecord
	if err := r.client.Get(ctx, id, &record); client.IgnoreNotFound(err) != nil {
		return false, fmt.Errorf("read DNSRecord %s: %w", id, err)
	}
	namesOtherZone := content.ZoneOf(&record) != noZone // false if the DNSRecord was not found
	return record.DeletionTimestamp == nil && namesOtherZone && !content.Answered(&record), nil
}

// problems reports the DNSRecords that are missing after a restore.
func (a absence) problems(missing []types.NamespacedName) []readiness {
	if len(missing) == 0 {
		return nil
	}
	first := slices.MinFunc(missing, func(a, b types.NamespacedName) int { return strings.Compare(a.String(), b.String()) })
	return []readiness{{reason: ReasonRestoring, message: fmt.Sprintf(
		"the DNSZone was restored or created again, but %d of its DNSRecords are missing, such as %s; their records are kept at least until %s",
		len(missing), first, a.until.UTC().Format(time.TimeOnly+" MST"),
	)}}
}

// correctHistory updates the history with conflicts and published RRsets found on the servers, and reports whether to plan again.
func (r *reconciliation) correctHistory(history content.History, p *plan, serverContents [][]backend.RRset) (corrected bool) {
	hasRefused := refuseBlockedMoves(history, p)
	if len(serverContents) == 0 { // no server was read
		return hasRefused
	}
	hasRecovered := r.recoverPublishedVersions(history, p, serverContents[0])
	return hasRefused || hasRecovered
}

// refuseBlockedMoves adds the DNSRecords to history.Refused whose new name or type cannot be served. They keep their published version.
func refuseBlockedMoves(history content.History, p *plan) (corrected bool) {
	for id, last := range history.Published {
		key := p.parts[id].Key
		if key == last.Key {
			continue
		}
		if obstacle := p.obstacle(key); obstacle != nil {
			history.Refused[id] = content.Fault{Reason: obstacle.reason, Message: obstacle.message}
			corrected = true
		}
	}
	return corrected
}

// recoverPublishedVersions completes history.Published for refused DNSRecords that the checkpoint lacks. The name in the status of such a
// DNSRecord tells which RRset it has published, and live has the values.
func (r *reconciliation) recoverPublishedVersions(history content.History, p *plan, live []backend.RRset) (corrected bool) {
	for i := range r.records {
		id := keyOf(&r.records[i])
		_, known := history.Published[id]
		_, refused := p.faults[id]
		if known || !refused {
			continue
		}
		key := backend.Key{Name: r.state.lastStatus(&r.records[i]).FQDN, Type: strings.ToUpper(r.records[i].Spec.Type)}
		if !p.inLedger(key) || p.has(key) { // we have not published it, or another object specifies it now
			continue
		}
		if at := slices.IndexFunc(live, func(s backend.RRset) bool { return s.Key == key }); at >= 0 {
			history.Published[id] = live[at]
			corrected = true
		}
	}
	return corrected
}

// moves returns the old and the new RRset of each DNSRecord that changes its name or type.
func (p *plan) moves(versions map[types.NamespacedName]backend.RRset) (pairs [][2]backend.Key) {
	for id, last := range versions {
		if next, wanted := p.parts[id]; wanted && next.Key != last.Key {
			pairs = append(pairs, [2]backend.Key{last.Key, next.Key})
		}
	}
	return pairs
}

// notePublished stores the versions that the primaries have accepted.
func (z *zoneState) notePublished(p *plan, primaries []*primary) {
	if !slices.ContainsFunc(primaries, func(s *primary) bool { return s.updated }) {
		return
	}
	for id := range z.versions {
		if _, wanted := p.parts[id]; !wanted {
			delete(z.versions, id)
		}
	}
	for id, part := range p.parts {
		if p.withheld[part.Key] == nil && !slices.ContainsFunc(primaries, func(s *primary) bool { return s.failed[part.Key] != nil }) {
			z.versions[id] = part
		}
	}
}
