package view

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownername"
	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// externalDNSProcess is what the webhook has learned about external-dns since external-dns last started.
type externalDNSProcess struct {
	mu           sync.RWMutex
	domainFilter []string // the zones that external-dns got at its start; empty means all zones, or that it has not started yet
	migration

	isUnpaired atomic.Bool // its last changes have not passed the Pairing of the current configuration
}

func (p *externalDNSProcess) filterAtStart() []string {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.domainFilter
}

// migration makes external-dns's flag --migrate-from-txt-owner work.
//
// With this flag, external-dns writes the new owner ID by updating all its records. But it only does so if at least one record differs from
// its desired values or labels, and normally none does. So the webhook creates a difference: it adds a label to some records whose owner
// may have to be replaced. Without the flag, this has no effect, because external-dns does not compare labels.
type migration struct {
	labelled *labelledNames // nil if no record gets the label
	chosenAt time.Time      // when labelled was last computed; zero if labelled is outdated
}

// labelledNames are the names whose records are reported with ownership.MayMigrate.
type labelledNames map[hostKey]bool

// maxLabelsPerOwner is how many records of each owner have the label. One is enough, unless external-dns's flags exclude it.
const maxLabelsPerOwner = 100

// restarted is called when external-dns starts and reads its domain filter.
func (p *externalDNSProcess) restarted(filter []string, identity *zones.Identity) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.domainFilter = filter
	identity.ForgetUsedIDs()
	p.isUnpaired.Store(false)
	p.chosenAt = time.Time{}
}

// noteOwners stores the owner IDs in changes that external-dns requests, and warns of IDs that are probably mistakes. The next Adjust
// chooses the labelled names again.
func (p *externalDNSProcess) noteOwners(ctx context.Context, log *slog.Logger, identity *zones.Identity, entries []*write.Entry) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.labelled = nil
	p.chosenAt = time.Time{}
	for _, x := range entries {
		if x.Owner != "" && identity.NoteUsed(x.Owner) {
			if why := ownership.DoubtfulID(x.Owner); why != "" {
				log.WarnContext(ctx, why)
			}
		}
	}
}

// ownerIDProblems returns the problems with the owner IDs that external-dns uses.
func ownerIDProblems(identity *zones.Identity) (all []problem.Problem) {
	for _, owner := range identity.UsedIDs() {
		if why := ownership.DoubtfulID(owner); why != "" {
			all = append(all, problem.Problem{Kind: problem.OwnerIDDoubtful, Message: why})
		}
	}
	return all
}

// toLabel returns the names whose records are reported with the label, or nil.
func (p *externalDNSProcess) toLabel() *labelledNames {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.labelled
}

// updateMigrationLabels chooses the records that are reported with the label: existing records that external-dns requests, and whose
// ownership records have an owner ID that external-dns has not used since it started. It reports whether the choice has changed.
func (p *externalDNSProcess) updateMigrationLabels(snapshot *zones.Snapshot, isRequested func(deletion.Key) bool, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if snapshot.Len() > manyRecords && now.Sub(p.chosenAt) < comparisonInterval {
		return false // searching so many records in every synchronization would take too long
	}
	p.chosenAt = now

	names := namesOfOtherOwners(snapshot, isRequested)
	var before labelledNames
	if p.labelled != nil {
		before = *p.labelled
	}
	if maps.Equal(before, names) {
		return false
	}
	p.labelled = nil
	if len(names) > 0 {
		p.labelled = &names
	}
	return true
}

// namesOfOtherOwners returns up to maxLabelsPerOwner requested names for each owner ID that external-dns has not used.
func namesOfOtherOwners(snapshot *zones.Snapshot, isRequested func(deletion.Key) bool) labelledNames {
	names := labelledNames{}
	count := map[string]int{}
	for i := range snapshot.Contents {
		content := &snapshot.Contents[i]
		for j := range content.RRsets {
			txt := &content.RRsets[j]
			owner := zones.OwnerIDIn(txt) // "" unless the RRset is a readable ownership record
			if owner == "" || snapshot.Identity().HasUsed(owner) || count[owner] == maxLabelsPerOwner {
				continue
			}
			for r := range ownername.Readings(txt.Name, ownername.Suffixed) {
				key := deletion.Key{View: content.View.Name, Name: r.Host, Type: r.Type, SetID: txt.SetID}
				if r.Type != ownername.AnyType && isRequested(key) && snapshot.OwnerOf(content.View, txt.DescribedKey(r)).ID == owner {
					names[hostKey{content.View.Name, r.Host}] = true
					count[owner]++
					break
				}
			}
		}
	}
	return names
}

// label adds ownership.MayMigrate to a record whose name has been chosen.
func (n *labelledNames) label(views *zones.Views, e *endpoint.Endpoint) {
	if n == nil {
		return
	}
	v, _, _ := views.ViewOf(e.SetIdentifier)
	if !(*n)[hostKey{v.Name, e.DNSName}] {
		return
	}
	labels := endpoint.Labels{ownership.MayMigrate: "true"}
	maps.Copy(labels, e.Labels)
	e.Labels = labels
}
