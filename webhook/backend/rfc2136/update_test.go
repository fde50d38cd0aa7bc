package rfc2136_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

// set parses an RRset such as "www A 60 192.0.2.1 192.0.2.2". The name is relative to the zone; "@" is the zone's own name.
func set(line string) *backend.RRset {
	f := strings.Fields(line)
	name := f[0] + "." + zone
	if f[0] == "@" {
		name = zone
	}
	ttl, err := time.ParseDuration(f[2] + "s")
	if err != nil {
		panic(err)
	}
	return &backend.RRset{Key: backend.Key{Name: name, Type: f[1]}, TTL: ttl, Values: f[3:]}
}

func create(line string) backend.Change      { return backend.Change{New: set(line)} }
func remove(line string) backend.Change      { return backend.Change{Old: set(line)} }
func replace(from, to string) backend.Change { return backend.Change{Old: set(from), New: set(to)} }

func inUnit(unit string, c backend.Change) backend.Change {
	c.Unit = unit
	return c
}

// sections formats an UPDATE as one line for each prerequisite, then one for each change:
//
//	none NAME TYPE          the RRset must not exist; with type ANY, the name must have no records
//	some NAME TYPE          the RRset must exist
//	is NAME TYPE VALUE      the RRset must consist of exactly the values of these lines
//	delete NAME TYPE        deletes the RRset
//	remove NAME TYPE VALUE  deletes one record
//	add NAME TYPE VALUE     adds one record
func sections(m *dns.Msg) []string {
	var out []string
	// In an UPDATE, the answer section has the prerequisites, the authority section (Ns) has the changes, and the class is the verb.
	for _, rr := range m.Answer {
		h := rr.Header()
		verb := map[uint16]string{dns.ClassNONE: "none", dns.ClassANY: "some", dns.ClassINET: "is"}[h.Class]
		out = append(out, strings.TrimSpace(fmt.Sprintf("%s %s %s %s", verb, h.Name, dns.TypeToString[h.Rrtype], data(rr))))
	}
	for _, rr := range m.Ns {
		h := rr.Header()
		verb := map[uint16]string{dns.ClassANY: "delete", dns.ClassINET: "add", dns.ClassNONE: "remove"}[h.Class]
		rdata := data(rr)
		if h.Class == dns.ClassNONE {
			rdata = strings.TrimPrefix(rr.String(), h.String())
		}
		out = append(out, strings.TrimSpace(fmt.Sprintf("%s %s %s %s", verb, h.Name, dns.TypeToString[h.Rrtype], rdata)))
	}
	return out
}

func data(rr dns.RR) string {
	if rr.Header().Class != dns.ClassINET {
		return ""
	}
	return strings.TrimPrefix(rr.String(), rr.Header().String())
}

