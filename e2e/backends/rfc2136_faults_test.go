package backends_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

// startBIND starts a BIND that serves faultZone.
func startBIND(t *testing.T, c stack.NamedConfig) (*stack.Named, *dnsServer) {
	t.Helper()
	c.Zones = []string{faultZone}
	n := startNamed(t, c)
	return n, &dnsServer{n.Addr, n.Key, c.Zones}
}

func addressOf(i int, ip string) backend.RRset {
	return backend.RRset{Key: backend.Key{Name: fmt.Sprintf("host%05d.%s", i, faultZone), Type: "A"}, TTL: time.Minute, Values: []string{ip}}
}

// creations are n hosts with an ownership record each.
func creations(n int, ip string) []backend.Change {
	var changes []backend.Change
	for i := range n {
		a := addressOf(i, ip)
		txt := backend.RRset{
			Key:    backend.Key{Name: "a-" + a.Name, Type: "TXT"},
			TTL:    time.Minute,
			Values: []string{`"heritage=external-dns,external-dns/owner=hub"`},
		}
		changes = append(changes, backend.Change{New: &a, Unit: a.Name}, backend.Change{New: &txt, Unit: a.Name})
	}
	return changes
}

func mustApply(t *testing.T, b backend.Backend, changes ...backend.Change) {
	t.Helper()
	if err := b.Apply(t.Context(), faultZone, changes); err != nil {
		t.Fatal(err)
	}
}

// mustList lists faultZone, and requires that it has this number of RRsets.
func mustList(t *testing.T, b backend.Backend, want int) []backend.RRset {
	t.Helper()
	sets, err := b.List(t.Context(), faultZone)
	if err != nil {
		t.Fatal(err)
	}
	if len(sets) != want {
		t.Fatalf("%d RRsets are listed, want %d", len(sets), want)
	}
	return sets
}

// requireFailure requires an error of the kind whose text contains all of words.
func requireFailure(t *testing.T, err error, kind backend.Kind, words ...string) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error, want a %s one", kind)
	}
	if got := backend.KindOf(err); got != kind {
		t.Errorf("the error is %s, want %s: %v", got, kind, err)
	}
	for _, w := range words {
		if !strings.Contains(err.Error(), w) {
			t.Errorf("the error does not contain %q: %v", w, err)
		}
	}
}

func TestRFC2136InterruptedAXFRIsATemporaryError(t *testing.T) {
	t.Parallel()
	n, s := startBIND(t, stack.NamedConfig{})
	mustApply(t, s.open(t, rfc2136.Config{}), creations(2000, "192.0.2.1")...)
	p := startProxy(t, n.Addr)
	b := s.open(t, rfc2136.Config{Servers: []string{p.addr}})
	for _, cut := range []int64{0, 1, 2, 100, 5_000, 100_000} {
		p.cutAfter.Store(cut)
		sets, err := b.List(t.Context(), faultZone)
		requireFailure(t, err, backend.Temporary, "rfc2136: list "+faultZone, "closed")
		if sets != nil {
			t.Errorf("a transfer cut after %d bytes lists %d RRsets", cut, len(sets))
		}
	}
	p.cutAfter.Store(neverCut)
	mustList(t, b, 4000)
}

func TestRFC2136InterruptedIXFRIsATemporaryError(t *testing.T) {
	t.Parallel()
	n, s := startBIND(t, stack.NamedConfig{})
	writer := s.open(t, rfc2136.Config{})
	p := startProxy(t, n.Addr)
	b := s.open(t, rfc2136.Config{Servers: []string{p.addr}})
	mustList(t, b, 0)
	mustApply(t, writer, creations(2000, "192.0.2.1")...)
	p.hangUp()
	p.cutAfter.Store(100_000)
	_, err := b.List(t.Context(), faultZone)
	requireFailure(t, err, backend.Temporary, "closed")
	p.cutAfter.Store(neverCut)
	mustList(t, b, 4000)
}

