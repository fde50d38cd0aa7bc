package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sleep"
)

// campaign contains the settings and results of a run.
type campaign struct {
	*environment
	seed      uint64
	keepGoing bool          // continue after a loss
	timeout   time.Duration // for converging after the last fault
	without   []string      // operations that are left out
	rounds    int
	counts    map[string]int // by operation
	kills     int
	losses    int
}

// round executes the steps and ends all faults. It returns a loss if the servers do not converge in time, and err if the
// round could not be run.
func (c *campaign) round(ctx context.Context, steps []step) (loss error, err error) {
	c.rounds++
	fmt.Printf("round %d\n", c.rounds)
	for _, s := range steps {
		fmt.Printf("  %-52s # %s\n", s, describe(s.operation))
		c.counts[s.operation]++
		if s.operation == "kill" || s.operation == "restore" || s.operation == "empty" {
			c.kills++
		}
		if err := c.do(ctx, s); err != nil {
			return nil, fmt.Errorf("%s: %w", s, err)
		}
		if err := sleep.For(ctx, s.pause); err != nil {
			return nil, err
		}
	}

	for _, exit := range c.unexpectedExits() {
		fmt.Printf("  %s\n", exit)
	}
	if err := c.clearFaults(ctx); err != nil {
		return nil, err
	}

	start := time.Now()
	for {
		loss = c.verify(ctx)
		if loss == nil {
			break
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if time.Since(start) > c.timeout {
			return loss, nil
		}
		time.Sleep(500 * time.Millisecond) // constant transfers would slow the servers down
	}
	fmt.Printf("  all zones are correct after %s\n", time.Since(start).Round(100*time.Millisecond))
	return nil, nil
}

// verify compares all zones with the model, and again after a pause, to detect late deletions.
func (c *campaign) verify(ctx context.Context) error {
	for _, pause := range []time.Duration{0, 2500 * time.Millisecond} {
		time.Sleep(pause)
		if err := errors.Join(c.otherWriter.retryPending(ctx), c.compare(ctx)); err != nil {
			return err
		}
	}

	// Prepare the next round: note the outcome of uncertain updates, and make the primaries agree again.
	for name, e := range c.model.zones {
		for server := range e.unmanagedOn {
			if actual, err := transfer(c.servers[server].BIND, name); err == nil && !e.deleted {
				e.learn(server, actual)
			}
		}
		for key, value := range e.divergent() {
			for server := range e.unmanagedOn {
				c.otherWriter.send(ctx, rrsetRef{server, name, key}, value)
			}
		}
	}
	return nil
}

// acceptLoss adapts the model to the servers. Zones that are not served are ignored until they are correct again.
func (c *campaign) acceptLoss() {
	for name, e := range c.model.zones {
		for server := range e.unmanagedOn {
			actual, err := transfer(c.servers[server].BIND, name)
			if err == nil && !e.deleted {
				e.acceptLoss(server, actual)
			}
			if err != nil {
				e.lossReported = true
			}
			e.statusErr = nil
		}
	}
}

// compare compares every zone on every server with the model.
func (c *campaign) compare(ctx context.Context) error {
	var wrong []error
	for _, name := range slices.Sorted(maps.Keys(c.model.zones)) {
		e := c.model.zones[name]
		err := c.compareZone(ctx, name, e)
		if err != nil && !e.lossReported {
			wrong = append(wrong, err)
		}
		if err == nil {
			e.lossReported = false
		}
	}

	for name, s := range c.servers {
		for i := range staticZones {
			zone := fmt.Sprintf("a%d.elsewhere.example", i)
			if serial, err := serialOf(ctx, s.Addr, zone); err != nil || serial != 1 {
				wrong = append(wrong, errors.Join(err, fmt.Errorf("the static zone %s on %s has serial %d, but must have 1", zone, name, serial)))
			}
		}
	}
	return errors.Join(wrong...)
}

func (c *campaign) compareZone(ctx context.Context, zone string, e *expected) error {
	var wrong []error
	if err := c.checkStatuses(ctx, zone, e); err != nil && !e.deleted {
		wrong = append(wrong, fmt.Errorf("%s: %w", zone, err))
	}
	for _, server := range e.formerServers {
		if _, err := serialOf(ctx, c.servers[server].Addr, zone); err == nil {
			wrong = append(wrong, fmt.Errorf("%s has moved to other servers, but %s still serves it", zone, server))
		}
	}

	primaries := slices.Sorted(maps.Keys(e.unmanagedOn))
	for _, server := range primaries {
		if err := compare(ctx, c.servers[server].BIND, zone, e, server); err != nil {
			wrong = append(wrong, fmt.Errorf("%s on %s: %w", zone, server, err))
		}
	}
	hasSecondary := len(primaries) != 1 // only the pair has one
	skipSecondary := !hasSecondary || slices.Contains(c.without, "secondary")
	if skipSecondary || len(wrong) > 0 {
		return errors.Join(wrong...)
	}

	var last error // the secondary may have transferred the zone from any primary
	for _, primary := range primaries {
		last = compare(ctx, c.follower, zone, e, primary)
		if last == nil {
			return nil
		}
	}
	return fmt.Errorf("%s on its secondary: %w", zone, last)
}

// compare compares the zone on b with the model of the named primary.
func compare(ctx context.Context, b *stack.BIND, zone string, e *expected, primary string) error {
	if e.deleted {
		if _, err := serialOf(ctx, b.Addr, zone); err == nil && !e.stale[primary] {
			return errors.New("the zone is still served, although its DNSZone was deleted")
		}
		return nil
	}
	actual, err := transfer(b, zone)
	if err != nil {
		return err
	}
	if differ := e.compare(primary, actual); len(differ) > 0 {
		return errors.New(indentedList(differ))
	}
	return nil
}

func indentedList(lines []string) string {
	const limit = 12
	more := ""
	if len(lines) > limit {
		more = fmt.Sprintf("\n    and %d more", len(lines)-limit)
		lines = lines[:limit]
	}
	return "\n    " + strings.Join(lines, "\n    ") + more
}

// saveLogs saves the operations and logs of a failed round, and returns their directory.
func (c *campaign) saveLogs(steps []step, loss error) (string, error) {
	dir := filepath.Join(os.TempDir(), fmt.Sprintf("spokedns-chaos-losses-%d", c.seed), fmt.Sprintf("round-%d", c.rounds))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	var b strings.Builder
	for _, s := range steps {
		fmt.Fprintln(&b, s)
	}
	errs := []error{
		os.WriteFile(filepath.Join(dir, "operations"), []byte(b.String()), 0o600),
		os.WriteFile(filepath.Join(dir, "loss"), []byte(loss.Error()+"\n"), 0o600),
	}

	logs, err := filepath.Glob(filepath.Join(c.Dir, "*.log"))
	errs = append(errs, err)
	for _, log := range logs {
		text, err := os.ReadFile(log)
		errs = append(errs, err, os.WriteFile(filepath.Join(dir, filepath.Base(log)), text, 0o600))
	}
	return dir, errors.Join(errs...)
}
