package content_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

const heritage = "heritage=external-dns,external-dns/owner=hub,external-dns/resource=ingress/shop/www"

// ownSets returns the RRsets that the DNSZone itself specifies.
func ownSets() []backend.RRset {
	return []backend.RRset{
		set("example.org", "SOA", 300, soa(5, 3600)), set("example.org", "NS", 300, "ns1.example.org"),
		set("ns1.example.org", "A", 300, "192.0.2.53"),
	}
}

// format returns changes as text, with "+" before new values and "-" before old ones.
func format(changes []backend.Change) []string {
	var all []string
	for _, c := range changes {
		line := c.Key().String()
		if c.Old != nil {
			line += fmt.Sprintf(" -%d%q", int(c.Old.TTL.Seconds()), c.Old.Values)
		}
		if c.New != nil {
			line += fmt.Sprintf(" +%d%q", int(c.New.TTL.Seconds()), c.New.Values)
		}
		all = append(all, line)
	}
	return all
}

func TestChangesKeepForeignRecords(t *testing.T) {
	t.Parallel()
	www := set("www.example.org", "A", 300, "192.0.2.1")
	other := set("www.example.org", "A", 300, "192.0.2.2")
	alias := set("www.example.org", "CNAME", 300, "host.example.net")
	ownership := set("a-www.example.org", "TXT", 300, heritage)
	mail, untyped := set("www.example.org", "MX", 300, "10 mail.example.net"), set("www.example.org", "TXT", 300, heritage)
	sets := func(s ...backend.RRset) []backend.RRset { return s }
	for name, c := range map[string]struct {
		wanted, live []backend.RRset // besides those of ownSets
		ours         string          // keys, separated by "; "
		want         []string
		conflicts    map[string]string // key → part of the error
	}{
		"nothing":   {},
		"new":       {wanted: sets(www), want: []string{`www.example.org A +300["192.0.2.1"]`}},
		"unchanged": {wanted: sets(www), live: sets(www)},
		"another TTL": {wanted: sets(www), live: sets(set("www.example.org", "A", 60, "192.0.2.1")),
			want: []string{`www.example.org A -60["192.0.2.1"] +300["192.0.2.1"]`}},
		"other values, ours": {wanted: sets(www), live: sets(other), ours: "www.example.org A",
			want: []string{`www.example.org A -300["192.0.2.2"] +300["192.0.2.1"]`}},
		"other values, not ours": {wanted: sets(www), live: sets(other),
			conflicts: map[string]string{"www.example.org A": `exists in DNS with ["192.0.2.2"]: it was not created by zonecontroller`}},
		"not wanted, ours":      {live: sets(www), ours: "www.example.org A", want: []string{`www.example.org A -300["192.0.2.1"]`}},
		"not wanted, not ours":  {live: sets(www)},
		"ours, already deleted": {ours: "www.example.org A"},
		"a CNAME instead, ours": {wanted: sets(alias), live: sets(www), ours: "www.example.org A",
			want: []string{`www.example.org CNAME +300["host.example.net"]`, `www.example.org A -300["192.0.2.1"]`}},
		"beside a CNAME, not ours": {wanted: sets(www), live: sets(alias),
			conflicts: map[string]string{"www.example.org A": "www.example.org CNAME exists at this name"}},
		"a CNAME beside, not ours": {wanted: sets(alias), live: sets(www),
			conflicts: map[string]string{"www.example.org CNAME": "www.example.org A exists at this name"}},
		"beside others, not ours": {wanted: sets(www), live: sets(set("www.example.org", "TXT", 300, "x")),
			want: []string{`www.example.org A +300["192.0.2.1"]`}},
		"addresses first, deletions last": {
			wanted: sets(set("a.example.org", "MX", 300, "10 z.example.org"), set("z.example.org", "A", 300, "192.0.2.1")),
			live:   sets(set("b.example.org", "A", 300, "192.0.2.9")), ours: "b.example.org A",
			want: []string{`z.example.org A +300["192.0.2.1"]`, `a.example.org MX +300["10 z.example.org"]`, `b.example.org A -300["192.0.2.9"]`},
		},
		"owned by external-dns, with the wanted values": {wanted: sets(www), live: sets(www, ownership),
			conflicts: map[string]string{"www.example.org A": `belongs to external-dns "hub" by the TXT record at a-www.example.org`}},
		"owned by external-dns, not created yet": {wanted: sets(www), live: sets(ownership),
			conflicts: map[string]string{"www.example.org A": "belongs to external-dns"}},
		"owned by external-dns, previously ours": {wanted: sets(www), live: sets(other, ownership), ours: "www.example.org A",
			conflicts: map[string]string{"www.example.org A": "belongs to external-dns"}},
		"owned by external-dns, not wanted": {live: sets(www, ownership), ours: "www.example.org A",
			conflicts: map[string]string{"www.example.org A": "belongs to external-dns"}},
		"of another type": {wanted: sets(set("www.example.org", "AAAA", 300, "2001:db8::1")), live: sets(www, ownership),
			want: []string{`www.example.org AAAA +300["2001:db8::1"]`}},
		"mail beside an ownership record without a type": {wanted: sets(mail), live: sets(www, untyped),
			want: []string{`www.example.org MX +300["10 mail.example.net"]`}},
		"our mail beside an ownership record without a type": {live: sets(www, mail, untyped), ours: "www.example.org MX",
			want: []string{`www.example.org MX -300["10 mail.example.net"]`}},
		"mail that an ownership record without a type may describe": {wanted: sets(mail), live: sets(mail, untyped),
			conflicts: map[string]string{"www.example.org MX": "belongs to external-dns"}},
		"mail beside a foreign text": {wanted: sets(mail), live: sets(set("www.example.org", "TXT", 300, "verification=1")),
			want: []string{`www.example.org MX +300["10 mail.example.net"]`}},
		"an ownership record of ours": {live: sets(www, ownership), ours: "www.example.org A; a-www.example.org TXT",
			want: []string{"a-www.example.org TXT -300" + fmt.Sprintf("[%q]", heritage), `www.example.org A -300["192.0.2.1"]`}},
		"a delegation of ours": {live: sets(set("child.example.org", "NS", 300, "ns.example.net")),
			ours: "child.example.org NS", want: []string{`child.example.org NS -300["ns.example.net"]`}},
		"a delegation, not ours": {live: sets(set("child.example.org", "NS", 300, "ns.example.net"))},
		"a delegation that hides foreign records": {
			wanted:    sets(set("child.example.org", "NS", 300, "ns.child.example.org")),
			live:      sets(set("www.child.example.org", "A", 300, "192.0.2.1")),
			conflicts: map[string]string{"child.example.org NS": "would delegate www.child.example.org A, which exists in DNS"},
		},
		"a delegation that hides foreign records at its name": {
			wanted: sets(set("child.example.org", "NS", 300, "ns.example.net")), live: sets(set("child.example.org", "TXT", 300, "x")),
			conflicts: map[string]string{"child.example.org NS": "would delegate child.example.org TXT"},
		},
		"a delegation with existing glue": {
			wanted: sets(set("child.example.org", "NS", 300, "ns.child.example.org")),
			live: sets(
				set("ns.child.example.org", "A", 300, "192.0.2.1"), set("child.example.org", "DS", 300, "1 13 2 00"),
				set("grandchild.example.org", "A", 300, "192.0.2.1"),
			),
			want: []string{`child.example.org NS +300["ns.child.example.org"]`},
		},
		"our delegation above foreign records": {
			wanted: sets(set("child.example.org", "NS", 300, "ns.example.net")), live: sets(set("www.child.example.org", "A", 300, "192.0.2.1")),
			ours: "child.example.org NS",
			want: []string{`child.example.org NS +300["ns.example.net"]`},
		},
	} {
		t.Run(name, func(t *testing.T) {
			keys := strings.Split(c.ours, "; ")
			ours := func(k backend.Key) bool { return slices.Contains(keys, k.String()) }
			changes, conflicts := content.Changes(append(ownSets(), c.wanted...), ours, append(ownSets(), c.live...))
			if diff := cmp.Diff(c.want, format(changes)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			for key, err := range conflicts {
				var owned *content.Owned
				if !errors.Is(err, content.ErrNotOurs) && !errors.As(err, &owned) {
					t.Errorf("%v is neither ErrNotOurs nor *Owned", err)
				}
				if want, ok := c.conflicts[key.String()]; !ok || !strings.Contains(err.Error(), want) {
					t.Errorf("%v: %v, want %q", key, err, want)
				}
			}
			if len(conflicts) != len(c.conflicts) {
				t.Errorf("%v, want %v", conflicts, c.conflicts)
			}
		})
	}
}

// TestApexNSRecordsAreAlwaysOurs checks that the NS records of the zone itself are always considered ours, and that its SOA
// record is not changed.
func TestApexNSRecordsAreAlwaysOurs(t *testing.T) {
	t.Parallel()
	notOurs := func(backend.Key) bool { return false }
	live := []backend.RRset{set("example.org", "SOA", 60, soa(9, 1)), set("example.org", "NS", 60, "ns9.example.net")}
	changes, conflicts := content.Changes(ownSets(), notOurs, live)
	want := []string{`ns1.example.org A +300["192.0.2.53"]`, `example.org NS -60["ns9.example.net"] +300["ns1.example.org"]`}
	if diff := cmp.Diff(want, format(changes)); diff != "" || len(conflicts) > 0 {
		t.Errorf("%v (-want +got):\n%s", conflicts, diff)
	}
	allOurs := func(backend.Key) bool { return true }
	for name, live := range map[string][]backend.RRset{"with SOA": live, "without": live[1:]} {
		if changes, conflicts := content.Changes(nil, allOurs, live); len(changes) > 0 || len(conflicts) > 0 {
			t.Errorf("%s, nothing wanted: %v, %v; want no changes", name, format(changes), conflicts)
		}
	}
}

// drawSets generates RRsets for a few names.
func drawSets(t *rapid.T, label string) []backend.RRset {
	values := map[string][]string{
		"A": {"192.0.2.1", "192.0.2.2"}, "TXT": {"a", heritage}, "CNAME": {"a.example.net", "b.example.net"}, "NS": {"ns.example.net"},
		"MX": {"10 a.example.net", "20 b.example.net"},
	}
	names := []string{"www.example.org", "a-www.example.org", "cname-www.example.org", "child.example.org", "edns.a-child.example.org"}
	sets := ownSets()
	for _, name := range names {
		for _, typ := range []string{"A", "CNAME", "MX", "NS", "TXT"} {
			if rapid.IntRange(0, 2).Draw(t, label+" has "+name+" "+typ) > 0 { // skip two in three
				continue
			}
			s := set(name, typ, rapid.IntRange(1, 2).Draw(t, label+" TTL"), rapid.SampledFrom(values[typ]).Draw(t, label+" value"))
			collides := func(o backend.RRset) bool { return o.Name == name && (o.Type == "CNAME" || typ == "CNAME") }
			if !slices.ContainsFunc(sets, collides) {
				sets = append(sets, s)
			}
		}
	}
	return sets
}

// apply returns the RRsets of a server after the changes. It reports changes that do not match the existing RRsets.
func apply(t *rapid.T, live []backend.RRset, changes []backend.Change) []backend.RRset {
	after := map[backend.Key]backend.RRset{}
	for _, s := range live {
		after[s.Key] = s
	}
	for _, c := range changes {
		existing, ok := after[c.Key()]
		current := &existing
		if !ok {
			current = nil
		}
		if write, err := backend.Decide(current, c); err != nil || !write {
			t.Errorf("%v: write %v, %v", format([]backend.Change{c}), write, err)
		}
		if c.New == nil {
			delete(after, c.Key())
		} else {
			after[c.Key()] = *c.New
		}
	}
	var sets []backend.RRset
	for _, s := range after {
		sets = append(sets, s)
	}
	return sets
}

// TestChangesConverge checks with random RRsets that only our own RRsets are changed, that all others are in conflict, and that a second
// call returns no changes.
func TestChangesConverge(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		wanted, live := drawSets(t, "wanted"), drawSets(t, "live")
		published := map[backend.Key]bool{}
		for _, s := range append(slices.Clone(wanted), live...) {
			if rapid.Bool().Draw(t, "published "+s.Key.String()) {
				published[s.Key] = true
			}
		}
		ours := func(k backend.Key) bool { return published[k] }
		changes, conflicts := content.Changes(wanted, ours, live)
		isWanted := map[backend.Key]bool{}
		for _, s := range wanted {
			isWanted[s.Key] = true
		}
		existing := map[backend.Key]backend.RRset{}
		for _, s := range live {
			existing[s.Key] = s
		}

		for _, c := range changes {
			before, exists := existing[c.Key()]
			isOurs := published[c.Key()] || c.Key().String() == "example.org NS"
			switch {
			case !isWanted[c.Key()] && !published[c.Key()]:
				t.Errorf("%s is neither wanted nor ours", c.Key())
			case conflicts[c.Key()] != nil:
				t.Errorf("%s is changed, although there is a conflict: %v", c.Key(), conflicts[c.Key()])
			case exists && !isOurs && !before.Same(c.New):
				t.Errorf("%s is overwritten and is not ours", c.Key())
			}
		}
		after := apply(t, live, changes)
		checkZoneAfterChanges(t, wanted, after, conflicts)

		for _, s := range wanted {
			published[s.Key] = published[s.Key] || conflicts[s.Key] == nil // as in the ledger
		}
		if again, _ := content.Changes(wanted, ours, after); len(again) > 0 {
			t.Errorf("a second call returns changes: %v", format(again))
		}
	})
}