func TestRFC2136RefusedTransferIsReportedAsDenied(t *testing.T) {
	t.Parallel()
	_, s := startBIND(t, stack.NamedConfig{ZoneOptions: "allow-update { any; }; allow-transfer { none; };"})
	sets, err := s.open(t, rfc2136.Config{}).List(t.Context(), faultZone)
	requireFailure(t, err, backend.Denied, "rfc2136: list "+faultZone, s.addr, "key externaldns", "transfer")
	if sets != nil {
		t.Errorf("a refused transfer lists %d RRsets", len(sets))
	}
}

func TestRFC2136RefusedUpdateIsReportedOnce(t *testing.T) {
	t.Parallel()
	_, s := startBIND(t, stack.NamedConfig{ZoneOptions: "allow-update { none; }; allow-transfer { any; };"})
	b := s.open(t, rfc2136.Config{})
	err := b.Apply(t.Context(), faultZone, creations(100, "192.0.2.1"))
	requireFailure(t, err, backend.Denied, "rfc2136: update "+faultZone, s.addr, "key externaldns")
	if all := backend.Errors(err); len(all) != 1 {
		t.Errorf("%d errors for one reason: %v", len(all), err)
	}
	mustList(t, b, 0)
}

func TestRFC2136WrongKeyIsDenied(t *testing.T) {
	t.Parallel()
	_, s := startBIND(t, stack.NamedConfig{})
	for name, tsig := range map[string]rfc2136.TSIG{
		"secret":    {Name: s.key.Name, Secret: "d3Jvbmcgd3Jvbmcgd3Jvbmcgd3Jvbmcgd3Jvbmcgd3Jvbmc="},
		"name":      {Name: "nobody", Secret: s.key.Secret},
		"algorithm": {Name: s.key.Name, Algorithm: "hmac-sha512", Secret: s.key.Secret},
	} {
		t.Run(name, func(t *testing.T) {
			b := s.open(t, rfc2136.Config{TSIG: tsig})
			_, err := b.List(t.Context(), faultZone)
			requireFailure(t, err, backend.Denied, s.addr, "TSIG key "+tsig.Name)
			requireFailure(t, b.Apply(t.Context(), faultZone, creations(1, "192.0.2.1")), backend.Denied, s.addr, "TSIG key "+tsig.Name)
		})
	}
	mustList(t, s.open(t, rfc2136.Config{}), 0)
}

func TestRFC2136SupportsSHA2Algorithms(t *testing.T) {
	t.Parallel()
	var keys []stack.TSIGKey
	for _, a := range []string{"hmac-sha256", "hmac-sha384", "hmac-sha512"} {
		keys = append(keys, stack.TSIGKey{Name: "key-" + a, Algorithm: a, Secret: "c2VjcmV0IHNlY3JldCBzZWNyZXQgc2VjcmV0IHNlY3JldA=="})
	}
	_, s := startBIND(t, stack.NamedConfig{Keys: keys})
	for i, k := range keys {
		b := s.open(t, rfc2136.Config{TSIG: rfc2136.TSIG{Name: k.Name, Algorithm: k.Algorithm, Secret: k.Secret}})
		set := addressOf(i, "192.0.2.1")
		mustApply(t, b, backend.Change{New: &set})
		mustList(t, b, i+1)
	}
}

func TestRFC2136MissingZoneIsRejected(t *testing.T) {
	t.Parallel()
	_, s := startBIND(t, stack.NamedConfig{})
	b := s.open(t, rfc2136.Config{})
	_, err := b.List(t.Context(), "missing.example")
	requireFailure(t, err, backend.Rejected, "rfc2136: list missing.example", s.addr, "zone missing.example")
	set := backend.RRset{Key: backend.Key{Name: "www.missing.example", Type: "A"}, Values: []string{"192.0.2.1"}}
	err = b.Apply(t.Context(), "missing.example", []backend.Change{{New: &set}})
	requireFailure(t, err, backend.Rejected, "rfc2136: update missing.example", s.addr, "zone missing.example")
}

