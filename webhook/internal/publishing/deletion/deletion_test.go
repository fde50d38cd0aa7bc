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

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/policy"
)

const publishedNames = 10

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
		Settings: Settings{Limit: Limit{Share: 0.5, Always: 2}, DeleteAfter: 30 * time.Second, KeepAddresses: time.Hour},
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

// external-dns stops requesting host(0), and in some cases more of the ten published names. The limit allows to delete half of them.
func TestEachCauseHasItsDelayAndLimit(t *testing.T) {
	ingress := func(class string, targets ...string) *claim.Claim {
		ref := claim.Ref{Kind: "ingress", Namespace: "shop", Name: "web"}
		return &claim.Claim{Ref: ref, Hosts: []string{host(0)}, IngressClass: class, Targets: targets, Pending: targets == nil}
	}
	for name, c := range map[string]struct {
		object       *claim.Claim // nil if it is deleted
		unwatched    bool         // Ingresses cannot be watched
		whyUnwatched string       // the error; "" if the kind does not exist
		foreign      bool         // the records did not exist when the webhook first read the zone
		newZone      bool         // the zone joins its view at the start
		others       int          // how many more names are not requested

		cause       retention.Cause
		delay       time.Duration
		first, last Action // the action at the start, and two hours later
	}{
		"a rule drops the name": {
			object: ingress("internal", "10.0.0.1"), cause: retention.ExcludedByRule, first: Delete, last: Delete,
		},
		"the object is deleted": {
			cause: retention.NoObjectLeft, delay: 30 * time.Second, first: Wait, last: Delete,
		},
		"half of the names are deleted": {
			others: 4, cause: retention.NoObjectLeft, delay: 30 * time.Second, first: Wait, last: Delete,
		},
		"most names are deleted": {
			others: 5, cause: retention.NoObjectLeft, delay: 30 * time.Second, first: Block, last: Block,
		},
		"the CRD is missing": {
			unwatched: true, cause: retention.DefinitionMissing, delay: 30 * time.Second, first: Wait, last: Delete,
		},
		"the object has no address": {
			object: ingress("public"), cause: retention.ObjectIncomplete, delay: time.Hour, first: Wait, last: Delete,
		},
		"the object is filtered out": {
			object: ingress("public", "10.0.0.1"), cause: retention.NotSelected, delay: 5 * time.Minute, first: Wait, last: Delete,
		},
		"no object can be read": {
			unwatched: true, whyUnwatched: "forbidden", others: 9, cause: retention.Held, first: Keep, last: Keep,
		},
		"another program created the records": {
			foreign: true, others: 9, cause: retention.OtherPublisher, first: Keep, last: Keep,
		},
		"the zone is new": {
			newZone: true, cause: retention.NoObjectLeft, delay: 90 * time.Second, first: Wait, last: Wait,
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

			unrequested := 1 + c.others
			var requested []Key
			for i := unrequested; i < publishedNames; i++ {
				requested = append(requested, Key{View: "public", Name: host(i), Type: "A"})
			}

			// synchronizeAt simulates an Adjust, and an Apply that attempts all deletions. It returns the verdict of one unrequested name.
			synchronizeAt := func(now time.Time) Verdict {
				in.Now = now
				candidates, err := tracker.Unrequested(in, requested, time.Time{})
				for _, d := range candidates {
					evaluation := rules.InParts(policy.Facts{Claims: objects.Snapshot()})
					d.SetFinding(evaluation.Review(&d.Record, nil))
				}
				tracker.ReviewUnrequested(in, candidates)
				tracker.DeletedBy(attempts(candidates), in.Snapshot)
				if err != nil || len(tracker.Pending(now)) != unrequested {
					t.Fatalf("%v; pending: %v", err, tracker.Pending(now))
				}
				return tracker.Pending(now)[0]
			}

			first := synchronizeAt(start)
			last := synchronizeAt(start.Add(2 * time.Hour))
			delay := max(first.Until.Sub(start), 0) // 0 if the delay never ends
			hasWantedActions := first.Action == c.first && last.Action == c.last
			if first.Cause != c.cause || delay != c.delay || !hasWantedActions {
				t.Errorf("got the verdicts\n%+v\n%+v\nwant cause %v, delay %v, and actions %v and %v", first, last, c.cause, c.delay, c.first, c.last)
			}
		})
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
