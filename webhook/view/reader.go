package view

import (
	"context"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/synchronization"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// reader lists the zones for external-dns, which begins a synchronization.
type reader struct {
	zones           *zones.Lister
	synchronization *synchronization.State
	decisionLog     *decisionLog
	failing         *write.FailingZones
	mismatches      *ownershipMismatches
	externalDNS     *externalDNSProcess
	deletions       *deletion.Tracker
	metrics         *Metrics
}

// list begins a synchronization, and returns the existing records for external-dns.
func (r *reader) list(ctx context.Context) (Labelled, error) {
	r.synchronization.Begin(time.Now())
	snapshot, err := r.startSynchronization(ctx)
	if err != nil {
		return Labelled{}, err
	}

	r.synchronization.Listed(snapshot) // the next Apply needs to know which ownership records external-dns has seen
	response := r.response(snapshot)
	// The response labels manual replacements of external-dns's records as its own. It may only delete them to restore the originals.
	response.replaced.protect(r.deletions, &r.zones.Views, snapshot)
	return response, nil
}

// last is like list, but uses the last listing instead of listing the zones again.
func (r *reader) last() Labelled {
	if last := r.zones.Last(); last != nil {
		return r.response(last)
	}
	return Labelled{}
}

// startSynchronization lists the zones at the start of a synchronization.
func (r *reader) startSynchronization(ctx context.Context) (*zones.Snapshot, error) {
	snapshot, err := r.zones.Begin(ctx)
	r.metrics.ended("list", err)
	if err != nil {
		return nil, err
	}
	if areFailuresObsolete := r.decisionLog.synchronizationStarted(); areFailuresObsolete {
		r.failing.ForgetOwn()
	}
	return snapshot, nil
}

// currentRecords returns the existing records at the start of an Adjust. If external-dns does not read the zones, its synchronization
// starts here.
func (r *reader) currentRecords(ctx context.Context) (*zones.Snapshot, error) {
	if r.zones.Registry.IgnoresZones() {
		return r.startSynchronization(ctx)
	}
	return r.zones.Current(ctx)
}

func (r *reader) response(s *zones.Snapshot) Labelled {
	return Labelled{
		views: &r.zones.Views, records: s.Records, replaced: r.mismatches.currentReplaced(), migrating: r.externalDNS.toLabel(),
	}
}

// haveZonesChanged lists the zones, and compares them with the last listing.
func (r *reader) haveZonesChanged(ctx context.Context) bool {
	last := r.zones.Last()
	snapshot, err := r.zones.Renew(ctx)
	r.metrics.ended("list", err)
	hasOtherZones := err == nil && last != nil && !slices.Equal(snapshot.Zoning.Places, last.Zoning.Places)
	if hasOtherZones {
		r.synchronization.Invalidate() // the last synchronization has decided nothing about the names of a zone that is back
	}
	if err != nil || last == nil || hasOtherZones {
		return true
	}
	return snapshot.Records != last.Records && !r.zones.IsWriting()
}
