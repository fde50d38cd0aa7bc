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
		if err := c.runStep(ctx, s); err != nil {
			return nil, err
		}
	}

	for _, exit := range c.unexpectedExits() {
		fmt.Printf("  %s\n", exit)
	}
	if err := c.clearFaults(ctx); err != nil {
		return nil, err
	}
	return c.awaitConvergence(ctx)
}

// runStep prints, counts and executes a step, and then waits for its pause.
func (c *campaign) runStep(ctx context.Context, s step) error {
	fmt.Printf("  %-52s # %s\n", s, describe(s.operation))
	c.counts[s.operation]++
	if s.operation == "kill" || s.operation == "restore" || s.operation == "empty" {
		c.kills++
	}
	if err := c.do(ctx, s); err != nil {
		return fmt.Errorf("%s: %w", s, err)
	}
	return sleep.For(ctx, s.pause)
}

// awaitConvergence waits until all zones match the model, and prepares the next round. At the timeout, the remaining differences are the
// loss.
func (c *campaign) awaitConvergence(ctx context.Context) (loss error, err error) {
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
	c.prepareNextRound(ctx)
	fmt.Printf("  all zones are correct after %s\n", time.Since(start).Round(100*time.Millisecond))
	return nil, nil
}

// verify compares all zones with the model, and again after a pause, to detect late deletions.
func (c *campaign) verify(ctx context.Context) error {
	for _, pause := range []time.Duration{0, 2500 * time.Millisecond} {
		time.Sleep(pause)
		if err := errors.Join(c.endWaitForDeleted(ctx), c.otherWriter.retryPending(ctx), c.compareAll(ctx)); err != nil {
			return err
		}
	}
	return nil
}

// prepareNextRound notes in the model whether the updates without a response took effect. Where the primaries have different unmanaged
// records, it writes them again.
func (c *campaign) prepareNextRound(ctx context.Context) {
	for name, e := range c.model.zones {
		for _, server := range e.primaries() {
			if actual, err := transfer(c.servers[server].BIND, name); err == nil && !e.deleted {
				e.learn(server, actual)
			}
		}
		for key, value := range e.divergent() {
			for _, server := range e.primaries() {
				c.otherWriter.send(ctx, rrsetRef{server, name, key}, value)
			}
		}
	}
}

// acceptLoss adapts the model to the servers. Zones that are not served are ignored until they are correct again.
func (c *campaign) acceptLoss() {
	for name, e := range c.model.zones {
		for _, server := range e.primaries() {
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

// compareAll compares every zone on every server with the model.
func (c *campaign) compareAll(ctx context.Context) error {
	var wrong []error
	for _, name := range slices.Sorted(maps.Keys(c.model.zones)) {
		e := c.model.zones[name]
		err := c.compareZone(ctx, name, e)
		if err == nil {
			e.lossReported = false // the zone has recovered, so its next loss is a new one
		} else if !e.lossReported {
			wrong = append(wrong, err)
		}
	}
	wrong = append(wrong, c.checkStaticZones(ctx))
	return errors.Join(wrong...)
}

// checkStaticZones checks the zones in the servers' own configuration files, which our programs must neither change nor delete.
func (c *campaign) checkStaticZones(ctx context.Context) error {
	var wrong []error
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

// compareZone checks a zone's statuses, former servers and primaries. If all of them are correct, it also checks the secondary.
func (c *campaign) compareZone(ctx context.Context, zone string, e *expected) error {
	var wrong []error
	if err := c.checkStatuses(ctx, zone, e); err != nil && !e.deleted {
		wrong = append(wrong, fmt.Errorf("%s: %w", zone, err))
	}
	for _, server := range e.formerServers {
		if serves(ctx, c.servers[server].BIND, zone) {
			wrong = append(wrong, fmt.Errorf("%s has moved to other servers, but %s still serves it", zone, server))
		}
	}

	primaries := e.primaries()
	for _, server := range primaries {
		if err := compareServer(ctx, c.servers[server].BIND, zone, e, server); err != nil {
			wrong = append(wrong, fmt.Errorf("%s on %s: %w", zone, server, err))
		}
	}
	hasSecondary := len(primaries) != 1 // only the pair has one
	skipSecondary := !hasSecondary || slices.Contains(c.without, "secondary")
	if skipSecondary || len(wrong) > 0 {
		return errors.Join(wrong...)
	}
	return c.compareSecondary(ctx, zone, e)
}

// compareSecondary checks that the secondary matches the model of at least one primary, since it may have transferred the zone from any.
func (c *campaign) compareSecondary(ctx context.Context, zone string, e *expected) error {
	var last error
	for _, primary := range e.primaries() {
		last = compareServer(ctx, c.follower, zone, e, primary)
		if last == nil {
			return nil
		}
	}
	return fmt.Errorf("%s on its secondary: %w", zone, last)
}

// compareServer compares the zone on b with the model of the named primary.
func compareServer(ctx context.Context, b *stack.BIND, zone string, e *expected, primary string) error {
	if e.deleted {
		cameBackWithBackup := e.stale[primary]
		if serves(ctx, b, zone) && !cameBackWithBackup {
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

// serves reports whether a server answers for a zone.
func serves(ctx context.Context, b *stack.BIND, zone string) bool {
	_, err := serialOf(ctx, b.Addr, zone)
	return err == nil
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
