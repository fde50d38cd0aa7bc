package controller

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// scenario is a change of objects or servers, and the records that are expected afterwards, wherever the controller is killed.
type scenario struct {
	before  func(w *fixture) // prepares the initial state
	action  func(w *fixture)
	want    string // the records on the primaries a and b, and on their secondary c
	wantOnB string // the records on b, if they differ from want
}

func scenarios() map[string]scenario {
	createZone := func(w *fixture) {
		w.create(zoneObject("zone", example), recordObject("www", "zone", "A", "192.0.2.1"), recordObject("api", "zone", "A", "192.0.2.2"))
	}
	get := func(w *fixture, name string) *v1alpha1.DNSRecord {
		r := w.record(name)
		return &r
	}
	return map[string]scenario{
		"create": {before: func(*fixture) {}, action: createZone, want: "api A=192.0.2.2; www A=192.0.2.1"},
		"change": {
			before: createZone,
			action: func(w *fixture) {
				change(w, get(w, "www-a"), func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{"192.0.2.9"} })
			},
			want: "api A=192.0.2.2; www A=192.0.2.9",
		},
		"rename": {
			before: createZone,
			action: func(w *fixture) { change(w, get(w, "www-a"), func(r *v1alpha1.DNSRecord) { r.Spec.Name = "web" }) },
			want:   "api A=192.0.2.2; web A=192.0.2.1",
		},
		"other type": {
			before: createZone,
			action: func(w *fixture) {
				change(w, get(w, "www-a"), func(r *v1alpha1.DNSRecord) { r.Spec.Type, r.Spec.Values = "CNAME", []string{"x.example.net"} })
			},
			want: "api A=192.0.2.2; www CNAME=x.example.net",
		},
		"delete record": {
			before: createZone,
			action: func(w *fixture) { w.delete(get(w, "www-a")) },
			want:   "api A=192.0.2.2",
		},
		"delete zone": {
			before: createZone,
			action: func(w *fixture) {
				z := w.zone("zone")
				w.delete(&z)
			},
			want: zoneAbsent,
		},
		"deselect": {
			before: createZone,
			action: func(w *fixture) {
				z := w.zone("zone")
				change(w, &z, func(z *v1alpha1.DNSZone) {
					z.Spec.ServerSelector = metav1.LabelSelector{
						MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "name", Operator: metav1.LabelSelectorOpNotIn, Values: []string{"b"}}},
					}
				})
			},
			want:    "api A=192.0.2.2; www A=192.0.2.1",
			wantOnB: zoneAbsent,
		},
		"empty": { // a loses its zones, and must also get back the record of another program from b
			before: func(w *fixture) {
				createZone(w)
				time.Sleep(soon)
				for _, name := range []string{"dns/a", "dns/b"} {
					w.servers[name].write(example, "foreign.example.org", "TXT", "x")
				}
			},
			action: func(w *fixture) {
				s := w.servers["dns/a"]
				s.loseZones()
			},
			want: "api A=192.0.2.2; foreign TXT=x; www A=192.0.2.1",
		},
		"restore": { // a is restored from an old backup without the records
			before: createZone,
			action: func(w *fixture) {
				s := w.servers["dns/a"]
				s.withLock(func() {
					z := s.zones[example]
					clear(z.sets)
					z.setSerial(1)
				})
			},
			want: "api A=192.0.2.2; www A=192.0.2.1",
		},
	}
}

// soon is long enough for the controller to converge if nothing fails.
const soon = 7 * time.Second

// The controller is killed before and after each step of each scenario, and the next process must finish the work. The number of steps
// is not known in advance, so killStep grows until the process finishes without being killed.
func TestControllerRecoversFromACrashAtAnyStep(t *testing.T) {
	for name, s := range scenarios() {
		for _, after := range []bool{beforeStep, afterStep} {
			t.Run(fmt.Sprintf("%s after=%t", name, after), func(t *testing.T) {
				for killStep := 1; ; killStep += sampletest.Stride() {
					if killStep > 200 {
						t.Fatal("the scenario needs more than 200 steps")
					}
					if !s.killedAt(t, killStep, after) {
						if killStep < 3 { // every scenario has at least two steps
							t.Errorf("only %d steps were taken", killStep-1)
						}
						break
					}
				}
			})
		}
	}
}