// checkZoneAfterChanges checks that every wanted RRset exists or is in conflict, and that each CNAME is alone at its name.
func checkZoneAfterChanges(t *rapid.T, wanted, after []backend.RRset, conflicts map[backend.Key]error) {
	for _, s := range wanted {
		isEqual := func(o backend.RRset) bool { return o.Same(&s) && o.TTL == s.TTL }
		if s.Type != "SOA" && conflicts[s.Key] == nil && !slices.ContainsFunc(after, isEqual) {
			t.Errorf("%s is wanted, and neither created nor in conflict", s.Key)
		}
	}
	for _, s := range after {
		isBesideCNAME := func(o backend.RRset) bool { return o.Name == s.Name && o.Type != "CNAME" }
		if s.Type == "CNAME" && slices.ContainsFunc(after, isBesideCNAME) {
			t.Errorf("%s exists beside other records", s.Key)
		}
	}
}

func TestWhatAConflictWithForeignRecordsNames(t *testing.T) {
	t.Parallel()
	apex, delegation := set("example.org", "NS", 60, "ns.test"), set("lab.example.org", "NS", 60, "ns.test")
	for want, live := range map[string][]backend.RRset{
		"delegate a.lab.example.org A":   {set("b.lab.example.org", "A", 60, "1"), set("a.lab.example.org", "A", 60, "1")},
		"delegate a.lab.example.org DS":  {set("a.lab.example.org", "DS", 60, "1")},
		`with ["a" "b" "c"]:`:            {set("lab.example.org", "NS", 60, "a", "b", "c")},
		`with ["a" "b" "c"] and 1 more:`: {set("lab.example.org", "NS", 60, "a", "b", "c", "d")},
	} {
		_, conflicts := content.Changes([]backend.RRset{delegation, apex}, func(backend.Key) bool { return false }, live)
		contains(t, fmt.Sprint(conflicts[delegation.Key]), want)
	}
}