func TestEveryChangeHasPrerequisites(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		changes []backend.Change
		want    []string
	}{
		"create": {
			changes: []backend.Change{create("www A 60 192.0.2.1")},
			want:    []string{"none www.example.org. ANY", "add www.example.org. A 192.0.2.1"},
		},
		"create at the zone's name": {
			changes: []backend.Change{create("@ A 60 192.0.2.1"), create("@ AAAA 60 2001:db8::1")},
			want: []string{
				"none example.org. A", "none example.org. CNAME", "none example.org. AAAA",
				"add example.org. A 192.0.2.1", "add example.org. AAAA 2001:db8::1",
			},
		},
		"create beside a change": {
			changes: []backend.Change{create("www AAAA 60 2001:db8::1"), replace("www A 60 192.0.2.1", "www A 60 192.0.2.2")},
			want: []string{"none www.example.org. AAAA", "none www.example.org. CNAME", "is www.example.org. A 192.0.2.1",
				"delete www.example.org. A", "add www.example.org. AAAA 2001:db8::1", "add www.example.org. A 192.0.2.2"},
		},
		"change an address but not its ownership record": {
			changes: []backend.Change{
				inUnit("www", replace("www A 60 192.0.2.1", "www A 60 192.0.2.2")),
				inUnit("www", replace("a-www TXT 60 mine", "a-www TXT 60 mine")),
			},
			want: []string{
				"is www.example.org. A 192.0.2.1", `is a-www.example.org. TXT "mine"`, "delete www.example.org. A",
				"add www.example.org. A 192.0.2.2",
			},
		},
		"create two types of a name": {
			changes: []backend.Change{create("www A 60 192.0.2.1"), create("www AAAA 60 2001:db8::1")},
			want: []string{"none www.example.org. ANY",
				"add www.example.org. A 192.0.2.1", "add www.example.org. AAAA 2001:db8::1"},
		},
		"create an alias": {
			changes: []backend.Change{create("www CNAME 60 lb.example.net")},
			want:    []string{"none www.example.org. ANY", "add www.example.org. CNAME lb.example.net."},
		},
		"replace": {
			changes: []backend.Change{replace("www A 60 192.0.2.1 192.0.2.2", "www A 60 192.0.2.3")},
			want: []string{
				"is www.example.org. A 192.0.2.1", "is www.example.org. A 192.0.2.2", "delete www.example.org. A",
				"add www.example.org. A 192.0.2.3",
			},
		},
		"delete": {
			changes: []backend.Change{remove("www A 60 192.0.2.1")},
			want:    []string{"is www.example.org. A 192.0.2.1", "delete www.example.org. A"},
		},
		"delete and create again": {
			changes: []backend.Change{remove("www A 60 192.0.2.1"), create("www A 60 192.0.2.2")},
			want:    []string{"is www.example.org. A 192.0.2.1", "delete www.example.org. A", "add www.example.org. A 192.0.2.2"},
		},
		"create and delete again": {
			changes: []backend.Change{create("www A 60 192.0.2.1"), remove("www A 60 192.0.2.1"), create("www TXT 60 x")},
			want:    []string{"none www.example.org. ANY", `add www.example.org. TXT "x"`},
		},
		"swap for an alias": {
			changes: []backend.Change{inUnit("u", create("www CNAME 60 lb.example.net")), inUnit("u", remove("www A 60 192.0.2.1"))},
			want: []string{"none www.example.org. AAAA", "none www.example.org. CNAME", "none www.example.org. MX", "none www.example.org. NAPTR",
				"none www.example.org. NS", "none www.example.org. PTR", "none www.example.org. SRV", "none www.example.org. TXT",
				"is www.example.org. A 192.0.2.1", "delete www.example.org. A", "add www.example.org. CNAME lb.example.net."},
		},
		"swap for addresses": {
			changes: []backend.Change{inUnit("u", create("www A 60 192.0.2.1")), inUnit("u", remove("www CNAME 60 lb.example.net"))},
			want: []string{
				"none www.example.org. A", "is www.example.org. CNAME lb.example.net.",
				"delete www.example.org. CNAME", "add www.example.org. A 192.0.2.1",
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := startFake(t, func(q *dns.Msg) []*dns.Msg { return rcode(q, dns.RcodeSuccess) })
			if err := f.open().Apply(t.Context(), zone, c.changes); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff([]string{"UPDATE"}, f.questions()); diff != "" {
				t.Fatalf("asked (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(c.want, sections(f.seen()[0])); diff != "" {
				t.Errorf("the update (-want +got):\n%s", diff)
			}
		})
	}
}

// The first update requires unused names, and fails. The transfer shows that www only has a TXT record, and that the record of done already
// exists. So the second update only adds www, with prerequisites for single types.
func TestApplyReadsTheZoneIfANameIsInUse(t *testing.T) {
	t.Parallel()
	updates := 0
	f := startFake(t, func(q *dns.Msg) []*dns.Msg {
		if q.Opcode != dns.OpcodeUpdate {
			return []*dns.Msg{message(t, q, "SOA 1", "www 60 TXT x", "done 60 A 192.0.2.2", "SOA 1")}
		}
		updates++
		if updates == 1 {
			return rcode(q, dns.RcodeYXDomain)
		}
		return rcode(q, dns.RcodeSuccess)
	})
	err := f.open().Apply(t.Context(), zone, []backend.Change{create("www A 60 192.0.2.1"), create("done A 60 192.0.2.2")})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"none www.example.org. A", "none www.example.org. CNAME", "add www.example.org. A 192.0.2.1"}
	secondUpdate := f.seen()[2] // after the first update and the transfer
	if diff := cmp.Diff(want, sections(secondUpdate)); diff != "" {
		t.Errorf("the second update (-want +got):\n%s", diff)
	}
}

func hosts(n int) []backend.Change {
	var changes []backend.Change
	for i := range n {
		changes = append(changes, create(fmt.Sprintf("host%05d A 60 192.0.2.%d", i, i%256)))
	}
	return changes
}

