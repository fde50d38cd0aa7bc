package rfc2136_test

import (
	"context"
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

// transfers contains the messages of transfers; each inner slice is one message.
type transfers [][]string

func (m transfers) to(t *testing.T, q *dns.Msg) []*dns.Msg {
	var out []*dns.Msg
	for _, lines := range m {
		out = append(out, message(t, q, lines...))
	}
	return out
}

func TestListReadsAFullTransfer(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		transfer transfers
		want     []string
	}{
		"an empty zone": {transfers{{"SOA 1", "@ 60 NS ns", "SOA 1"}}, nil},
		"one message":   {transfers{{"SOA 1", "www 60 A 192.0.2.1", "SOA 1"}}, []string{"www.example.org A 1m0s 192.0.2.1"}},
		"a message for each record": {
			transfers{{"SOA 1"}, {"www 60 A 192.0.2.2"}, {"www 60 A 192.0.2.1"}, {"SOA 1"}},
			[]string{"www.example.org A 1m0s 192.0.2.1 192.0.2.2"},
		},
		"RRsets in pieces": {
			transfers{{"SOA 1", "www 60 A 192.0.2.2", "x 60 TXT x", "www 60 A 192.0.2.1", "SOA 1"}},
			[]string{"www.example.org A 1m0s 192.0.2.1 192.0.2.2", "x.example.org TXT 1m0s x"},
		},
		"the zone's own NS left out, others not": {
			transfers{{"SOA 1", "@ 60 NS ns", "sub 60 NS ns", "SOA 1"}},
			[]string{"sub.example.org NS 1m0s ns.example.org"},
		},
		"other types and impossible names left out": {
			transfers{{
				"SOA 1", `@ 60 CAA 0 issue "x"`, `a\.b 60 A 192.0.2.1`, `x\@y 60 A 192.0.2.1`,
				"other.example. 60 A 192.0.2.1", "ok 60 A 192.0.2.1", "SOA 1",
			}},
			[]string{"ok.example.org A 1m0s 192.0.2.1"},
		},
		"mixed case and wildcards": {
			transfers{{"SOA 1", "WWW 60 CNAME LB.Example.NET.", "*.Apps 60 A 192.0.2.1", "SOA 1"}},
			[]string{"www.example.org CNAME 1m0s lb.example.net", "*.apps.example.org A 1m0s 192.0.2.1"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := startFake(t, func(q *dns.Msg) []*dns.Msg { return c.transfer.to(t, q) })
			sets, err := f.open().List(t.Context(), zone)
			if err != nil {
				t.Fatal(err)
			}
			requireRows(t, sets, c.want)
		})
	}
}

func requireRows(t *testing.T, sets []backend.RRset, want []string) {
	t.Helper()
	wanted := map[string]bool{}
	for _, w := range want {
		wanted[w] = true
	}
	if diff := cmp.Diff(wanted, rows(sets)); diff != "" {
		t.Errorf("listed (-want +got):\n%s", diff)
	}
}

