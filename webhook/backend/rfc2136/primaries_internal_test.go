package rfc2136

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
)

const testZone = "example.org"

// primary is a DNS server with one zone in memory. It implements updates as in RFC 2136.
type primary struct {
	addr string

	mu     sync.Mutex
	down   bool
	refuse func(q *dns.Msg) int // returns the response code; nil: all requests are accepted
	serial uint32
	sets   content
}

// content contains the values of a zone's records by name and type, as a set.
type content map[backend.Key][]string

func startPrimary(t *testing.T) *primary {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &primary{addr: l.Addr().String(), serial: 10, sets: content{}}
	s := &dns.Server{
		Listener:      l,
		Handler:       dns.HandlerFunc(p.serve),
		MsgAcceptFunc: func(dns.Header) dns.MsgAcceptAction { return dns.MsgAccept },
	}
	go func() { _ = s.ActivateAndServe() }()
	t.Cleanup(func() { _ = s.Shutdown() })
	return p
}

func (p *primary) serve(w dns.ResponseWriter, q *dns.Msg) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.down {
		_ = w.Close()
		return
	}
	m := new(dns.Msg).SetReply(q)
	if p.refuse != nil {
		m.Rcode = p.refuse(q)
	}
	if m.Rcode != dns.RcodeSuccess {
		_ = w.WriteMsg(m)
		return
	}
	if q.Opcode == dns.OpcodeUpdate {
		m.Rcode = p.update(q)
	} else {
		m.Authoritative = true
		isTransfer := q.Question[0].Qtype != dns.TypeSOA
		m.Answer = p.answerRecords(isTransfer)
	}
	_ = w.WriteMsg(m)
}

// answerRecords returns the whole zone for a transfer, and otherwise only the SOA record.
func (p *primary) answerRecords(isTransfer bool) []dns.RR {
	record := func(line string) dns.RR {
		rr, err := dns.NewRR(line)
		if err != nil {
			panic(err)
		}
		return rr
	}
	soa := record(fmt.Sprintf("%s. 60 SOA ns.%[1]s. hostmaster.%[1]s. %d 60 60 60 60", testZone, p.serial))
	if !isTransfer {
		return []dns.RR{soa}
	}
	out := []dns.RR{soa}
	for k, values := range p.sets {
		for _, v := range values {
			out = append(out, record(fmt.Sprintf("%s. 60 %s %s", k.Name, k.Type, v)))
		}
	}
	return append(out, soa)
}

func keyAndValueOfRR(rr dns.RR) (backend.Key, string) {
	h := rr.Header()
	k := backend.Key{Name: strings.TrimSuffix(h.Name, "."), Type: dns.TypeToString[h.Rrtype]}
	if h.Class == dns.ClassINET {
		return k, strings.TrimPrefix(rr.String(), h.String())
	}
	return k, ""
}

// checkPrerequisites returns the response code for the prerequisites of an update.
func (p *primary) checkPrerequisites(q *dns.Msg) int {
	required := content{}
	for _, rr := range q.Answer { // in an UPDATE, this section has the prerequisites
		k, value := keyAndValueOfRR(rr)
		matchesAnyType := k.Type == "ANY" && p.uses(k.Name)
		used := p.sets[k] != nil || matchesAnyType
		switch rr.Header().Class {
		case dns.ClassNONE: // must not exist
			if used {
				return dns.RcodeYXRrset
			}
		case dns.ClassANY: // must exist
			if !used {
				return dns.RcodeNXRrset
			}
		default: // must have exactly these values
			required[k] = append(required[k], value)
		}
	}
	for k, values := range required {
		slices.Sort(values)
		if !slices.Equal(values, p.sets[k]) {
			return dns.RcodeNXRrset
		}
	}
	return dns.RcodeSuccess
}

func (p *primary) update(q *dns.Msg) int {
	if code := p.checkPrerequisites(q); code != dns.RcodeSuccess {
		return code
	}
	for _, rr := range q.Ns { // in an UPDATE, this section has the changes
		k, value := keyAndValueOfRR(rr)
		if rr.Header().Class == dns.ClassANY {
			delete(p.sets, k)
			continue
		}
		alias := backend.Key{Name: k.Name, Type: "CNAME"}
		addsAliasToUsedName := k == alias && p.uses(k.Name)
		hasAlias := p.sets[alias] != nil
		if addsAliasToUsedName || hasAlias {
			continue // ignored silently, §3.4.2.2
		}
		values := append(slices.Clone(p.sets[k]), value)
		slices.Sort(values)
		p.sets[k] = values
	}
	if len(q.Ns) > 0 {
		p.serial++
	}
	return dns.RcodeSuccess
}

