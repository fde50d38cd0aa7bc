package etcd

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
)

// store contains the keys of an etcd, in memory.
type store map[string]string

func (s store) replica() *replica {
	r := newReplica(testLayout, slog.New(slog.DiscardHandler), len(s))
	for _, key := range slices.Sorted(maps.Keys(s)) {
		r.add(key, []byte(s[key]), firstRevision, notLeased)
	}
	return r
}

// apply executes a plan.
func (s store) apply(p *plan) {
	for _, put := range p.puts {
		s[put.key] = put.value
	}
	for _, deleted := range p.deletes {
		delete(s, deleted.key)
	}
	for _, parent := range p.parents {
		g := guard(parent.name)
		s[p.guardKey(parent.name)] = g.encode()
	}
}

func sorted(sets []backend.RRset) []backend.RRset {
	return slices.SortedFunc(slices.Values(sets), func(a, b backend.RRset) int { return strings.Compare(a.Key.String(), b.Key.String()) })
}

// drawKey draws a key of any kind, often at the paths that are special for the apex.
func drawKey(t *rapid.T) string {
	tail := rapid.SampledFrom([]string{
		"/0badcafe", "/1badcafe", // keys of other programs
		"/$a-0123456789", "/$txt-0123456789", // our keys
		"/$", // a guard
		"",   // the path of the name itself
	}).Draw(t, "tail")
	few := rapid.SampledFrom([]string{"example.org", "dns.example.org", "apex.dns.example.org", "x.apex.dns.example.org", "www.example.org"})
	return testLayout.path(rapid.OneOf(few, names()).Draw(t, "name")) + tail
}

// An updated replica has the same list as a new one. Returned lists never change. Without a change, the same list is returned.
func TestAnUpdatedReplicaEqualsAFreshReplica(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		keys := rapid.SliceOfN(rapid.Custom(drawKey), 1, 6).Draw(t, "keys")
		values := rapid.SampledFrom([]string{
			`{"host":"192.0.2.1","targetstrip":1}`, `{"host":"192.0.2.2"}`, `{"host":"2001:db8::1","text":"\"both\"","targetstrip":1}`,
			`{"text":"text"}`, `{"host":"lb.example.net","ttl":60}`, `{`, `{}`,
		})
		s := store{}
		r := s.replica()
		for i := range rapid.IntRange(1, 30).Draw(t, "steps") {
			before := r.rrsets()
			remembered := slices.Clone(before)
			key := rapid.SampledFrom(keys).Draw(t, "key")
			if isDeletion := rapid.IntRange(0, 2).Draw(t, "what") == 0; isDeletion {
				delete(s, key)
				r.remove(key)
			} else {
				s[key] = values.Draw(t, "value")
				r.put(key, []byte(s[key]), int64(firstRevision+1+i), notLeased)
			}

			after := r.rrsets()
			if diff := cmp.Diff(sorted(s.replica().rrsets()), sorted(after)); diff != "" {
				t.Fatalf("after %s = %s (-fresh +updated):\n%s", key, s[key], diff)
			}
			if diff := cmp.Diff(remembered, before); diff != "" {
				t.Fatalf("an older list changed (-was +is):\n%s", diff)
			}
			if again := r.rrsets(); len(again) > 0 && &again[0] != &after[0] {
				t.Fatal("nothing changed, but the list is another one")
			}
			fresh := s.replica()
			if !maps.Equal(fresh.below, r.below) || len(fresh.invalid) != len(r.invalid) || len(fresh.foreignKeys) != len(r.foreignKeys) {
				t.Fatalf("counts drifted: %v, %v; fresh %v, %v", r.below, r.foreignKeys, fresh.below, fresh.foreignKeys)
			}
		}
	})
}

// After a plan is applied, the store contains the desired records in our own keys, and planning the same change again returns an empty
// plan.
func TestPlanProducesTheDesiredRecords(t *testing.T) {
	limits := limitsOf(testConfig())
	rapid.Check(t, func(t *rapid.T) {
		s := store{}
		existing := map[backend.Key]backend.RRset{}
		for range rapid.IntRange(1, 8).Draw(t, "steps") {
			set := sets().Draw(t, "set")
			c := drawChange(t, existing, set)
			p, rejected := s.replica().plan([]backend.Change{c}, firstRevision, limits)
			if rejected != nil {
				isJustified := rejected.kind == backend.Conflict && hasCNAMEConflict(existing, set)
				if !isJustified {
					t.Fatalf("%s is refused: %v", set.Key, rejected.err)
				}
				continue
			}

			s.apply(p)
			delete(existing, set.Key)
			if c.New != nil {
				existing[set.Key] = set
			}

			r := s.replica()
			if diff := cmp.Diff(sorted(slices.Collect(maps.Values(existing))), sorted(r.rrsets())); diff != "" {
				t.Fatalf("after %s (-want +got):\n%s", set.Key, diff)
			}
			if again, rejected := r.plan([]backend.Change{c}, firstRevision, limits); rejected != nil || !again.isEmpty() {
				t.Fatalf("the same change again: %+v %+v", again, rejected)
			}
			requireParentsGuarded(t, r)
		}
	})
}

