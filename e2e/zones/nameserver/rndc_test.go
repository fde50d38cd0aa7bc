package nameserver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/keyfile"
	"github.com/spokedns/spokedns/zonecontroller/keyfile/clause"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/rndc"
)

func rndcClient(t *testing.T, b *stack.BIND, k keyfile.Key, now func() time.Time) *rndc.Client {
	t.Helper()
	c, err := rndc.New(rndc.Config{Addr: b.Control, Key: k, Now: now})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestBINDAcceptsAllCommands(t *testing.T) { stack.OnEachBIND(t, testBINDAcceptsAllCommands) }

func testBINDAcceptsAllCommands(t *testing.T, v stack.BINDVersion) {
	ctx := t.Context()
	b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v})
	c := rndcClient(t, b, key(b.ControlKey), nil)
	z := rndc.Zone{Name: "example.org"}
	if err := os.WriteFile(filepath.Join(b.Dir, "zone.db"), []byte(staticZone), 0o600); err != nil {
		t.Fatal(err)
	}
	conf := func(more ...clause.Statement) []clause.Statement {
		return append([]clause.Statement{
			clause.Of("type", "primary"), clause.Text("file", "zone.db"), clause.Of("allow-update").With(clause.Of("key", b.Key.Name)),
		}, more...)
	}

	status, err := c.Status(ctx)
	if err != nil || !strings.HasPrefix(status.Version, "BIND 9") || status.Fields["worker threads"] != "2" {
		t.Errorf("status: %+v, %v", status, err)
	}

	const deleteFiles = false
	isPrimary := func(wantFrozen string) error {
		fields, err := c.ZoneStatus(ctx, z)
		if err != nil {
			t.Error(err)
		}
		if fields["type"] != "primary" || fields["frozen"] != wantFrozen {
			return fmt.Errorf("the status is %q, want a primary with frozen: %s", fields, wantFrozen)
		}
		return nil
	}
	isFrozen := func() error { return isPrimary("yes") }
	isNotFrozen := func() error { return isPrimary("no") }
	hasNotifyOff := func() error {
		statements, err := c.ShowZone(ctx, z)
		if err != nil {
			return err
		}
		if notify, _ := clause.Find(statements, "notify"); notify.Value() != "no" {
			return fmt.Errorf("notify is %q, want no", notify.Value())
		}
		return nil
	}
	onlyFileRemains := func() error {
		if _, err := c.ShowZone(ctx, z); !rndc.Is(err, rndc.NotFound) {
			return errors.Join(errors.New("want that the zone is not found"), err)
		}
		_, err := os.Stat(filepath.Join(b.Dir, "zone.db"))
		return err
	}

	for _, step := range []struct {
		name      string
		do, check func() error
	}{
		{name: "addzone", do: func() error { return c.AddZone(ctx, z, conf()) }, check: isNotFrozen},
		{name: "freeze", do: func() error { return c.Freeze(ctx, z) }, check: isFrozen},
		{name: "thaw", do: func() error { return c.Thaw(ctx, z) }, check: isNotFrozen},
		{name: "sync", do: func() error { return c.Sync(ctx, z) }, check: isNotFrozen},
		{name: "notify", do: func() error { return c.Notify(ctx, z) }, check: isNotFrozen},
		{name: "modzone", do: func() error { return c.ModZone(ctx, z, conf(clause.Of("notify", "no"))) }, check: hasNotifyOff},
		{name: "reconfig", do: func() error { return c.Reconfig(ctx) }, check: isNotFrozen},
		{name: "delzone", do: func() error { return c.DelZone(ctx, z, deleteFiles) }, check: onlyFileRemains},
	} {
		if err := step.do(); err != nil {
			t.Errorf("%s: %v", step.name, err)
		}
		// The check is repeated, because BIND responds to thaw before it has loaded the zone.
		if err := stack.Eventually(ctx, stack.Patience, func(context.Context) error { return step.check() }); err != nil {
			t.Errorf("after %s: %v", step.name, err)
		}
	}

	if err := c.Retransfer(ctx, z); err == nil {
		t.Error("retransfer of no zone: want an error")
	}
	if _, err := c.Do(ctx, "nonsense"); err == nil {
		t.Error("no command: want an error")
	}
	var refused *rndc.Error
	if err := c.AddZone(ctx, z, conf(clause.Of("allow-query").With(clause.Of("nonsense")))); !errors.As(err, &refused) {
		t.Errorf("an invalid configuration: %v; want *rndc.Error", err)
	}
}

func TestAllControlKeyAlgorithmsWork(t *testing.T) {
	for _, algorithm := range keyfile.Algorithms() {
		t.Run(algorithm, func(t *testing.T) {
			b := startBIND(t, stack.ForTest(t), stack.BINDConfig{
				ControlKey: stack.TSIGKey{Name: "control", Algorithm: algorithm, Secret: "Y29udHJvbCBjb250cm9sIGNvbnRyb2wgY29udHJvbA=="},
			})
			if _, err := rndcClient(t, b, key(b.ControlKey), nil).Status(t.Context()); err != nil {
				t.Error(err)
			}
			var denied *rndc.Denied
			if _, err := rndcClient(t, b, key(b.Key), nil).Status(t.Context()); !errors.As(err, &denied) {
				t.Errorf("with a key of another name and secret: %v; want *Denied", err)
			}
		})
	}
}

// BIND accepts a difference of up to five minutes.
func TestLargeClockSkewIsDenied(t *testing.T) {
	b := startBIND(t, stack.ForTest(t), stack.BINDConfig{})
	for _, tt := range []struct {
		skew       time.Duration
		isAccepted bool
	}{
		{skew: 0, isAccepted: true},
		{skew: 4 * time.Minute, isAccepted: true},
		{skew: -4 * time.Minute, isAccepted: true},
		{skew: 6 * time.Minute, isAccepted: false},
		{skew: -6 * time.Minute, isAccepted: false},
	} {
		skewedClock := func() time.Time { return time.Now().Add(tt.skew) }
		_, err := rndcClient(t, b, key(b.ControlKey), skewedClock).Status(t.Context())
		var denied *rndc.Denied
		isDeniedForSkew := errors.As(err, &denied) && strings.Contains(err.Error(), "clocks")
		if tt.isAccepted && err != nil {
			t.Errorf("%s ahead: %v; want it accepted", tt.skew, err)
		}
		if !tt.isAccepted && !isDeniedForSkew {
			t.Errorf("%s ahead: %v; want it denied because of the clocks", tt.skew, err)
		}
	}
}

// The test sends more commands at once than named's accept queue holds.
func TestConcurrentCommandsSucceed(t *testing.T) { stack.OnEachBIND(t, testConcurrentCommandsSucceed) }

func testConcurrentCommandsSucceed(t *testing.T, v stack.BINDVersion) {
	b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v})
	c := rndcClient(t, b, key(b.ControlKey), nil)
	const commands = 200
	errs := make(chan error)
	for range commands {
		go func() {
			_, err := c.Status(context.WithoutCancel(t.Context()))
			errs <- err
		}()
	}
	for range commands {
		if err := <-errs; err != nil {
			t.Error(err)
		}
	}
}