func (p *primary) uses(name string) bool {
	for k := range p.sets {
		if k.Name == name {
			return true
		}
	}
	return false
}

func (p *primary) state() (sets content, up bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.sets), !p.down
}

// set changes the behavior of the server.
func (p *primary) set(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
}

// rollBackTo replaces the zone and lowers its serial, like a restore from a backup.
func (p *primary) rollBackTo(sets content) {
	p.set(func() {
		p.sets = maps.Clone(sets)
		p.serial = 1
	})
}

// A server is excluded after a failure until it has the missed changes, without delaying the others. A server that only rejects one
// record stays active.
func TestAFailingServerIsExcludedUntilItCatchesUp(t *testing.T) {
	always := func(code int) func(*dns.Msg) int { return func(*dns.Msg) int { return code } }
	updates := func(code int) func(*dns.Msg) int {
		return func(q *dns.Msg) int {
			if q.Opcode == dns.OpcodeUpdate {
				return code
			}
			return dns.RcodeSuccess
		}
	}

	for name, c := range map[string]struct {
		refuse         func(*dns.Msg) int
		exclusionCause string // "": the server stays active
	}{
		"loading, or broken":      {always(dns.RcodeServerFailure), "SERVFAIL"},
		"without the zone":        {always(dns.RcodeRefused), "REFUSED"},
		"a secondary by now":      {updates(dns.RcodeNotAuth), "NOTAUTH"},
		"permits only reading":    {updates(dns.RcodeRefused), "REFUSED"},
		"with an unwritable disk": {updates(dns.RcodeServerFailure), "SERVFAIL"},
		"rejects one record": {func(q *dns.Msg) int {
			if hasChanges := len(q.Ns) > 0; hasChanges { // the empty update with which the backend probes is accepted
				return dns.RcodeRefused
			}
			return dns.RcodeSuccess
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := &fixture{fatal: t.Fatal, servers: []*primary{startPrimary(t), startPrimary(t)}}
			f.restart()
			defer f.backend.Close()
			healthy, failing := f.servers[0], f.servers[1]
			if _, err := f.backend.List(t.Context(), testZone); err != nil {
				t.Fatal(err)
			}

			failing.set(func() { failing.refuse = c.refuse })
			a := rrset("a.example.org", "A", "192.0.2.1")
			err := f.backend.Apply(t.Context(), testZone, []backend.Change{{New: a}})
			wantSuccess := c.exclusionCause != "" // the error of an excluded server is not returned
			if succeeded := err == nil; succeeded != wantSuccess {
				t.Errorf("the error is %v", err)
			}

			excluded := f.backend.Away(testZone)
			if c.exclusionCause == "" {
				if len(excluded) > 0 {
					t.Errorf("%+v are excluded", excluded)
				}
				return
			}
			if len(excluded) != 1 || excluded[0].Server != failing.addr || !strings.Contains(excluded[0].Err.Error(), c.exclusionCause) {
				t.Errorf("%+v are excluded, want %s for %s", excluded, failing.addr, c.exclusionCause)
			}
			const disputedTTL = 0 // listed if the active servers disagree
			if listed, err := f.backend.List(t.Context(), testZone); err != nil || len(listed) != 1 || listed[0].TTL == disputedTTL {
				t.Errorf("%+v are listed (%v)", listed, err)
			}

			failing.set(func() { failing.refuse = nil })
			end := time.Now().Add(time.Minute)
			for len(f.backend.Away(testZone)) > 0 && time.Now().Before(end) {
				time.Sleep(time.Millisecond)
			}
			// A record may be rejected just before the server works again. The next synchronization detects the missing record and
			// writes it.
			listed, err := f.backend.List(t.Context(), testZone)
			if err != nil || len(listed) != 1 {
				t.Fatalf("%+v are listed in the end (%v)", listed, err)
			}
			if err := f.backend.Apply(t.Context(), testZone, []backend.Change{{Old: &listed[0], New: a}}); err != nil {
				t.Error(err)
			}
			for _, s := range []*primary{healthy, failing} {
				if sets, _ := s.state(); sets[a.Key] == nil {
					t.Errorf("%s holds %v in the end", s.addr, sets)
				}
			}
		})
	}
}

