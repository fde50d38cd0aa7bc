package controller

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// newInternalFixture has the DNSZone "zone" with www, vpn and another program's record on the primary a. The primary b is empty.
func newInternalFixture(t *testing.T, policy v1alpha1.DeletionPolicy) (w *fixture, a, b *fakeServer) {
	t.Helper()
	w = newFixture(t)
	a, b = w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary)
	zone := zoneOn("zone", "a")
	zone.Spec.DeletionPolicy = policy
	w.create(zone, recordObject("www", "zone", "A", "192.0.2.1"), recordObject("vpn", "zone", "A", "192.0.2.2"))
	w.start()
	time.Sleep(editSettled)
	a.write(example, "pc."+example, "A", "192.0.2.7")
	return w, a, b
}

func (w *fixture) deleteZone(name string) {
	w.t.Helper()
	w.delete(zoneOn(name))
	time.Sleep(editSettled)
}

// The public zone gets the object name of the internal one, however that has ended, and whichever new DNSZone is reconciled first.
func TestAReusedNameLeadsToNoOtherZone(t *testing.T) {
	const all = "pc A=192.0.2.7; vpn A=192.0.2.2; www A=192.0.2.3"
	deleted := func(w *fixture) { w.deleteZone("zone") }
	afterItsServer := func(w *fixture) {
		machine := w.servers["dns/a"]
		w.delete(serverNamed("a"))
		time.Sleep(settled)
		deleted(w)
		w.process.stop()
		w.server("a", v1alpha1.Primary)
		w.servers["dns/a"] = machine
	}
	for name, c := range map[string]struct {
		policy v1alpha1.DeletionPolicy
		end    func(*fixture)
		want   string
	}{
		"retained":                  {v1alpha1.Retain, deleted, all},
		"retained after its server": {v1alpha1.Retain, afterItsServer, all},
		"lost":                      {v1alpha1.Delete, func(w *fixture) { w.forceDelete(zoneOn("zone")) }, all},
		"archived":                  {v1alpha1.Delete, deleted, "pc A=192.0.2.7; www A=192.0.2.3"},
	} {
		for _, internal := range []string{"before-zone", "zone-after"} { // DNSZones are reconciled in alphabetical order
			t.Run(name+" "+internal, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w, a, b := newInternalFixture(t, c.policy)
					c.end(w)
					w.forceDelete(recordObject("www", "zone", "A"), recordObject("vpn", "zone", "A"))
					w.create(restored(zoneOn("zone", "b")), zoneOn(internal, "a"), recordObject("www", internal, "A", "192.0.2.3"))
					w.restart()
					time.Sleep(editSettled)
					w.wantContent(c.want, a)
					w.wantContent("", b)
					w.wantHealthyZone("zone")

					a.deleteRRset(example, "pc."+example, "A") // it would be archived
					w.deleteZone("zone")
					w.deleteZone(internal)
					w.wantNothingStored()
				})
			})
		}
	}
}

// atEachStep runs a test once for each step after which the controller can be killed. The test calls crash while the controller is stopped.
func atEachStep(t *testing.T, test func(t *testing.T, crash func(*fixture))) {
	t.Helper()
	for step, killed := 1, true; killed; step += sampletest.Stride() {
		killed = false
		t.Run(fmt.Sprint("after step ", step), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				test(t, func(w *fixture) {
					w.startAndKill(step, afterStep)
					time.Sleep(3 * time.Second)
					killed = w.process.dead()
					w.restart()
					time.Sleep(editSettled)
				})
			})
		})
	}
}

func TestANameIsReusedDespiteACrash(t *testing.T) {
	atEachStep(t, func(t *testing.T, crash func(*fixture)) {
		t.Helper()
		w, a := newRetainedFixture(t)
		w.process.stop()
		b := w.server("b", v1alpha1.Primary)
		w.create(restored(zoneOn("zone", "b")), zoneOn("zone-inside", "a"), recordObject("www", "zone-inside", "A", "192.0.2.3"))
		crash(w)
		w.wantContent("pc A=192.0.2.7; vpn A=192.0.2.2; www A=192.0.2.3", a)
		w.wantContent("", b)
	})
}

