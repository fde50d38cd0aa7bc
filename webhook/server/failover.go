package server

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server/events"
	"github.com/spokedns/spokedns/webhook/view/immediate"
)

const (
	// updateInterval is how soon a postponed change is made when its time has come, and the backoff after a failure, which doubles each time.
	updateInterval, longestBackoff = time.Second, time.Minute
	failoverTimeout                = 15 * time.Second // timeout of one attempt
)

// failOver gives names the new addresses of their targets as soon as these are known, until ctx ends.
func (s *Server) failOver(ctx context.Context) {
	var stirred *tree.Tree
	keepUpdating(ctx, func() (<-chan struct{}, error) {
		targets := s.targets.Tree()
		var moved immediate.Moved
		err := s.whileLeading(ctx, func(ctx context.Context) (err error) {
			moved, err = s.moveRecords(ctx)
			return err
		})
		// Only external-dns creates records, and changes their type. It begins a round later, so that it does not slow the DNS servers down.
		hasChanged := func(n *tree.Node) bool { return !n.IsFixed() && !stirred.Node(n.Name()).Equals(n) }
		if (moved.Records == 0 || err != nil) && slices.ContainsFunc(targets.Nodes(), hasChanged) {
			if stirred = targets; s.watcher != nil {
				s.watcher.Stir()
			}
		}
		return s.targetChanged, err
	})
}

// moveRecords makes one attempt of a failover, and logs the result. An error means that another attempt can help.
func (s *Server) moveRecords(ctx context.Context) (immediate.Moved, error) {
	start := time.Now()
	moved, err := s.Current().FailOver(ctx)
	if moved.Left > 0 {
		s.log.WarnContext(ctx, "records still have a target's former address, because their owner or prefix does not match externalDNS in the "+
			"configuration; external-dns updates those it owns at its next synchronization", "records", moved.Left)
	}
	if moved.Put {
		s.log.WarnContext(ctx, "a target's address changes too often, so its records are updated within a minute; doctor names the target")
	}
	switch {
	case err != nil:
		s.log.ErrorContext(ctx, "failover", "records", moved.Records, "error", err)
	case moved.Records > 0:
		s.log.InfoContext(ctx, "failover", "records", moved.Records, "took", time.Since(start))
		message := fmt.Sprintf("%d records were moved to a target's new address", moved.Records)
		s.podOutbox.Add(events.Event{Type: corev1.EventTypeNormal, Reason: "FailedOver", Message: message})
	}
	if err != nil || moved != (immediate.Moved{}) {
		s.updatePodEvents() // the next synchronization may end the problem within a second
	}
	return moved, err
}

// followObjects publishes the new addresses and new names of objects as soon as these are known, until ctx ends. After each update it
// pauses for as long as the update took, so that a burst of changes shares few requests. The next synchronization reports the errors.
func (s *Server) followObjects(ctx context.Context) {
	keepUpdating(ctx, func() (<-chan struct{}, error) {
		changed, start := s.watcher.Changes().Next, time.Now()
		err := s.whileLeading(ctx, func(ctx context.Context) error {
			moved, err := s.Current().FollowObjects(ctx)
			if moved.Records > 0 || err != nil {
				s.log.DebugContext(ctx, "changes of objects", "records", moved.Records, "took", time.Since(start), "error", err)
			}
			return err
		})
		listwatch.Wait(ctx, time.Since(start))
		return changed, err
	})
}

// keepUpdating calls update until ctx ends: at each signal of the channel that it returns, and otherwise after updateInterval.
func keepUpdating(ctx context.Context, update func() (changed <-chan struct{}, err error)) {
	for failures := 0; ctx.Err() == nil; {
		changed, err := update()
		pause := updateInterval
		if err != nil {
			pause = sleep.Doubled(updateInterval, longestBackoff, failures)
			failures++
		} else {
			failures = 0
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-time.After(pause):
		}
	}
}

// whileLeading is runLimited with a context that also ends when this replica is no longer the leader. On a standby replica it does
// nothing, because the leader does the same work.
func (s *Server) whileLeading(ctx context.Context, do func(context.Context) error) error {
	ctx, done, err := s.leadership.begin(ctx)
	if err != nil {
		return nil
	}
	defer done()
	return s.runLimited(ctx, do)
}

// runLimited calls do with a context that ends after failoverTimeout. A panic becomes an error.
func (s *Server) runLimited(ctx context.Context, do func(context.Context) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, failoverTimeout)
	defer cancel()
	panicked := backend.Caught(func() { err = do(ctx) })
	if panicked != nil { // the webhook must continue to serve external-dns
		s.log.ErrorContext(ctx, "internal error", "error", panicked)
		return panicked
	}
	return err
}
