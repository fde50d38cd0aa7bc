package nameserver

import (
	"context"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/keyfile/clause"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/rndc"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/seed"
)

// faultProxy is a proxy to a control channel that fails after a number of commands. Each command has its own connection.
type faultProxy struct {
	addr, to string

	mu        sync.Mutex
	limit     int    // number of commands that are forwarded
	dropReply bool   // the last of them is executed, but its reply is dropped
	count     int    // number of commands received
	cut       func() // called when the proxy interrupts a command
}

func newFaultProxy(t *testing.T, to string) *faultProxy {
	t.Helper()
	const unlimited = 1 << 30
	s := &faultProxy{to: to, limit: unlimited}
	s.addr = stack.Accept(t, s.relay)
	return s
}

// set makes the proxy forward this many more commands, and then call cut.
func (s *faultProxy) set(limit int, dropReply bool, cut func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.limit = limit
	s.dropReply = dropReply
	s.count = 0
	s.cut = cut
}

func (s *faultProxy) commands() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.count
}

func (s *faultProxy) relay(conn net.Conn) {
	defer conn.Close()
	s.mu.Lock()
	s.count++
	n := s.count
	limit := s.limit
	dropReply := s.dropReply
	cut := s.cut
	s.mu.Unlock()
	if n > limit {
		cut()
		return
	}

	server, err := net.Dial("tcp", s.to)
	if err != nil {
		return
	}
	defer server.Close()
	go func() { _, _ = io.Copy(server, conn) }()
	if n < limit || !dropReply {
		_, _ = io.Copy(conn, server)
		return
	}

	// Forward the reply to the handshake. Then read and drop the reply to the command, which shows that it was executed.
	b := make([]byte, 1<<16)
	if n, err := server.Read(b); err == nil {
		_, _ = conn.Write(b[:n])
		_, _ = server.Read(b)
	}
	cut()
}

// scenario is an operation on a zone that the test interrupts.
type scenario struct {
	name      string
	before    func(t *testing.T, b *stack.BIND, s *nameserver.Server, z nameserver.ZoneConfig) // creates the initial state
	zone      func(nameserver.ZoneConfig) nameserver.ZoneConfig                                // returns the desired configuration
	serial    uint32                                                                           // expected at the end
	hosts     int
	gone      bool // the zone is removed
	unmanaged bool // the zone has an unmanaged record
}

func createZone(t *testing.T, _ *stack.BIND, s *nameserver.Server, z nameserver.ZoneConfig) {
	t.Helper()
	if _, err := s.Ensure(t.Context(), z, content(z.Zone, 3, 2)); err != nil {
		t.Fatal(err)
	}
}

