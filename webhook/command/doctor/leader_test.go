package doctor

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/dryrun"
	"github.com/spokedns/spokedns/webhook/server/diagnosis"
)

// If doctor can read a zone about which the leader warns, the warning may be outdated, so doctor asks again. Otherwise, the warning stays.
func TestTheLeaderIsOnlyAskedAgainAboutAZoneThatIsBack(t *testing.T) {
	for ownAccess, want := range map[status]status{passed: passed, failed: warning} {
		// The leader warns about the zone only in its first response.
		var wasAsked atomic.Bool
		leader := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			zone := result{Status: warning, Check: "zone", Zone: "example.org"}
			if wasAsked.Swap(true) {
				zone.Status = passed
			}
			_ = json.NewEncoder(w).Encode(diagnosis.Report{Checks: []result{zone}})
		}))
		t.Cleanup(leader.Close)

		d := &doctor{flags: &flags{URL: leader.URL, Like: dryrun.Like{Timeout: time.Minute}}}
		got := d.awaitLeader(t.Context(), []result{{Status: ownAccess, Check: "access", Zone: "example.org"}}).Checks
		if got[0].Status != want {
			t.Errorf("access %s: got %v, want %s", ownAccess, got, want)
		}
	}
}

func TestAnUnreadableZoneHasOneLine(t *testing.T) {
	judged := []result{
		{Status: failed, View: "v", Zone: "a.org", Check: "zone", Alerts: []string{"SpokednsDenied"}},
		{Status: failed, View: "v", Zone: "b.org", Check: "zone", Message: "only for the webhook"},
	}
	got := withOwnChecks(judged, []result{{Status: failed, View: "v", Zone: "a.org", Check: "access"}})
	if len(got) != 2 || got[0].Zone != "b.org" || got[1].Check != "access" || len(got[1].Alerts) != 1 {
		t.Errorf("got %+v", got)
	}
}
