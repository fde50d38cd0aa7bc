package zones

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/alerttest"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// Servers lose data in several ways. The controller restores both managed and unmanaged records.
func TestLostDataIsRestored(t *testing.T) {
	s := newFixture(t)
	a, b := s.primary("a"), s.primary("b")
	c := s.catalogSecondary("c", "catalog.loss", a, b)
	zone := s.dnszone("zone", s.zone)
	s.create(zone, s.dnsrecord("www", "zone", "A", "192.0.2.1"), s.dnsrecord("*.apps", "zone", "A", "192.0.2.80"))
	z := s.zone
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	for _, p := range []*stack.BIND{a, b} {
		s.addUnmanaged(p, z, "hand."+z+" 300 TXT by-hand")
	}
	s.awaitAnswer("hand."+z, "TXT", []string{`"by-hand"`}, a, b, c)
	awaitRestored := func() {
		t.Helper()
		s.awaitAnswer("www."+z, "A", []string{"192.0.2.1"}, a, b, c)
		s.awaitAnswer("x.apps."+z, "A", []string{"192.0.2.80"}, a, b, c)
		s.awaitAnswer("hand."+z, "TXT", []string{`"by-hand"`}, a, b, c)
		s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	}

	t.Log("SIGKILL, and the journals are gone")
	a.Kill()
	erase(t, a, "*.jnl")
	s.must(a.Restart(s.ctx))
	awaitRestored()

	t.Log("a new disk: everything is gone")
	a.Kill()
	erase(t, a)
	s.must(a.Restart(s.ctx))
	awaitRestored()

	t.Log("an earlier snapshot is restored")
	s.rndc(b, "sync", "-clean")
	snapshot := snapshotOf(t, b)
	s.create(s.dnsrecord("later", "zone", "A", "192.0.2.77"))
	s.awaitAnswer("later."+z, "A", []string{"192.0.2.77"}, a, b, c)
	b.Kill()
	erase(t, b, "spokedns.*", "*.jnl")
	for name, text := range snapshot {
		s.must(os.WriteFile(filepath.Join(b.Dir, name), text, 0o600))
	}
	s.must(b.Restart(s.ctx))
	s.awaitAnswer("later."+z, "A", []string{"192.0.2.77"}, a, b, c)
	awaitRestored()

	t.Log("the zone is deleted by hand")
	s.rndc(a, "delzone", "-clean", z)
	awaitRestored()

	t.Log("a secondary loses everything")
	c.Kill()
	erase(t, c, "*.db", "__catz__*", "*.jnl")
	s.must(c.Restart(s.ctx))
	awaitRestored()

	t.Log("both primaries are emptied while the controller is down; only the secondary has the unmanaged records")
	shared.controller.Kill()
	a.Kill()
	b.Kill()
	for _, p := range []*stack.BIND{a, b} {
		erase(t, p)
		s.must(p.Restart(s.ctx))
	}
	s.must(shared.controller.Restart(s.ctx))
	s.awaitAnswer("www."+z, "A", []string{"192.0.2.1"}, a, b, c)
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
}

// A primary and its secondary fail together. After the restart, the secondary has an outdated address of its primary. The zone is Ready
// only when the secondary has the record that was created during the outage.
func TestReadyWaitsForSecondary(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	c := s.bind("c", v1alpha1.Secondary, stack.BINDConfig{})
	zone := s.dnszone("zone", s.zone)
	s.create(zone, s.dnsrecord("old", "zone", "A", "192.0.2.1"))
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	s.awaitAnswer("old."+s.zone, "A", []string{"192.0.2.1"}, a, c)

	files, err := c.Files("spokedns.")
	s.must(err)
	withWrongPrimary := fmt.Sprintf(`{ type secondary; file %q; masterfile-format text; primaries { 127.0.0.1 port 9; }; };`, files[0])
	s.rndc(c, "modzone", s.zone, withWrongPrimary)
	a.Kill()
	c.Kill()
	s.awaitCondition(zone, v1alpha1.Ready, "False NotServing")

	s.create(s.dnsrecord("new", "zone", "A", "192.0.2.2"))
	s.must(a.Restart(s.ctx))
	s.must(c.Restart(s.ctx))
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	if got, err := queryAuthoritative(s.ctx, c.Addr, "new."+s.zone, "A"); err != nil || len(got) != 1 {
		t.Errorf("the secondary answers %q, %v", got, err)
	}
}

