package view

import (
	"hash/maphash"
	"testing"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/history"
)

// The state of a name follows from a knowledge alone.
func TestStateFollowsFromKnowledge(t *testing.T) {
	const host = "www.example.org"
	lister := listerWith(t, "www A 192.0.2.1")
	last := reasons{seed: maphash.MakeSeed()}
	key := last.hostHash("public", host)
	decided := func(action policy.Action) map[uint64]decision {
		return map[uint64]decision{key: {ruling: &ruling{action: action}}}
	}

	for want, change := range map[State]func(k *knowledge){
		Published: func(*knowledge) {},
		Waiting:   func(k *knowledge) { k.outdatedHosts = map[string]bool{host: true} },
		Held:      func(k *knowledge) { k.decisions = decided(policy.Hold) },
		Dropped:   func(k *knowledge) { k.decisions = decided(policy.Drop) },
		Refused:   func(k *knowledge) { k.refusals = map[uint64]string{key: "too long"} },
		Failed:    func(k *knowledge) { k.failedChanges = map[uint64]string{key: "no permission"} },
		LeftAlone: func(k *knowledge) { k.whyNotUpdated = map[uint64]string{key: "another owner"} },
		Leaving:   func(k *knowledge) { k.verdicts = map[uint64]deletion.Verdict{key: {Action: deletion.Delete}} },
		Foreign:   func(k *knowledge) { k.decisions = map[uint64]decision{} },
	} {
		k := &knowledge{
			setup: setup{views: &lister.Views}, reasons: last, result: &result{}, zoning: lister.Zoning(), snapshot: lister.Last(),
			historyOf: history.New().Of, troubleOf: lister.Trouble,
		}
		k.decisions = decided(policy.Keep)
		change(k)
		k.examiner = finding.NewExaminer(finding.Installation{}, k.rules, nil, nil)
		if got := k.explain(host); len(got) != 1 || got[0].State != want || len(got[0].Records) != 1 {
			t.Errorf("got %+v, want the state %s, and one record", got, want)
		}
	}
}
