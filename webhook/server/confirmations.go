package server

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/server/confirmation"
	"github.com/spokedns/spokedns/webhook/server/events"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view"
)

// confirmationInterval is how often the leader reads the confirmations while one may be needed or in use. The webhook may not watch Leases.
const confirmationInterval = 2 * time.Second

// followConfirmations passes the confirmations of users to the provider, until ctx ends.
func (s *Server) followConfirmations(ctx context.Context) {
	if s.confirmations == nil {
		return
	}
	var readAt, neededAt time.Time
	inUse := false
	for ; ctx.Err() == nil; listwatch.Wait(ctx, confirmationInterval) {
		p := s.Current().Provider()
		if p == nil || !s.leadership.mayWrite() {
			continue
		}
		if inUse || p.MayNeedConfirmation() || len(s.targets.Delayed()) > 0 {
			neededAt = time.Now()
		}
		// A confirmation that nothing needs must be read and removed before it can confirm a later mistake. Such a confirmation is most likely
		// to arrive just after its objects have returned, so the frequent reading outlasts the need.
		if time.Since(neededAt) >= leaseCheckInterval && time.Since(readAt) < leaseCheckInterval {
			continue
		}
		readAt = time.Now()
		found, err := s.applyConfirmations(ctx, p)
		if err != nil { // saveState warns if the Lease is unavailable
			s.log.DebugContext(ctx, "the confirmations cannot be read or updated", "lease", s.state.Name, "error", err)
		}
		inUse = found || inUse && err != nil
	}
}

// resumeConfirmations reads the confirmations before the first synchronization, in which their names would count against other deletions.
func (s *Server) resumeConfirmations(ctx context.Context) {
	if p := s.Current().Provider(); p != nil && s.confirmations != nil {
		_, _ = s.applyConfirmations(ctx, p) // followConfirmations tries again
	}
}

// applyConfirmations reads the confirmations, reports the new ones, and removes those that have had their effect.
func (s *Server) applyConfirmations(ctx context.Context, p *view.Provider) (found bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, leaseRequestTimeout())
	defer cancel()
	all, err := s.confirmations.Read(ctx)
	if err != nil {
		return false, err
	}
	open := p.UseConfirmations(namesOf(all))
	if len(all) == 0 {
		return false, nil
	}
	if err := s.confirmations.Settle(ctx, all, open); err != nil {
		return true, err
	}
	for _, c := range all {
		if !c.Taken && len(c.Names()) > 0 {
			s.reportConfirmation(ctx, c)
		}
		if c.Target != "" { // Settle has removed it
			s.targets.Release(map[string]time.Time{c.Target: time.Now()})
			s.log.InfoContext(ctx, "a user has ended the return delay of a target", "user", c.By, "target", c.Target)
		}
	}
	return true, nil
}

func namesOf(all []confirmation.Confirmation) (names []confirmation.Name) {
	for _, c := range all {
		names = append(names, c.Names()...)
	}
	return names
}

func (s *Server) reportConfirmation(ctx context.Context, c confirmation.Confirmation) {
	var names []string
	for _, n := range c.Names() {
		names = append(names, n.Host+" in view "+n.View)
	}
	names = slices.Compact(names) // a name can have several grounds
	message := fmt.Sprintf("%s has confirmed the removal or change of %s", cmp.Or(c.By, "a user"), report.ListHosts(names))
	s.log.InfoContext(ctx, "a user has confirmed suspicious changes", "user", c.By, "names", len(names), "example", names[0])
	s.podOutbox.Add(events.Event{Type: corev1.EventTypeNormal, Reason: "ChangesConfirmed", Message: message})
}
