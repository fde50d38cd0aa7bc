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
	losesReply := dropReply && n == limit
	if !losesReply {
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
	name string
	// before creates the initial state.
	before func(t *testing.T, b *stack.BIND, s *nameserver.Server, z nameserver.ZoneConfig)

	removesZone   bool     // the operation is Remove instead of Ensure
	allowTransfer []string // the setting that Ensure applies

	// After Ensure, the zone must have this content.
	serial             uint32
	hosts              int
	hasUnmanagedRecord bool
}

// operate runs the scenario's operation.
func (sc scenario) operate(ctx context.Context, s *nameserver.Server, z nameserver.ZoneConfig) error {
	if sc.removesZone {
		return s.Remove(ctx, z.Zone)
	}
	_, err := s.Ensure(ctx, z, content(z.Zone, sample{serial: sc.serial, hosts: sc.hosts}))
	return err
}

// interruption is the way in which an operation fails.
type interruption struct {
	name      string
	dropReply bool // the reply to the last forwarded command is lost
	kill      bool // the server is killed and restarted afterwards
}

func createNothing(*testing.T, *stack.BIND, *nameserver.Server, nameserver.ZoneConfig) {}

func createZone(t *testing.T, _ *stack.BIND, s *nameserver.Server, z nameserver.ZoneConfig) {
	t.Helper()
	if _, err := s.Ensure(t.Context(), z, content(z.Zone, sample{serial: 3, hosts: 2})); err != nil {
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

// Each scenario is interrupted at every command: before it, by dropping its reply, and by also killing the server. A new client must then
// complete the operation.
func TestInterruptedOperationResumes(t *testing.T) {
	stack.OnEachBIND(t, testInterruptedOperationResumes)
}

func testInterruptedOperationResumes(t *testing.T, v stack.BINDVersion) {
	st := stack.ForTest(t)
	b := startBIND(t, st, stack.BINDConfig{Version: v})
	in := &interrupter{bind: b, seeder: startSeed(t), proxy: newFaultProxy(t, b.Control)}

	for _, sc := range []scenario{
		{name: "a new zone", before: createNothing, serial: 9, hosts: 4},
		{name: "another configuration", before: createZone, allowTransfer: []string{"192.0.2.7"}, serial: 3, hosts: 2},
		{name: "an unfinished initial transfer", before: createUnseededZone, serial: 9, hosts: 4},
		{name: "a secondary that becomes a primary", before: createSecondaryZone, serial: 4, hosts: 2, hasUnmanagedRecord: true},
		{name: "a removal", before: createZone, removesZone: true},
	} {
		t.Run(sc.name, func(t *testing.T) {
			in.interruptEachCommand(t, sc, interruption{name: "before"})
			in.interruptEachCommand(t, sc, interruption{name: "answer lost", dropReply: true})
			in.interruptEachCommand(t, sc, interruption{name: "server killed", dropReply: true, kill: true})
		})
	}
}

// interrupter runs scenarios on one BIND, each attempt in a new zone.
type interrupter struct {
	bind      *stack.BIND
	seeder    *seed.Server
	proxy     *faultProxy
	zoneCount int
}

// interruptEachCommand repeats a scenario, and forwards one more command each time, until the operation ends before it is interrupted.
func (in *interrupter) interruptEachCommand(t *testing.T, sc scenario, how interruption) {
	first := 0
	if how.dropReply {
		first = 1 // without a forwarded command, there is no reply to drop
	}
	for forwarded := first; ; forwarded++ {
		in.zoneCount++
		z := nameserver.ZoneConfig{Zone: fmt.Sprintf("cut%d.test", in.zoneCount)}
		sc.before(t, in.bind, in.newDirectClient(t), z)
		z.AllowTransfer = sc.allowTransfer

		if completed := in.interruptAndResume(t, sc, z, how, forwarded); completed {
			t.Logf("%s: %d cuts", how.name, forwarded)
			return
		}
		if t.Failed() {
			t.Fatalf("%s, command %d", how.name, forwarded)
		}
	}
}

// newDirectClient returns a client that does not use the proxy. Clients are not reused, because the server may have been killed.
func (in *interrupter) newDirectClient(t *testing.T) *nameserver.Server {
	return open(t, in.bind, v1alpha1.Primary, in.seeder)
}

// interruptAndResume interrupts an operation after a number of forwarded commands, and repeats it with a new client. It reports whether the
// first attempt had completed before the interruption.
func (in *interrupter) interruptAndResume(
	t *testing.T, sc scenario, z nameserver.ZoneConfig, how interruption, forwarded int,
) (completed bool) {
	b := in.bind
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	in.proxy.set(forwarded, how.dropReply, cancel)
	throughProxy := newServer(t, nameserver.Config{
		Name: "cut", Role: v1alpha1.Primary, Address: b.Addr, TSIG: key(b.Key), Seed: in.seeder, Timeout: 10 * time.Second,
		Control: nameserver.Control{RNDC: &nameserver.RNDC{Address: in.proxy.addr, Key: key(b.ControlKey)}},
	})

	err := sc.operate(ctx, throughProxy, z)
	sent := in.proxy.commands()
	switch {
	case how.dropReply:
		completed = sent < forwarded // the command whose reply would be dropped was never sent
	case sent <= forwarded: // the proxy has refused no command
		completed = err == nil
	case err == nil:
		t.Errorf("cut before command %d: no error", forwarded)
	}

	if how.kill {
		b.Kill()
		if err := b.Restart(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	resuming := in.newDirectClient(t)
	if err := sc.operate(t.Context(), resuming, z); err != nil {
		t.Errorf("resume: %v", err)
		return completed
	}
	checkResumedScenario(t, b, resuming, sc, z, how.kill)
	return completed
}

// checkResumedScenario checks that the zone is in the state that the scenario expects at its end.
func checkResumedScenario(t *testing.T, b *stack.BIND, s *nameserver.Server, sc scenario, z nameserver.ZoneConfig, killed bool) {
	state, err := s.State(t.Context(), z.Zone)
	if sc.removesZone {
		if err != nil || state.Is != nameserver.Absent {
			t.Errorf("after the removal: %+v, %v", state, err)
		}
		if !killed { // BIND deletes the files after its reply, so a kill can leave them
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
	if sc.hasUnmanagedRecord {
		if err := stack.EventuallyAnswers(t.Context(), b.Addr, "foreign."+z.Zone, "TXT", "kept"); err != nil {
			t.Errorf("the unmanaged record: %v", err)
		}
	}
	if changed, err := s.Ensure(t.Context(), z, noContent(t)); changed || err != nil {
		t.Errorf("again: %t, %v; want nothing to do", changed, err)
	}
	if err := addRecord(t.Context(), s, z.Zone); err != nil {
		t.Errorf("update: %v", err)
	}
}
