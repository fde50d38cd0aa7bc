package view_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view"
)

// encoded returns endpoints with all their fields, sorted.
func encoded[T any](t rapid.TB, all []T) string {
	var texts []string
	for _, e := range all {
		text, err := json.Marshal(e)
		if err != nil {
			t.Fatal(err)
		}
		texts = append(texts, string(text))
	}
	slices.Sort(texts)
	return strings.Join(texts, "\n")
}

// Adjust processes a request in parts. Their size does not affect the response, the records, the explanations or the reports.
func TestPartsChangeNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rapid.Check(struct{ rapid.TB }{t}, func(rt *rapid.T) { // the struct hides T.Deadline, which synctest forbids
			s := drawSetup(rt)
			var both [2]*externalDNS
			for i, size := range []int{math.MaxInt, rapid.IntRange(1, 4).Draw(rt, "size")} {
				s.change = func(c *view.Config) {
					c.Registry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me"})
				}
				both[i] = newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "me", ManagedDNSRecordTypes: everyType})
				both[i].rig.SetPartSize(size)
			}

			for range rapid.IntRange(1, 3).Draw(rt, "rounds") {
				objects := drawObjectsForParts(rt)
				var results [2]string
				for i, dns := range both {
					dns.setObjects(objects)
					dns.synchronize(rt)
					response := dns.rig.adjust(t, dns.sourceEndpoints()...)
					results[i] = strings.Join([]string{encoded(rt, response), lines(dns.rig.records(t))}, "\n")
					for _, r := range dns.rig.reported() {
						if r.Reason == report.Failed {
							r.message = "" // it follows the order of external-dns's changes, which is random
						}
						results[i] += fmt.Sprintf("\n%v", r)
					}
					for _, name := range dns.rig.Names(status.Query{}).Names {
						results[i] += fmt.Sprintf("\n%s %s: %s, %s", name.View, name.Host, name.State, name.Decision)
					}
				}
				time.Sleep(time.Minute) // until Names has forgotten the states
				if diff := cmp.Diff(strings.Split(results[0], "\n"), strings.Split(results[1], "\n")); diff != "" {
					rt.Fatalf("at once (-) and in parts (+): %s\nat once:\n%s", diff, results[0])
				}
			}
		})
	})
}

// drawObjectsForParts draws objects that share names, have lost their addresses, or request the names of other objects' ownership records.
func drawObjectsForParts(t *rapid.T) (objects []object) {
	for number := range rapid.IntRange(0, 8).Draw(t, "objects") {
		o := drawObject(t, number)
		if rapid.IntRange(0, 5).Draw(t, "without address") == 0 {
			o.claim.Pending = true
			o.claim.Targets = nil
			o.endpoints = nil
		}
		objects = append(objects, o)
	}
	for _, name := range []string{"a-w.example.org", "a-www.example.org", "cname-a-www.example.org", "outside.example.net"} {
		if rapid.Bool().Draw(t, name) {
			objects = append(objects, host("c", "CNAME", name, "c.example.net"))
		}
	}
	return objects
}

// All spellings of a name are in the same part, and all fields of its endpoints are kept.
func TestSpellingsOfANameAreDecidedTogether(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		in := desired().Draw(rt, "desired")
		for _, e := range in {
			e.Labels = rapid.SampledFrom([]endpoint.Labels{nil, {"resource": "crd/a/b"}, {"x": "y"}, {"resource": "crd/a/b", "x": "y"}}).
				Draw(rt, "labels")
		}
		whole, inParts := start(t, twoViews()), start(t, twoViews())
		inParts.SetPartSize(1)
		got := encoded(rt, inParts.adjust(t, clone(in)...))
		want := encoded(rt, whole.adjust(t, clone(in)...))
		if got != want {
			rt.Fatalf("in parts:\n%s\n\nat once:\n%s", got, want)
		}
	})
}

// An incomplete request gets no response, and does not count as a synchronization in which the missing names are no longer requested.
func TestIncompleteAdjustChangesNothing(t *testing.T) {
	r := start(t, one())
	r.adjust(t, a("a.example.org", "192.0.2.1"), a("b.example.org", "192.0.2.1"))
	interrupted := errors.New("interrupted")
	interruptedRequest := func(yield func([]*endpoint.Endpoint, error) bool) {
		if yield(eps{a("a.example.org", "192.0.2.1")}, nil) {
			yield(nil, interrupted)
		}
	}
	respond := func(part []*endpoint.Endpoint) { t.Errorf("the response has %v", part) }
	err := r.AdjustParts(t.Context(), interruptedRequest, respond)
	if decided := r.counter(t, "spokedns_decisions"); !errors.Is(err, interrupted) || decided != 2 {
		t.Errorf("got the error %v and %v decisions, want %v and 2", err, decided, interrupted)
	}
}

// While it decides, the webhook uses a fraction of the memory that the decoded endpoints and their decisions would need: 1,100 bytes each.
func TestMemoryOfALargeAdjust(t *testing.T) {
	const partSize = 1000
	const names, maxBytes = 50_000, 600 // the limit is per name, and includes the state for later synchronizations
	r := start(t, one())
	r.SetPartSize(partSize)
	before := inUse()
	largest := int64(0)
	responses := 0
	request := func(yield func([]*endpoint.Endpoint, error) bool) {
		for first := 0; first < names; first += partSize {
			var part eps
			for i := range partSize {
				part = append(part, endpoint.NewEndpoint(fmt.Sprintf("host%d.example.org", first+i), "A", "192.0.2.1").
					WithLabel(endpoint.ResourceLabelKey, "ingress/a/b"))
			}
			if !yield(part, nil) {
				return
			}
		}
	}
	respond := func(part []*endpoint.Endpoint) {
		responses += len(part)
		if responses > names-2*partSize { // measures only near the end
			largest = max(largest, inUse())
		}
	}

	err := r.AdjustParts(t.Context(), request, respond)
	switch got := (largest - before) / names; {
	case err != nil:
		t.Errorf("AdjustParts: %v", err)
	case responses != names:
		t.Errorf("%d endpoints, want %d", responses, names)
	case got > maxBytes:
		t.Errorf("%d bytes are in use for each endpoint, want at most %d", got, maxBytes)
	}
}
