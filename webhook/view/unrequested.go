package view

import (
	"context"
	"iter"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/insync"
	"github.com/spokedns/spokedns/webhook/internal/work"
	"github.com/spokedns/spokedns/webhook/internal/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/policy"
)

// otherInstanceGrace is how long the webhook waits for another external-dns that may request the records that this one does not. All
// instances that share a webhook synchronize within this time.
const otherInstanceGrace = time.Minute

// recordsToKeep returns the existing records that external-dns owns, does not request, and must not delete yet. The webhook adds them to
// what external-dns requests, so that it plans no deletion. found are the objects that external-dns reported, decisions include all that
// drop a name, requested is the rest of the response to external-dns, and began is the start of the Adjust.
func (p *Provider) recordsToKeep(
	ctx context.Context, found foundObjects, requested []recordKey, decisions []policy.Decision,
	snapshot *zones.Snapshot, began, now time.Time,
) (kept []*endpoint.Endpoint, notices []Notice, err error) {
	p.owned.mu.Lock()
	defer p.owned.mu.Unlock()
	p.owned.noteRequested(requested, began)
	if p.config.Registry.Written() && p.owned.mayMigrate(snapshot, now) {
		p.inSyncVersion.Store(nil) // external-dns may have to write ownership records
	}
	candidates, err := p.unrequested(found, requested, decisions, snapshot)
	if err != nil {
		return nil, nil, err
	}
	p.reviewDeletions(ctx, candidates, inAdjust, snapshot, now)
	for _, d := range candidates {
		// external-dns should request these deletions, although they fail: the first one shows that its --policy allows deletions, and
		// while zones are emptied, the error shows that this is not finished.
		failsInApply := d.blockedByLimit(now) && !p.owned.sawDeletion || d.cause == zoneJustAdded && p.config.emptiesZones()
		if !d.isKept(now) || failsInApply {
			continue
		}
		rrsets := p.allowedOf(d)
		if len(rrsets) == 0 {
			rrsets = d.rrsets // their deletion is blocked
		}
		for _, r := range rrsets {
			e := &endpoint.Endpoint{Labels: endpoint.Labels{endpoint.ResourceLabelKey: d.object}}
			zones.Fill(e, r, p.views.SetID(d.viewZone.View, r.SetID))
			kept = append(kept, e)
		}
		if now.Sub(d.since) >= otherInstanceGrace && d.blockedShare == 0 {
			notices = notice(notices, d.requestedBy.String(), d.view, d.name, Held, d.explanation(now))
			p.owned.logKept(ctx, p.log, d)
		}
	}
	return kept, notices, nil
}

// unrequested finds the existing records that external-dns owns and does not request. The caller must hold owned.mu.
func (p *Provider) unrequested(
	found foundObjects, requested []recordKey, decisions []policy.Decision, snapshot *zones.Snapshot,
) (candidates []*deletionCandidate, err error) {
	for i := range snapshot.Contents {
		content := &snapshot.Contents[i]
		chunks := make([][]*backend.RRset, work.Chunks(len(content.RRsets)))
		err := work.InChunks(len(content.RRsets), func(chunk, from, to int) {
			for i := from; i < to; i++ {
				r := &content.RRsets[i]
				if zones.OwnerOf(r) == "" && !p.owned.requests(keyInGroup(content.View, r.Key)) {
					chunks[chunk] = append(chunks[chunk], r)
				}
			}
		})
		if err != nil {
			return nil, err
		}
		candidates = append(candidates, p.ownCandidates(content, slices.Concat(chunks...), snapshot)...)
	}
	if len(candidates) == 0 {
		return nil, nil
	}
	byName := map[hostKey][]*deletionCandidate{}
	for _, d := range candidates {
		key := hostKey{d.view, d.name}
		byName[key] = append(byName[key], d)
	}
	for _, key := range requested {
		for _, d := range byName[hostKey{key.view, key.name}] {
			// Nothing can exist beside a CNAME, and no record without a set identifier beside one that has it.
			hasCNAME := key.typ == endpoint.RecordTypeCNAME || d.rrsets[0].Type == endpoint.RecordTypeCNAME
			d.excluded = d.excluded || hasCNAME && key.setID == d.setID || (key.setID == "") != (d.setID == "")
		}
	}
	for i := range decisions {
		decision := &decisions[i]
		if !excludes(decision) {
			continue
		}
		for _, d := range byName[hostKey{decision.View, decision.Host}] {
			if decision.Action != policy.Drop && d.typ != "" {
				continue
			}
			// The rule may exclude another object that requests the same name.
			object, known := claim.ParseRef(d.object)
			// An ownership record without an object is that of a pod, whose claim has no Ref either, or has been taken over.
			own := func(c *claim.Claim) bool { return c.Ref == object || !known && d.hasTargetOf(c) }
			if decision.Rule == policy.NoAddress {
				d.notAllowed = "no address is left; " + decision.Detail.Note
			}
			d.excluded = d.excluded || !known && d.owner == "" || slices.ContainsFunc(decision.Claims, own)
		}
	}
	for _, d := range candidates {
		if d.notOwned == nil && len(p.allowedOf(d)) == 0 {
			d.excluded, d.notAllowed = true, notAllowed(d.viewZone.View, d.rrsets[0]).Error()
		}
		if d.filterFlag = found.filterFlagFor(d.object); len(found) == 0 && p.config.emptiesZones() {
			d.filterFlag = emptyLabelFilter
		}
	}
	return candidates, nil
}

