package deletion

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// fixedZone is a backend whose records never change.
type fixedZone struct {
	backend.Backend
	records []backend.RRset
}

func (z fixedZone) List(context.Context, string) ([]backend.RRset, error) { return z.records, nil }

// www returns a record of www.example.org with a type and an optional set identifier, such as "A/blue".
func www(text string) *backend.RRset {
	typ, setID, _ := strings.Cut(text, "/")
	return &backend.RRset{Key: backend.Key{Name: "www.example.org", Type: typ, SetID: setID}, Values: []string{"value"}}
}

// zoneWith returns the input for a zone with these records of www. With the registry txt, they have our ownership records.
func zoneWith(t *testing.T, registry, records string) Input {
	t.Helper()
	in := Input{Registry: ownership.New(ownership.Config{Registry: registry, TXTOwnerID: "me"}), Now: second(0)}
	in.Limit.Share = 1
	var zone fixedZone
	for text := range strings.FieldsSeq(records) {
		r := www(text)
		zone.records = append(zone.records, *r)
		if registry == "txt" {
			zone.records = append(zone.records, backend.RRset{
				Key:    backend.Key{Name: in.Registry.TextName(r.Name, r.Type), Type: "TXT", SetID: r.SetID},
				Values: []string{"heritage=external-dns,external-dns/owner=me,external-dns/resource=ingress/shop/web"},
			})
		}
	}
	v := &zones.View{Name: "public", Zones: []string{"example.org"}, Backend: zone}
	in.Views = &zones.Views{All: []*zones.View{v}, Names: []string{v.Name}, ByName: map[string]*zones.View{v.Name: v}}
	var err error
	if in.Snapshot, err = newLister(in).Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	in.Zoning = in.Snapshot.Zoning
	return in
}

// changesOf parses changes of www: +A creates a record, -A deletes it, =A updates it, and !A updates it after somebody else has.
func changesOf(in Input, text string) (changes []Change) {
	for word := range strings.FieldsSeq(text) {
		c := Change{ViewZone: in.Zoning.Places[0], Old: www(word[1:]), New: www(word[1:]), Owner: "me", Object: "ingress/shop/web"}
		c.Key = c.New.Key
		switch word[0] {
		case '+':
			c.Old = nil
		case '-':
			c.New = nil
		case '!':
			c.Old.Values = []string{"another value"}
		}
		changes = append(changes, c)
	}
	return changes
}

// request returns the candidates of an Adjust with these records of www.
func request(t *testing.T, tracker *Tracker, in Input, records string) []*Candidate {
	t.Helper()
	var keys []Key
	for text := range strings.FieldsSeq(records) {
		keys = append(keys, KeyOf(in.Views.All[0], www(text).Key))
	}
	candidates, err := tracker.Unrequested(in, keys, in.Now)
	if err != nil {
		t.Fatal(err)
	}
	return candidates
}

func reviewAs(tracker *Tracker, in Input, candidates []*Candidate, replacement retention.Replacement) {
	for _, c := range candidates {
		c.Record.Replacement = replacement
		c.SetFinding(retention.Decide(&c.Record, nil))
	}
	tracker.ReviewUnrequested(in, candidates)
}