func TestListNeverReturnsAPartialZone(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		answer  func(t *testing.T, q *dns.Msg) []*dns.Msg
		kind    backend.Kind
		wantErr string
	}{
		"nothing": {
			answer:  func(*testing.T, *dns.Msg) []*dns.Msg { return nil },
			kind:    backend.Temporary,
			wantErr: "closed",
		},
		"no SOA at the start": {
			answer: func(t *testing.T, q *dns.Msg) []*dns.Msg {
				return transfers{{"www 60 A 192.0.2.1", "SOA 1"}}.to(t, q)
			},
			kind:    backend.Temporary,
			wantErr: "does not start",
		},
		"no records at all": {
			answer: func(t *testing.T, q *dns.Msg) []*dns.Msg {
				return transfers{{}}.to(t, q)
			},
			kind:    backend.Rejected,
			wantErr: "does not support zone transfers",
		},
		"another SOA at the end": {
			answer: func(t *testing.T, q *dns.Msg) []*dns.Msg {
				return transfers{{"SOA 1", "www 60 A 192.0.2.1", "SOA 2"}}.to(t, q)
			},
			kind:    backend.Temporary,
			wantErr: "changed during",
		},
		"more after the end": {
			answer: func(t *testing.T, q *dns.Msg) []*dns.Msg {
				return transfers{{"SOA 1", "www 60 A 192.0.2.1", "SOA 1", "late 60 A 192.0.2.1"}}.to(t, q)
			},
			kind:    backend.Temporary,
			wantErr: "after its end",
		},
		"an error in the middle": {
			answer: func(t *testing.T, q *dns.Msg) []*dns.Msg {
				return append(transfers{{"SOA 1", "www 60 A 192.0.2.1"}}.to(t, q), rcode(q, dns.RcodeServerFailure)...)
			},
			kind:    backend.Temporary,
			wantErr: "SERVFAIL",
		},
		"refused": {
			answer:  func(_ *testing.T, q *dns.Msg) []*dns.Msg { return rcode(q, dns.RcodeRefused) },
			kind:    backend.Denied,
			wantErr: "REFUSED",
		},
		"not its zone": {
			answer:  func(_ *testing.T, q *dns.Msg) []*dns.Msg { return rcode(q, dns.RcodeNotAuth) },
			kind:    backend.Rejected,
			wantErr: "not a primary of zone " + zone,
		},
		"the answer to another question": {
			answer: func(t *testing.T, q *dns.Msg) []*dns.Msg {
				m := message(t, q, "SOA 1", "SOA 1")
				m.Id++
				return []*dns.Msg{m}
			},
			kind:    backend.Temporary,
			wantErr: "something else",
		},
		"a truncated message": {
			answer: func(t *testing.T, q *dns.Msg) []*dns.Msg {
				m := message(t, q, "SOA 1", "SOA 1")
				m.Truncated = true
				return []*dns.Msg{m}
			},
			kind:    backend.Temporary,
			wantErr: "something else",
		},
		"another class": {
			answer: func(t *testing.T, q *dns.Msg) []*dns.Msg {
				return transfers{{"SOA 1", "www 60 CH A 192.0.2.1", "SOA 1"}}.to(t, q)
			},
			kind:    backend.Temporary,
			wantErr: "class",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := startFake(t, func(q *dns.Msg) []*dns.Msg { return c.answer(t, q) })
			sets, err := f.open().List(t.Context(), zone)
			if sets != nil || err == nil {
				t.Fatalf("%d RRsets are listed, error %v; want an error alone", len(sets), err)
			}
			hasWantedText := strings.HasPrefix(err.Error(), "rfc2136: list example.org: ") && strings.Contains(err.Error(), c.wantErr)
			if backend.KindOf(err) != c.kind || !hasWantedText {
				t.Errorf("the error is %s: %v; want %s and %q", backend.KindOf(err), err, c.kind, c.wantErr)
			}
		})
	}
}

// base returns the zone with serial 10. Each test changes it.
func base() []string {
	return []string{"SOA 10", "one 60 A 192.0.2.1", "two 60 A 192.0.2.2", "two 60 A 192.0.2.3", "three 60 TXT t", "SOA 10"}
}

