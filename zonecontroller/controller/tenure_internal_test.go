package controller

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

const (
	shopsAddress = "www A=192.0.2.1"
	blogsAddress = "www A=192.0.2.66"
	// aMoment is enough for a reconciliation, and much shorter than content.HandoverDelay.
	aMoment = 5 * time.Second
)

func shopsRecord() *v1alpha1.DNSRecord { return teamRecord("shop", "www", "A", "192.0.2.1") }

func blogsRecord() *v1alpha1.DNSRecord { return teamRecord("blog", "www", "A", "192.0.2.66") }

// journey is a history of teams in one zone.
type journey struct {
	*fixture
	primary  *fakeServer
	restarts bool // the controller restarts after each step
}

// runJourney runs a history with one process of the controller, and with a new one after each step.
func runJourney(t *testing.T, history func(journey)) {
	t.Helper()
	for _, restarts := range []bool{false, true} {
		t.Run(fmt.Sprintf("restarts=%t", restarts), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, primary, _ := newOpenFixture(t)
				history(journey{w, primary, restarts})
			})
		})
	}
}

// apply creates objects, and waits for a moment.
func (w journey) apply(objects ...client.Object) {
	w.t.Helper()
	w.create(objects...)
	w.endStep()
}

// remove deletes objects, and waits for a moment.
func (w journey) remove(objects ...client.Object) {
	w.t.Helper()
	for _, o := range objects {
		w.delete(o)
	}
	w.endStep()
}

func (w journey) endStep() {
	time.Sleep(aMoment / 2)
	if w.restarts {
		w.restart()
	}
	time.Sleep(aMoment / 2)
}

// want checks the records, and that the zone has no problem.
func (w journey) want(records string) {
	w.t.Helper()
	w.wantContent(records, w.primary)
	w.wantHealthyZone("zone")
}

// watch returns a function that returns each content that the zone has had since, in order.
func (w journey) watch() func() []string {
	var seen []string
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for {
			seen = slices.Compact(append(seen, w.primary.records(example)))
			select {
			case <-stop:
				return
			case <-time.After(100 * time.Millisecond):
			}
		}
	}()
	return func() []string {
		close(stop)
		<-stopped
		return seen
	}
}

func (w journey) wantSeen(watched func() []string, want ...string) {
	w.t.Helper()
	if got := watched(); !slices.Equal(got, want) {
		w.t.Errorf("the zone has had %q, want %q", got, want)
	}
}

func TestReinstalledOwnerGetsItsHostBack(t *testing.T) {
	runJourney(t, func(w journey) {
		w.apply(shopsRecord())
		wildcard, challenge := teamRecord("blog", "*.www", "A", "192.0.2.66"), teamRecord("blog", "_acme-challenge.www", "TXT", "x")
		wildcard.Name, challenge.Name = "wildcard", "challenge"
		w.apply(blogsRecord(), wildcard, challenge)
		watched := w.watch()
		w.remove(shopsRecord())
		w.wantCondition(blogsRecord(), v1alpha1.Ready, "False NameTaken", "DNSRecord shop/www-a", "30s after its deletion")
		time.Sleep(content.HandoverDelay - 2*aMoment)
		w.want(shopsAddress)
		time.Sleep(2 * aMoment)
		const ofBlog = "*.www A=192.0.2.66; _acme-challenge.www TXT=x; " + blogsAddress
		w.want(ofBlog)

		time.Sleep(tenancy.ReturnTime - 5*time.Minute)
		w.apply(shopsRecord())
		time.Sleep(2 * tenancy.ReturnTime) // the namespace that has had the host meanwhile never gets it back
		w.wantSeen(watched, shopsAddress, ofBlog, shopsAddress)
		for _, evicted := range []client.Object{blogsRecord(), wildcard, challenge} {
			w.wantCondition(evicted, v1alpha1.Ready, "False NameTaken")
		}
	})
}

func TestReplacedRecordChangesNoAnswer(t *testing.T) {
	runJourney(t, func(w journey) {
		w.apply(shopsRecord())
		w.apply(blogsRecord())
		watched := w.watch()
		for range 3 { // each deletion has its own wait
			w.remove(shopsRecord())
			w.want(shopsAddress)
			w.apply(shopsRecord())
			time.Sleep(3 * aMoment)
		}
		w.wantSeen(watched, shopsAddress)
	})
}

func TestFinalizerDoesNotKeepAHost(t *testing.T) {
	runJourney(t, func(w journey) {
		terminating := shopsRecord()
		terminating.Finalizers = []string{"example.org/slow"}
		w.apply(terminating)
		w.apply(blogsRecord())
		watched := w.watch()
		w.remove(terminating)
		w.want(shopsAddress)
		time.Sleep(content.HandoverDelay)
		w.wantSeen(watched, shopsAddress, blogsAddress)
	})
}

func TestMoveKeepsTheAddress(t *testing.T) {
	const spf, address, ipv6 = "TXT=spf", "A=192.0.2.1", "AAAA=2001:db8::1"
	records := func(namespace string, sets ...string) (all []client.Object) {
		for _, set := range sets {
			typ, value, _ := strings.Cut(set, "=")
			all = append(all, teamRecord(namespace, "www", typ, value))
		}
		return all
	}
	for name, c := range map[string]struct{ former, next []string }{
		"the same answer":  {[]string{address, spf}, []string{address, spf}},
		"only the address": {[]string{address, spf}, []string{address}},
		"another address":  {[]string{address, spf}, []string{"A=192.0.2.2", spf}},
		"an alias":         {[]string{address, spf}, []string{"CNAME=lb.example.net"}},
		"both families":    {[]string{address, ipv6}, []string{address, ipv6}},
	} {
		for first := range 2 {
			t.Run(name+"/"+c.former[first], func(t *testing.T) {
				runJourney(t, func(w journey) {
					former, next := records("former", c.former...), records("next", c.next...)
					w.apply(former...)
					w.apply(next...)
					watched := w.watch()
					w.remove(former[first])
					time.Sleep(3 * aMoment)
					w.remove(former[1-first])
					time.Sleep(content.HandoverDelay)
					for _, seen := range watched() {
						if !strings.Contains(seen, "www A=") && !strings.Contains(seen, "www CNAME=") {
							w.t.Errorf("the zone has had only %q", seen)
						}
					}
					w.want("www " + strings.Join(c.next, "; www "))
					for _, record := range next {
						w.wantCondition(record, v1alpha1.Ready, "True Answered")
					}
				})
			})
		}
	}
}