// The result is the same whether or not the Adjust before the changes has reviewed the records.
func TestDeletionsWithoutAReplacementAreReviewed(t *testing.T) {
	type causes = []retention.Cause
	for _, c := range []struct {
		zone, requested, changes string
		want                     causes
	}{
		{"A AAAA", "", "-A -AAAA", causes{retention.NoObjectLeft}},
		{"A MX", "", "-A -MX", causes{retention.NoObjectLeft, retention.NoObjectLeft}},
		{"A", "", "-A +MX", causes{retention.NoObjectLeft}},
		{"A/blue", "", "-A/blue +A/green", causes{retention.NoObjectLeft}},
		{"A/blue A", "", "-A/blue", causes{retention.NoObjectLeft}},
		{"A", "A", "=A", nil},
		{"A", "AAAA", "-A +AAAA", nil},
		{"MX", "CNAME", "-MX +CNAME", nil},
		{"CNAME", "MX", "-CNAME +MX", nil},
		{"A", "A/blue", "-A +A/blue", nil},
		{"A/blue", "AAAA/blue", "-A/blue +AAAA/blue", nil},
		{"A/blue A", "A", "-A/blue", nil},
		{"A AAAA", "AAAA", "-A", nil},
		{"A", "A", "-A", causes{retention.ExcludedByRule}},
		{"A", "AAAA", "-A", causes{retention.Replaced}},
		{"A MX", "AAAA MX", "-A", causes{retention.ReplacementUnwritten}},
		{"A", "CNAME", "-A", causes{retention.ReplacementUnwritten}},
		{"CNAME", "A", "-CNAME", causes{retention.ReplacementUnwritten}},
	} {
		for _, isReviewed := range []bool{false, true} {
			tracker, in := NewTracker(), zoneWith(t, "txt", c.zone)
			tracker.NoteExisting(in.Snapshot)
			switch candidates := request(t, tracker, in, c.requested); {
			case isReviewed && c.requested == "":
				reviewAs(tracker, in, candidates, retention.NoReplacement)
			case isReviewed:
				reviewAs(tracker, in, candidates, retention.ReplacementRequested)
			}
			all, undecided := tracker.DeletedBy(slices.Values(changesOf(in, c.changes)), in.Snapshot)
			for _, d := range undecided {
				d.SetFinding(retention.Decide(&d.Record, nil))
			}
			verdicts, _ := tracker.ReviewChanges(in, all)
			var got causes
			for _, d := range all {
				got = append(got, verdicts[d.Key].Cause)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%+v, reviewed: %t: got %v", c, isReviewed, got)
			}
		}
	}
}

func TestACNAMENeedsTheDeletionOfTheAddress(t *testing.T) {
	for text, isRefused := range map[string]bool{"+CNAME": true, "+CNAME -A": false, "+AAAA": false, "=CNAME": false, "+CNAME/blue": false} {
		tracker, in := NewTracker(), zoneWith(t, "txt", "A")
		reviewAs(tracker, in, request(t, tracker, in, "CNAME"), retention.ReplacementRequested)
		changes := changesOf(in, text)
		tracker.DeletedBy(slices.Values(changes), in.Snapshot)
		if err := tracker.CheckCreation(changes[0]); (err != nil) != isRefused {
			t.Errorf("%s: got %v, want an error: %t", text, err, isRefused)
		}
	}
}

func TestOnlyNewNamesAreRevertible(t *testing.T) {
	for changes, want := range map[string]bool{"+MX": true, "+AAAA": false, "=MX": false, "-MX": false} {
		in := zoneWith(t, "txt", "A")
		if got := changesOf(in, changes)[0].IsNewRecord(in.Snapshot); got != want {
			t.Errorf("%s: got %t, want %t", changes, got, want)
		}
	}
}