func TestARetainedZoneSurvivesAWrongSelector(t *testing.T) {
	for _, wrong := range []string{"b", "misspelled", "not a label"} {
		for name, correct := range map[string]func(*fixture){
			"edited": func(w *fixture) { w.selectServers("a") },
			"replaced": func(w *fixture) {
				w.deleteZone("zone")
				w.create(restored(restored(zoneOn("zone", "a"))))
			},
		} {
			t.Run(wrong+" "+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w, a := newRetainedFixture(t)
					b := w.server("b", v1alpha1.Primary)
					w.create(restored(zoneOn("zone", wrong)), recordObject("www", "zone", "A", "192.0.2.3"))
					time.Sleep(editSettled)
					correct(w)
					time.Sleep(editSettled)
					w.wantContent("pc A=192.0.2.7; vpn A=192.0.2.2; www A=192.0.2.3", a)
					w.wantContent(zoneAbsent, b)
					w.wantDegraded("dns/vpn-a")
				})
			})
		}
	}
}

func TestAnAddedServerDoesNotPublishItsRetainedZoneOnOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a := newRetainedFixture(t)
		b := w.server("b", v1alpha1.Primary)
		w.create(restored(zoneOn("zone", "b")))
		time.Sleep(editSettled)
		w.selectServers("a", "b")
		w.wantContent("pc A=192.0.2.7; vpn A=192.0.2.2; www A=192.0.2.1", a)
		w.wantContent("", b)
	})
}

func TestTwoDNSZonesDivideTheServersOfARetainedZone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, b := newInternalFixture(t, v1alpha1.Retain)
		w.selectServers("a", "b")
		w.deleteZone("zone")
		w.forceDelete(recordObject("www", "zone", "A"), recordObject("vpn", "zone", "A"))
		w.create(zoneOn("one", "a"), zoneOn("two", "b"))
		w.create(recordObject("www", "one", "A", "192.0.2.3"), recordObject("vpn", "two", "A", "192.0.2.4"))
		w.restart()
		time.Sleep(awaitRecords + time.Minute)
		w.wantContent("pc A=192.0.2.7; www A=192.0.2.3", a)
		w.wantContent("pc A=192.0.2.7; vpn A=192.0.2.4", b)
	})
}

// rename applies another DNSZone, moves www there with a new value, and waits.
func (w *fixture) rename(next *v1alpha1.DNSZone, www string) {
	w.t.Helper()
	w.create(next)
	change(w, recordObject("www", "zone", "A"), func(r *v1alpha1.DNSRecord) { r.Spec = recordObject("www", next.Name, "A", www).Spec })
	time.Sleep(editSettled)
}

// The commit that renames the DNSZone also edits www, deletes vpn, and changes the address of the name server.
func TestARenamedDNSZoneOwnsAllItsRecords(t *testing.T) {
	withGlue := func(z *v1alpha1.DNSZone, address string) *v1alpha1.DNSZone {
		z.Spec.NameServers = append(z.Spec.NameServers, v1alpha1.NameServer{Hostname: "ns." + example, IPv4Addresses: []string{address}})
		return z
	}
	for _, policy := range []v1alpha1.DeletionPolicy{v1alpha1.Delete, v1alpha1.Retain} {
		for edit, want := range map[string]string{"192.0.2.3": "192.0.2.3", "invalid": "192.0.2.1"} {
			t.Run(fmt.Sprint(policy, " ", edit), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w, a, _ := newInternalFixture(t, policy)
					change(w, zoneOn("zone"), func(z *v1alpha1.DNSZone) { withGlue(z, "192.0.2.53") })
					w.rename(withGlue(zoneOn("next", "a"), "192.0.2.54"), edit)
					w.deleteZone("zone")
					if hasVPN := strings.Contains(a.records(example), "vpn"); hasVPN != (policy == v1alpha1.Retain) {
						t.Errorf("while the DNSRecord vpn names the deleted DNSZone, the zone has %q", a.records(example))
					}
					w.delete(recordObject("vpn", "zone", "A"))
					time.Sleep(editSettled)
					w.wantContent("ns A=192.0.2.54; pc A=192.0.2.7; www A="+want, a)
					w.wantHealthyZone("next")

					a.deleteRRset(example, "pc."+example, "A") // it would be archived
					w.deleteZone("next")
					w.wantNothingStored()
				})
			})
		}
	}
}

