package nameserver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/knot"
)

func TestKnotZonesAreManaged(t *testing.T) {
	ctx := t.Context()
	st := stack.ForTest(t)
	k, err := st.Knot(ctx, stack.KnotConfig{Name: "knot-1"})
	if err != nil {
		t.Fatal(err)
	}
	other, err := st.Knot(ctx, stack.KnotConfig{Name: "knot-2"})
	if err != nil {
		t.Fatal(err)
	}
	seeder := startSeed(t)
	program, err := stack.System("knotc", "knot")
	if err != nil {
		t.Fatal(err)
	}

	server := func(k *stack.Knot, role v1alpha1.Role) *nameserver.Server {
		return newServer(t, nameserver.Config{
			Name: k.Addr, Role: role, Address: k.Addr, TSIG: key(k.Key), Seed: seeder,
			Control: nameserver.Control{Knot: &nameserver.Knot{Socket: k.Socket, Program: program}},
		})
	}
	s, secondary := server(k, v1alpha1.Primary), server(other, v1alpha1.Secondary)
	z := nameserver.ZoneConfig{Zone: "example.org", AllowTransfer: []string{"192.0.2.1", "10.0.0.0/8"}, AlsoNotify: []string{other.Addr}}

	if state, err := s.State(ctx, z.Zone); err != nil || state.Is != nameserver.Absent {
		t.Errorf("before: %+v, %v; want absent", state, err)
	}
	if changed, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: 5, hosts: 300})); !changed || err != nil {
		t.Fatalf("Ensure: %t, %v; want true, nil", changed, err)
	}
	if changed, err := s.Ensure(ctx, z, noContent(t)); changed || err != nil {
		t.Errorf("again: %t, %v; want false, nil", changed, err)
	}
	if err := addRecord(ctx, s, z.Zone); err != nil {
		t.Errorf("update: %v", err)
	}

	z.AllowTransfer = z.AllowTransfer[:1]
	if changed, err := s.Ensure(ctx, z, noContent(t)); !changed || err != nil {
		t.Errorf("another configuration: %t, %v; want true, nil", changed, err)
	}
	if err := stack.EventuallyAnswers(ctx, k.Addr, "added.example.org", "A", "192.0.2.1"); err != nil {
		t.Error(err)
	}

	mirror := nameserver.ZoneConfig{Zone: z.Zone, Primaries: []nameserver.Endpoint{{Addr: k.Addr, Key: key(k.Key)}}}
	if changed, err := secondary.Ensure(ctx, mirror, noContent(t)); !changed || err != nil {
		t.Errorf("secondary: %t, %v; want true, nil", changed, err)
	}
	if changed, err := secondary.Ensure(ctx, mirror, noContent(t)); changed || err != nil {
		t.Errorf("secondary, again: %t, %v; want false, nil", changed, err)
	}

	// The subtests share the servers, and each starts with the state that the previous one has left.
	t.Run("content lost", func(t *testing.T) { testKnotRestoresLostContent(ctx, t, k, other, s, z) })
	t.Run("an unmanaged zone is kept", func(t *testing.T) { testKnotKeepsUnmanagedZone(ctx, t, k, s, program) })
	t.Run("removal", func(t *testing.T) { testKnotRemovesZone(ctx, t, k, s, z) })
	t.Run("signed", func(t *testing.T) { testKnotKeepsSignedZone(ctx, t, k, s) })
	t.Run("signed by the default template", func(t *testing.T) { testKnotKeepsZoneSignedByTemplate(ctx, t, k, s, program) })
	t.Run("unreachable server", func(t *testing.T) {
		k.Stop()
		var unreachable *nameserver.Unreachable
		if _, err := s.Ensure(ctx, z, noContent(t)); !errors.As(err, &unreachable) {
			t.Errorf("Ensure: %v; want *Unreachable", err)
		}
	})
}