// createUnseededZone creates a zone that waits for its initial transfer from a seed server that no longer exists.
func createUnseededZone(t *testing.T, b *stack.BIND, s *nameserver.Server, z nameserver.ZoneConfig) {
	t.Helper()
	createZone(t, b, s, z)
	c := rndcClient(t, b, key(b.ControlKey), nil)
	name := rndc.Zone{Name: z.Zone}
	conf, err := c.ShowZone(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	const deleteFiles = true
	err = c.DelZone(t.Context(), name, deleteFiles)
	if err != nil {
		t.Fatal(err)
	}
	awaitNoFiles(t, b, "spokedns."+z.Zone+".")

	file, _ := clause.Find(conf, "file")
	waiting := []clause.Statement{
		clause.Of("type", "secondary"), clause.Text("file", file.Value()), clause.Of("primaries").With(clause.Of("127.0.0.1", "port", "9")),
	}
	if err := c.AddZone(t.Context(), name, waiting); err != nil {
		t.Fatal(err)
	}
}

// createSecondaryZone creates a secondary zone with an unmanaged record and an unreachable primary.
func createSecondaryZone(t *testing.T, b *stack.BIND, s *nameserver.Server, z nameserver.ZoneConfig) {
	t.Helper()
	createZone(t, b, s, z)
	foreign := backend.RRset{Key: backend.Key{Name: "foreign." + z.Zone, Type: "TXT"}, TTL: time.Minute, Values: []string{"kept"}}
	c := rndcClient(t, b, key(b.ControlKey), nil)
	name := rndc.Zone{Name: z.Zone}
	err := s.DNS().Apply(t.Context(), z.Zone, []backend.Change{{New: &foreign}})
	if err != nil {
		t.Fatal(err)
	}
	err = c.Sync(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}

	conf, err := c.ShowZone(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	const deleteFiles = false
	err = c.DelZone(t.Context(), name, deleteFiles)
	if err != nil {
		t.Fatal(err)
	}

	file, _ := clause.Find(conf, "file")
	secondary := []clause.Statement{
		clause.Of("type", "secondary"), clause.Text("file", file.Value()), clause.Of("masterfile-format", "text"),
		clause.Of("primaries").With(clause.Of("127.0.0.1", "port", "9")),
	}
	err = c.AddZone(t.Context(), name, secondary)
	if err != nil {
		t.Fatal(err)
	}
	err = stack.EventuallyAnswers(t.Context(), b.Addr, "foreign."+z.Zone, "TXT", "kept")
	if err != nil {
		t.Fatal(err)
	}

	// BIND 9.20 can finish the earlier deletion late, and drop the new stored configuration. A restart would then lose the zone.
	_, err = c.ShowZone(t.Context(), name)
	if rndc.Is(err, rndc.Failure) {
		err = c.ModZone(t.Context(), name, secondary)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func sameConfig(z nameserver.ZoneConfig) nameserver.ZoneConfig { return z }

// Each scenario is interrupted at every command: before it, by dropping its reply, and by also killing the server. A new client must then
// complete the operation.
func TestInterruptedOperationResumes(t *testing.T) {
	stack.OnEachBIND(t, testInterruptedOperationResumes)
}

func testInterruptedOperationResumes(t *testing.T, v stack.BINDVersion) {
	st := stack.ForTest(t)
	b := startBIND(t, st, stack.BINDConfig{Version: v})
	seeder := startSeed(t)
	proxy := newFaultProxy(t, b.Control)

	zones := 0
	for _, sc := range []scenario{
		{
			name: "a new zone", before: func(*testing.T, *stack.BIND, *nameserver.Server, nameserver.ZoneConfig) {},
			zone: sameConfig, serial: 9, hosts: 4,
		},
		{name: "another configuration", before: createZone, serial: 3, hosts: 2, zone: func(z nameserver.ZoneConfig) nameserver.ZoneConfig {
			z.AllowTransfer = []string{"192.0.2.7"}
			return z
		}},
		{name: "an unfinished initial transfer", before: createUnseededZone, zone: sameConfig, serial: 9, hosts: 4},
		{name: "a secondary that becomes a primary", before: createSecondaryZone, zone: sameConfig, serial: 4, hosts: 2, unmanaged: true},
		{name: "a removal", before: createZone, zone: sameConfig, gone: true},
	} {
		t.Run(sc.name, func(t *testing.T) {
			for _, how := range []struct {
				name            string
				dropReply, kill bool
			}{
				{name: "before"},
				{name: "answer lost", dropReply: true},
				{name: "server killed", dropReply: true, kill: true},
			} {
				for at := 0; ; at++ {
					if how.dropReply && at == 0 {
						continue // no command is forwarded, so there is no reply to drop
					}
					zones++
					z := nameserver.ZoneConfig{Zone: fmt.Sprintf("cut%d.test", zones)}
					sc.before(t, b, open(t, b, v1alpha1.Primary, seeder), z) // a new client, because the server may have been killed
					z = sc.zone(z)
					if completed := interruptAndResume(t, b, proxy, seeder, sc, z, at, how.dropReply, how.kill); completed {
						t.Logf("%s: %d cuts", how.name, at)
						break
					}
					if t.Failed() {
						t.Fatalf("%s, command %d", how.name, at)
					}
				}
			}
		})
	}
}

// interruptAndResume interrupts a scenario at one command, and completes it with a new client. It reports whether the first attempt had
// completed before that command.
func interruptAndResume(
	t *testing.T, b *stack.BIND, proxy *faultProxy, seeder *seed.Server, sc scenario, z nameserver.ZoneConfig, at int, dropReply, kill bool,
) (completed bool) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	proxy.set(at, dropReply, cancel)
	interrupted := newServer(t, nameserver.Config{
		Name: "cut", Role: v1alpha1.Primary, Address: b.Addr, TSIG: key(b.Key), Seed: seeder, Timeout: 10 * time.Second,
		Control: nameserver.Control{RNDC: &nameserver.RNDC{Address: proxy.addr, Key: key(b.ControlKey)}},
	})
	do := func(ctx context.Context, s *nameserver.Server) error {
		if sc.gone {
			return s.Remove(ctx, z.Zone)
		}
		_, err := s.Ensure(ctx, z, content(z.Zone, sc.serial, sc.hosts))
		return err
	}

	err := do(ctx, interrupted)
	if dropReply {
		completed = proxy.commands() < at // the command whose reply would be dropped was never sent
	} else if err == nil {
		completed = proxy.commands() <= at // all commands were forwarded
		if !completed {
			t.Errorf("cut before command %d: no error", at)
		}
	}

	if kill {
		b.Kill()
		if err := b.Restart(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	other := open(t, b, v1alpha1.Primary, seeder)
	if err := do(t.Context(), other); err != nil {
		t.Errorf("resume: %v", err)
		return completed
	}
	checkResumedScenario(t, b, other, sc, z, kill)
	return completed
}

// checkResumedScenario checks that the zone is in the state that the scenario expects at its end.
func checkResumedScenario(t *testing.T, b *stack.BIND, s *nameserver.Server, sc scenario, z nameserver.ZoneConfig, killed bool) {
	state, err := s.State(t.Context(), z.Zone)
	if sc.gone {
		if err != nil || state.Is != nameserver.Absent {
			t.Errorf("after the removal: %+v, %v", state, err)
		}
		if !killed {
			awaitNoFiles(t, b, "spokedns."+z.Zone)
		}
		return
	}

	if err != nil || state.Is != nameserver.Serving || state.SOA.Serial != sc.serial {
		t.Errorf("%+v, %v; want serial %d", state, err, sc.serial)
	}
	last := fmt.Sprintf("host%d.%s", sc.hosts-1, z.Zone)
	if err := stack.EventuallyAnswers(t.Context(), b.Addr, last, "A", fmt.Sprintf("10.0.0.%d", sc.hosts-1)); err != nil {
		t.Error(err)
	}
	if sc.unmanaged {
		if err := stack.EventuallyAnswers(t.Context(), b.Addr, "foreign."+z.Zone, "TXT", "kept"); err != nil {
			t.Errorf("the unmanaged record: %v", err)
		}
	}
	if changed, err := s.Ensure(t.Context(), z, noContent(t)); changed || err != nil {
		t.Errorf("again: %t, %v; want nothing to do", changed, err)
	}
	if err := update(t.Context(), s, z.Zone); err != nil {
		t.Errorf("update: %v", err)
	}
}