// adds reports whether the update adds a record of a name that contains part.
func adds(m *dns.Msg, part string) bool {
	return slices.ContainsFunc(m.Ns, func(rr dns.RR) bool { return strings.Contains(rr.Header().Name, part) })
}

func TestApplyIsolatesRejectedRecords(t *testing.T) {
	t.Parallel()
	for _, code := range []int{dns.RcodeRefused, dns.RcodeFormatError, dns.RcodeServerFailure, dns.RcodeNotZone} {
		t.Run(dns.RcodeToString[code], func(t *testing.T) {
			t.Parallel()
			var added atomic.Int64
			f := startFake(t, func(q *dns.Msg) []*dns.Msg {
				if adds(q, "host00123") || adds(q, "host00700") {
					return rcode(q, code)
				}
				added.Add(int64(len(q.Ns)))
				return rcode(q, dns.RcodeSuccess)
			})
			err := f.open().Apply(t.Context(), zone, hosts(1000))
			var named []string
			for _, e := range backend.Errors(err) {
				named = append(named, e.Key.String())
			}
			if want := []string{"host00123.example.org A", "host00700.example.org A"}; !slices.Equal(named, want) {
				t.Errorf("%v are named, want %v: %v", named, want, err)
			}
			if n := added.Load(); n != 998 {
				t.Errorf("%d records were added, want all but two of 1000", n)
			}
			if n := len(f.seen()); n > 100 {
				t.Errorf("%d messages to find two of a thousand", n)
			}
		})
	}
}

func TestApplyStopsIfAllUpdatesAreRejected(t *testing.T) {
	t.Parallel()
	for code, kind := range map[int]backend.Kind{
		dns.RcodeRefused: backend.Denied, dns.RcodeNotAuth: backend.Rejected, dns.RcodeNotZone: backend.Rejected,
		dns.RcodeNotImplemented: backend.Rejected, dns.RcodeServerFailure: backend.Temporary,
	} {
		t.Run(dns.RcodeToString[code], func(t *testing.T) {
			t.Parallel()
			f := startFake(t, func(q *dns.Msg) []*dns.Msg { return rcode(q, code) })
			err := f.open().Apply(t.Context(), zone, hosts(1000))
			all := backend.Errors(err)
			isOneZoneError := len(all) == 1 && all[0].Kind == kind && all[0].Key == (backend.Key{})
			if !isOneZoneError || !strings.Contains(err.Error(), f.addr) {
				t.Errorf("want one %s error about the zone, got: %v", kind, err)
			}
			if n := len(f.seen()); n > 2 { // the update, and an empty one as a probe
				t.Errorf("%d messages to learn that nothing is accepted", n)
			}
		})
	}
}

func TestApplyFillsMessages(t *testing.T) {
	t.Parallel()
	f := startFake(t, func(q *dns.Msg) []*dns.Msg { return rcode(q, dns.RcodeSuccess) })
	if err := f.open().Apply(t.Context(), zone, hosts(10_000)); err != nil {
		t.Fatal(err)
	}
	// A host needs 12+10 bytes for the prerequisite and 2+10+4 for the change, or 12+10+4 if compression is not possible.
	if n := len(f.seen()); n > 7 {
		t.Errorf("%d messages for 10,000 records, 7 can hold them", n)
	}
}

func TestApplyStopsBetweenMessages(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancelCause(t.Context())
	messages := 0
	f := startFake(t, func(q *dns.Msg) []*dns.Msg {
		messages++
		if messages == 3 {
			cancel(errors.New("the budget is spent"))
		}
		return rcode(q, dns.RcodeSuccess)
	})
	err := f.open().Apply(ctx, zone, hosts(10_000))
	if backend.KindOf(err) != backend.Temporary || err == nil ||
		!strings.Contains(err.Error(), "the budget is spent") ||
		!strings.Contains(err.Error(), "of 10000 changes") { // the third response may arrive before or after the end of ctx
		t.Errorf("want a temporary error with the progress and the cause, got: %v", err)
	}
	if n := len(f.seen()); n != 3 {
		t.Errorf("%d messages were sent, want 3", n)
	}
}