func testKnotRestoresLostContent(ctx context.Context, t *testing.T, k, other *stack.Knot, s *nameserver.Server, z nameserver.ZoneConfig) {
	k.Kill()
	for _, path := range append(glob(t, k, "spokedns.*"), filepath.Join(k.Dir, "journal")) {
		if err := os.RemoveAll(path); err != nil {
			t.Fatal(err)
		}
	}
	if err := k.Restart(ctx); err != nil {
		t.Fatal(err)
	}

	if changed, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: 7, hosts: 2})); !changed || err != nil {
		t.Fatalf("Ensure: %t, %v; want true, nil", changed, err)
	}
	if state, err := s.State(ctx, z.Zone); err != nil || state.SOA.Serial != 7 {
		t.Errorf("%+v, %v; want serial 7", state, err)
	}
	if err := stack.EventuallyAnswers(ctx, other.Addr, "host1.example.org", "A", "10.0.0.1"); err != nil {
		t.Errorf("secondary: %v", err)
	}
}

func testKnotKeepsUnmanagedZone(ctx context.Context, t *testing.T, k *stack.Knot, s *nameserver.Server, program string) {
	for _, args := range [][]string{{"conf-begin"}, {"conf-set", "zone[own.test]"}, {"conf-commit"}} {
		if out, err := exec.CommandContext(ctx, program, append([]string{"-s", k.Socket}, args...)...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}

	var unsupported *nameserver.Unsupported
	if _, err := s.Ensure(ctx, nameserver.ZoneConfig{Zone: "own.test"}, noContent(t)); !errors.As(err, &unsupported) {
		t.Errorf("Ensure: %v; want *Unsupported", err)
	}
	if err := s.Remove(ctx, "own.test"); err != nil {
		t.Errorf("Remove: %v", err)
	}
	if out, err := exec.CommandContext(ctx, program, "-s", k.Socket, "zone-status", "own.test").CombinedOutput(); err != nil {
		t.Errorf("it is gone: %v: %s", err, out)
	}
}

func testKnotRemovesZone(ctx context.Context, t *testing.T, k *stack.Knot, s *nameserver.Server, z nameserver.ZoneConfig) {
	for range 2 { // removing an absent zone must succeed, too
		if err := s.Remove(ctx, z.Zone); err != nil {
			t.Errorf("Remove: %v", err)
		}
	}

	files, err := filepath.Glob(filepath.Join(k.Dir, "spokedns.*"))
	state, stateErr := s.State(ctx, z.Zone)
	isAbsent := stateErr == nil && state.Is == nameserver.Absent
	filesAreGone := err == nil && len(files) == 0
	if !isAbsent || !filesAreGone {
		t.Errorf("%+v, %v, files %q, %v; want nothing", state, stateErr, files, err)
	}
}

func testKnotKeepsSignedZone(ctx context.Context, t *testing.T, k *stack.Knot, s *nameserver.Server) {
	z := nameserver.ZoneConfig{Zone: "signed.test", DNSSECPolicy: "default"}
	if _, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: 1, hosts: 2})); err != nil {
		t.Fatal(err)
	}
	before, err := s.DNS().DS(ctx, z.Zone)
	if err != nil || len(before) != 1 {
		t.Errorf("DS: %q, %v; want one", before, err)
	}

	// The zone file disappears. Ensure must report that instead of creating the zone again.
	k.Kill()
	for _, path := range glob(t, k, "spokedns.signed.test.*") {
		if err := os.Rename(path, path+".away"); err != nil {
			t.Fatal(err)
		}
	}
	if err := k.Restart(ctx); err != nil {
		t.Fatal(err)
	}
	changed, err := s.Ensure(ctx, z, noContent(t))
	if err == nil || !strings.Contains(err.Error(), "a key of the zone is missing, or its file") {
		t.Errorf("a signed zone without its file: %t, %v; want an error about the missing file", changed, err)
	}

	// When the file is back, the zone still has its keys.
	k.Kill()
	for _, path := range glob(t, k, "*.away") {
		if err := os.Rename(path, strings.TrimSuffix(path, ".away")); err != nil {
			t.Fatal(err)
		}
	}
	if err := k.Restart(ctx); err != nil {
		t.Fatal(err)
	}
	if after, err := s.DNS().DS(ctx, z.Zone); err != nil || !slices.Equal(after, before) {
		t.Errorf("DS %q, %v, before %q", after, err, before)
	}

	var unsupported *nameserver.Unsupported
	z.DNSSECPolicy = ""
	if _, err := s.Ensure(ctx, z, noContent(t)); !errors.As(err, &unsupported) {
		t.Errorf("not signed any more: %v; want *Unsupported", err)
	}
}