func TestRFC2136RetrySucceedsAfterALostReply(t *testing.T) {
	t.Parallel()
	n, s := startBIND(t, stack.NamedConfig{})
	p := startProxy(t, n.Addr)
	b := s.open(t, rfc2136.Config{Servers: []string{p.addr}})
	changes := creations(1000, "192.0.2.1")
	p.mute.Store(true)
	requireFailure(t, b.Apply(t.Context(), faultZone, changes), backend.Temporary, p.addr, "closed")
	p.mute.Store(false)
	mustApply(t, b, changes...)
	mustList(t, b, 2000)
}

// With inline signing, BIND serves queries and transfers from a signed copy of the zone, which lags behind updates.
func TestRFC2136ReadsItsWritesWithInlineSigning(t *testing.T) {
	t.Parallel()
	stack.OnEachBIND(t, func(t *testing.T, v stack.BINDVersion) {
		t.Parallel()
		n, s := startBIND(t, stack.NamedConfig{
			Version:     v,
			ZoneOptions: `dnssec-policy default; inline-signing yes; allow-update { key externaldns; }; allow-transfer { key externaldns; };`,
		})
		p := startProxy(t, n.Addr)
		b := s.open(t, rfc2136.Config{Servers: []string{p.addr}})
		mustList(t, b, 0)
		for round := range 20 {
			set, moved := addressOf(round, "192.0.2.1"), addressOf(round, "192.0.2.2")
			mustApply(t, b, backend.Change{New: &set})
			mustList(t, b, 1)
			mustApply(t, b, backend.Change{Old: &set, New: &moved})
			if got := mustList(t, b, 1)[0]; !got.Same(&moved) {
				t.Fatalf("round %d: %q is listed after %q was written", round, got.Values, moved.Values)
			}
			p.mute.Store(true) // the server makes the change, and its answer is lost
			requireFailure(t, b.Apply(t.Context(), faultZone, []backend.Change{{Old: &moved}}), backend.Temporary)
			p.mute.Store(false)
			mustApply(t, b, backend.Change{Old: &moved})
			mustList(t, b, 0)
		}
	})
}

func TestRFC2136ReconnectsBetweenCalls(t *testing.T) {
	t.Parallel()
	n, s := startBIND(t, stack.NamedConfig{})
	p := startProxy(t, n.Addr)
	b := s.open(t, rfc2136.Config{Servers: []string{p.addr}})
	for i := range 5 {
		set := addressOf(i, "192.0.2.1")
		mustApply(t, b, backend.Change{New: &set})
		p.hangUp()
		mustList(t, b, i+1)
		p.hangUp()
	}
}

func TestRFC2136ReadsOnlyWhatChanged(t *testing.T) {
	t.Parallel()
	n, s := startBIND(t, stack.NamedConfig{})
	p := startProxy(t, n.Addr)
	b := s.open(t, rfc2136.Config{Servers: []string{p.addr}})
	mustApply(t, b, creations(2000, "192.0.2.1")...)
	before := mustList(t, b, 4000)
	full := p.forwarded.Load()

	if again := mustList(t, b, 4000); &again[0] != &before[0] {
		t.Error("an unchanged zone is listed as another slice")
	}
	old, wanted := addressOf(7, "192.0.2.1"), addressOf(7, "192.0.2.7")
	mustApply(t, b, backend.Change{Old: &old, New: &wanted})
	after := mustList(t, b, 4000)
	if &after[0] == &before[0] {
		t.Error("a changed zone is listed as the very same slice")
	}
	if got := p.forwarded.Load() - full; got > 5000 {
		t.Errorf("%d bytes were read for one changed record, the whole zone is %d", got, full)
	}
}

