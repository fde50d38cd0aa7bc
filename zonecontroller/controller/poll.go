package controller

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// maxQueries is how many queries for serials are sent to a server at the same time.
const maxQueries = 8

// maxZonesPerSecond is how many zones of a server are queried in a second. If it has more, a round takes longer.
const maxZonesPerSecond = 500

// downFactor is how many times more often an unreachable server is polled, because zones may be waiting for it.
const downFactor = 8

// poll queries all servers for the serials of their zones, until ctx ends.
func (c *Controller) poll(ctx context.Context) {
	var wait sync.WaitGroup
	defer wait.Wait()
	tick := time.NewTicker(c.opts.Poll / downFactor)
	defer tick.Stop()
	for ticks := 0; ; ticks++ {
		for name, conn := range c.connections.usable() {
			isDue := ticks%downFactor == 0 || conn.whyUnavailable() != nil
			if !isDue {
				continue
			}
			if conn.polling.TryLock() { // fails while the server's previous round is still running
				wait.Go(func() {
					defer conn.polling.Unlock()
					c.pollServer(ctx, name, conn)
				})
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// pollServer queries one server for all its zones. It stops after the first query without a response, because the server
// is probably down.
func (c *Controller) pollServer(ctx context.Context, server types.NamespacedName, conn *connection) {
	queries, pollCtx := errgroup.WithContext(ctx)
	queries.SetLimit(maxQueries)
	for i, zone := range c.memory.zonesOn(server) {
		if i > 0 && i%maxZonesPerSecond == 0 {
			_ = sleep.For(pollCtx, time.Second) // a cancellation is handled below
		}
		if pollCtx.Err() != nil {
			break
		}
		queries.Go(func() error { return c.pollZone(pollCtx, server, conn, zone) })
	}
	err := queries.Wait()
	conn.endPoll()
	if ctx.Err() != nil {
		return // the controller is stopping
	}
	if err != nil {
		if wasUp := conn.markDown(err); wasUp {
			c.opts.Log.Warn("server cannot be reached", "server", server, "error", err)
			c.reconcileAll(ctx, server)
		}
		return
	}
	if conn.detectRestart() {
		c.opts.Log.Debug("server has closed its connection, and may have restarted", "server", server)
		c.reconcileAll(ctx, server)
	}
}

// pollZone queries one zone, and requests its reconciliation if necessary. It returns an error if the server could not be
// reached.
func (c *Controller) pollZone(ctx context.Context, server types.NamespacedName, conn *connection, zone *zoneState) error {
	soa, err := c.serial(ctx, conn, zone.name)
	response := classify(err)
	if response == unreachable && ctx.Err() == nil {
		soa, err = c.serial(ctx, conn, zone.name) // the server may have closed an old connection
		response = classify(err)
	}
	if ctx.Err() != nil {
		return ctx.Err() // canceled, so the state of the server is unknown
	}
	c.opts.Metrics.polls.WithLabelValues(string(response)).Inc()
	conn.noteAnswer(response)
	if response == unreachable {
		return err
	}
	if wasDown := conn.markUp(); wasDown {
		c.opts.Log.Info("server can be reached again", "server", server)
		c.reconcileAll(ctx, server)
		return nil
	}

	changed := false
	c.memory.update(zone, func() { changed = zone.updateFromPoll(zone.servers[server], response, soa.Serial, time.Now()) })
	if changed {
		c.opts.Log.Debug("a zone has changed on a server", "zone", zone.name, "server", server, "answer", response, "serial", soa.Serial)
		c.reconcileSoon(ctx, zone.key)
	}
	return nil
}

// updateFromPoll stores the response of a server, and reports whether the zone must be reconciled.
func (z *zoneState) updateFromPoll(s *serverState, response answer, serial uint32, now time.Time) bool {
	if s.state == v1alpha1.Leaving {
		return false
	}
	if z.refused { // the DNSZone is not accepted, so only its status is updated
		return s.startedOrStoppedServing(response)
	}

	previous := s.answer
	if response != served {
		if s.role == v1alpha1.Secondary {
			s.writtenSettings = nil // the server has lost the settings together with the zone
		}
		return response != previous
	}
	if previous != served {
		return true
	}

	hasNewContent := serial != s.serial || s.unread // unread: another program may have written together with our last update
	if s.role != v1alpha1.Secondary {
		return hasNewContent
	}
	// A secondary that is catching up needs no reconciliation, unless it has been stuck for so long that it must be told to transfer.
	if hasNewContent && !s.isCatchingUp(serial, z.serial) {
		return true
	}
	s.noteAnswer(serial, z.serial, now)
	return s.refreshDue(now)
}

// startedOrStoppedServing reports whether a response contradicts the state of a server that has had the zone.
func (s *serverState) startedOrStoppedServing(response answer) bool {
	if !s.hasServed() || s.state == v1alpha1.Pending {
		return false
	}
	servesNow := response == served
	return servesNow != s.serves()
}

// isCatchingUp reports whether a polled serial is the normal progress of a serving secondary: s.serial < polled <= latest.
func (s *serverState) isCatchingUp(polled, latest uint32) bool {
	return s.state == v1alpha1.Serving && rfc2136.Newer(polled, s.serial) && !rfc2136.Newer(polled, latest)
}

// serial queries the SOA record of a zone, which has its serial. opts.Call is the timeout of one call to a server.
func (c *Controller) serial(ctx context.Context, conn *connection, zone string) (rfc2136.SOA, error) {
	ctx, cancel := context.WithTimeout(ctx, c.opts.Call)
	defer cancel()
	return conn.DNS.SOA(ctx, zone)
}

// reconcileAll requests the reconciliation of all zones on a server.
func (c *Controller) reconcileAll(ctx context.Context, server types.NamespacedName) {
	for _, zone := range c.memory.zonesOn(server) {
		c.reconcileSoon(ctx, zone.key)
	}
}
