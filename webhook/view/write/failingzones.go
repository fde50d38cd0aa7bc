package write

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// sharedFailureLifetime is how long a failed change of shared names or heartbeats counts. A change that is still needed is repeated sooner.
const sharedFailureLifetime = 75 * time.Second

// FailingZones has the failures of the last changes in each zone. The zero value has none.
type FailingZones struct {
	mu    sync.Mutex
	zones map[zones.ViewZone]*failingZone
}

// failingZone has the failures of one zone.
type failingZone struct {
	own      []*Failure // of this cluster's records
	missing  int        // the number of changes that these failures stand for
	shared   []*Failure // of shared names and heartbeats
	sharedAt time.Time
	// isolated are the units that were failing when another change was made. So their failures do not show that the zone accepts no change.
	isolated map[string]bool
}

// note stores the result of some jobs. The plan of external-dns repeats every change that is still needed, so it replaces all earlier
// failures of this cluster's records.
func (f *FailingZones) note(jobs []*Job, out *Outcome) {
	failures, missing := map[zones.ViewZone][]*Failure{}, map[zones.ViewZone]int{}
	for _, failure := range out.Failures {
		if at := failure.Entry.View.In(failure.Entry.Zone); !out.isExpected(failure.Entry, failure.Err) {
			failures[at] = append(failures[at], failure)
		}
	}
	for x := range out.entries {
		missing[x.View.In(x.Zone)]++
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	if f.zones == nil {
		f.zones = map[zones.ViewZone]*failingZone{}
	}
	for at := range failures {
		if f.zones[at] == nil {
			f.zones[at] = &failingZone{}
		}
	}
	if len(f.zones) == 0 {
		return
	}
	attempted, changed := map[zones.ViewZone]bool{}, map[zones.ViewZone]bool{}
	for _, j := range jobs {
		attempted[j.View.In(j.Zone)] = true
		changed[j.View.In(j.Zone)] = slices.ContainsFunc(j.Entries, func(x *Entry) bool { return !out.Failed(x) && !x.changesNothing() })
	}
	for at, z := range f.zones {
		switch {
		case out.Origin == fromClusters && attempted[at]:
			z.shared, z.sharedAt = failures[at], time.Now()
		case out.Origin == FromPlan, out.Origin == FromWebhook && len(failures[at]) > 0:
			z.own, z.missing = failures[at], missing[at]
		}
		if changed[at] {
			z.isolated = map[string]bool{}
			for _, failure := range slices.Concat(z.own, z.shared) {
				z.isolated[failure.Entry.Unit] = true
			}
		}
	}
	f.removeEnded()
}

// ForgetOwn discards the failures of this cluster's records, because their changes are no longer needed.
func (f *FailingZones) ForgetOwn() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, z := range f.zones {
		z.own = nil
	}
	f.removeEnded()
}

// removeEnded removes the zones that have no current failure. The caller must hold mu.
func (f *FailingZones) removeEnded() {
	maps.DeleteFunc(f.zones, func(_ zones.ViewZone, z *failingZone) bool {
		if time.Since(z.sharedAt) > sharedFailureLifetime {
			z.shared = nil
		}
		return len(z.own)+len(z.shared) == 0
	})
}

// Problems returns one problem for each zone and kind of failure.
func (f *FailingZones) Problems() (all []problem.Problem) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.removeEnded()
	for at, z := range f.zones {
		seen := map[problem.Problem]bool{}
		add := func(failure *Failure, what string) {
			if p := z.classify(at, failure); !seen[p] && !errors.Is(failure.Err, ErrCompanion) {
				seen[p] = true
				p.Message = fmt.Sprintf("%s, such as to %s %s in view %s: %v", what, failure.Entry.Op(), failure.Entry.Key, p.View, failure.Err)
				all = append(all, p)
			}
		}
		for _, failure := range z.own {
			add(failure, fmt.Sprintf("%d changes failed in the last synchronization", z.missing))
		}
		for _, failure := range z.shared {
			add(failure, "changes of shared names or heartbeats fail")
		}
	}
	return problem.Sorted(all)
}

// classify returns the problem for a failure, without a message.
func (z *failingZone) classify(at zones.ViewZone, failure *Failure) problem.Problem {
	reported, isFromBackend := errors.AsType[*backend.Error](failure.Err)
	if !isFromBackend {
		return problem.Problem{
			Kind: problem.ChangesRefused, View: failure.ViewName(), Zone: at.Zone, Operation: problem.Apply, Failure: backend.Rejected.String(),
		}
	}
	kind := problem.RequestsFail
	isOfRecord := failure.Kind == backend.Rejected || failure.Kind == backend.Conflict
	mayConcernZone := !isOfRecord || reported.Key == backend.Key{} || len(reported.Rest) > 0
	if mayConcernZone && !z.isolated[failure.Entry.Unit] {
		kind = problem.ChangesFail
	}
	return at.FailedRequest(kind, problem.Apply, failure.Kind, "")
}