func TestRFC2136ApplyResumesAfterAServerCrash(t *testing.T) {
	t.Parallel()
	n, s := startBIND(t, stack.NamedConfig{})
	p := startProxy(t, n.Addr)
	var once sync.Once
	p.beforeForward = func(forwardedBytes int64) {
		if forwardedBytes > 300 { // some messages are answered, most are still to come
			once.Do(n.Kill)
		}
	}
	b := s.open(t, rfc2136.Config{Servers: []string{p.addr}})
	changes := creations(10_000, "192.0.2.1")
	requireFailure(t, b.Apply(t.Context(), faultZone, changes), backend.Temporary, p.addr, "of 20000 changes made")
	if _, err := b.List(t.Context(), faultZone); backend.KindOf(err) != backend.Temporary || err == nil {
		t.Errorf("list from a dead server: %v, want a temporary error", err)
	}
	if err := n.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	mustApply(t, b, changes...)
	mustList(t, b, 20_000)
	mustList(t, s.open(t, rfc2136.Config{}), 20_000)
}

func TestRFC2136RefusedRecordDoesNotBlockOthers(t *testing.T) {
	t.Parallel()
	// The key may only write A records, so the TXT record of host00037 is refused.
	_, s := startBIND(t, stack.NamedConfig{ZoneOptions: `update-policy { grant externaldns zonesub A; }; allow-transfer { any; };`})
	b := s.open(t, rfc2136.Config{})
	var changes []backend.Change
	for i := range 100 {
		set := addressOf(i, "192.0.2.1")
		if i == 37 {
			set.Type, set.Values = "TXT", []string{"forbidden"}
		}
		changes = append(changes, backend.Change{New: &set})
	}
	err := b.Apply(t.Context(), faultZone, changes)
	requireFailure(t, err, backend.Denied, "host00037."+faultZone+" TXT", "REFUSED")
	if all := backend.Errors(err); len(all) != 1 {
		t.Errorf("%d errors for one refused record: %v", len(all), err)
	}
	mustList(t, b, 99)
}

// BIND refuses invalid host names with the same response code as for a missing permission. With check-names ignore, it accepts them.
func TestRFC2136ExplainsCheckNamesRefusals(t *testing.T) {
	t.Parallel()
	record := func(name, typ, value string) backend.RRset {
		return backend.RRset{Key: backend.Key{Name: name + "." + faultZone, Type: typ}, TTL: time.Minute, Values: []string{value}}
	}
	bad := []backend.RRset{
		record("my_host", "A", "192.0.2.1"),
		record("my_host", "AAAA", "2001:db8::1"),
		record("-x", "A", "192.0.2.1"),
		record("my_mail", "MX", "10 mail.example.net"),
		record("mail", "MX", "10 my_mail.example.net"),
		record("sub", "NS", "my_ns.example.net"),
		record("_sip._tcp", "SRV", "1 1 5060 my_sip.example.net"),
	}
	good := []backend.RRset{
		record("my_note", "TXT", "t"),
		record("my_alias", "CNAME", "my_host.example.net"),
		record("*.apps", "A", "192.0.2.1"),
		record("_http._tcp", "SRV", "1 1 80 www.example.net"),
	}

	stack.OnEachBIND(t, func(t *testing.T, v stack.BINDVersion) {
		t.Parallel()
		const permissions = "allow-update { any; }; allow-transfer { any; };"
		_, strict := startBIND(t, stack.NamedConfig{Version: v, ZoneOptions: permissions})
		_, lenient := startBIND(t, stack.NamedConfig{Version: v, ZoneOptions: permissions + " check-names ignore;"})
		for _, set := range bad {
			err := strict.open(t, rfc2136.Config{}).Apply(t.Context(), faultZone, []backend.Change{{New: &set}})
			requireFailure(t, err, backend.Rejected, set.String(), "check-names ignore")
			mustApply(t, lenient.open(t, rfc2136.Config{}), backend.Change{New: &set})
		}
		for _, set := range good {
			mustApply(t, strict.open(t, rfc2136.Config{}), backend.Change{New: &set})
		}

		outside := new(dns.Msg).SetUpdate(dns.Fqdn(faultZone))
		outside.Insert([]dns.RR{parseRecord(t, record("www", "A", ""), "192.0.2.1")})
		outside.Ns[0].Header().Name = "www.example.net."
		in, _, err := (&dns.Client{Net: "tcp"}).ExchangeContext(t.Context(), outside, strict.addr)
		if err != nil || in.Rcode != dns.RcodeNotZone {
			t.Errorf("a name outside the zone is answered %v, %v; want NOTZONE", in, err)
		}
	})
}

