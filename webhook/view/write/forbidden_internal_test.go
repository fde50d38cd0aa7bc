package write

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
)

// jobOf parses changes: "-www A" deletes, "+www A" creates, and "~www A" updates a record. A TXT is the ownership record of the name that
// follows: "-a.www TXT www". A word in parentheses is a set identifier.
func jobOf(lines ...string) *Job {
	j := &Job{}
	for _, line := range lines {
		line, setID, _ := strings.Cut(strings.TrimSuffix(line, ")"), " (")
		sign := line[0]
		fields := strings.Fields(line[1:])
		name, typ := fields[0], fields[1]
		x := &Entry{Key: backend.Key{Name: name, Type: typ, SetID: setID}, Unit: name}
		if typ == "TXT" {
			x.IsOwnership, x.Unit = true, fields[2]
		}
		if sign != '+' {
			x.Old = &backend.RRset{Key: x.Key}
		}
		if sign != '-' {
			x.New = &backend.RRset{Key: x.Key}
		}
		j.Entries = append(j.Entries, x)
	}
	return j
}

// forbidDeleting returns a check that forbids the deletion of these records.
func forbidDeleting(forbidden ...string) func(*Entry) error {
	return func(x *Entry) error {
		if x.New == nil && slices.Contains(forbidden, x.Key.String()) {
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
			RemoveForbidden([]*Job{j}, backend.Conflict, &Outcome{}, func(*Job) Check { return forbidDeleting(c.forbidden) })
			signs := map[string]string{"create": "+", "delete": "-", "update": "~"}
			var applied []string
			for _, x := range j.Entries {
				applied = append(applied, signs[x.Op()]+x.Key.String())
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
		out := &Outcome{}
		all := slices.Clone(j.Entries)
		RemoveForbidden([]*Job{j}, backend.Conflict, out, func(*Job) Check { return forbidDeleting(forbidden...) })
		for i, x := range all {
			applied := slices.Contains(j.Entries, x)
			record := all[i-i%2] // each record is followed by its ownership record
			switch {
			case applied && out.Failed(x):
				t.Errorf("%s is made, but reported as failed", x.Key)
			case !applied && !out.Failed(x):
				t.Errorf("%s is neither made nor reported", x.Key)
			case applied && forbidDeleting(forbidden...)(x) != nil:
				t.Errorf("%s is deleted", x.Key)
			case !applied && !hasForbiddenDeletion[x.Unit]:
				t.Errorf("%s is blocked", x.Key)
			case applied != slices.Contains(j.Entries, record):
				t.Errorf("%s is separated from its ownership record", record.Key)
			}
		}
	})
}