func testKnotKeepsZoneSignedByTemplate(ctx context.Context, t *testing.T, k *stack.Knot, s *nameserver.Server, program string) {
	z := nameserver.ZoneConfig{Zone: "template.test"}
	if _, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: 1, hosts: 2})); err != nil {
		t.Fatal(err)
	}
	if err := knot.New(program, k.Socket).Change(ctx, [][]string{{"conf-set", "template[default].dnssec-signing", "on"}}); err != nil {
		t.Fatal(err)
	}

	k.Kill()
	for _, path := range glob(t, k, "spokedns.template.test.*") {
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
	if err := k.Restart(ctx); err != nil {
		t.Fatal(err)
	}
	changed, err := s.Ensure(ctx, z, noContent(t))
	if err == nil || !strings.Contains(err.Error(), "a key of the zone is missing, or its file") {
		t.Errorf("%t, %v; want an error about the missing file", changed, err)
	}
}

// glob returns the server's matching files, and requires at least one.
func glob(t *testing.T, k *stack.Knot, pattern string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(k.Dir, pattern))
	if err != nil || len(files) == 0 {
		t.Fatalf("%s: %q, %v", pattern, files, err)
	}
	return files
}

// The creation of a zone is interrupted before each command. A new client must close the open transaction and complete the zone.
func TestInterruptedKnotEnsureResumes(t *testing.T) {
	ctx := t.Context()
	k, err := stack.ForTest(t).Knot(ctx, stack.KnotConfig{Name: "knot-1"})
	if err != nil {
		t.Fatal(err)
	}
	knotc, err := stack.System("knotc", "knot")
	if err != nil {
		t.Fatal(err)
	}
	seeder := startSeed(t)
	server := func(program string) *nameserver.Server {
		return newServer(t, nameserver.Config{
			Name: k.Addr, Role: v1alpha1.Primary, Address: k.Addr, TSIG: key(k.Key), Seed: seeder,
			Control: nameserver.Control{Knot: &nameserver.Knot{Socket: k.Socket, Program: program}},
		})
	}

	for allowedRuns := 0; ; allowedRuns++ {
		failingKnotc := failingAfter(t, knotc, allowedRuns)
		z := nameserver.ZoneConfig{Zone: fmt.Sprintf("cut%d.test", allowedRuns)}
		_, err := server(failingKnotc).Ensure(ctx, z, content(z.Zone, sample{serial: 3, hosts: 2}))
		wasUninterrupted := err == nil

		other := server(knotc)
		if _, err := other.Ensure(ctx, z, content(z.Zone, sample{serial: 3, hosts: 2})); err != nil {
			t.Fatalf("cut at %d: %v", allowedRuns, err)
		}
		if changed, err := other.Ensure(ctx, z, noContent(t)); changed || err != nil {
			t.Errorf("cut at %d, again: %t, %v; want nothing to do", allowedRuns, changed, err)
		}
		if err := addRecord(ctx, other, z.Zone); err != nil {
			t.Errorf("cut at %d: update: %v", allowedRuns, err)
		}
		if wasUninterrupted {
			t.Logf("%d cuts", allowedRuns)
			break
		}
	}
}

// failingAfter returns the path of a script that runs a program the allowed number of times, and fails from then on.
func failingAfter(t *testing.T, program string, allowedRuns int) string {
	t.Helper()
	dir := t.TempDir()
	counter, path := filepath.Join(dir, "runs"), filepath.Join(dir, "knotc")
	script := fmt.Sprintf(`#!/bin/sh
counter=%s
read -r runs < "$counter"
echo $((runs + 1)) > "$counter"
if [ $runs -ge %d ]; then echo 'error: failed to connect' >&2; exit 1; fi
exec %s "$@"
`, counter, allowedRuns, program)
	if err := errors.Join(os.WriteFile(counter, []byte("0\n"), 0o600), os.WriteFile(path, []byte(script), 0o700)); err != nil {
		t.Fatal(err)
	}
	return path
}
