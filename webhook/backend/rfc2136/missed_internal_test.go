package rfc2136

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// sets parses "www A 1, a-www own": an address and an ownership record.
func sets(text string) []backend.RRset {
	var out []backend.RRset
	for part := range strings.SplitSeq(text, ", ") {
		f := strings.Fields(part)
		switch {
		case len(f) == 2: // the name and "own"
			out = append(out, *rrset(f[0]+"."+testZone, "TXT", ownerText))
		case len(f) == 3: // name, type and value
			out = append(out, *rrset(f[0]+"."+testZone, f[1], f[2]))
		}
	}
	return out
}

// A server that was excluded from writes gets the changes that it has missed. It also gets the records that external-dns owns on the other
// servers, unless it has a manual record in their place. Nothing is deleted only because the other servers lack it.
func TestAnExcludedServerGetsMissedChangesAndOwnedRecords(t *testing.T) {
	for name, c := range map[string]struct {
		existing, others string   // the zone on the excluded server, and on the other servers
		missedChanges    string   // "www A -" is a deletion
		want             []string // each change as "name type: old > new in unit"; "-" is no record, and "own" is the ownership text
	}{
		"nothing":              {existing: "www A 1, a-www own", others: "www A 1, a-www own"},
		"emptied":              {others: "www A 1, a-www own", want: []string{"a-www TXT: - > own in www", "www A: - > 1 in www"}},
		"manual elsewhere":     {others: "www A 1, mail A 2"},
		"older":                {existing: "www A 1, a-www own", others: "www A 2, a-www own", want: []string{"www A: 1 > 2 in www"}},
		"manual here":          {existing: "www A 1", others: "www A 2, a-www own", want: []string{"a-www TXT: - > own in www"}},
		"more than the others": {existing: "www A 1, a-www own", others: "mail A 2"},
		"changed meanwhile":    {existing: "www A 1", others: "www A 1", missedChanges: "www A 2", want: []string{"www A: 1 > 2 in www"}},
		"deleted meanwhile": {
			existing:      "www A 1, a-www own",
			missedChanges: "www A -, a-www TXT -",
			want:          []string{"a-www TXT: own > - in a-www", "www A: 1 > - in www"},
		},
		"deleted after the others were read": {others: "www A 1, a-www own", missedChanges: "www A -, a-www TXT -"},
		"one of two address types changed": {others: "www A 1, a-www own, www AAAA ::1, aaaa-www own", missedChanges: "www A 2, a-www TXT own",
			want: []string{"a-www TXT: - > own in a-www", "aaaa-www TXT: - > own in www", "www A: - > 2 in www", "www AAAA: - > ::1 in www"}},
		"made already": {existing: "www A 2", missedChanges: "www A 2"},
		"a prefix with the type in it": {
			others: "www A 1, own-a.www own",
			want:   []string{"own-a.www TXT: - > own in www", "www A: - > 1 in www"},
		},
		"an ownership record of another type": {others: "www A 1, aaaa-www own", want: []string{"aaaa-www TXT: - > own in www"}},
	} {
		t.Run(name, func(t *testing.T) {
			existing := newZoneCopy(testZone, recordScope(), 0)
			for i, r := range sets(c.existing) {
				typ, _ := record.TypeOf(r.Type)
				existing.sets = append(existing.sets, r)
				existing.index[key{r.Name, typ}] = int32(i)
			}
			missedChanges := map[backend.Key]backend.Change{}
			for _, r := range sets(c.missedChanges) {
				change := backend.Change{New: &r, Unit: r.Name}
				if r.Values[0] == "-" {
					change = backend.Change{Old: &r, Unit: r.Name}
				}
				missedChanges[r.Key] = change
			}

			var got []string
			short := func(r *backend.RRset) string {
				switch {
				case r == nil:
					return "-"
				case r.Type == "TXT":
					return "own"
				}
				return r.Values[0]
			}
			for _, change := range catchUpChanges(existing, sets(c.others), missedChanges) {
				line := fmt.Sprintf("%s: %s > %s in %s", change.Key(), short(change.Old), short(change.New), change.Unit)
				got = append(got, strings.ReplaceAll(line, "."+testZone, ""))
			}
			slices.Sort(got)
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// successfulChanges returns copies of the changes without an error. They have only the new RRset or, for a deletion, the key.
func TestSuccessfulChangesOmitFailedChanges(t *testing.T) {
	a, b, c := rrset("a", "A", "1"), rrset("b", "A", "1"), rrset("c", "A", "1")
	units := []*unit{{changes: []backend.Change{{New: a}, {Old: b}}}, {changes: []backend.Change{{Old: c, New: c}}}}
	for name, x := range map[string]struct {
		err  error
		want []backend.Change
	}{
		"all":             {nil, []backend.Change{{New: a}, {Old: &backend.RRset{Key: b.Key}}, {New: c}}},
		"one refused":     {&backend.Error{Key: a.Key}, []backend.Change{{Old: &backend.RRset{Key: b.Key}}, {New: c}}},
		"not all in time": {&backend.Error{Key: b.Key, Rest: []backend.Key{c.Key}}, []backend.Change{{New: a}}},
		"nothing":         {&backend.Error{}, nil}, // an error without a key is about the whole zone
	} {
		if diff := cmp.Diff(x.want, successfulChanges(units, x.err)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
	if got := successfulChanges(units[:1], nil)[0].New; got == a || got.TTL != time.Minute {
		t.Errorf("%+v is kept, want a copy of %+v", got, a)
	}
}