// fixture contains some primaries, and an external-dns with its webhook.
type fixture struct {
	fatal   func(...any)
	servers []*primary
	saved   []content // a backup of each server
	backend *Backend
	wanted  map[string]string // by name: an address, hub for a CNAME, or "" for no record
}

// restart replaces the backend with a new one, like a restart of the webhook.
func (f *fixture) restart() {
	if f.backend != nil {
		_ = f.backend.Close()
	}
	var c Config
	for _, s := range f.servers {
		c.Servers = append(c.Servers, s.addr)
	}
	b, err := New(c)
	if err != nil {
		f.fatal(err)
	}
	for _, s := range b.servers {
		s.retryInterval = time.Millisecond
	}
	f.backend = b
}

const ownerText = `"heritage=external-dns,external-dns/owner=hub"`

func rrset(name, typ, value string) *backend.RRset {
	return &backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: time.Minute, Values: []string{strings.Trim(value, `"`)}}
}

// synchronize is one synchronization of external-dns: it compares addresses, and writes each together with its ownership record.
func (f *fixture) synchronize(t *testing.T) error {
	sets, err := f.backend.List(t.Context(), testZone)
	if err != nil {
		return err
	}
	listed := map[backend.Key]*backend.RRset{}
	for i := range sets {
		listed[sets[i].Key] = &sets[i]
	}
	var changes []backend.Change
	for _, name := range names() {
		for _, typ := range []string{"A", "CNAME"} {
			changes = append(changes, f.plan(listed, name, typ)...)
		}
	}
	return f.backend.Apply(t.Context(), testZone, changes)
}

// plan returns the changes of external-dns for one name and type.
func (f *fixture) plan(listed map[backend.Key]*backend.RRset, name, typ string) []backend.Change {
	record := rrset(name, typ, f.wanted[name])
	ownership := rrset(strings.ToLower(typ)+"-"+name, "TXT", ownerText)
	oldRecord, oldOwnership := listed[record.Key], listed[ownership.Key]
	write := []backend.Change{{Old: oldRecord, New: record, Unit: name}, {Old: oldOwnership, New: ownership, Unit: name}}
	isWanted := typeOf(f.wanted[name]) == typ
	switch {
	case oldRecord == nil && isWanted:
		return write
	case oldRecord == nil || oldOwnership == nil: // only owned records are updated or deleted
		return nil
	case !isWanted:
		return []backend.Change{{Old: oldRecord, Unit: name}, {Old: oldOwnership, Unit: name}}
	case !oldRecord.Same(record) || oldRecord.TTL != record.TTL:
		return write
	}
	return nil
}

// typeOf returns the type of a record with the value, or "" if there must be none.
func typeOf(value string) string {
	switch value {
	case "":
		return ""
	case hub:
		return "CNAME"
	}
	return "A"
}

const hub = "hub.example.net"

func names() []string { return []string{"a.example.org", "b.example.org", "c.example.org"} }