// The controller reverts manual changes to its own records, and keeps all other manual changes.
func TestOnlyOwnRecordsAreRepaired(t *testing.T) {
	s := newFixture(t)
	a, b := s.primary("a"), s.primary("b")
	zone := s.dnszone("zone", s.zone)
	s.create(zone, s.dnsrecord("www", "zone", "A", "192.0.2.1"), s.dnsrecord("api", "zone", "A", "192.0.2.2"))
	z := s.zone
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")

	s.nsupdate(a, "update delete www."+z+" A", "update add www."+z+" 60 A 203.0.113.1", "update add extra."+z+" 60 A 203.0.113.2")
	s.awaitAnswer("www."+z, "A", []string{"192.0.2.1"}, a, b)
	s.awaitAnswer("extra."+z, "A", []string{"203.0.113.2"}, a, b)
	s.nsupdate(b, "update delete extra."+z, "update add extra."+z+" 60 A 203.0.113.4")
	s.awaitAnswer("extra."+z, "A", []string{"203.0.113.4"}, a, b)
	s.nsupdate(b, "update delete extra."+z)
	s.awaitAnswer("extra."+z, "A", nil, a, b)

	t.Log("an update that the controller has not seen happen is only reported")
	b.Kill()
	s.awaitCondition(zone, v1alpha1.Ready, "False NotServing")
	s.nsupdate(a, "update add late."+z+" 60 A 203.0.113.2")
	s.must(b.Restart(s.ctx))
	if got := s.awaitCondition(zone, v1alpha1.Degraded, "True PrimariesDiffer"); !strings.Contains(got, "late."+z) {
		t.Errorf("%q does not name what differs", got)
	}
	s.awaitAnswer("late."+z, "A", nil, b)
	s.nsupdate(a, "update delete late."+z)
	s.awaitCondition(zone, v1alpha1.Degraded, "False AsWished")

	t.Log("a DNSRecord conflicts with an unmanaged record")
	for _, p := range []*stack.BIND{a, b} {
		s.nsupdate(p, "update add taken."+z+" 60 A 203.0.113.3")
	}
	taken := s.dnsrecord("taken", "zone", "A", "192.0.2.3")
	s.create(taken)
	s.awaitCondition(taken, v1alpha1.Ready, "False Conflict")
	s.awaitAnswer("taken."+z, "A", []string{"203.0.113.3"}, a, b)
	for _, p := range []*stack.BIND{a, b} {
		s.nsupdate(p, "update delete taken."+z)
	}
	s.awaitAnswer("taken."+z, "A", []string{"192.0.2.3"}, a, b)
	s.awaitCondition(taken, v1alpha1.Ready, "True Answered")

	t.Log("a frozen zone refuses updates until it is thawed")
	s.rndc(a, "freeze", z)
	frozen := s.dnsrecord("frozen", "zone", "A", "192.0.2.4")
	s.create(frozen)
	s.awaitAnswer("frozen."+z, "A", []string{"192.0.2.4"}, b)
	s.awaitFalse(frozen, v1alpha1.Ready)
	s.rndc(a, "thaw", z)
	s.awaitAnswer("frozen."+z, "A", []string{"192.0.2.4"}, a)
	s.awaitCondition(frozen, v1alpha1.Ready, "True Answered")
}

// An unusable server does not affect the others, and its status reports the cause.
func TestServerFailureIsIsolated(t *testing.T) {
	s := newFixture(t)
	a, b := s.primary("a"), s.primary("b")
	zone := s.dnszone("zone", s.zone)
	s.create(zone, s.dnsrecord("one", "zone", "A", "192.0.2.1"))
	z := s.zone
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	server := &v1alpha1.DNSServer{}
	server.Namespace, server.Name = s.ns, "a"
	notServed := alerttest.Watch(t, "zonecontroller", "SpokednsZoneNotServed", shared.controller.URL)
	notServed.Silent()

	t.Log("the server is down")
	a.Kill()
	s.awaitCondition(zone, v1alpha1.Ready, "False NotServing")
	two := s.dnsrecord("two", "zone", "A", "192.0.2.2")
	s.create(two)
	s.awaitAnswer("two."+z, "A", []string{"192.0.2.2"}, b)
	s.awaitCondition(two, v1alpha1.Ready, "False ServerUnreachable")
	s.awaitCondition(server, v1alpha1.Ready, "False Unreachable")
	notServed.Fires()
	alerttest.Served(t, "zonecontroller", "process_|spokedns_zone_(zones|servers|rec|ledger|heals|orph|polls|status|degraded|failing)",
		shared.controller.URL)
	s.must(a.Restart(s.ctx))
	s.awaitAnswer("two."+z, "A", []string{"192.0.2.2"}, a)
	s.awaitCondition(two, v1alpha1.Ready, "True Answered")
	s.awaitCondition(server, v1alpha1.Ready, "True Usable")

	t.Log("the control channel is down: existing zones are still updated")
	change(s, server, func(o *v1alpha1.DNSServer) { o.Spec.Control.RNDC.Address = "127.0.0.1:9" })
	s.awaitCondition(server, v1alpha1.Controlled, "False ControlUnreachable")
	three := s.dnsrecord("three", "zone", "A", "192.0.2.3")
	s.create(three)
	s.awaitAnswer("three."+z, "A", []string{"192.0.2.3"}, a, b)
	s.awaitCondition(three, v1alpha1.Ready, "True Answered")
	change(s, server, func(o *v1alpha1.DNSServer) { o.Spec.Control.RNDC.Address = a.Control })
	s.awaitCondition(server, v1alpha1.Ready, "True Usable")

	t.Log("the key is wrong, then malformed, then missing, and finally correct")
	key := a.Key
	for _, wrong := range []struct {
		key    stack.TSIGKey
		reason string
	}{
		{stack.TSIGKey{Name: key.Name, Algorithm: key.Algorithm, Secret: "d3Jvbmcgd3Jvbmcgd3Jvbmcgd3Jvbmcgd3Jvbmcgd3I="}, "False Denied"},
		{stack.TSIGKey{Name: key.Name, Algorithm: key.Algorithm, Secret: "no base64!"}, "False SecretMalformed"},
	} {
		s.setKey("a", wrong.key)
		s.awaitCondition(server, v1alpha1.Ready, wrong.reason)
	}
	four := s.dnsrecord("four", "zone", "A", "192.0.2.4")
	s.create(four)
	s.awaitAnswer("four."+z, "A", []string{"192.0.2.4"}, b)
	s.awaitCondition(four, v1alpha1.Ready, "False ServerUnreachable")
	change(s, server, func(o *v1alpha1.DNSServer) { o.Spec.TSIG.Name = "nowhere" })
	s.awaitCondition(server, v1alpha1.Ready, "False SecretNotFound")
	change(s, server, func(o *v1alpha1.DNSServer) { o.Spec.TSIG.Name = "a" })
	s.setKey("a", key)
	s.awaitAnswer("four."+z, "A", []string{"192.0.2.4"}, a)
	s.awaitCondition(four, v1alpha1.Ready, "True Answered")
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
}