// drawChange returns the creation of set. If its key exists, it returns an update to set, or a deletion.
func drawChange(t *rapid.T, existing map[backend.Key]backend.RRset, set backend.RRset) backend.Change {
	old, exists := existing[set.Key]
	if !exists {
		return backend.Change{New: &set}
	}
	if rapid.Bool().Draw(t, "delete") {
		return backend.Change{Old: &old}
	}
	return backend.Change{Old: &old, New: &set}
}

// requireParentsGuarded requires a guard key at each name with records below it. CoreDNS would otherwise answer with these records.
func requireParentsGuarded(t *rapid.T, r *replica) {
	for name := range r.below {
		if _, guarded := r.guards[name]; !guarded {
			t.Fatalf("nothing guards %s", name)
		}
	}
}

// hasCNAMEConflict reports whether adding set would put a CNAME and another type at one name.
func hasCNAMEConflict(existing map[backend.Key]backend.RRset, set backend.RRset) bool {
	for key := range existing {
		if key.Name == set.Name && key.Type != set.Type && (key.Type == "CNAME" || set.Type == "CNAME") {
			return true
		}
	}
	return false
}

func TestPlanReplacesKeysOfOtherPrograms(t *testing.T) {
	s := store{
		"/skydns/org/example/www/0badcafe": `{"host":"192.0.2.1","text":"\"note\"","ttl":60,"targetstrip":1}`,
		"/skydns/org/example/www/1badcafe": `{"host":"192.0.2.2","ttl":60,"targetstrip":1}`,
		"/skydns/org/example/api/2badcafe": `{"host":"192.0.2.3","ttl":60,"targetstrip":1}`,
	}
	www := backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.1", "192.0.2.2"}}
	p, rejected := s.replica().plan([]backend.Change{{Old: &www, New: &www}}, firstRevision, limitsOf(testConfig()))
	if rejected != nil {
		t.Fatal(rejected.err)
	}
	s.apply(p)
	note := backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "TXT"}, TTL: time.Minute, Values: []string{"note"}}
	api := backend.RRset{Key: backend.Key{Name: "api.example.org", Type: "A"}, TTL: time.Minute, Values: []string{"192.0.2.3"}}
	if diff := cmp.Diff([]backend.RRset{api, www, note}, sorted(s.replica().rrsets())); diff != "" {
		t.Errorf("replacing the keys changed the records (-want +got):\n%s", diff)
	}

	for key := range s {
		isOurKey := strings.Contains(key, "/$")
		if strings.Contains(key, "/www/") && !isOurKey {
			t.Errorf("%s still exists", key)
		}
	}
	if _, untouched := s["/skydns/org/example/api/2badcafe"]; !untouched {
		t.Error("a key of another name was deleted")
	}
}

// Records that CoreDNS does not return, or only until a lease ends, are listed without a TTL, and written again when they are requested.
func TestUnreliableRecordsAreWrittenAgain(t *testing.T) {
	ourKey := "x/$a-" + hashOf("192.0.2.1")
	ourValue := `{"host":"192.0.2.1","port":-1,"priority":-1,"ttl":60,"targetstrip":1,"group":"x.example.org"}`
	for _, tt := range []struct {
		name, key, value string
		leased           bool
		listedWithTTL    map[string]bool // by type
	}{
		{name: "address", key: "x/0badcafe", value: `{"host":"192.0.2.1","ttl":60,"targetstrip":1}`, listedWithTTL: map[string]bool{"A": true}},
		{
			name:          "address and text",
			key:           "x/0badcafe",
			value:         `{"host":"192.0.2.1","text":"t","ttl":60,"targetstrip":1}`,
			listedWithTTL: map[string]bool{"A": true, "TXT": false},
		},
		{
			name:          "alias and text",
			key:           "x/0badcafe",
			value:         `{"host":"lb.example.net","text":"t","ttl":60,"targetstrip":1}`,
			listedWithTTL: map[string]bool{"CNAME": false, "TXT": true},
		},
		{
			name:          "service and text",
			key:           "x/0badcafe",
			value:         `{"host":"lb.example.net","port":80,"text":"t","ttl":60,"targetstrip":1}`,
			listedWithTTL: map[string]bool{"SRV": false, "TXT": true},
		},
		{
			name:          "lease",
			key:           "x/0badcafe",
			value:         `{"host":"192.0.2.1","ttl":60,"targetstrip":1}`,
			leased:        true,
			listedWithTTL: map[string]bool{"A": false},
		},
		{name: "lease on a key of ours", key: ourKey, value: ourValue, leased: true, listedWithTTL: map[string]bool{"A": false}},
		{name: "key of ours", key: ourKey, value: ourValue, listedWithTTL: map[string]bool{"A": true}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := store{}.replica()
			r.add("/skydns/org/example/"+tt.key, []byte(tt.value), firstRevision, tt.leased)
			got := map[string]bool{}
			for _, set := range r.rrsets() {
				got[set.Type] = set.TTL == time.Minute
				wanted := set
				wanted.TTL = time.Minute
				p, rejected := r.plan([]backend.Change{{Old: &set, New: &wanted}}, firstRevision, limitsOf(testConfig()))
				staysUnreliable := rejected == nil && set.TTL == 0 && len(p.puts) == 0
				if rejected != nil || staysUnreliable {
					t.Errorf("%s is not written again: %+v %+v", set.Key, p, rejected)
				}
			}
			if diff := cmp.Diff(tt.listedWithTTL, got); diff != "" {
				t.Errorf("which are listed with their TTL (-want +got):\n%s", diff)
			}
		})
	}
}