func TestWithoutARegistryOnlyFormerlyRequestedRecordsAreCandidates(t *testing.T) {
	for _, c := range []struct {
		before, now string
		want        int
	}{{"", "", 0}, {"A", "", 1}, {"A", "A", 0}, {"A", "AAAA", 1}, {"", "AAAA", 0}} {
		tracker, in := NewTracker(), zoneWith(t, "noop", "A MX")
		request(t, tracker, in, c.before)
		if got := request(t, tracker, in, c.now); len(got) != c.want || c.want > 0 && got[0].Record.HasOwnership {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestWhichRecordsThisClusterHasCreated(t *testing.T) {
	for history, want := range map[string]string{
		"+MX +AAAA +A": "A AAAA MX", "+A, =A": "A", "+A, !A": "", "=A": "", "+A +AAAA, -A": "AAAA", "+A, -A +CNAME": "CNAME", "-A +CNAME": "",
	} {
		tracker, restarted, in := NewTracker(), NewTracker(), zoneWith(t, "txt", "")
		for changes := range strings.SplitSeq(history, ", ") {
			tracker.NoteChanges(slices.Values(changesOf(in, changes)), time.Now())
		}
		restarted.RestoreCreated(tracker.Created())
		restarted.NoteChanges(slices.Values(changesOf(in, "=A")), time.Now())
		var types []string
		for _, key := range restarted.Created() {
			types = append(types, key.Type)
		}
		if got := strings.Join(types, " "); got != want {
			t.Errorf("%s: got %q, want %q", history, got, want)
		}
	}
}

// After each history, the zone has an A record with our owner ID that nobody requests.
func TestTheHistoryOfARecordShowsItsAuthor(t *testing.T) {
	type origin struct {
		author                  retention.Author
		mayBeDeleted, isForeign bool
	}
	for history, want := range map[string]origin{
		"start":                        {retention.ThisCluster, true, false},
		"+A":                           {retention.ThisCluster, true, false},
		"+A -A":                        {retention.ThisCluster, true, true},
		"+AAAA":                        {retention.BackupOrOther, false, true},
		"start -A":                     {retention.BackupOrOther, false, true},
		"start forget start":           {retention.ThisCluster, true, false},
		"start forget":                 {retention.BackupOrOther, false, true},
		"manual start":                 {retention.User, false, false},
		"exclude":                      {retention.BackupOrOther, true, true},
		"exclude -A review 15m":        {retention.RunningOther, false, true},
		"exclude -A review 15m 15m":    {retention.BackupOrOther, false, true},
		"=A confirm exclude -A review": {retention.RunningOther, false, true},
		"+A confirm exclude -A review": {retention.ThisCluster, true, true},
	} {
		tracker, in := NewTracker(), zoneWith(t, "txt", "A")
		key := Key{View: "public", Name: "www.example.org", Type: "A"}
		for step := range strings.FieldsSeq(history) {
			switch step {
			case "start":
				tracker.NoteExisting(in.Snapshot)
			case "forget":
				tracker.Forget("public")
			case "manual":
				tracker.NoteReplaced(key)
			case "15m":
				in.Now = in.Now.Add(15 * time.Minute)
			case "confirm":
				confirmed := NewConfirmations([]Confirmation{{View: "public", Host: "www.example.org"}})
				tracker.SetFindingBesideOtherCluster(request(t, tracker, in, "")[0], "its heartbeat", confirmed,
					func() retention.Finding { return finding('g') })
			case "review":
				reviewAs(tracker, in, request(t, tracker, in, ""), retention.NoReplacement)
			case "exclude":
				candidates := request(t, tracker, in, "")
				candidates[0].SetFinding(finding('x'))
				tracker.ReviewUnrequested(in, candidates)
			default:
				tracker.NoteChanges(slices.Values(changesOf(in, step)), time.Now())
			}
		}
		err := tracker.CheckOrigin(changesOf(in, "-A")[0], in.Registry, func() bool { return false })
		if got := (origin{request(t, tracker, in, "")[0].Record.Author, err == nil, tracker.IsForeign(key)}); got != want {
			t.Errorf("%s: got %+v, want %+v", history, got, want)
		}
	}
}

func TestWhenAManualRecordMayBeChanged(t *testing.T) {
	tracker, in := NewTracker(), zoneWith(t, "txt", "A")
	tracker.NoteReplaced(Key{View: "public", Name: "www.example.org", Type: "A"})
	for name, c := range map[string]struct {
		change     Change
		isReplaced bool
	}{
		"an update":        {change: Change{Owner: "me", New: www("A")}},
		"no registry":      {},
		"after a takeover": {change: Change{Owner: "me", TakenOver: true}},
		"a replacement":    {change: Change{Owner: "me"}, isReplaced: true},
	} {
		c.change.ViewZone, c.change.Key = in.Zoning.Places[0], www("A").Key
		if err := tracker.CheckOrigin(c.change, in.Registry, func() bool { return c.isReplaced }); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