func TestADNSZoneIsRenamedDespiteACrash(t *testing.T) {
	for _, policy := range []v1alpha1.DeletionPolicy{v1alpha1.Delete, v1alpha1.Retain} {
		t.Run(string(policy), func(t *testing.T) {
			atEachStep(t, func(t *testing.T, crash func(*fixture)) {
				t.Helper()
				w, a, _ := newInternalFixture(t, policy)
				w.rename(zoneOn("next", "a"), "invalid")
				w.forceDelete(recordObject("vpn", "zone", "A"))
				w.delete(zoneOn("zone"))
				crash(w)
				w.wantContent("pc A=192.0.2.7; www A=192.0.2.1", a)
				w.wantHealthyZone("next")
			})
		})
	}
}

// The new DNSZone is applied first, but its DNSRecords follow after the old objects are deleted.
func TestASuccessorWithoutDNSRecordsWaitsForThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newInternalFixture(t, v1alpha1.Retain)
		w.create(zoneOn("next", "a"))
		w.forceDelete(recordObject("www", "zone", "A"), recordObject("vpn", "zone", "A"))
		w.delete(zoneOn("zone"))
		w.restart()
		time.Sleep(settled)
		w.wantContent("pc A=192.0.2.7; vpn A=192.0.2.2; www A=192.0.2.1", a)
		w.wantFirstReason("next", ReasonRestoring)
	})
}

// Every later release must continue a zone that was retained with these ConfigMaps.
func TestStoredFormatOfARetainedZone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, www := w.server("a", v1alpha1.Primary), rrset("www."+example, "A", "192.0.2.1")
		a.put(example, 7, www)
		w.ledger["first"] = map[backend.Key]bool{www.Key: true}
		for name, data := range map[string]map[string]string{
			"spokedns-retained-bfabc37432958b063360d3ad6461c9c4": {"dnszones": "dns/main"},
			"spokedns-checkpoint-07b04285f8a2809b8c16d6b3e6479493-0": {
				"zone.json": `{"uid":"first","ledger":"first","servers":[{"name":"dns/old","role":"Primary","serial":7,"address":"192.0.2.1"}]}`,
				"records":   `dns/www-a www.example.org A 300 "192.0.2.1"` + "\n",
			},
		} {
			cm := &corev1.ConfigMap{Data: data}
			cm.Namespace, cm.Name = "dns", name
			if err := w.stored.Create(t.Context(), cm); err != nil {
				t.Fatal(err)
			}
		}
		w.create(zoneOn("next", "a"), recordObject("www", "next", "A", "192.0.2.3"))
		w.start()
		time.Sleep(editSettled)
		w.wantContent("www A=192.0.2.3", a)
	})
}

// The internal server is deleted after its zone, and another machine gets the name of its DNSServer.
func TestAReusedServerNameLeadsToNoOtherAudience(t *testing.T) {
	for _, policy := range []v1alpha1.DeletionPolicy{v1alpha1.Delete, v1alpha1.Retain} {
		for audience, getsRecords := range map[string]bool{"internal": true, "public": false} {
			t.Run(fmt.Sprint(policy, " ", audience), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w := newFixture(t)
					serve := func(audience, address string, zone *v1alpha1.DNSZone) *fakeServer {
						labels := map[string]string{"audience": audience}
						server := w.server("a", v1alpha1.Primary, func(s *v1alpha1.DNSServer) { s.Labels, s.Spec.Address = labels, address })
						zone.Spec.ServerSelector, zone.Spec.DeletionPolicy = metav1.LabelSelector{MatchLabels: labels}, policy
						w.create(zone)
						return server
					}
					former := serve("internal", "192.0.2.1:53", zoneOn("zone"))
					w.create(recordObject("vpn", "zone", "A", "192.0.2.2"))
					w.start()
					time.Sleep(editSettled)
					former.write(example, "pc."+example, "A", "192.0.2.7")
					w.deleteZone("zone")
					w.forceDelete(serverNamed("a"), recordObject("vpn", "zone", "A"))

					next := serve(audience, "192.0.2.9:53", restored(zoneOn("zone")))
					w.restart()
					time.Sleep(editSettled)
					want := ""
					if getsRecords {
						want = map[v1alpha1.DeletionPolicy]string{v1alpha1.Delete: "pc A=192.0.2.7", v1alpha1.Retain: "vpn A=192.0.2.2"}[policy]
					}
					w.wantContent(want, next)
				})
			})
		}
	}
}