func TestCopiedRecordDoesNotKeepAHostFromMoving(t *testing.T) {
	runJourney(t, func(w journey) {
		w.apply(shopsRecord(), teamRecord("shop", "www", "TXT", "spf"))
		w.apply(teamRecord("blog", "www", "A", "192.0.2.2"), teamRecord("blog", "www", "TXT", "spf"))
		watched := w.watch()
		w.remove(shopsRecord())
		time.Sleep(2 * content.HandoverDelay)
		w.wantSeen(watched, shopsAddress+"; www TXT=spf", "www A=192.0.2.2; www TXT=spf")
	})
}

// Neither another address nor a further one gets the host from an owner that still has a record there.
func TestOwnerWithoutAnAddressKeepsItsHost(t *testing.T) {
	for _, values := range [][]string{{"192.0.2.66"}, {"192.0.2.1", "192.0.2.66"}} {
		runJourney(t, func(w journey) {
			w.apply(shopsRecord(), teamRecord("shop", "www", "TXT", "spf"))
			w.apply(teamRecord("blog", "www", "A", values...))
			watched := w.watch()
			w.remove(shopsRecord())
			time.Sleep(2 * tenancy.ReturnTime)
			w.wantSeen(watched, shopsAddress+"; www TXT=spf", "www TXT=spf")
		})
	}
}

// A namespace that repeats the address must not get a certificate while the owner's address is replaced.
func TestReplacedAddressAllowsNoChallenge(t *testing.T) {
	runJourney(t, func(w journey) {
		w.apply(shopsRecord(), teamRecord("shop", "www", "TXT", "spf"))
		w.apply(teamRecord("blog", "www", "A", "192.0.2.1"), teamRecord("blog", "_acme-challenge.www", "TXT", "x"))
		watched := w.watch()
		w.remove(shopsRecord())
		w.apply(shopsRecord())
		time.Sleep(2 * content.HandoverDelay)
		w.wantSeen(watched, shopsAddress+"; www TXT=spf")
	})
}

func TestUncontestedOwnerCanReturnForAnHour(t *testing.T) {
	for absence, want := range map[time.Duration]string{tenancy.ReturnTime - time.Minute: shopsAddress, tenancy.ReturnTime: blogsAddress} {
		runJourney(t, func(w journey) {
			w.apply(shopsRecord())
			w.remove(shopsRecord())
			w.want(zoneEmpty)
			w.apply(blogsRecord())
			w.want(blogsAddress)
			time.Sleep(absence)
			w.apply(shopsRecord())
			w.want(want)
		})
	}
}

func TestEvictedNamespaceMayRepeatTheAnswer(t *testing.T) {
	runJourney(t, func(w journey) {
		same := teamRecord("blog", "www", "A", "192.0.2.1")
		w.apply(shopsRecord())
		w.apply(same)
		w.remove(shopsRecord())
		w.wantCondition(same, v1alpha1.Ready, "True Answered", "authoritatively")
		owner := shopsRecord()
		w.apply(owner)
		w.wantCondition(same, v1alpha1.Ready, "True Answered", "the same values")
		change(w.fixture, owner, func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{"192.0.2.2"} })
		w.endStep()
		w.want("www A=192.0.2.2")
	})
}

func TestPastChallengeGivesNoRight(t *testing.T) {
	runJourney(t, func(w journey) {
		challenge := func() client.Object { return teamRecord("blog", "_acme-challenge.www", "TXT", "x") }
		w.apply(challenge())
		w.remove(challenge())
		w.apply(shopsRecord())
		w.apply(challenge())
		w.want(shopsAddress)
	})
}

func TestWaitOutlastsAnOutageOfThePrimary(t *testing.T) {
	runJourney(t, func(w journey) {
		w.apply(shopsRecord())
		w.apply(blogsRecord())
		watched := w.watch()
		w.primary.goDown()
		w.remove(shopsRecord())
		w.primary.comeUp()
		time.Sleep(3 * aMoment)
		w.wantContent(shopsAddress, w.primary)
		time.Sleep(content.HandoverDelay)
		w.wantSeen(watched, shopsAddress, blogsAddress)
	})
}

// The waiting namespace requests other types, so only the wait keeps the records from counting as lost.
func TestWaitIsNoLossForTheDeletionLimit(t *testing.T) {
	runJourney(t, func(w journey) {
		const hosts = 30
		records := func(namespace, typ, value string) (all []client.Object) {
			for i := range hosts {
				all = append(all, teamRecord(namespace, fmt.Sprintf("r%d", i), typ, value))
			}
			return all
		}
		w.apply(records("shop", "A", "192.0.2.1")...)
		w.apply(records("blog", "TXT", "x")...)
		before := w.primary.records(example)
		w.remove(records("shop", "A", "192.0.2.1")...)
		w.want(before)

		time.Sleep(content.HandoverDelay) // now they would really be lost
		crowdedFixture{w.fixture, w.primary}.want(hosts, true)
		w.wantContent(before, w.primary)
	})
}
