package controller

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/internal/recall"
)

const (
	onlyWWW   = "www A=192.0.2.1"
	bothNames = "api A=192.0.2.2; " + onlyWWW
)

func wwwRecord() *v1alpha1.DNSRecord { return recordObject("www", "zone", "A", "192.0.2.1") }

func apiRecord() *v1alpha1.DNSRecord { return recordObject("api", "zone", "A", "192.0.2.2") }

// runRelease runs a history of a zone that Helm manages, with two DNSRecords: with one process, and with a new one after each step.
func runRelease(t *testing.T, name string, history func(journey)) {
	t.Helper()
	for _, restarts := range []bool{false, true} {
		t.Run(fmt.Sprintf("%s/restarts=%t", name, restarts), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, servers := newPrunableFixture(t, wwwRecord(), apiRecord())
				history(journey{w, servers[0], restarts})
			})
		})
	}
}

func (w journey) setPolicy(policy v1alpha1.DeletionPolicy) {
	change(w.fixture, prunableZone("zone"), func(z *v1alpha1.DNSZone) { z.Spec.DeletionPolicy = policy })
	w.endStep()
}

// wantWaiting checks the records, and that the DNSZone waits for a confirmation.
func (w journey) wantWaiting(records string) {
	w.t.Helper()
	time.Sleep(settled)
	w.wantContent(records, w.primary)
	w.wantFirstReason("zone", ReasonHeld)
}

// wantEnded checks the records, and that the DNSZone is gone.
func (w journey) wantEnded(records string) {
	w.t.Helper()
	time.Sleep(settled)
	w.wantContent(records, w.primary)
	w.wantGone(prunableZone("zone"))
}

func TestAZoneAndItsRecordsAreOneDeletion(t *testing.T) {
	for order, uninstall := range map[string]func(journey){
		"records first": func(w journey) {
			w.remove(wwwRecord())
			time.Sleep(recall.Window - time.Minute)
			w.remove(apiRecord())
			w.wantContent("", w.primary)
			w.remove(prunableZone("zone"))
		},
		"zone first": func(w journey) {
			w.remove(prunableZone("zone"))
			w.remove(wwwRecord())
			w.wantContent(bothNames, w.primary)
			w.remove(apiRecord())
		},
		"zone in between": func(w journey) {
			w.remove(wwwRecord())
			w.remove(prunableZone("zone"))
			w.remove(apiRecord())
		},
		"the next leader is late": func(w journey) {
			w.remove(wwwRecord())
			w.process.stop()
			w.delete(apiRecord())
			w.delete(prunableZone("zone"))
			time.Sleep(2 * recall.Window)
			w.restart()
		},
	} {
		for policy, want := range map[v1alpha1.DeletionPolicy]string{"": "", v1alpha1.Delete: zoneAbsent, v1alpha1.Retain: bothNames} {
			runRelease(t, order+"/"+string(policy), func(w journey) {
				change(w.fixture, prunableZone("zone"), func(z *v1alpha1.DNSZone) { z.Spec.TTL++ }) // an unrelated edit
				if policy == v1alpha1.Retain {
					w.setPolicy(policy)
					uninstall(w)
					w.wantEnded(want)
					return
				}
				uninstall(w)
				time.Sleep(2 * recall.Window)
				w.endStep()
				w.wantWaiting(bothNames)
				if policy == v1alpha1.Delete {
					w.setPolicy(policy)
					w.wantEnded(want)
					return
				}

				// The mistake is undone as the message says, and one DNSRecord is then deleted on purpose.
				seen := w.watch()
				w.setPolicy(v1alpha1.Retain)
				w.wantEnded(bothNames)
				w.apply(restored(prunableZone("zone")))
				w.apply(wwwRecord(), apiRecord())
				w.wantSeen(seen, bothNames)
				w.remove(apiRecord())
				time.Sleep(settled)
				w.want(onlyWWW)
			})
		}
	}
}