func hashOf(address string) string {
	h := hash(typeA, address)
	return string(h[:])
}

// An interrupted large unit continues. A small unit with other existing values is a conflict.
func TestOnlyALargeInterruptedUnitContinues(t *testing.T) {
	limits := limitsOf(testConfig())
	for _, tt := range []struct {
		values    int
		continues bool
	}{{values: 2, continues: false}, {values: 300, continues: true}} {
		key := backend.Key{Name: "big.example.org", Type: "A"}
		old := backend.RRset{Key: key, TTL: time.Minute}
		wanted := backend.RRset{Key: key, TTL: time.Minute}
		for i := range tt.values {
			old.Values = append(old.Values, fmt.Sprintf("10.0.%d.%d", i/256, i%256))
			wanted.Values = append(wanted.Values, fmt.Sprintf("10.1.%d.%d", i/256, i%256))
		}
		slices.Sort(old.Values)
		slices.Sort(wanted.Values)

		// The store looks as if the change from old to wanted was interrupted after its first new value.
		half := old
		half.Values = append(slices.Clone(old.Values), wanted.Values[0])
		slices.Sort(half.Values)
		s := store{}
		p, _ := s.replica().plan([]backend.Change{{New: &half}}, firstRevision, limits)
		s.apply(p)

		p, rejected := s.replica().plan([]backend.Change{{Old: &old, New: &wanted}}, firstRevision, limits)
		if got := rejected == nil; got != tt.continues {
			t.Errorf("%d values, half made: planned %v, want %v", tt.values, got, tt.continues)
		}
		if rejected == nil && !p.large() {
			t.Errorf("%d values are planned as one transaction", tt.values)
		}
	}
}

func TestLimitsRefuseWhatCoreDNSCannotAnswer(t *testing.T) {
	const accepted, refused = true, false
	limits := limitsOf(setting.WithDefaults(Config{}))
	for _, tt := range []struct {
		name, typ string
		values    []string
		fine      bool
	}{
		{"www.example.org", "A", []string{"192.0.2.1"}, accepted},
		{"*.example.org", "A", []string{"192.0.2.1"}, refused},
		{"any.example.org", "A", []string{"192.0.2.1"}, refused},
		{"many.example.org", "A", []string{"192.0.2.1"}, accepted},
		{"0/25.example.org", "A", []string{"192.0.2.1"}, refused},
		{"apex.dns.example.org", "A", []string{"192.0.2.1"}, refused},
		{"x.apex.dns.example.org", "TXT", []string{"x"}, refused},
		{"ns.dns.example.org", "A", []string{"192.0.2.1"}, accepted},
		{"www.example.org", "CNAME", []string{"www.example.net"}, accepted},
		{"www.example.org", "CNAME", []string{"lb.www.example.org"}, refused},
		{"example.org", "MX", []string{"10 mail.example.org"}, accepted},
		{"example.org", "MX", []string{"10 mail.example.net"}, refused},
		{"_sip._tcp.example.org", "SRV", []string{"1 1 1 sip.example.net"}, accepted},
		{"sip.example.org", "SRV", []string{"1 1 1 sip.example.net"}, refused},
		{"1.example.org", "PTR", []string{"host.example.net"}, refused},
		{"note.example.org", "TXT", []string{strings.Repeat("x", 60_000)}, accepted},
		{"note.example.org", "TXT", []string{strings.Repeat("x", 40_000), strings.Repeat("y", 40_000)}, refused},
		{"sub.example.org", "NS", []string{"ns.example.net"}, refused},
	} {
		set := backend.RRset{Key: backend.Key{Name: tt.name, Type: tt.typ}, Values: tt.values}
		err := limits.Check(testZone, set)
		if fine := err == nil; fine != tt.fine {
			t.Errorf("%s %.80q: %v, want fine: %v", set.Key, tt.values, err, tt.fine)
		}
	}

	reverse := backend.RRset{Key: backend.Key{Name: "1.2.0.192.in-addr.arpa", Type: "PTR"}, Values: []string{"a.example.net"}}
	if err := limits.Check("2.0.192.in-addr.arpa", reverse); err != nil {
		t.Error(err)
	}
	reverse.Values = append(reverse.Values, "b.example.net")
	if err := limits.Check("2.0.192.in-addr.arpa", reverse); err == nil {
		t.Error("two PTR records of one name are accepted")
	}
}