// excludes reports whether a decision leaves a name without an address in its view.
func excludes(d *policy.Decision) bool { return d.Action == policy.Drop || d.Rule == policy.NoAddress }

// foundObjects are the kinds of the objects that external-dns reported, and the namespaces of each kind.
type foundObjects map[string]map[string]bool

func foundObjectsOf(in iter.Seq[*insync.Endpoint]) foundObjects {
	found := foundObjects{}
	for e := range in {
		kind, _, _ := strings.Cut(e.Object, "/")
		if found[kind] == nil {
			found[kind] = map[string]bool{}
		}
		found[kind][ownership.Namespace(e.Object)] = true
	}
	return found
}

// filterFlagFor returns the flags of external-dns that may filter out an object.
func (f foundObjects) filterFlagFor(object string) string {
	switch kind, _, _ := strings.Cut(object, "/"); {
	case f[kind] == nil:
		return missingSource
	case !f[kind][ownership.Namespace(object)]:
		return "its --namespace, or another filter"
	}
	return "a filter, such as --label-filter, --annotation-filter or --ingress-class"
}

// ownCandidates returns those of a zone's unrequested RRsets that external-dns owns, grouped by recordKey.
func (p *Provider) ownCandidates(content *zones.Content, rrsets []*backend.RRset, snapshot *zones.Snapshot) []*deletionCandidate {
	var candidates []*deletionCandidate
	byKey := map[recordKey]*deletionCandidate{}
	for _, r := range rrsets {
		key := keyInGroup(content.View, r.Key)
		before := p.owned.pending[key]
		known := slices.Contains(before.types, r.Type)
		if !known && p.config.Registry.Takes() && p.owned.states.get(key).adjust != p.owned.adjusts-1 {
			continue // without ownership records, external-dns owns what it has requested; it may not manage the type of others
		}
		if !known && content.LostLabels[r.Key] == nil &&
			!p.owned.isOwned(p.config.Registry, content.View, r, zones.OwnerOf(snapshot.OwnershipRecord(content.View, r.Key))) {
			continue
		}
		if zone, _ := snapshot.Zoning.ZoneOf(content.View, r.Name); zone != content.Zone {
			continue // some backends list the records of a child zone in its parent, too
		}
		d, labels := byKey[key], snapshot.Labels(content, r.Key)
		if d == nil {
			d = &deletionCandidate{recordKey: key, viewZone: content.ViewZone}
			d.owner, d.object = before.owner, before.object
			if labels != nil {
				d.owner, d.object = labels[endpoint.OwnerLabelKey], labels[endpoint.ResourceLabelKey]
			}
			byKey[key], candidates = d, append(candidates, d)
		}
		if d.rrsets = append(d.rrsets, r); d.notOwned == nil && d.owner != "" && labels[ownership.TakenOver] == "" {
			d.notOwned = p.owned.originOf(content.View, r.Key, d.object).deletionError(d.owner, d.object, p.config.Registry.Elsewhere(d.object))
		}
	}
	return candidates
}
