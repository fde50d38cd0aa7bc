package deletion

import (
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// withoutGrounds returns a block of the first six hosts as version 1 of the state has it: dropped records have a second key.
func withoutGrounds(b Blocked) Blocked {
	for i := range strings.Count(b.Grounds, string(retention.Dropped)) {
		b.Records = b.Records.with([]Key{{Name: host(i), Type: "it is not to be published in this view any more"}})
	}
	b.Grounds = ""
	return b
}

func TestABlockOfAnEarlierReleaseHasEveryGroundButAnotherExclusion(t *testing.T) {
	for history, want := range map[string]string{
		"0 gggggg, upgrade, 1 gfixph":          "BBBDKK",
		"0 xxxxxx, upgrade, 1 gxy":             "BBD",
		"0 gggggg, upgrade, 1 h, 100 h, 200 f": "B",
		"0 gggggg, upgrade, 1 f, 2 g":          "W",
	} {
		if got := play(t, history).actions(); got != want {
			t.Errorf("%s: got %s, want %s", history, got, want)
		}
	}
}

// Version 1 of the state has the hashes of these messages.
func TestEachExclusionOfAnEarlierReleaseIsRecognized(t *testing.T) {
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
		tracker := NewTracker()
		stored := Blocked{View: "outer", Share: 0.5, Records: Hashes{}.with([]Key{d.Key, {Name: host(0), Type: message}})}
		tracker.Restore([]Blocked{stored}, time.Now())
		if !tracker.blocks[d.blockKey("outer")].has(d) {
			t.Errorf("%c: the block does not continue", ground)
		}
	}
}

func TestARestartKeepsTheTimesOfABlock(t *testing.T) {
	if got := play(t, "0 xxxxxx, restart").Blocked(); len(got) != 1 || !got[0].Since.Equal(second(0)) || !got[0].LimitedAt.IsZero() {
		t.Errorf("got %+v, want a block since the start, and no time for the limit", got)
	}
}
