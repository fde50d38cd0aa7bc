package rfc2136

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/miekg/dns"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// received returns the message as a server reads it, and its length.
func received(t interface{ Fatal(...any) }, u *updateMessage) (m dns.Msg, length int) {
	raw, err := u.Pack()
	if err != nil {
		t.Fatal(err)
	}
	if err := m.Unpack(raw); err != nil {
		t.Fatal(err)
	}
	return m, len(raw)
}

// creation returns a unit that creates an RRset.
func creation(name, typ string, values ...string) *unit {
	return &unit{changes: []backend.Change{{New: &backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: time.Minute, Values: values}}}}
}

// runOf returns a run for example.org, without a key.
func runOf(units ...*unit) *run {
	s := &session{server: &server{}, zone: "example.org", conn: &connection{}, scope: recordScope()}
	return &run{session: s, pending: units, limit: len(units)}
}

func TestUpdateHasItsRecordsInTheirSections(t *testing.T) {
	u := newUpdateMessage("example.org")
	u.NameNotUsed(u.rrset("alias.example.org", dns.TypeANY))
	u.RRsetNotUsed(u.rrset("www.example.org", dns.TypeA))
	u.RRsetUsed(u.rrset("some.example.org", dns.TypeTXT))
	u.Used(u.records("old.example.org", dns.TypeA, 0, "192.0.2.1"))
	u.RemoveRRset(u.rrset("example.org", dns.TypeMX))
	u.Insert(u.records("*.a.b.example.org", dns.TypeA, 5*time.Minute, "192.0.2.2"))
	if u.err != nil {
		t.Fatal(u.err)
	}
	m, length := received(t, u)
	if length != u.maxLen { // no name is repeated
		t.Errorf("maxLen is %d, the message has %d bytes", u.maxLen, length)
	}
	want := []string{
		"zone ;example.org.	IN	 SOA",
		"pre alias.example.org.	0	NONE	ANY	",
		"pre www.example.org.	0	NONE	A	",
		"pre some.example.org.	0	CLASS255	TXT	",
		"pre old.example.org.	0	IN	A	192.0.2.1",
		"upd example.org.	0	CLASS255	MX	0 ",
		"upd *.a.b.example.org.	300	IN	A	192.0.2.2",
	}
	got := []string{"zone " + m.Question[0].String()}
	for _, rr := range m.Answer {
		got = append(got, "pre "+rr.String())
	}
	for _, rr := range m.Ns {
		got = append(got, "upd "+rr.String())
	}
	if diff := cmp.Diff(want, got); diff != "" || m.Opcode != dns.OpcodeUpdate {
		t.Errorf("opcode %d (-want +got):\n%s", m.Opcode, diff)
	}
}

// A message has its first units unchanged and fits, however its names are compressed. An invalid unit does not affect the others.
func TestMessagesFitAndOmitInvalidUnits(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		var units []*unit
		var valid []string
		label := rapid.StringMatching(`[a-c]{1,60}(\\046|\.[a-c])?`)
		for range rapid.IntRange(0, 900).Draw(rt, "units") {
			name := label.Draw(rt, "name") + ".example.org"
			switch rapid.IntRange(0, 200).Draw(rt, "fate") {
			case 100:
				units = append(units, creation("a.."+name, "A", "192.0.2.1"))
			case 101:
				units = append(units, creation(name, "A", "192.0.2.1", "x"))
			default:
				units, valid = append(units, creation(name, "A", "192.0.2.1")), append(valid, name)
			}
		}
		var required, added []string
		r := runOf(units...)
		for len(r.pending) > 0 {
			u, n := r.fill()
			r.pending = r.pending[n:]
			m, length := received(rt, u)
			if length > u.maxLen || length > dns.MaxMsgSize || len(m.Answer) != n || len(m.Ns) != n {
				rt.Fatalf("%d units have %d prerequisites, %d additions and %d of at most %d bytes", n, len(m.Answer), len(m.Ns), length, u.maxLen)
			}
			for i := range n {
				required, added = append(required, record.Name(m.Answer[i].Header().Name)), append(added, record.Name(m.Ns[i].Header().Name))
			}
		}
		if diff := cmp.Diff(valid, required) + cmp.Diff(valid, added); diff != "" || len(r.errs) != len(units)-len(valid) {
			rt.Fatalf("%d of %d units are valid, with the errors %v (-want +got):\n%s", len(valid), len(units), r.errs, diff)
		}
	})
}

// The unit only fits because its long name is compressed.
func TestAUnitMayFillAMessageToTheLastByte(t *testing.T) {
	fill := func(extra int) (length, n int) {
		values := []string{strings.Repeat("x", extra)}
		for i := range 574 {
			values = append(values, fmt.Sprintf("%0101d", i))
		}
		u, n := runOf(creation(strings.Repeat("n", 30)+".example.org", "TXT", values...)).fill()
		_, length = received(t, u)
		return length, n
	}
	shortest, _ := fill(0)
	room := dns.MaxMsgSize - shortest
	if length, n := fill(room); n != 1 || length != dns.MaxMsgSize {
		t.Errorf("%d units are in a message of %d bytes", n, length)
	}
	if _, n := fill(room + 1); n != 0 {
		t.Error("a unit that is one byte too long is accepted")
	}
}

func TestUpdateRefusesNamesThatAreTooLong(t *testing.T) {
	for first, fits := range map[string]bool{"x": true, "xx": false} {
		name := first + strings.Repeat(".x", 120) + ".example.org" // 253 bytes and 254
		u := newUpdateMessage("example.org")
		u.RemoveRRset(u.rrset(name, dns.TypeA))
		if accepted := u.err == nil; accepted != fits {
			t.Errorf("a name of %d bytes: %v", len(name), u.err)
		}
	}
}