// Servers are stopped, emptied, restored and restarted in any order. Published names that are still desired must not disappear from a
// running server. At the end, all servers must have the desired records, and manually created records must be unchanged.
func TestPrimariesConvergeAfterOutages(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		f := &fixture{fatal: rt.Fatal, wanted: map[string]string{}}
		for range rapid.IntRange(2, 3).Draw(rt, "servers") {
			f.servers = append(f.servers, startPrimary(t))
			f.saved = append(f.saved, content{})
		}
		manual := backend.Key{Name: "hand.example.org", Type: "A"}
		f.servers[0].sets[manual] = []string{"192.0.2.9"}
		f.restart()
		defer func() { _ = f.backend.Close() }()

		published := make([]content, len(f.servers)) // by server: records that must not disappear
		for range rapid.IntRange(1, 25).Draw(rt, "steps") {
			i := rapid.IntRange(0, len(f.servers)-1).Draw(rt, "server")
			s := f.servers[i]
			step := rapid.SampledFrom([]string{
				"want", "want", "want", "synchronize", "down", "up", "up", "wait", "empty", "save", "put back", "restart",
			}).Draw(rt, "step")
			switch step {
			case "down", "up":
				s.set(func() { s.down = step == "down" })
			case "save":
				f.saved[i], _ = s.state()
			case "empty":
				s.rollBackTo(content{})
				published[i] = nil
			case "put back":
				s.rollBackTo(f.saved[i])
				published[i] = nil
			case "want":
				name := rapid.SampledFrom(names()).Draw(rt, "name")
				f.wanted[name] = rapid.SampledFrom([]string{"", "192.0.2.1", "192.0.2.2", hub}).Draw(rt, "address")
				_ = f.synchronize(t) // it fails if all servers are down
			case "synchronize":
				_ = f.synchronize(t)
			case "wait":
				time.Sleep(5 * time.Millisecond)
			case "restart":
				f.restart()
				clear(published) // the last message of the previous process may still be in progress
				time.Sleep(2 * time.Millisecond)
				continue
			}
			f.requireNothingVanished(rt, published, manual)
		}

		for _, s := range f.servers {
			s.set(func() { s.down = false })
		}
		f.requireConvergence(t, rt, published, manual)
	})
}

// requireConvergence synchronizes until all servers are active and have the desired records. Nothing may vanish on the way.
func (f *fixture) requireConvergence(t *testing.T, rt *rapid.T, published []content, manual backend.Key) {
	want := f.wantedContent()
	var wrong string
	for end := time.Now().Add(3 * visibilityDelay); time.Now().Before(end); {
		err := f.synchronize(t)
		f.requireNothingVanished(rt, published, manual)
		wrong = f.describeDifferences(want, manual)
		excluded := f.backend.Away(testZone)
		if wrong == "" && len(excluded) == 0 {
			return
		}
		if len(excluded) > 0 {
			wrong += fmt.Sprint(excluded)
		}
		wrong += fmt.Sprint(err)
		time.Sleep(time.Millisecond)
	}
	rt.Fatalf("want %v; %s", want, wrong)
}

// requireNothingVanished requires that each server still has its published records that are desired, and that only the first one has
// the manual record. It then updates published.
func (f *fixture) requireNothingVanished(rt *rapid.T, published []content, manual backend.Key) {
	excluded := f.backend.Away(testZone)
	for i, s := range f.servers {
		sets, up := s.state()
		for k := range published[i] {
			mustStay := k == manual || typeOf(f.wanted[k.Name]) == k.Type
			if up && mustStay && sets[k] == nil {
				rt.Fatalf("%s has vanished from server %d", k, i)
			}
		}
		if i > 0 && sets[manual] != nil {
			rt.Fatalf("%s was copied to server %d", manual, i)
		}
		published[i] = sets
		if slices.ContainsFunc(excluded, func(a backend.Absence) bool { return a.Server == s.addr }) {
			published[i] = nil // an earlier deletion may still be in progress
		}
	}
}

// wantedContent returns the desired records with their ownership records.
func (f *fixture) wantedContent() content {
	want := content{}
	for name, value := range f.wanted {
		if typ := typeOf(value); typ != "" {
			want[backend.Key{Name: name, Type: typ}] = []string{strings.Replace(value, hub, hub+".", 1)}
			want[backend.Key{Name: strings.ToLower(typ) + "-" + name, Type: "TXT"}] = []string{ownerText}
		}
	}
	return want
}

// describeDifferences describes the servers whose records differ from want, apart from the manual one. It returns "" if there are none.
func (f *fixture) describeDifferences(want content, manual backend.Key) string {
	wrong := ""
	for i, s := range f.servers {
		sets, _ := s.state()
		// An ownership record may remain after the type of its record has changed, if the server missed the deletion. It says
		// nothing about the existing records.
		maps.DeleteFunc(sets, func(k backend.Key, _ []string) bool {
			isLeftoverOwnership := k.Type == "TXT" && want[k] == nil
			return k == manual || isLeftoverOwnership
		})
		if !maps.EqualFunc(sets, want, slices.Equal) {
			wrong += fmt.Sprintf("server %d holds %v; ", i, sets)
		}
	}
	return wrong
}