// An incremental transfer begins and ends with the newest SOA. Each difference in between consists of the old SOA, the deleted records,
// the new SOA and the added records (RFC 1995 §4).
func TestListAppliesIncrementalTransfers(t *testing.T) {
	t.Parallel()
	one := "one.example.org A 1m0s 192.0.2.1"
	two := "two.example.org A 1m0s 192.0.2.2 192.0.2.3"
	three := "three.example.org TXT 1m0s t"
	full := []string{"SOA 13", "full 60 A 192.0.2.9", "SOA 13"}
	afterFull := []string{"full.example.org A 1m0s 192.0.2.9"}
	for name, c := range map[string]struct {
		serial  string // serial in the response to the SOA query
		ixfr    transfers
		want    []string
		queries []string // queries after the first listing
	}{
		"the same serial": {serial: "10", ixfr: nil, want: []string{one, two, three}, queries: []string{"SOA"}},
		"one difference": {
			serial: "11",
			ixfr: transfers{{
				"SOA 11", "SOA 10", "one 60 A 192.0.2.1", "SOA 11", "one 30 A 192.0.2.7", "new 60 A 192.0.2.8",
				"SOA 11",
			}},
			want:    []string{"one.example.org A 30s 192.0.2.7", "new.example.org A 1m0s 192.0.2.8", two, three},
			queries: []string{"SOA", "IXFR"},
		},
		"somebody writes meanwhile": {
			serial: "11",
			ixfr: transfers{{
				"SOA 12", "SOA 10", "SOA 11", "new 60 A 192.0.2.8", "SOA 11", "three 60 TXT t", "SOA 12", "SOA 12",
			}},
			want:    []string{"new.example.org A 1m0s 192.0.2.8", one, two},
			queries: []string{"SOA", "IXFR"},
		},
		"rolled back and changed again": {
			serial:  "3",
			ixfr:    transfers{{"SOA 12", "SOA 10", "SOA 12", "new 60 A 192.0.2.8", "SOA 12"}},
			want:    afterFull,
			queries: []string{"SOA", "IXFR", "AXFR"},
		},
		"two differences in pieces": {
			serial: "12",
			ixfr: transfers{
				{"SOA 12"}, {"SOA 10", "two 60 A 192.0.2.2"}, {"SOA 11"},
				{"SOA 11", "three 60 TXT t", "SOA 12", "two 60 A 192.0.2.4"}, {"SOA 12"},
			},
			want:    []string{one, "two.example.org A 1m0s 192.0.2.3 192.0.2.4"},
			queries: []string{"SOA", "IXFR"},
		},
		"all records are deleted": {
			serial: "11",
			ixfr: transfers{{
				"SOA 11", "SOA 10", "one 60 A 192.0.2.1", "two 60 A 192.0.2.2", "two 60 A 192.0.2.3", "three 60 TXT t",
				"SOA 11", "SOA 11",
			}},
			want:    nil,
			queries: []string{"SOA", "IXFR"},
		},
		"nothing that is listed": {
			serial:  "11",
			ixfr:    transfers{{"SOA 11", "SOA 10", "SOA 11", `@ 60 CAA 0 issue "x"`, "@ 60 NS ns2", "SOA 11"}},
			want:    []string{one, two, three},
			queries: []string{"SOA", "IXFR"},
		},
		"a full answer": {serial: "13", ixfr: transfers{full}, want: afterFull, queries: []string{"SOA", "IXFR"}},
		"a full answer in pieces": {
			serial:  "13",
			ixfr:    transfers{full[:1], full[1:]},
			want:    afterFull,
			queries: []string{"SOA", "IXFR"},
		},
		"only the old SOA": {
			serial:  "13",
			ixfr:    transfers{{"SOA 10"}},
			want:    afterFull,
			queries: []string{"SOA", "IXFR", "AXFR"},
		},
		"an emptied server": {
			serial:  "3",
			ixfr:    transfers{{"SOA 3"}},
			want:    afterFull,
			queries: []string{"SOA", "IXFR", "AXFR"},
		},
		"differences not known": {serial: "13", ixfr: nil, want: afterFull, queries: []string{"SOA", "IXFR", "AXFR"}},
		"a deleted record is not in the copy": {
			serial:  "13",
			ixfr:    transfers{{"SOA 13", "SOA 10", "nobody 60 A 192.0.2.1", "SOA 13", "SOA 13"}},
			want:    afterFull,
			queries: []string{"SOA", "IXFR", "AXFR"},
		},
		"an added record is already in the copy": {
			serial:  "13",
			ixfr:    transfers{{"SOA 13", "SOA 10", "SOA 13", "one 60 A 192.0.2.1", "SOA 13"}},
			want:    afterFull,
			queries: []string{"SOA", "IXFR", "AXFR"},
		},
		"a broken chain": {
			serial:  "13",
			ixfr:    transfers{{"SOA 13", "SOA 10", "SOA 11", "SOA 12", "SOA 13", "SOA 13"}},
			want:    afterFull,
			queries: []string{"SOA", "IXFR", "AXFR"},
		},
		"text cut in an unusual way": {
			serial:  "13",
			ixfr:    transfers{{"SOA 13", "SOA 10", "SOA 13", `odd 60 TXT "a" "b"`, "SOA 13"}},
			want:    afterFull,
			queries: []string{"SOA", "IXFR", "AXFR"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			first := true
			f := startFake(t, func(q *dns.Msg) []*dns.Msg {
				switch q.Question[0].Qtype {
				case dns.TypeSOA:
					return []*dns.Msg{message(t, q, "SOA "+c.serial)}
				case dns.TypeIXFR:
					if held := q.Ns[0].(*dns.SOA); held.Serial != 10 || held.Hdr.Name != zone+"." {
						t.Errorf("the IXFR query has the SOA %v", held)
					}
					if c.ixfr == nil {
						return rcode(q, dns.RcodeNotImplemented)
					}
					return c.ixfr.to(t, q)
				}
				if first {
					first = false
					return transfers{base()}.to(t, q)
				}
				return transfers{full}.to(t, q)
			})
			b := f.open()
			before, err := b.List(t.Context(), zone)
			if err != nil {
				t.Fatal(err)
			}
			sets, err := b.List(t.Context(), zone)
			if err != nil {
				t.Fatal(err)
			}
			requireRows(t, sets, c.want)
			requireRows(t, before, []string{one, two, three}) // the returned slice did not change
			if queries := f.questions()[1:]; !slices.Equal(queries, c.queries) {
				t.Errorf("asked %v, want %v", queries, c.queries)
			}
		})
	}
}

