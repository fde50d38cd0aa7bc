package view

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/policy"
)

// jobOf parses changes: "-www A" deletes, "+www A" creates, and "~www A" updates a record. A TXT is the ownership record of the name that
// follows: "-a.www TXT www". A word in parentheses is a set identifier.
func jobOf(lines ...string) *job {
	j := &job{}
	for _, line := range lines {
		line, setID, _ := strings.Cut(strings.TrimSuffix(line, ")"), " (")
		sign := line[0]
		fields := strings.Fields(line[1:])
		name, typ := fields[0], fields[1]
		x := &entry{key: backend.Key{Name: name, Type: typ, SetID: setID}, unit: name}
		if typ == "TXT" {
			x.isOwnership, x.unit = true, fields[2]
		}
		if sign != '+' {
			x.old = &backend.RRset{Key: x.key}
		}
		if sign != '-' {
			x.new = &backend.RRset{Key: x.key}
		}
		j.entries = append(j.entries, x)
	}
	return j
}

// forbidDeleting returns a check that forbids the deletion of these records.
func forbidDeleting(forbidden ...string) func(*entry) error {
	return func(x *entry) error {
		if x.new == nil && slices.Contains(forbidden, x.key.String()) {
			return errors.New("foreign record")
		}
		return nil
	}
}

// A forbidden deletion also stops the deletion of its ownership record, and the creation of its replacement. Other changes are made.
func TestRelatedChangesAreKeptBack(t *testing.T) {
	for _, c := range []struct {
		name      string
		changes   []string
		forbidden string
		applied   string
	}{
		{name: "nothing is forbidden", changes: []string{"-www A", "-a.www TXT www"}, applied: "-www A, -a.www TXT"},
		{
			name:      "ownership record is kept",
			changes:   []string{"-www A", "-a.www TXT www", "-shop A", "-a.shop TXT shop"},
			forbidden: "www A",
			applied:   "-shop A, -a.shop TXT",
		},
		{
			name:      "replacement is blocked",
			changes:   []string{"-www CNAME", "-cname.www TXT www", "+www A", "+a.www TXT www"},
			forbidden: "www CNAME",
			applied:   "",
		},
		{
			name:      "other type is updated",
			changes:   []string{"-www AAAA", "-aaaa.www TXT www", "~www A", "~a.www TXT www"},
			forbidden: "www AAAA",
			applied:   "~www A, ~a.www TXT",
		},
		{
			name:      "other set is created",
			changes:   []string{"-www A (blue)", "-a.www TXT www (blue)", "+www A (green)"},
			forbidden: "www A (blue)",
			applied:   "+www A (green)",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			j := jobOf(c.changes...)
			removeForbidden([]*job{j}, backend.Conflict, &outcome{}, func(*job) check { return forbidDeleting(c.forbidden) })
			signs := map[string]string{"create": "+", "delete": "-", "update": "~"}
			var applied []string
			for _, x := range j.entries {
				applied = append(applied, signs[x.op()]+x.key.String())
			}
			if got := strings.Join(applied, ", "); got != c.applied {
				t.Errorf("the applied changes are %q, want %q", got, c.applied)
			}
		})
	}
}

// For any changes: no forbidden deletion is made, a record and its ownership record change together, unrelated names are not affected, and
// each change is either made or reported.
func TestOnlyForbiddenDeletionsAreKeptBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var lines, forbidden []string
		hasForbiddenDeletion := map[string]bool{}
		for _, record := range rapid.SliceOfDistinct(rapid.StringMatching(`[abc] (A|AAAA|CNAME)`), rapid.ID).Draw(t, "records") {
			name, typ, _ := strings.Cut(record, " ")
			op := rapid.SampledFrom([]string{"-", "+", "~"}).Draw(t, "op")
			lines = append(lines, op+record, op+strings.ToLower(typ)+"."+name+" TXT "+name)
			if rapid.Bool().Draw(t, "foreign record") {
				forbidden = append(forbidden, record)
				hasForbiddenDeletion[name] = hasForbiddenDeletion[name] || op == "-"
			}
		}

		j := jobOf(lines...)
		out := &outcome{}
		all := slices.Clone(j.entries)
		removeForbidden([]*job{j}, backend.Conflict, out, func(*job) check { return forbidDeleting(forbidden...) })
		for i, x := range all {
			applied := slices.Contains(j.entries, x)
			record := all[i-i%2] // each record is followed by its ownership record
			switch {
			case applied && out.failed(x):
				t.Errorf("%s is made, but reported as failed", x.key)
			case !applied && !out.failed(x):
				t.Errorf("%s is neither made nor reported", x.key)
			case applied && forbidDeleting(forbidden...)(x) != nil:
				t.Errorf("%s is deleted", x.key)
			case !applied && !hasForbiddenDeletion[x.unit]:
				t.Errorf("%s is blocked", x.key)
			case applied != slices.Contains(j.entries, record):
				t.Errorf("%s is separated from its ownership record", record.key)
			}
		}
	})
}

// An ownership record for a CNAME also describes an A record of that name, but only if the A record is an alias of Route 53.
func TestOwnershipRecordOfAnAlias(t *testing.T) {
	service, err := memory.New(memory.Config{Zones: []string{"example.org"}})
	if err != nil {
		t.Fatal(err)
	}
	service.Put("example.org", backend.RRset{
		Key:    backend.Key{Name: "cname-www.example.org", Type: "TXT"},
		Values: []string{"heritage=external-dns,external-dns/owner=me"},
	})
	rules, err := policy.New(policy.Config{Views: []policy.View{{Name: "public", Zones: []string{"example.org"}}}})
	if err != nil {
		t.Fatal(err)
	}

	p, err := New(Config{
		Policy:  rules,
		Log:     slog.New(slog.DiscardHandler),
		Metrics: NewMetrics(prometheus.NewRegistry()),
		Views:   []View{{Name: "public", Zones: []string{"example.org"}, Backend: service}},
	})
	if err != nil {
		t.Fatal(err)
	}

	for target, alias := range map[string]string{"lb.example.net": "true", "192.0.2.1": "false"} {
		service.Put("example.org", backend.RRset{
			Key: backend.Key{Name: "www.example.org", Type: "A"}, Values: []string{target}, Attrs: map[string]string{"alias": alias},
		})
		snapshot, err := p.zones.List(t.Context(), renewZones)
		if err != nil {
			t.Fatal(err)
		}
		d := difference{view: p.views.All[0], existing: endpoint.NewEndpoint("www.example.org", "A", target).WithProviderSpecific("alias", alias)}
		text, describesRecord, _ := d.ownershipRecord(snapshot)
		want := alias == "true"
		if text == nil || describesRecord != want {
			t.Errorf("alias %s: the ownership record is %v, and describes the existing record: %t", alias, text, describesRecord)
		}
	}
}
