package deletion

import (
	"bytes"
	"testing"

	"github.com/spokedns/spokedns/webhook/policy/retention"
)

func TestABlockOfAnEarlierReleaseHasEveryGroundButAnotherExclusion(t *testing.T) {
	for history, want := range map[string]string{
		"0 gggggg, rollback, 1 gfixph":          "BBBDKK",
		"0 xxxxxx, rollback, 1 gxy":             "BBD",
		"0 gggggg, rollback, 1 h, 100 h, 200 f": "B",
		"0 gggggg, rollback, 1 f, 2 g":          "W",
	} {
		if got := play(t, history).actions(); got != want {
			t.Errorf("%s: got %s, want %s", history, got, want)
		}
	}
}

// Version 1 of the state has the hashes of these messages.
func TestEarlierReleasesRecognizeEachExclusion(t *testing.T) {
	for ground, message := range map[retention.Ground]string{
		retention.Gone:       "",
		retention.Dropped:    "it is not to be published in this view any more",
		retention.NoAddress:  "no address is left that the view may publish with addresses: public",
		retention.Forbidden:  "addresses of view outer does not allow 10.0.0.1, fd00::1",
		retention.Reverted:   "the change of the configuration that allowed it was reverted",
		retention.Revoked:    "the client that requested the record deletes it",
		retention.Superseded: "the name now needs another type of record, or another set identifier",
	} {
		d := &Candidate{Key: Key{View: "outer", Name: host(0)}}
		d.Record = retention.Record{Addresses: "public", Forbidden: []string{"10.0.0.1", "fd00::1"}}
		d.finding.Ground, d.blockedShare = ground, 0.5
		r := &review{Tracker: NewTracker()}
		r.updateBlocks([]*Candidate{d})
		want := Hashes{}.with([]Key{d.Key, {Name: host(0), Type: message}})
		if got := r.Blocked(); len(got) != 1 || !bytes.Equal(got[0].Records, want) {
			t.Errorf("%c: got %+v, want the records %v", ground, got, want)
		}
	}
}