// After a restart, a server may have a restored zone, which other clients have changed until it reached any serial. The zone must be
// read as if it were unknown.
func TestListReadsAllAfterAConnectionEnded(t *testing.T) {
	t.Parallel()
	restored := []string{"SOA 10", "one 60 A 192.0.2.1", "restored 60 A 192.0.2.9", "SOA 10"}
	for name, c := range map[string]struct {
		serial string
		zone   []string
		want   []string
		same   bool // the same slice is returned
	}{
		"the serial of the copy, other records": {
			serial: "10",
			zone:   restored,
			want:   []string{"one.example.org A 1m0s 192.0.2.1", "restored.example.org A 1m0s 192.0.2.9"},
			same:   false,
		},
		"a later serial, whose differences begin at another content": {
			serial: "12",
			zone:   []string{"SOA 12", "one 60 A 192.0.2.1", "restored 60 A 192.0.2.9", "SOA 12"},
			want:   []string{"one.example.org A 1m0s 192.0.2.1", "restored.example.org A 1m0s 192.0.2.9"},
			same:   false,
		},
		"the zone as it was": {
			serial: "10",
			zone:   base(),
			want:   []string{"one.example.org A 1m0s 192.0.2.1", "two.example.org A 1m0s 192.0.2.2 192.0.2.3", "three.example.org TXT 1m0s t"},
			same:   true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var restarted atomic.Bool
			f := startFake(t, func(q *dns.Msg) []*dns.Msg {
				switch typ := q.Question[0].Qtype; {
				case typ == dns.TypeSOA && restarted.CompareAndSwap(false, true):
					return nil // the connection from before the restart
				case typ == dns.TypeSOA:
					return []*dns.Msg{message(t, q, "SOA "+c.serial)}
				case restarted.Load():
					return transfers{c.zone}.to(t, q)
				}
				return transfers{base()}.to(t, q)
			})
			b := f.open()
			before, err := b.List(t.Context(), zone)
			if err != nil {
				t.Fatal(err)
			}
			sets, err := b.List(t.Context(), zone)
			if err != nil {
				t.Fatal(err)
			}
			requireRows(t, sets, c.want)
			if same := &sets[0] == &before[0]; same != c.same {
				t.Errorf("the list is the very same: %t, want %t", same, c.same)
			}
			if want := []string{"AXFR", "SOA", "SOA", "AXFR"}; !slices.Equal(f.questions(), want) {
				t.Errorf("asked %v, want %v", f.questions(), want)
			}
		})
	}
}