// A server does not report which record made it refuse an update, so each error must name the unit's other records as possible causes.
func TestRFC2136RefusalNamesAllRecordsOfTheUnit(t *testing.T) {
	t.Parallel()
	_, s := startBIND(t, stack.NamedConfig{ZoneOptions: `update-policy { grant externaldns zonesub A; }; allow-transfer { any; };`})
	changes := creations(1, "192.0.2.1")
	err := s.open(t, rfc2136.Config{}).Apply(t.Context(), faultZone, changes)
	all := backend.Errors(err)
	if len(all) != len(changes) {
		t.Fatalf("%d errors for %d RRsets: %v", len(all), len(changes), err)
	}
	for i, e := range all {
		other := changes[1-i].Key().String() // the unit has two changes
		isRefusal := e.Kind == backend.Denied && strings.Contains(e.Error(), "REFUSED")
		namesOther := strings.Contains(e.Error(), "cause may also be "+other)
		if e.Key != changes[i].Key() || !isRefusal || !namesOther {
			t.Errorf("the error does not say that it may be about %s: %v", other, e)
		}
	}
}

func TestRFC2136OversizedRRsetIsRejected(t *testing.T) {
	t.Parallel()
	_, s := startBIND(t, stack.NamedConfig{})
	b := s.open(t, rfc2136.Config{})
	huge := backend.RRset{Key: backend.Key{Name: "huge." + faultZone, Type: "A"}}
	for i := range 5000 {
		huge.Values = append(huge.Values, fmt.Sprintf("10.0.%d.%d", i/256, i%256))
	}
	small := addressOf(1, "192.0.2.1")
	err := b.Apply(t.Context(), faultZone, []backend.Change{{New: &huge}, {New: &small}})
	requireFailure(t, err, backend.Rejected, huge.String(), "64 KiB")
	mustList(t, b, 1)
}

func TestRFC2136HiddenRecordIsAConflict(t *testing.T) {
	t.Parallel()
	_, s := startBIND(t, stack.NamedConfig{})
	m := new(dns.Msg).SetUpdate(dns.Fqdn(faultZone))
	caa, err := dns.NewRR("www." + faultZone + `. 60 IN CAA 0 issue "ca.example.net"`)
	if err != nil {
		t.Fatal(err)
	}
	m.Insert([]dns.RR{caa})
	s.update(t, m)

	b := s.open(t, rfc2136.Config{})
	alias := backend.RRset{Key: backend.Key{Name: "www." + faultZone, Type: "CNAME"}, Values: []string{"lb.example.net"}}
	good := addressOf(1, "192.0.2.1")
	err = b.Apply(t.Context(), faultZone, []backend.Change{{New: &alias}, {New: &good}})
	requireFailure(t, err, backend.Conflict, alias.String())
	mustList(t, b, 1)
}

func TestRFC2136HandlesTXTWithSeveralStrings(t *testing.T) {
	t.Parallel()
	_, s := startBIND(t, stack.NamedConfig{})
	m := new(dns.Msg).SetUpdate(dns.Fqdn(faultZone))
	hdr := dns.RR_Header{Name: "spf." + faultZone + ".", Rrtype: dns.TypeTXT, Class: dns.ClassINET, Ttl: 60}
	m.Insert([]dns.RR{&dns.TXT{Hdr: hdr, Txt: []string{"v=spf1 ", "include:example.net ", "-all"}}})
	s.update(t, m)

	b := s.open(t, rfc2136.Config{})
	old := mustList(t, b, 1)[0]
	if old.Values[0] != "v=spf1 include:example.net -all" {
		t.Fatalf("the text is listed as %q", old.Values)
	}

	wanted := old
	wanted.Values = []string{"v=spf1 -all"}
	mustApply(t, b, backend.Change{Old: &old, New: &wanted})
	s.verify(t, mustList(t, b, 1))
	mustApply(t, b, backend.Change{Old: &wanted})
	mustList(t, b, 0)
}