// erase removes files of a server that does not run. Without patterns, it removes the files of all added zones.
func erase(t *testing.T, b *stack.BIND, patterns ...string) {
	t.Helper()
	if _, err := b.Erase(patterns...); err != nil {
		t.Fatal(err)
	}
}

// snapshotOf returns a copy of a server's zone files.
func snapshotOf(t *testing.T, b *stack.BIND) map[string][]byte {
	t.Helper()
	names, err := b.Files("spokedns.")
	if err != nil || len(names) == 0 {
		t.Fatalf("%q, %v", names, err)
	}
	files := map[string][]byte{}
	for _, name := range names {
		if files[name], err = os.ReadFile(filepath.Join(b.Dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	return files
}

// rndc runs BIND's rndc.
func (s *fixture) rndc(b *stack.BIND, args ...string) {
	s.Helper()
	program, err := stack.System("rndc", "bind9-utils")
	s.must(err)
	file := filepath.Join(b.Dir, "rndc.conf")
	s.must(os.WriteFile(file, fmt.Appendf(nil, "key %q { algorithm %s; secret %q; };\n",
		b.ControlKey.Name, b.ControlKey.Algorithm, b.ControlKey.Secret), 0o600))
	host, port, _ := strings.Cut(b.Control, ":")
	out, err := exec.CommandContext(s.ctx, program, append([]string{"-s", host, "-p", port, "-k", file}, args...)...).CombinedOutput()
	if err != nil {
		s.Fatalf("rndc %q: %v: %s", args, err, out)
	}
}

// nsupdate runs BIND's nsupdate.
func (s *fixture) nsupdate(b *stack.BIND, lines ...string) {
	s.Helper()
	program, err := stack.System("nsupdate", "bind9-dnsutils")
	s.must(err)
	host, port, _ := strings.Cut(b.Addr, ":")
	cmd := exec.CommandContext(s.ctx, program, "-y", b.Key.Algorithm+":"+b.Key.Name+":"+b.Key.Secret)
	cmd.Stdin = strings.NewReader("server " + host + " " + port + "\n" + strings.Join(lines, "\n") + "\nsend\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		s.Fatalf("nsupdate %q: %v: %s", lines, err, out)
	}
}

// addUnmanaged adds a record as another program would.
func (s *fixture) addUnmanaged(b *stack.BIND, zone, record string) {
	s.Helper()
	rr, err := dns.NewRR(record)
	s.must(err)
	m := new(dns.Msg).SetUpdate(dns.Fqdn(zone))
	m.Insert([]dns.RR{rr})
	const allowedSkew = 300 // seconds
	m.SetTsig(dns.Fqdn(b.Key.Name), dns.Fqdn(b.Key.Algorithm), allowedSkew, time.Now().Unix())
	c := dns.Client{Net: "tcp", Timeout: 10 * time.Second, TsigSecret: map[string]string{dns.Fqdn(b.Key.Name): b.Key.Secret}}
	in, _, err := c.ExchangeContext(s.ctx, m, b.Addr)
	s.must(err)
	if in.Rcode != dns.RcodeSuccess {
		s.Fatalf("update by hand: %s", dns.RcodeToString[in.Rcode])
	}
}

// awaitFalse waits until a condition of a record is False.
func (s *fixture) awaitFalse(r *v1alpha1.DNSRecord, kind string) {
	s.Helper()
	check := func(ctx context.Context) error {
		if err := shared.client.Get(ctx, keyOf(r), r); err != nil {
			return err
		}
		for _, c := range r.Status.Conditions {
			if c.Type == kind && c.Status == "False" {
				return nil
			}
		}
		return fmt.Errorf("%s is %+v, want it not %s", r.Name, r.Status, kind)
	}
	s.must(stack.Eventually(s.ctx, waitTimeout, check))
}
