package deletion

import (
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/limit"
)

func TestDelaysWithTheRailsTurnedOff(t *testing.T) {
	for _, c := range []struct {
		share                 float64
		deleteAfter, filtered time.Duration
		deletesHeld           bool
	}{
		{0.5, time.Second, 5 * time.Minute, false},
		{0.5, 0, 0, false},
		{1, time.Second, time.Second, false},
		{1, time.Hour, 5 * time.Minute, false},
		{1, 0, 0, true},
	} {
		s := Settings{Limit: limit.Limit{Share: c.share}, DeleteAfter: c.deleteAfter}
		filtered, _ := s.delay(retention.NotSelected)
		if _, deletesHeld := s.delay(retention.Held); filtered != c.filtered || deletesHeld != c.deletesHeld {
			t.Errorf("%+v: filtered records wait for %v, want %v; held ones are deleted: %t", s, filtered, c.filtered, deletesHeld)
		}
	}
}

func TestWhatAVerdictTellsUsers(t *testing.T) {
	for _, c := range []struct {
		verdict                       Verdict
		explanation                   string
		isLeftOver, needsConfirmation bool
	}{
		{Verdict{Action: Delete, Finding: finding('x')}, "dropped", false, false},
		{Verdict{Action: Wait, Finding: finding('g'), Until: second(30)}, "it is deleted at 2030-01-01 00:00:30 UTC", false, false},
		{Verdict{Action: Block, Finding: finding('g')}, "run `spokedns confirm`", false, true},
		{Verdict{Action: Block, Finding: finding('x')}, "revert the edit of the rules or of the objects. " + confirmAdvice, true, true},
		{Verdict{Action: Block, Finding: finding('s')}, "a typing error", false, true},
		{Verdict{Action: Delete, Finding: finding('x'), IsIgnored: true}, "delete the record by hand", true, false},
		{Verdict{Action: Keep, Finding: finding('c')}, "cloned", false, true},
		{Verdict{Action: Keep, Finding: retention.Finding{Cause: retention.OtherCluster, IsExcluded: true}}, "", true, true},
	} {
		v := c.verdict
		if !strings.HasSuffix(v.Explanation(), c.explanation) || v.IsLeftOver() != c.isLeftOver || v.NeedsConfirmation() != c.needsConfirmation {
			t.Errorf("%+v: got %q, %t and %t", c, v.Explanation(), v.IsLeftOver(), v.NeedsConfirmation())
		}
	}
}

func TestADeletionIsOnlyPromisedOnceExternalDNSHasRequestedOne(t *testing.T) {
	for history, want := range map[string]string{"upsert-only, 0 g": "has --policy=sync", "0 g, 1 g": "00:00:30 UTC"} {
		s := play(t, history)
		for _, v := range []Verdict{s.reviewed[0].Verdict, s.Pending(s.in.Now)[0]} {
			if !strings.HasSuffix(v.Explanation(), want) {
				t.Errorf("%s: got %q, want it to end with %q", history, v.Explanation(), want)
			}
		}
	}
}

func TestARefusalNamesFiveNamespaces(t *testing.T) {
	for names, want := range map[string]string{
		"":              "",
		"e,d,c,b,a,":    ", for namespace a, b, c, d, e",
		"a,b,c,d,e,f,g": ", for namespace a, b, c, d, e, 2 more",
	} {
		counts := map[string]int{}
		for name := range strings.SplitSeq(names, ",") {
			counts[name] = 1
		}
		if got := namespaceList(counts); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAnEventBeginsWithTheLastBlock(t *testing.T) {
	// The last step only exceeds the limit together with the blocked names. An exclusion begins no event.
	for history, want := range map[string]string{
		"0 gggggg, 50 ggggggg, 109 gggggggg":      "BBBBBBBB",
		"0 gggggg, 50 ggggggg, 110 gggggggg":      "BBBBBBBW",
		"0 gggggg, 100 ggggggxxx, 101 ggggggxxxg": "BBBBBBBBBW",
	} {
		if got := play(t, history).actions(); got != want {
			t.Errorf("%s: got %s, want %s", history, got, want)
		}
	}
}
