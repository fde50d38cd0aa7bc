package view

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
)

// planDuration is the maximum time between the response to an Adjust and the Apply that follows from it.
const planDuration = 3 * time.Second

// progress stores which state of the objects external-dns has published.
//
// In a synchronization, external-dns calls Records, then Adjust, and then Apply if it has changes. Nothing marks the end. So the objects
// of an Adjust count as published when its Apply ends, when the next synchronization starts, or after planDuration without an Apply.
type progress struct {
	mu            sync.Mutex
	adjusted      claim.Facts     // the objects in the last Adjust; nil if it is unknown which of its changes were made
	adjustedAt    time.Time       // the time of the last Adjust
	requested     int             // how many records external-dns requested in the last Adjust
	hasChanges    bool            // external-dns has requested changes since the last Adjust
	outdatedHosts map[string]bool // host names whose objects had changed before the last Adjust, without external-dns having read that
	applying      int             // number of running calls of Apply
	published     claim.Facts     // the objects in the last complete synchronization; nil before the first
	idle          bool            // in the last synchronization, external-dns requested no records and no deletions
}

// noteAdjust stores the objects and the number of requested records of an Adjust. outdated are host names whose last change external-dns
// has not read yet.
func (p *progress) noteAdjust(facts claim.Facts, requested int, outdated []string, now time.Time) {
	p.synchronizationStarted()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.adjusted = facts
	p.adjustedAt = now
	p.requested = requested
	p.hasChanges = false
	p.outdatedHosts = map[string]bool{}
	for _, host := range outdated {
		p.outdatedHosts[strings.Clone(host)] = true
	}
}

// synchronizationStarted is called when external-dns starts its next synchronization, so the last one has ended.
func (p *progress) synchronizationStarted() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.isOutcomeKnown() {
		p.published = p.adjusted
		p.idle = p.requested == 0 && !p.hasChanges
	}
}

// isOutcomeKnown reports whether it is known what has become of the last Adjust.
// It is false while changes are being made, or if it is unknown which changes were made.
func (p *progress) isOutcomeKnown() bool {
	hasUnknownChanges := p.adjusted == nil && p.hasChanges
	hasSeenAdjust := !p.adjustedAt.IsZero()
	return p.applying == 0 && hasSeenAdjust && !hasUnknownChanges
}

// noteApply is called at the start of an Apply, and done at its end. failuresKnown reports whether the names of all failed changes are
// known.
func (p *progress) noteApply() (done func(failuresKnown bool)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.applying++
	p.hasChanges = true
	p.idle = false
	return func(failuresKnown bool) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.applying--
		if !failuresKnown {
			p.adjusted = nil
		}
		if p.isOutcomeKnown() {
			p.published = p.adjusted
		}
	}
}

// lastComplete returns the objects of the last complete synchronization, and the host names whose last change external-dns had not read
// then.
func (p *progress) lastComplete(now time.Time) (claim.Facts, map[string]bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	noApplyFollows := now.Sub(p.adjustedAt) >= planDuration
	if noApplyFollows && p.isOutcomeKnown() {
		return p.adjusted, p.outdatedHosts
	}
	return p.published, p.outdatedHosts
}

// EndSynchronization tells the Provider that external-dns has requested the records again, and so has no more changes. Records implies
// this; the call is only needed if the response is delayed.
func (p *Provider) EndSynchronization() { p.progress.synchronizationStarted() }

// Drained returns why external-dns may still have records to delete after all its sources were removed, or nil if it has deleted all
// records, and the webhook its heartbeats.
func (p *Provider) Drained() error {
	if err := p.recordsDrained(); err != nil {
		return err
	}
	if p.hasHeartbeats() {
		return errorWithNotes("the heartbeat of this owner ID still exists", p.heartbeats.notes())
	}
	return nil
}

func errorWithNotes(message string, notes []string) error {
	parts := append([]string{message}, notes...)
	return errors.New(strings.Join(parts, ": "))
}

func (p *Provider) recordsDrained() error {
	p.progress.mu.Lock()
	idle := p.progress.idle
	p.progress.mu.Unlock()
	if !idle {
		return errorWithNotes("external-dns has not deleted all its records yet", p.decisionLog.notes())
	}
	for _, b := range p.Health().Backends {
		hasUnreadableZone := b.Broken != ""
		unavailableZones := b.Waits
		if hasUnreadableZone || unavailableZones > 0 {
			return fmt.Errorf("external-dns may have records in zones of view %s that cannot be read: %s",
				b.View, cmp.Or(b.Why, "see /zones"))
		}
	}
	return nil
}

// objectsDiffer reports whether the objects that request a host name differ in two snapshots. Objects without an address yet are ignored.
func objectsDiffer(host string, before, now claim.Facts) bool {
	if before == now || now == nil {
		return false
	}
	current, requested := addressedObjectsOf(host, now)
	published, _ := addressedObjectsOf(host, before)
	return requested && !slices.Equal(current, published)
}

// addressedObjectsOf returns the objects that request a host and do not wait for an address. requested reports whether any object
// requests the host. f may be nil.
func addressedObjectsOf(host string, f claim.Facts) (addressed []*claim.Claim, requested bool) {
	if f == nil {
		return nil, false
	}
	for _, c := range f.ByHost(host) {
		if !c.Names(host) { // it only requests a wildcard that covers the host
			continue
		}
		requested = true
		if !c.Awaits(host) {
			addressed = append(addressed, c)
		}
	}
	return addressed, requested
}