func TestRFC2136OverTLS(t *testing.T) {
	t.Parallel()
	n, s := startBIND(t, stack.NamedConfig{TLS: true})
	good := rfc2136.TLS{Enabled: true, Files: clienttls.Files{CAFile: n.CAFile}}
	b := s.open(t, rfc2136.Config{Servers: []string{n.TLSAddr}, TLS: good})
	mustApply(t, b, creations(1500, "192.0.2.1")...)
	mustList(t, b, 3000)

	named := good
	named.ServerName = "dns.internal"
	mustList(t, s.open(t, rfc2136.Config{Servers: []string{n.TLSAddr}, TLS: named}), 3000)

	for what, c := range map[string]rfc2136.TLS{
		"unknown authority": {Enabled: true},
		"other name":        {Enabled: true, Files: clienttls.Files{CAFile: n.CAFile, ServerName: "other.internal"}},
	} {
		_, err := s.open(t, rfc2136.Config{Servers: []string{n.TLSAddr}, TLS: c}).List(t.Context(), faultZone)
		if err == nil {
			t.Fatalf("%s: the certificate was accepted", what)
		}
		requireFailure(t, err, backend.Denied, n.TLSAddr, "certificate")
	}
}

func TestRFC2136UnresponsiveServerTimesOut(t *testing.T) {
	t.Parallel()
	n, s := startBIND(t, stack.NamedConfig{})
	p := startProxy(t, n.Addr)
	p.cutAfter.Store(neverCut)
	b := s.open(t, rfc2136.Config{Servers: []string{p.addr}, Timeout: 200 * time.Millisecond})
	mustList(t, b, 0)

	if err := n.Freeze(); err != nil {
		t.Fatal(err)
	}
	err := b.Apply(t.Context(), faultZone, creations(1, "192.0.2.1"))
	requireFailure(t, err, backend.Temporary, p.addr, "no answer")

	ctx, cancel := context.WithTimeoutCause(t.Context(), 100*time.Millisecond, errors.New("the budget of the call is spent"))
	defer cancel()
	_, err = b.List(ctx, faultZone)
	requireFailure(t, err, backend.Temporary, "the budget of the call is spent")

	ctx, cancel = context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	errs := make(chan error, 200) // if they timed out one after the other, half of them would not reach the server
	for range cap(errs) {
		go func() { errs <- b.Probe(ctx, faultZone) }()
	}
	for range cap(errs) {
		requireFailure(t, <-errs, backend.Temporary, p.addr, "no answer")
	}

	if err := n.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	mustApply(t, b, creations(1, "192.0.2.1")...)
	mustList(t, b, 2)
}

// A mounted Secret can change while the pod runs.
func TestACorrectedSecretIsUsedWithoutARestart(t *testing.T) {
	bind, err := stack.ForTest(t).Named(t.Context(), stack.NamedConfig{Zones: []string{"example.org"}})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "secret")
	write := func(secret string) {
		if err := os.WriteFile(path, []byte(secret), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("MTIzNDU2Nzg5MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTI=")
	b, err := rfc2136.New(rfc2136.Config{
		Servers: []string{bind.Addr},
		TSIG:    rfc2136.TSIG{Name: bind.Key.Name, Algorithm: bind.Key.Algorithm, SecretFile: path},
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := b.List(t.Context(), "example.org"); backend.KindOf(err) != backend.Denied {
		t.Errorf("with another secret: %v, want it denied", err)
	}
	write(bind.Key.Secret)
	if _, err := b.List(t.Context(), "example.org"); err != nil {
		t.Errorf("with the corrected one: %v", err)
	}
}