// killedAt runs the scenario once. It returns false if the test failed, or if the process finished in fewer steps.
func (s scenario) killedAt(t *testing.T, killStep int, after bool) (killed bool) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, b, c := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary), w.server("c", v1alpha1.Secondary)
		w.start()
		s.before(w)
		time.Sleep(soon)

		// The action happens while no controller runs, so that the next process makes all steps.
		w.process.stop()
		w.steps = nil
		s.action(w)
		w.startAndKill(killStep, after)
		time.Sleep(soon)
		w.mu.Lock()
		killed = w.process.killed
		stepsUntilKill := w.steps[:min(killStep, len(w.steps))]
		w.mu.Unlock()

		// A third process must finish the work.
		w.restart()
		time.Sleep(2 * soon)
		wantOnB := s.want
		if s.wantOnB != "" {
			wantOnB = s.wantOnB
		}
		w.wantContent(s.want, a, c)
		w.wantContent(wantOnB, b)

		var z v1alpha1.DNSZone
		err := w.api.Get(t.Context(), types.NamespacedName{Namespace: "dns", Name: "zone"}, &z)
		switch {
		case s.want == zoneAbsent:
			if !apierrors.IsNotFound(err) || len(w.ledger) > 0 {
				t.Errorf("%v, ledger %v", err, w.ledger)
			}
		case err != nil:
			t.Error(err)
		default:
			w.wantHealthyZone("zone")
			w.wantLedger()
		}
		if t.Failed() {
			t.Errorf("killed at step %d (after it: %t): %s", killStep, after, strings.Join(stepsUntilKill, ", "))
		}
	})
	return killed && !t.Failed()
}

// The controller is killed at each step of creating a zone, and the DNSZone is deleted before the next process starts.
func TestZoneDeletedDuringCreationLeavesNothing(t *testing.T) {
	killed := true // false once the process finishes before the step
	for killStep := 1; killed; killStep += sampletest.Stride() {
		synctest.Test(t, func(t *testing.T) {
			w := newFixture(t)
			a, b, c := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary), w.server("c", v1alpha1.Secondary)
			z := zoneObject("zone", example)
			w.create(z, recordObject("www", "zone", "A", "192.0.2.1"))
			w.startAndKill(killStep, afterStep)
			time.Sleep(soon)
			killed = w.process.dead()
			w.delete(z)
			w.restart()
			time.Sleep(2 * soon)
			w.wantContent(zoneAbsent, a, b, c)
			if err := w.api.Get(t.Context(), keyOf(z), z); !apierrors.IsNotFound(err) {
				t.Errorf("killed at step %d: %v, %+v; %q", killStep, err, z.Status, w.stepsSoFar())
			}
		})
	}
}

// wantLedger checks that the ledger contains exactly the RRsets that the controller has published.
func (w *fixture) wantLedger() {
	w.t.Helper()
	mayHaveCopy := strings.Contains(w.servers["dns/a"].records(example), "foreign")
	var got []string
	for _, keys := range w.ledger {
		for key := range keys {
			if isExpectedMark := key.Type == copiedToPrimary && mayHaveCopy; key.Type != "NS" && !isExpectedMark {
				got = append(got, strings.TrimSuffix(key.Name, "."+example)+" "+key.Type)
			}
		}
	}
	slices.Sort(got)
	var want []string
	for _, text := range strings.Split(w.servers["dns/a"].records(example), "; ") {
		if key, _, _ := strings.Cut(text, "="); !strings.HasPrefix(key, "foreign") {
			want = append(want, key)
		}
	}
	if !slices.Equal(got, want) {
		w.t.Errorf("the ledger has %q, want %q", got, want)
	}
}