func TestListHandlesSerialWraparound(t *testing.T) {
	t.Parallel()
	f := startFake(t, func(q *dns.Msg) []*dns.Msg {
		switch q.Question[0].Qtype {
		case dns.TypeSOA:
			return []*dns.Msg{message(t, q, "SOA 1")}
		case dns.TypeIXFR:
			return transfers{{"SOA 1"}, {"SOA 4294967295", "SOA 1", "www 60 A 192.0.2.1", "SOA 1"}}.to(t, q)
		}
		return transfers{{"SOA 4294967295", "SOA 4294967295"}}.to(t, q)
	})
	b := f.open()
	for range 2 { // a full transfer, then an incremental one
		if _, err := b.List(t.Context(), zone); err != nil {
			t.Fatal(err)
		}
	}
	sets, err := b.List(t.Context(), zone)
	if err != nil {
		t.Fatal(err)
	}
	requireRows(t, sets, []string{"www.example.org A 1m0s 192.0.2.1"})
	if want := []string{"AXFR", "SOA", "IXFR", "SOA"}; !slices.Equal(f.questions(), want) {
		t.Errorf("asked %v, want %v", f.questions(), want)
	}
}

// Records that differ between servers are reported in a form that never equals the desired one.
func TestListMergesTheRecordsOfSeveralServers(t *testing.T) {
	t.Parallel()
	var servers []string
	for _, zone := range [][]string{
		{"all 60 A 192.0.2.1", "value 60 A 192.0.2.1", "ttl 60 A 192.0.2.1"},
		{"all 60 A 192.0.2.1", "value 60 A 192.0.2.2", "ttl 60 A 192.0.2.1", "second 60 A 192.0.2.1"},
		{"all 60 A 192.0.2.1", "value 60 A 192.0.2.2", "ttl 90 A 192.0.2.1", "third 60 A 192.0.2.1"},
	} {
		lines := slices.Concat([]string{"SOA 1"}, zone, []string{"SOA 1"})
		f := startFake(t, func(q *dns.Msg) []*dns.Msg { return transfers{lines}.to(t, q) })
		servers = append(servers, f.addr)
	}
	b, err := rfc2136.New(rfc2136.Config{Servers: servers})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	sets, err := b.List(t.Context(), zone)
	if err != nil {
		t.Fatal(err)
	}
	requireRows(t, sets, []string{
		"all.example.org A 1m0s 192.0.2.1", "value.example.org A 0s 192.0.2.1 192.0.2.2", "ttl.example.org A 0s 192.0.2.1",
		"second.example.org A 0s 192.0.2.1", "third.example.org A 0s 192.0.2.1",
	})
}

// If a transfer takes longer than any caller waits, it continues, and a later call gets its result.
func TestASlowTransferContinuesForALaterCall(t *testing.T) {
	t.Parallel()
	var transferred atomic.Int32
	f := startFake(t, func(q *dns.Msg) []*dns.Msg {
		if q.Question[0].Qtype == dns.TypeAXFR {
			transferred.Add(1)
			time.Sleep(300 * time.Millisecond)
		}
		return []*dns.Msg{message(t, q, "SOA 1", "www 60 A 192.0.2.1", "SOA 1")}
	})
	b := f.open()
	for range 20 {
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		sets, err := b.List(ctx, zone)
		cancel()
		if err == nil {
			requireRows(t, sets, []string{"www.example.org A 1m0s 192.0.2.1"})
			if n := transferred.Load(); n != 1 {
				t.Errorf("the zone was transferred %d times", n)
			}
			return
		}
		if sets != nil || backend.KindOf(err) != backend.Temporary {
			t.Fatalf("%d RRsets and %v, want a temporary error alone", len(sets), err)
		}
	}
	t.Error("the zone is never listed")
}
