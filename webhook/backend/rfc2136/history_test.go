package rfc2136_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/miekg/dns"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

// history contains the records of each version of a zone. The serial of a version is its index + 1.
type history []map[string]bool

func (h history) soa(version int) string { return fmt.Sprintf("SOA %d", version+1) }

// full returns the last version as a full transfer.
func (h history) full() []string {
	last := len(h) - 1
	return slices.Concat([]string{h.soa(last)}, slices.Sorted(maps.Keys(h[last])), []string{h.soa(last)})
}

// since returns the differences since a version (RFC 1995): of each step, or condensed.
func (h history) since(version int, condensed bool) []string {
	last := len(h) - 1
	out := []string{h.soa(last)}
	for from := version; from < last; {
		to := from + 1
		if condensed {
			to = last
		}
		deleted, added := onlyInFirst(h[from], h[to]), onlyInFirst(h[to], h[from])
		out = slices.Concat(out, []string{h.soa(from)}, deleted, []string{h.soa(to)}, added)
		from = to
	}
	return append(out, h.soa(last))
}

func onlyInFirst(first, second map[string]bool) []string {
	var out []string
	for line := range first {
		if !second[line] {
			out = append(out, line)
		}
	}
	slices.Sort(out)
	return out
}

// pieces splits a transfer into messages.
func pieces(rt *rapid.T, lines []string) transfers {
	var out transfers
	for len(lines) > 0 {
		n := rapid.IntRange(1, len(lines)).Draw(rt, "message")
		out = append(out, lines[:n])
		lines = lines[n:]
	}
	return out
}

// answer responds like a server with this history. For an IXFR query, it draws one of the responses that a server may give.
func (h history) answer(t *testing.T, rt *rapid.T, q *dns.Msg) []*dns.Msg {
	send := func(lines []string) []*dns.Msg { return pieces(rt, lines).to(t, q) }
	asked := q.Question[0].Qtype
	if asked == dns.TypeSOA {
		return []*dns.Msg{message(t, q, h.soa(len(h)-1))}
	}
	if asked != dns.TypeIXFR {
		return send(h.full())
	}
	clientVersion := int(q.Ns[0].(*dns.SOA).Serial) - 1
	const refuse, wholeZone, condensed, eachStep = 0, 1, 2, 3
	style := rapid.IntRange(refuse, eachStep).Draw(rt, "answer")
	switch style {
	case refuse:
		return rcode(q, dns.RcodeRefused)
	case wholeZone:
		return send(h.full())
	}
	return send(h.since(clientVersion, style == condensed))
}

func TestListReturnsTheCurrentZoneAfterAnyChanges(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		// All records of a name and type have the same TTL, as on real servers.
		record := rapid.Custom(func(rt *rapid.T) string {
			name := rapid.IntRange(0, 4).Draw(rt, "name")
			if rapid.Bool().Draw(rt, "text") {
				return fmt.Sprintf(`n%d 60 TXT "%d"`, name, rapid.IntRange(0, 3).Draw(rt, "value"))
			}
			return fmt.Sprintf("n%d 60 A 192.0.2.%d", name, rapid.IntRange(0, 3).Draw(rt, "value"))
		})

		var h history
		f := startFake(t, func(q *dns.Msg) []*dns.Msg {
			return h.answer(t, rt, q)
		})
		b, err := rfc2136.New(rfc2136.Config{Servers: []string{f.addr}, Timeout: 5 * time.Second})
		if err != nil {
			rt.Fatal(err)
		}
		defer b.Close()

		for range rapid.IntRange(1, 6).Draw(rt, "lists") {
			for range rapid.IntRange(0, 3).Draw(rt, "versions") {
				h = append(h, map[string]bool{})
				for _, line := range rapid.SliceOfN(record, 0, 12).Draw(rt, "zone") {
					h[len(h)-1][line] = true
				}
			}
			if len(h) == 0 {
				continue
			}
			sets, err := b.List(t.Context(), zone)
			if err != nil {
				rt.Fatal(err)
			}
			requireZoneVersion(rt, sets, h[len(h)-1])
		}
	})
}

// requireZoneVersion requires that sets has exactly the records of a version, with sorted values.
func requireZoneVersion(rt *rapid.T, sets []backend.RRset, version map[string]bool) {
	listed := 0
	for _, r := range sets {
		label := r.Name[:len("n0")]
		for _, v := range r.Values {
			line := fmt.Sprintf("%s 60 A %s", label, v)
			if r.Type == "TXT" {
				line = fmt.Sprintf(`%s 60 TXT "%s"`, label, v)
			}
			listed++
			if !version[line] {
				rt.Fatalf("%q is listed, the zone is %v", line, version)
			}
		}
		if !slices.IsSorted(r.Values) || len(r.Values) == 0 {
			rt.Fatalf("%s has the values %q", r.Key, r.Values)
		}
	}
	if listed != len(version) {
		rt.Fatalf("%d records are listed, the zone is %v", listed, version)
	}
}
