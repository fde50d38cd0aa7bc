package server

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/time/rate"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/server/events"
)

const (
	// If a site's address changes more often than these limits allow, external-dns's synchronizations update the records.
	failoverInterval = time.Minute
	failoverBurst    = 3
	// The connections to DNS services can also fail while a site's address changes, so a failover is retried.
	failoverAttempts   = 5
	failoverTimeout    = 15 * time.Second // timeout of one attempt
	failoverRetryDelay = time.Second      // backoff before the second attempt; it doubles each time
)

// failOver changes records to a site's new address as soon as that is known, until ctx ends.
func (s *Server) failOver(ctx context.Context) {
	limit := rate.NewLimiter(rate.Every(failoverInterval), failoverBurst)
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.sites.addressChanged:
			s.moveRecords(ctx, limit)
		}
	}
}

// moveRecords changes records to the new addresses of sites. It retries failed attempts until an address changes again.
func (s *Server) moveRecords(ctx context.Context, limit *rate.Limiter) {
	allowed := false
	allow := func() bool {
		allowed = allowed || limit.Allow() // all attempts count once towards the rate limit
		return allowed
	}
	delays := wait.Backoff{Duration: failoverRetryDelay, Factor: 2, Steps: failoverAttempts}
	for range failoverAttempts {
		err := s.whileLeading(ctx, func(ctx context.Context) error { return s.tryMoveRecords(ctx, allow) })
		if err == nil {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-s.sites.addressChanged:
			s.sites.signal() // failOver continues with the latest address
			return
		case <-time.After(delays.Step()):
		}
	}
}

// tryMoveRecords makes one attempt, and logs the result. An error means that another attempt can help.
func (s *Server) tryMoveRecords(ctx context.Context, allow func() bool) error {
	start := time.Now()
	moved, err := s.Current().FailOver(ctx, allow)
	if moved.Left > 0 {
		s.log.WarnContext(ctx, "records still have the site's old address, because their owner or prefix does not match externalDNS in the "+
			"configuration; external-dns updates those it owns at its next synchronization", "records", moved.Left)
	}
	isPostponed := moved.Put // by the rate limit
	switch {
	case err != nil:
		s.log.ErrorContext(ctx, "failover", "records", moved.Records, "error", err)
	case isPostponed:
		s.log.WarnContext(ctx, "the site's address changes too often, so records are updated at external-dns's next synchronization",
			"records", moved.Records)
	case moved.Records > 0:
		s.log.InfoContext(ctx, "failover", "records", moved.Records, "took", time.Since(start))
		message := fmt.Sprintf("%d records were moved to a target's new address", moved.Records)
		s.podOutbox.Add(events.Event{Type: corev1.EventTypeNormal, Reason: "FailedOver", Message: message})
	}
	s.updatePodEvents() // the next synchronization may end the problem within a second
	return err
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

// publishNewAddresses publishes the new addresses of Kubernetes objects as soon as they are known, until ctx ends. After each update it
// pauses for as long as the update took. If an update fails, external-dns's next synchronization makes the changes, and reports errors.
func (s *Server) publishNewAddresses(ctx context.Context) {
	for ctx.Err() == nil {
		changed := s.watcher.Changes().Next
		start := time.Now()
		records := 0
		err := s.whileLeading(ctx, func(ctx context.Context) (err error) {
			records, err = s.Current().Readdress(ctx)
			return err
		})
		if records > 0 || err != nil {
			s.log.DebugContext(ctx, "new addresses of objects", "records", records, "took", time.Since(start), "error", err)
		}
		listwatch.Wait(ctx, time.Since(start))
		select {
		case <-ctx.Done():
		case <-changed:
		}
	}
}
