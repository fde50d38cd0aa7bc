package deletion

import (
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/limit"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

const publishedNames = 10

// The delays in the settings of publishedZone.
const (
	configuredDeleteAfter   = 30 * time.Second
	configuredKeepAddresses = time.Hour
)

func host(i int) string { return fmt.Sprintf("h%d.example.org", i) }

// publishedZone returns the input for a zone whose names were all published for ingress/shop/web, and rules that drop the
// ingress class internal.
func publishedZone(t *testing.T) (Input, *policy.Policy) {
	t.Helper()
	service, openErr := memory.New(memory.Config{Zones: []string{"example.org"}})
	drop := policy.Rule{Match: policy.Match{IngressClasses: []string{"internal"}}, Action: policy.Drop}
	rules, err := policy.New(policy.Config{Views: []policy.View{{Name: "public", Zones: []string{"example.org"}, Rules: []policy.Rule{drop}}}})
	if err = errors.Join(openErr, err); err != nil {
		t.Fatal(err)
	}

	const owner = "heritage=external-dns,external-dns/owner=me,external-dns/resource=ingress/shop/web"
	for i := range publishedNames {
		service.Put("example.org", backend.RRset{Key: backend.Key{Name: host(i), Type: "A"}, Values: []string{"10.0.0.1"}})
		service.Put("example.org", backend.RRset{Key: backend.Key{Name: "a-" + host(i), Type: "TXT"}, Values: []string{owner}})
	}

	v := &zones.View{Name: "public", Zones: []string{"example.org"}, Backend: service}
	in := Input{
		Settings: Settings{Limit: limit.Limit{Share: 0.5, Always: 2}, DeleteAfter: configuredDeleteAfter, KeepAddresses: configuredKeepAddresses},
		Registry: ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me"}),
		Views:    &zones.Views{All: []*zones.View{v}, Names: []string{v.Name}, ByName: map[string]*zones.View{v.Name: v}},
	}

	lister := newLister(in)
	const renewZones = true
	if in.Snapshot, err = lister.List(t.Context(), renewZones); err != nil {
		t.Fatal(err)
	}
	in.Zoning = lister.Zoning()
	return in, rules
}

func newLister(in Input) *zones.Lister {
	labels := []string{"a", "b", "c", "d", "e"} // only the number of labels of each metric matters
	gauge := func(labelCount int) *prometheus.GaugeVec {
		return prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "gauge"}, labels[:labelCount])
	}
	return zones.New(zones.Config{
		Views: *in.Views, Registry: in.Registry, Log: slog.New(slog.DiscardHandler), Seen: func(*zones.Snapshot) {},
		Metrics: &zones.Metrics{
			Operations: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "counter"}, labels),
			Duration:   prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "histogram"}, labels[:3]),
			Records:    gauge(2), Zones: gauge(2), Degraded: gauge(2),
		},
	})
}