// Domain controllers only sign responses to updates. How all versions handle signed queries is unknown.
func TestDomainControllersGetSignedUpdatesAndUnsignedQueries(t *testing.T) {
	t.Parallel()
	f := startFake(t, func(q *dns.Msg) []*dns.Msg {
		wantSigned := q.Opcode == dns.OpcodeUpdate
		if signed := q.IsTsig() != nil; signed != wantSigned {
			t.Errorf("a message with opcode %d is signed: %t", q.Opcode, signed)
		}

		m := message(t, q, "SOA 1", "SOA 1")
		m.Authoritative = true
		return []*dns.Msg{m}
	})
	f.key = rfc2136.TSIG{Name: "k", Secret: "c2VjcmV0"}
	b, err := rfc2136.New(rfc2136.Config{Servers: []string{f.addr}, TSIG: f.key, ActiveDirectory: "windows"})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	if _, err := b.List(t.Context(), zone); err != nil {
		t.Fatal(err)
	}
	if err := b.Apply(t.Context(), zone, hosts(1)); err != nil {
		t.Fatal(err)
	}
	for _, a := range b.Ask(t.Context(), zone, zone, []string{"A"}) {
		if a.Err != nil {
			t.Error(a.Err)
		}
	}
}

func TestApplySendsSmallerMessagesToASlowServer(t *testing.T) {
	t.Parallel()
	const maxRecords = 20
	testEnded := make(chan struct{})
	var written atomic.Int64
	f := startFake(t, func(q *dns.Msg) []*dns.Msg {
		if q.Opcode != dns.OpcodeUpdate {
			return []*dns.Msg{message(t, q, "SOA 1", "SOA 1")}
		}
		if len(q.Ns) > maxRecords { // the server hangs on a large update
			<-testEnded
			return nil
		}
		written.Add(int64(len(q.Ns)))
		return rcode(q, dns.RcodeSuccess)
	})
	defer close(testEnded)
	b, err := rfc2136.New(rfc2136.Config{Servers: []string{f.addr}, Timeout: 500 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	pending := hosts(200)
	for calls := 0; len(pending) > 0; calls++ {
		if calls > 50 {
			t.Fatalf("%d of 200 records were written in 50 calls", written.Load())
		}
		if err := b.Apply(t.Context(), zone, pending); err != nil && backend.KindOf(err) != backend.Temporary {
			t.Fatal(err)
		}
		pending = hosts(200)[written.Load():]
	}
}

func TestApplyReportsAConflictIfPrerequisitesKeepFailing(t *testing.T) {
	t.Parallel()
	serial := 0
	f := startFake(t, func(q *dns.Msg) []*dns.Msg {
		if q.Opcode == dns.OpcodeUpdate {
			return rcode(q, dns.RcodeYXRrset)
		}
		serial++ // the version always changes, and the conflicting record never appears
		soa := fmt.Sprintf("SOA %d", serial)
		return []*dns.Msg{message(t, q, soa, soa)}
	})
	err := f.open().Apply(t.Context(), zone, hosts(1))
	if backend.KindOf(err) != backend.Conflict || len(backend.Errors(err)) != 1 {
		t.Errorf("want one conflict, got: %v", err)
	}
	if n := len(f.seen()); n > 20 {
		t.Errorf("%d messages until it gave up", n)
	}
}

func TestApplyRejectsInvalidChanges(t *testing.T) {
	t.Parallel()
	f := startFake(t, func(q *dns.Msg) []*dns.Msg { return rcode(q, dns.RcodeSuccess) })
	b := f.open()
	for name, changes := range map[string][]backend.Change{
		"outside the zone":    {{New: &backend.RRset{Key: backend.Key{Name: "www.example.net", Type: "A"}, Values: []string{"192.0.2.1"}}}},
		"the zone's NS":       {{Old: set("@ NS 60 ns.example.net")}},
		"an unknown type":     {create("www HINFO 60 x")},
		"no address":          {create("www A 60 nonsense")},
		"an alias at apex":    {create("@ CNAME 60 lb.example.net")},
		"an empty label":      {create("a..b A 60 192.0.2.1")},
		"a label too long":    {create(strings.Repeat("l", 64) + " A 60 192.0.2.1")},
		"no values":           {create("www A 60")},
		"a partly valid unit": {inUnit("u", create("good A 60 192.0.2.1")), inUnit("u", create("bad A 60 nonsense"))},
	} {
		err := b.Apply(t.Context(), zone, append(changes, create("fine A 60 192.0.2.9")))
		if backend.KindOf(err) != backend.Rejected || len(backend.Errors(err)) != len(changes) {
			t.Errorf("%s: want %d rejected, got: %v", name, len(changes), err)
		}
		if last := f.seen()[len(f.seen())-1]; !adds(last, "fine.") || adds(last, "good.") {
			t.Errorf("%s: the update is %v", name, sections(last))
		}
	}
}

// If several clusters have records at one name, a change of one record does not send the others again, unless a server could confuse two
// of them.
func TestUpdateOmitsUnchangedRecords(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		from, to string
		want     []string
	}{
		"add one":    {"www A 60 192.0.2.1 192.0.2.2", "www A 60 192.0.2.1 192.0.2.2 192.0.2.3", []string{"add www.example.org. A 192.0.2.3"}},
		"remove one": {"www A 60 192.0.2.1 192.0.2.2", "www A 60 192.0.2.2", []string{"remove www.example.org. A 192.0.2.1"}},
		"replace one": {
			"www A 60 192.0.2.1 192.0.2.2", "www A 60 192.0.2.2 192.0.2.3",
			[]string{"remove www.example.org. A 192.0.2.1", "add www.example.org. A 192.0.2.3"},
		},
		"replace all": {
			"www A 60 192.0.2.1 192.0.2.2", "www A 60 192.0.2.3",
			[]string{"delete www.example.org. A", "add www.example.org. A 192.0.2.3"},
		},
		"another TTL": {
			"www A 60 192.0.2.1 192.0.2.2", "www A 90 192.0.2.1",
			[]string{"delete www.example.org. A", "add www.example.org. A 192.0.2.1"},
		},
		"TXT values that differ in case": {
			"www TXT 60 a b", "www TXT 60 b A",
			[]string{"delete www.example.org. TXT", `add www.example.org. TXT "b"`, `add www.example.org. TXT "A"`},
		},
		"names": {
			"sub NS 60 a.example.net b.example.net", "sub NS 60 b.example.net",
			[]string{"delete sub.example.org. NS", "add sub.example.org. NS b.example.net."},
		},
		"distinct TXT": {"www TXT 60 a b", "www TXT 60 b c", []string{`remove www.example.org. TXT "a"`, `add www.example.org. TXT "c"`}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := startFake(t, func(q *dns.Msg) []*dns.Msg { return rcode(q, dns.RcodeSuccess) })
			if err := f.open().Apply(t.Context(), zone, []backend.Change{replace(c.from, c.to)}); err != nil {
				t.Fatal(err)
			}
			isPrerequisite := func(line string) bool { return strings.HasPrefix(line, "is ") }
			got := slices.DeleteFunc(sections(f.seen()[0]), isPrerequisite)
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("the update (-want +got):\n%s", diff)
			}
		})
	}
}

