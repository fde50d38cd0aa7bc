package zones

import (
	"slices"
	"testing"

	"github.com/spokedns/spokedns/internal/ownership"
)

func TestOwnChangesAreKnownWithoutAListing(t *testing.T) {
	s := newSite(ownership.Config{})
	listed := s.list(t, "www A 1; old A 2")
	changesTo := func(records string) (all []Change) {
		for _, set := range parseRecords(records) {
			all = append(all, Change{ViewZone: s.view.In("example.org"), Key: set.Key, New: &set})
		}
		return all
	}
	expectRecent := func(when, want string, in *Snapshot) {
		t.Helper()
		var values []string
		for _, host := range []string{"www", "old", "new"} {
			for _, set := range in.RRsets(s.view, host+".example.org") {
				values = append(values, host+"="+set.Values[0])
			}
		}
		expect(t, when, want, values)
	}
	recent := func() *Snapshot {
		t.Helper()
		snapshot, err := s.Recent(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return snapshot
	}

	deletion := changesTo("old A 2")
	deletion[0].New = nil
	s.Writing()(slices.Concat(changesTo("www A 3; new A 4; a-new TXT owner=me"), deletion)...)
	expectRecent("after a write", "[www=3 new=4]", recent()) // the service still has the former records
	expectRecent("the listing", "[www=1 old=2]", listed)
	expect(t, "the owner", "true", recent().OwnerOf(s.view, changesTo("new A 4")[0].Key).IsCertainlyOurs())

	s.service.records = parseRecords("www A 5")
	s.Writing()()
	expectRecent("after a write with an unknown result", "[www=5]", recent())
}
