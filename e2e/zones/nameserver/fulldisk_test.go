package nameserver

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// An update on a full disk leaves an incomplete journal.
func TestZoneSurvivesARestartWithAFullDisk(t *testing.T) {
	stack.OnEachBIND(t, func(t *testing.T, v stack.BINDVersion) {
		ctx := t.Context()
		b := startWithSmallDisk(t, v)
		z := nameserver.ZoneConfig{Zone: "example.org"}
		s := open(t, b, v1alpha1.Primary, startSeed(t))
		_, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: 5, hosts: 3}))
		if err := errors.Join(err, addRecord(ctx, s, z.Zone)); err != nil {
			t.Fatal(err)
		}

		free := fillDisk(t, b)
		addLarge := []backend.Change{{New: &backend.RRset{
			Key: backend.Key{Name: "large.example.org", Type: "TXT"}, TTL: time.Minute, Values: []string{strings.Repeat("x", 4000)},
		}}}
		if err := s.DNS().Apply(ctx, z.Zone, addLarge); err == nil {
			t.Fatal("the server has accepted an update that does not fit")
		}
		b.Stop()
		if err := errors.Join(b.Restart(ctx), stack.EventuallyAnswers(ctx, b.Addr, "added.example.org", "A", "192.0.2.1")); err != nil {
			t.Fatal(err)
		}
		s = open(t, b, v1alpha1.Primary, startSeed(t))
		if changed, err := s.Ensure(ctx, z, noContent(t)); changed || err != nil {
			t.Errorf("got %t, %v; want nothing to do", changed, err)
		}

		free()
		if err := s.DNS().Apply(ctx, z.Zone, addLarge); err != nil {
			t.Errorf("with free space: %v", err)
		}
	})
}

func TestZoneIsCreatedOnceTheDiskHasSpace(t *testing.T) {
	stack.OnEachBIND(t, func(t *testing.T, v stack.BINDVersion) {
		ctx := t.Context()
		z := nameserver.ZoneConfig{Zone: "example.org"}
		records := content(z.Zone, sample{serial: 5, hosts: 3})
		for _, role := range []v1alpha1.Role{v1alpha1.Primary, v1alpha1.Secondary} {
			b := startWithSmallDisk(t, v)
			s := open(t, b, role, startSeed(t))
			free := fillDisk(t, b)
			for attempt := range 2 {
				if _, err := s.Ensure(ctx, z, records); err == nil || !strings.Contains(err.Error(), "free space") {
					t.Fatalf("%s, attempt %d: got %v, want the advice to check for free space", role, attempt, err)
				}
			}

			free()
			if _, err := s.Ensure(ctx, z, records); err != nil {
				t.Fatalf("%s with free space: %v", role, err)
			}
			b.Stop()
			if err := errors.Join(b.Restart(ctx), stack.EventuallyAnswers(ctx, b.Addr, "host1.example.org", "A", "10.0.0.1")); err != nil {
				t.Fatalf("%s after a restart: %v", role, err)
			}
			z.Primaries = []nameserver.Endpoint{{Addr: b.Addr, Key: key(b.Key)}}
		}
	})
}

const smallDiskBytes = 256 << 10

// startWithSmallDisk starts a server whose directory is a small file system.
func startWithSmallDisk(t *testing.T, v stack.BINDVersion) *stack.BIND {
	t.Helper()
	b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v})
	b.Stop()
	if err := syscall.Mount("tmpfs", b.Dir, "tmpfs", 0, fmt.Sprintf("size=%d", smallDiskBytes)); err != nil {
		t.Fatalf("mount, which needs root: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(b.Dir, syscall.MNT_DETACH) })
	if err := errors.Join(b.Configure(stack.BINDConfig{}), b.Restart(t.Context())); err != nil {
		t.Fatal(err)
	}
	return b
}

// fillDisk uses up the space on the small disk of a server, until free is called.
func fillDisk(t *testing.T, b *stack.BIND) (free func()) {
	t.Helper()
	ballast := filepath.Join(b.Dir, "ballast")
	if err := os.WriteFile(ballast, make([]byte, smallDiskBytes), 0o600); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("got %v, want a full disk", err)
	}
	return func() {
		if err := os.Remove(ballast); err != nil {
			t.Fatal(err)
		}
	}
}