// TXT records with an unusual split into strings are required in their exact form, together with the usual ones.
func TestPrerequisitesKeepTheSplitOfTXTRecords(t *testing.T) {
	t.Parallel()
	for name, texts := range map[string][]string{
		"the unusual one last":                {`"usual"`, `"also usual"`, `"un" "usual"`},
		"the unusual one first":               {`"un" "usual"`, `"usual"`, `"also usual"`},
		"the same text cut in two ways":       {`"unusual"`, `"un" "usual"`},
		"the same text in two unusual splits": {`"un" "usual"`, `"unusu" "al"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			lines := []string{"SOA 1"}
			var want []string
			for _, text := range texts {
				lines = append(lines, "note 60 TXT "+text)
				want = append(want, "is note.example.org. TXT "+text)
			}
			f := startFake(t, func(q *dns.Msg) []*dns.Msg {
				if q.Opcode == dns.OpcodeUpdate {
					return rcode(q, dns.RcodeSuccess)
				}
				return []*dns.Msg{message(t, q, append(lines, "SOA 1")...)}
			})
			b := f.open()
			sets, err := b.List(t.Context(), zone)
			if err != nil {
				t.Fatal(err)
			}
			if err := b.Apply(t.Context(), zone, []backend.Change{{Old: &sets[0]}}); err != nil {
				t.Fatal(err)
			}
			seen := f.seen()
			if diff := cmp.Diff(append(want, "delete note.example.org. TXT"), sections(seen[len(seen)-1])); diff != "" {
				t.Errorf("the update (-want +got):\n%s", diff)
			}
		})
	}
}
