package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// campaign is rounds of operations and what came of them.
type campaign struct {
	*world
	out      io.Writer
	seed     uint64
	going    bool          // also after a loss
	patience time.Duration // how long everything may take to be right after the last fault
	without  []string      // operations that are left out
	rounds   int
	did      map[string]int // by operation
	kills    int
	losses   int
}

// round takes the steps, ends all faults, and says what is not right in the end.
func (c *campaign) round(ctx context.Context, steps []step) (loss error, err error) {
	c.rounds++
	c.printf("round %d\n", c.rounds)
	for _, s := range steps {
		if slices.Contains(c.without, s.do) {
			continue
		}
		c.printf("  %s\n", s)
		c.did[s.do]++
		if s.do == "kill" || s.do == "restore" || s.do == "empty" {
			c.kills++
		}
		if err := c.do(ctx, s); err != nil {
			return nil, fmt.Errorf("%s: %w", s, err)
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(s.rest):
		}
	}
	for _, fell := range c.fallen() {
		c.printf("  %s\n", fell)
	}
	if err := c.relieve(ctx); err != nil {
		return nil, err
	}
	start := time.Now()
	for loss = c.right(ctx); loss != nil; loss = c.right(ctx) {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if time.Since(start) > c.patience {
			return loss, nil
		}
		time.Sleep(500 * time.Millisecond) // a transfer costs the servers time that they need
	}
	c.printf("  right after %s\n", time.Since(start).Round(100*time.Millisecond))
	return nil, nil
}

// right transfers every zone from every primary, and once more when all are as they have to be: what is deleted late is
// lost as well.
func (c *campaign) right(ctx context.Context) error {
	for _, pause := range []time.Duration{0, 2500 * time.Millisecond} {
		time.Sleep(pause)
		if err := errors.Join(c.hands.settle(ctx), c.compare(ctx)); err != nil {
			return err
		}
	}
	for name, e := range c.model.zones {
		for server := range e.on {
			if is, err := transfer(c.servers[server].BIND, name); err == nil && !e.gone {
				e.learn(server, is)
			}
		}
		for key, value := range e.unlike() {
			for server := range e.on {
				c.hands.tell(ctx, debt{server, name, key}, value)
			}
		}
	}
	return nil
}

// forgive goes on from what there is, and is silent about zones that are not served until they are.
func (c *campaign) forgive() {
	for name, e := range c.model.zones {
		for server := range e.on {
			is, err := transfer(c.servers[server].BIND, name)
			if err == nil && !e.gone {
				e.forgive(server, is)
			}
			e.off, e.overstated = e.off || err != nil, nil
		}
	}
}

// compare holds every zone on every server against the model.
func (c *campaign) compare(ctx context.Context) error {
	var wrong []error
	for _, name := range slices.Sorted(maps.Keys(c.model.zones)) {
		e := c.model.zones[name]
		err := c.compareOne(ctx, name, e)
		if err != nil && !e.off {
			wrong = append(wrong, err)
		}
		e.off = e.off && err != nil
	}
	for name, s := range c.servers {
		for i := range elsewhere {
			zone := fmt.Sprintf("a%d.elsewhere.example", i)
			if serial, err := serialOf(ctx, s.Addr, zone); err != nil || serial != 1 {
				wrong = append(wrong, fmt.Errorf("%s, which nobody ever changes, on %s: serial %d, %w", zone, name, serial, err))
			}
		}
	}
	return errors.Join(wrong...)
}

func (c *campaign) compareOne(ctx context.Context, zone string, e *expected) error {
	var wrong []error
	if err := c.checkStatuses(ctx, zone, e); err != nil && !e.gone {
		wrong = append(wrong, fmt.Errorf("%s: %w", zone, err))
	}
	for _, server := range e.former {
		if _, err := serialOf(ctx, c.servers[server].Addr, zone); err == nil {
			wrong = append(wrong, fmt.Errorf("%s has moved, and is still on %s", zone, server))
		}
	}
	primaries := slices.Sorted(maps.Keys(e.on))
	for _, server := range primaries {
		if err := compare(ctx, c.servers[server].BIND, zone, e, server); err != nil {
			wrong = append(wrong, fmt.Errorf("%s on %s: %w", zone, server, err))
		}
	}
	if len(primaries) == 1 || len(wrong) > 0 || slices.Contains(c.without, "secondary") {
		return errors.Join(wrong...)
	}
	var last error // the secondary may have it from any of them
	if slices.ContainsFunc(primaries, func(p string) bool { last = compare(ctx, c.follower, zone, e, p); return last == nil }) {
		return nil
	}
	return fmt.Errorf("%s on its secondary: %w", zone, last)
}

// compare holds a zone on a server against what has to be on one of its primaries.
func compare(ctx context.Context, b *stack.BIND, zone string, e *expected, as string) error {
	if e.gone {
		if _, err := serialOf(ctx, b.Addr, zone); err == nil && !e.stale[as] {
			return errors.New("its DNSZone is deleted, and it is still there")
		}
		return nil
	}
	is, err := transfer(b, zone)
	if err != nil {
		return err
	}
	if differ := e.compare(as, is); len(differ) > 0 {
		return errors.New(list(differ))
	}
	return nil
}

func list(lines []string) string {
	const most = 12
	more := ""
	if len(lines) > most {
		more = fmt.Sprintf("\n    and %d more", len(lines)-most)
		lines = lines[:most]
	}
	return "\n    " + strings.Join(lines, "\n    ") + more
}

// trace keeps what shows how a loss came about, and returns where.
func (c *campaign) trace(steps []step, loss error) (string, error) {
	dir := filepath.Join(os.TempDir(), fmt.Sprintf("spokedns-chaos-losses-%d", c.seed), fmt.Sprintf("round-%d", c.rounds))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	var b strings.Builder
	for _, s := range steps {
		if !slices.Contains(c.without, s.do) {
			fmt.Fprintln(&b, s)
		}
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
