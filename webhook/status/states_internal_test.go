package status

import (
	"hash/maphash"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/history"
	"github.com/spokedns/spokedns/webhook/view/zonestest"
)

// The state of a name follows from a knowledge alone.
func TestStateFollowsFromKnowledge(t *testing.T) {
	const host = "www.example.org"
	service, err := memory.New(memory.Config{Zones: []string{zonestest.Zone}})
	if err != nil {
		t.Fatal(err)
	}
	service.Put(zonestest.Zone, backend.RRset{Key: backend.Key{Name: host, Type: "A"}, Values: []string{"192.0.2.1"}})
	lister := zonestest.NewLister(t, service, "me")
	last := view.Reasons{Seed: maphash.MakeSeed()}
	key := last.HostHash("public", host)
	decided := func(action policy.Action) map[uint64]view.Decision {
		return map[uint64]view.Decision{key: {Ruling: &view.Ruling{Action: action}}}
	}

	for want, change := range map[State]func(k *view.Knowledge){
		Published: func(*view.Knowledge) {},
		Waiting:   func(k *view.Knowledge) { k.OutdatedHosts = map[string]bool{host: true} },
		Held:      func(k *view.Knowledge) { k.Decisions = decided(policy.Hold) },
		Dropped:   func(k *view.Knowledge) { k.Decisions = decided(policy.Drop) },
		Refused:   func(k *view.Knowledge) { k.Refusals = map[uint64]string{key: "too long"} },
		Failed:    func(k *view.Knowledge) { k.FailedChanges = map[uint64]string{key: "no permission"} },
		LeftAlone: func(k *view.Knowledge) { k.WhyNotUpdated = map[uint64]string{key: "another owner"} },
		Leaving:   func(k *view.Knowledge) { k.Verdicts = map[uint64]deletion.Verdict{key: {Action: deletion.Delete}} },
		Foreign:   func(k *view.Knowledge) { k.Decisions = map[uint64]view.Decision{} },
	} {
		known := &view.Knowledge{
			Views: &lister.Views, Reasons: last, Zoning: lister.Zoning(), Snapshot: lister.Last(),
			HistoryOf: history.New().Of, TroubleOf: lister.Trouble,
		}
		known.Decisions = decided(policy.Keep)
		change(known)
		k := newKnowledge(known, finding.NewExaminer(finding.Installation{}, nil, nil, nil))
		if got := k.explain(host); len(got) != 1 || got[0].State != want || len(got[0].Records) != 1 {
			t.Errorf("got %+v, want the state %s, and one record", got, want)
		}
	}
}