// Why a record is no longer requested determines how long its deletion is delayed, and whether the deletion limit applies.
//
// In each case, external-dns stops requesting host(0), and sometimes more of the ten published names. The limit allows five deletions.
// There are two synchronizations: one at the start, and one two hours later, which is longer than every delay.
func TestEachCauseHasItsDelayAndLimit(t *testing.T) {
	ingress := func(class string, targets ...string) *claim.Claim {
		ref := claim.Ref{Kind: "ingress", Namespace: "shop", Name: "web"}
		return &claim.Claim{Ref: ref, Hosts: []string{host(0)}, IngressClass: class, Targets: targets, Pending: targets == nil}
	}
	for name, c := range map[string]struct {
		object          *claim.Claim // nil if it is deleted
		unwatched       bool         // Ingresses cannot be watched
		whyUnwatched    string       // the error; "" if the kind does not exist
		foreign         bool         // the records did not exist when the webhook first read the zone
		newZone         bool         // the zone joins its view at the start
		alsoUnrequested int          // how many names besides host(0) are no longer requested

		// The expected verdicts.
		cause       retention.Cause
		delay       time.Duration
		first, last Action // the action at the start, and two hours later
	}{
		"a rule drops the name": {
			object: ingress("internal", "10.0.0.1"),
			cause:  retention.ExcludedByRule, first: Delete, last: Delete,
		},
		"the object is deleted": {
			cause: retention.NoObjectLeft, delay: configuredDeleteAfter, first: Wait, last: Delete,
		},
		"half of the names are deleted": {
			alsoUnrequested: 4,
			cause:           retention.NoObjectLeft, delay: configuredDeleteAfter, first: Wait, last: Delete,
		},
		"most names are deleted": {
			alsoUnrequested: 5,
			cause:           retention.NoObjectLeft, delay: configuredDeleteAfter, first: Block, last: Block,
		},
		"the CRD is missing": {
			unwatched: true,
			cause:     retention.DefinitionMissing, delay: configuredDeleteAfter, first: Wait, last: Delete,
		},
		"the object has no address": {
			object: ingress("public"),
			cause:  retention.ObjectIncomplete, delay: configuredKeepAddresses, first: Wait, last: Delete,
		},
		"the object is filtered out": { // the delay is the constant filteredDelay
			object: ingress("public", "10.0.0.1"),
			cause:  retention.NotSelected, delay: 5 * time.Minute, first: Wait, last: Delete,
		},
		"no object can be read": {
			unwatched: true, whyUnwatched: "forbidden", alsoUnrequested: publishedNames - 1,
			cause: retention.Held, first: Keep, last: Keep,
		},
		"another program created the records": {
			foreign: true, alsoUnrequested: publishedNames - 1,
			cause: retention.OtherPublisher, first: Keep, last: Keep,
		},
		// The first delay includes a minute for the zone to settle. The next synchronization starts the usual delay again, so it waits, too.
		"the zone is new": {
			newZone: true,
			cause:   retention.NoObjectLeft, delay: 90 * time.Second, first: Wait, last: Wait,
		},
	} {
		t.Run(name, func(t *testing.T) {
			objects := claim.NewIndex()
			tracker := NewTracker()
			start := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
			if c.object != nil {
				objects.Put(c.object)
			}
			objects.Watch("ingress", !c.unwatched, c.whyUnwatched)
			in, rules := publishedZone(t)
			if !c.foreign {
				tracker.NoteExisting(in.Snapshot)
			}
			if c.newZone {
				onlyZone := in.Zoning.Places[0]
				in.Zoning.Of[onlyZone] = zones.Membership{Since: start}
			}

			unrequested := 1 + c.alsoUnrequested
			var requested []Key
			for i := unrequested; i < publishedNames; i++ {
				requested = append(requested, Key{View: "public", Name: host(i), Type: "A"})
			}

			// synchronizeAt simulates an Adjust, and an Apply that attempts all deletions. It returns the verdict of one unrequested name.
			synchronizeAt := func(now time.Time) Verdict {
				in.Now = now
				var adjustBegan time.Time // no case depends on it
				candidates, err := tracker.Unrequested(in, requested, adjustBegan)
				setFindingsByRules(candidates, rules, objects)
				tracker.ReviewUnrequested(in, candidates)
				tracker.DeletedBy(attempts(candidates), in.Snapshot) // notes the deletions as attempted
				if err != nil || len(tracker.Pending(now)) != unrequested {
					t.Fatalf("%v; pending: %v", err, tracker.Pending(now))
				}
				return tracker.Pending(now)[0]
			}

			first := synchronizeAt(start)
			last := synchronizeAt(start.Add(2 * time.Hour))
			delay := max(first.Until.Sub(start), 0) // 0 if the record is deleted at once, or never
			hasWantedActions := first.Action == c.first && last.Action == c.last
			if first.Cause != c.cause || delay != c.delay || !hasWantedActions {
				t.Errorf("got the verdicts\n%+v\n%+v\nwant cause %v, delay %v, and actions %v and %v", first, last, c.cause, c.delay, c.first, c.last)
			}
		})
	}
}

// setFindingsByRules lets the rules find out why each candidate is no longer requested.
func setFindingsByRules(candidates []*Candidate, rules *policy.Policy, objects *claim.Index) {
	var noReportedEndpoints []*endpoint.Endpoint
	for _, d := range candidates {
		evaluation := rules.InParts(policy.Facts{Claims: objects.Snapshot()})
		d.SetFinding(evaluation.Review(&d.Record, noReportedEndpoints))
	}
}

// attempts returns the changes with which external-dns deletes the candidates.
func attempts(candidates []*Candidate) iter.Seq[Change] {
	var changes []Change
	for _, d := range candidates {
		changes = append(changes, Change{ViewZone: d.viewZone, Key: d.rrsets[0].Key, Old: d.rrsets[0]})
	}
	return slices.Values(changes)
}

func TestAKeptRecordLosesAnRRsetWithoutRemainingValues(t *testing.T) {
	var d Candidate
	d.add(&backend.RRset{Values: []string{"10.0.0.1", "192.0.2.1"}})
	d.add(&backend.RRset{Values: []string{"fd00::1"}})
	d.SetFinding(retention.Finding{Withdrawn: []string{"10.0.0.1", "fd00::1"}})
	if got := d.Remaining(); len(got) != 1 || !slices.Equal(got[0].Values, []string{"192.0.2.1"}) {
		t.Errorf("got %v", got)
	}
}
