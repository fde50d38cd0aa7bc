package view

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
)

// EndSynchronization tells the Provider that external-dns has requested the records again, and so has no more changes. Records implies
// this; the call is only needed if the response is delayed.
func (p *Provider) EndSynchronization() { p.synchronization.End() }

// Drained returns why external-dns may still have records to delete after all its sources were removed, or nil if it has deleted all
// records, and the webhook its heartbeats.
func (p *Provider) Drained() error {
	if err := p.recordsDrained(); err != nil {
		return err
	}
	if p.heartbeats.Exist() {
		return errorWithNotes("the heartbeat of this owner ID still exists", p.heartbeatMemory.Notes())
	}
	return nil
}

func errorWithNotes(message string, notes []string) error {
	parts := append([]string{message}, notes...)
	return errors.New(strings.Join(parts, ": "))
}

func (p *Provider) recordsDrained() error {
	if !p.synchronization.IsIdle() {
		return errorWithNotes("external-dns has not deleted all its records yet", p.decisionLog.notes())
	}
	for _, b := range p.Health().Backends {
		if b.Broken != "" || b.Waits > 0 {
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