func TestWhatSharesTheFateOfAZone(t *testing.T) {
	for name, history := range map[string]func(journey){
		"an earlier deletion is final": func(w journey) {
			w.remove(apiRecord())
			time.Sleep(recall.Window + time.Minute)
			w.remove(wwwRecord(), prunableZone("zone"))
			w.wantWaiting(onlyWWW)
		},
		"a zone that was emptied earlier needs no person": func(w journey) {
			w.remove(apiRecord(), wwwRecord())
			time.Sleep(recall.Window + time.Minute)
			w.remove(prunableZone("zone"))
			w.wantEnded(zoneAbsent)
		},
		"a later deletion needs no person, unless it empties the zone": func(w journey) {
			w.remove(prunableZone("zone"))
			time.Sleep(recall.Window + time.Minute)
			w.remove(apiRecord())
			w.wantWaiting(onlyWWW)
			w.remove(wwwRecord())
			time.Sleep(2 * recall.Window)
			w.wantWaiting(bothNames)
		},
		"a replaced value does not return": func(w journey) {
			w.remove(apiRecord())
			next := recordObject("api", "zone", "A", "192.0.2.3")
			next.Name = "next"
			w.apply(next)
			w.remove(next, wwwRecord())
			w.remove(prunableZone("zone"))
			w.wantWaiting("api A=192.0.2.3; " + onlyWWW)
		},
		"another program keeps the name": func(w journey) {
			w.remove(apiRecord())
			w.primary.write(example, "api."+example, "A", "192.0.2.99")
			w.remove(prunableZone("zone"))
			w.wantWaiting("api A=192.0.2.99; " + onlyWWW)
		},
		"an ACME challenge does not return": func(w journey) {
			challenge := recordObject("challenge", "zone", "TXT", "token")
			challenge.Spec.Name = "_acme-challenge.www"
			w.apply(challenge)
			w.remove(challenge)
			w.remove(prunableZone("zone"))
			w.wantWaiting(bothNames)
		},
		"a confirmed deletion takes all": func(w journey) {
			w.setPolicy(v1alpha1.Delete)
			w.remove(apiRecord(), wwwRecord())
			w.remove(prunableZone("zone"))
			w.wantEnded(zoneAbsent)
		},
		"a retained zone waits for its primary": func(w journey) {
			w.setPolicy(v1alpha1.Retain)
			w.remove(apiRecord())
			w.primary.goDown()
			w.remove(prunableZone("zone"))
			time.Sleep(settled)
			w.primary.comeUp()
			time.Sleep(settled)
			w.wantEnded(bothNames)
		},
		"a retained zone gives up on its primary": func(w journey) {
			w.setPolicy(v1alpha1.Retain)
			w.remove(apiRecord())
			w.primary.goDown()
			w.remove(prunableZone("zone"))
			time.Sleep(orphanAfter)
			w.wantEnded(onlyWWW)
		},
		"a retained zone keeps the records that it selects": func(w journey) {
			selected := recordObject("zzz", "", "A", "192.0.2.9")
			selected.Labels = map[string]string{"zone": "ours"}
			change(w.fixture, prunableZone("zone"), func(z *v1alpha1.DNSZone) {
				z.Spec.DeletionPolicy, z.Spec.RecordsFrom = v1alpha1.Retain, make([]v1alpha1.RecordSource, 1)
				z.Spec.RecordsFrom[0].Selector.MatchLabels = selected.Labels
			})
			w.apply(selected)
			w.remove(apiRecord())
			w.remove(prunableZone("zone"))
			w.wantEnded(bothNames + "; zzz A=192.0.2.9")
		},
		"an uninstallation with the servers ends": func(w journey) {
			w.remove(apiRecord(), wwwRecord())
			w.remove(serverNamed("a"), serverNamed("b"), serverNamed("c"), prunableZone("zone"))
			time.Sleep(2 * settled)
			w.wantGone(serverNamed("a"), serverNamed("b"), serverNamed("c"), prunableZone("zone"))
		},
	} {
		runRelease(t, name, history)
	}
}

func TestARenamedZoneRecallsNothing(t *testing.T) {
	moveWWW := func(w journey) {
		change(w.fixture, wwwRecord(), func(r *v1alpha1.DNSRecord) { r.Spec.Zone.Name = "renamed" })
		w.endStep()
	}
	for _, policy := range []v1alpha1.DeletionPolicy{"", v1alpha1.Retain} {
		runRelease(t, "new one first/"+string(policy), func(w journey) {
			w.setPolicy(policy)
			w.apply(prunableZone("renamed"))
			moveWWW(w)
			w.remove(apiRecord())
			w.remove(prunableZone("zone"))
			w.wantEnded(onlyWWW)
		})
	}
	runRelease(t, "old one first", func(w journey) {
		w.remove(apiRecord(), prunableZone("zone"))
		w.apply(prunableZone("renamed"))
		moveWWW(w)
		w.wantWaiting(bothNames) // api may still follow
		time.Sleep(recall.Window)
		w.wantEnded(onlyWWW)
	})
	runRelease(t, "all objects are replaced", func(w journey) {
		seen := w.watch()
		w.remove(prunableZone("zone"), apiRecord(), wwwRecord())
		w.apply(prunableZone("renamed"))
		for _, r := range []*v1alpha1.DNSRecord{apiRecord(), wwwRecord()} {
			r.Name, r.Spec.Zone.Name = r.Name+"-new", "renamed"
			w.apply(r)
		}
		w.wantEnded(bothNames)
		w.wantSeen(seen, bothNames)
	})
}

// The first records are gone when the deletion limit blocks the others.
func TestALargeZoneAndItsRecordsAreOneDeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := crowdedFixture{fixture: newFixture(t)}
		w.primary = w.server("a", v1alpha1.Primary)
		w.create(append([]client.Object{prunableZone("zone")}, numbered(0, 30)...)...)
		w.start()
		w.want(30, false)
		for _, o := range numbered(0, 30) {
			w.delete(o)
			time.Sleep(aMoment)
		}
		w.want(10, true)
		w.delete(prunableZone("zone"))
		w.want(30, false)
		w.wantFirstReason("zone", ReasonHeld)
	})
}
