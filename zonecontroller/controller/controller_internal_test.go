package controller

import (
	"errors"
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
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// In these tests, foreign records are those of other programs. recordObject takes a record's name, DNSZone, type and values, and names
// the object after the record: www-a for the A record of www.

const example = "example.org"

// wantContent checks the records of the example zone on the servers.
func (w *fixture) wantContent(holds string, servers ...*fakeServer) {
	w.t.Helper()
	for _, s := range servers {
		if got := s.records(example); got != holds {
			w.t.Errorf("%s holds %q, want %q", s.name, got, holds)
		}
	}
}

// wantRecord checks a record's condition.
func (w *fixture) wantRecord(name, want string) v1alpha1.DNSRecord {
	w.t.Helper()
	r := w.record(name)
	if got := reason(r.Status.Conditions, v1alpha1.Ready); got != want {
		w.t.Errorf("%s is %q, want %q: %+v", name, got, want, r.Status.Conditions)
	}
	return r
}

// zoneConditions has the status and reason of each condition of a zone, such as "True Serving", or "none" if the condition is not set.
type zoneConditions struct{ ready, accepted, degraded string }

// wantZone checks a zone's conditions.
func (w *fixture) wantZone(name string, want zoneConditions) v1alpha1.DNSZone {
	w.t.Helper()
	z := w.zone(name)
	got := zoneConditions{
		ready:    reason(z.Status.Conditions, v1alpha1.Ready),
		accepted: reason(z.Status.Conditions, v1alpha1.Accepted),
		degraded: reason(z.Status.Conditions, v1alpha1.Degraded),
	}
	if got != want {
		w.t.Errorf("%s is %+v, want %+v: %+v", name, got, want, z.Status)
	}
	return z
}

// wantHealthyZone checks that a zone is ready, accepted and not degraded.
func (w *fixture) wantHealthyZone(name string) v1alpha1.DNSZone {
	w.t.Helper()
	return w.wantZone(name, zoneConditions{ready: "True Serving", accepted: "True Accepted", degraded: "False AsWished"})
}

// settled is long enough for the controller to finish its work.
const settled = 30 * time.Second

func TestRecordsArePublishedAndDeletedOnAllServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, b, c := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary), w.server("c", v1alpha1.Secondary)
		www := recordObject("www", "zone", "A", "192.0.2.1")
		backup := recordObject("mail", "zone", "MX", "20 b.example.net")
		backup.Name = "backup"
		backup.UID = "uid-backup"
		w.create(zoneObject("zone", example), www, recordObject("mail", "zone", "MX", "10 a.example.net"), backup)
		w.start()
		time.Sleep(settled)
		w.wantContent("mail MX=10 a.example.net,20 b.example.net; www A=192.0.2.1", a, b, c)
		z := w.wantHealthyZone("zone")
		if z.Status.Ready != "3/3" || len(z.Status.Servers) != 3 {
			t.Errorf("want three ready servers: %+v", z)
		}
		if z.Status.Records != 3 {
			t.Errorf("want three records: %+v", z)
		}
		if z.Status.ObservedGeneration != 1 || !slices.Contains(z.Finalizers, v1alpha1.Finalizer) {
			t.Errorf("%+v", z)
		}
		r := w.wantRecord("www-a", "True Answered")
		if r.Status.FQDN != "www.example.org" || r.Status.Zone != example || r.Status.ObservedGeneration != 1 {
			t.Errorf("%+v", r.Status)
		}

		change(w, www, func(r *v1alpha1.DNSRecord) { r.Spec.Name = "web" }) // a rename
		w.delete(backup)
		time.Sleep(settled)
		w.wantContent("mail MX=10 a.example.net; web A=192.0.2.1", a, b, c)

		// Without changes, nothing is written.
		before := w.zone("zone").ResourceVersion
		steps := len(w.stepsSoFar())
		time.Sleep(time.Hour)
		if got := w.zone("zone").ResourceVersion; got != before || len(w.stepsSoFar()) != steps {
			t.Errorf("unexpected writes: %v", w.stepsSoFar()[steps:])
		}

		w.delete(www)
		current := w.zone("zone")
		w.delete(&current)
		time.Sleep(settled)
		w.wantContent(zoneAbsent, a, b, c)

		var gone v1alpha1.DNSZone
		err := w.api.Get(t.Context(), types.NamespacedName{Namespace: "dns", Name: "zone"}, &gone)
		if !apierrors.IsNotFound(err) || len(w.ledger) > 0 {
			t.Errorf("%v, ledger %v", err, w.ledger)
		}
		w.wantRecord("mail-mx", "False ZoneNotFound")
	})
}

// A foreign RRset is adopted only if it equals the desired one.
func TestForeignRecordsAreNotOverwritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, b := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary)
		const serial = 7
		for _, s := range []*fakeServer{a, b} {
			s.put(example, serial, rrset("hand.example.org", "A", "192.0.2.9"),
				rrset("same.example.org", "A", "192.0.2.2"), rrset(example, "NS", "old.example.net"))
		}
		a.write(example, "taken.example.org", "A", "192.0.2.3")
		w.create(zoneObject("zone", example), recordObject("taken", "zone", "A", "192.0.2.1"), recordObject("same", "zone", "A", "192.0.2.2"))
		w.start()
		time.Sleep(settled)
		w.wantContent("hand A=192.0.2.9; same A=192.0.2.2; taken A=192.0.2.3", a)
		w.wantContent("hand A=192.0.2.9; same A=192.0.2.2", b)
		w.wantRecord("taken-a", "False Conflict")
		w.wantRecord("same-a", "True Answered")
		w.wantZone("zone", zoneConditions{ready: "True Serving", accepted: "True Accepted", degraded: "True PrimariesDiffer"})
		w.wantFirstReason("zone", ReasonPrimariesDiffer)
		if n := w.process.memory.totals().degraded[ReasonPrimariesDiffer]; n != 1 {
			t.Errorf("%d zones count as different, want 1", n)
		}

		a.deleteRRset(example, "taken.example.org", "A") // the other program deletes it
		time.Sleep(settled)
		w.wantFirstReason("zone", ReasonServing)
		w.wantContent("hand A=192.0.2.9; same A=192.0.2.2; taken A=192.0.2.1", a, b)
		w.wantRecord("taken-a", "True Answered")
		w.wantHealthyZone("zone")

		z := w.zone("zone")
		w.delete(&z)
		time.Sleep(settled)
		w.wantContent("hand A=192.0.2.9", a, b) // the controller did not create the zone, so it remains
	})
}

func TestManualEditsOfOwnedRecordsAreReverted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, b := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary)
		w.create(zoneObject("zone", example), recordObject("www", "zone", "A", "192.0.2.1"), recordObject("api", "zone", "A", "192.0.2.2"))
		w.start()
		time.Sleep(settled)
		a.write(example, "www.example.org", "A", "203.0.113.1")
		b.deleteRRset(example, "api.example.org", "A")
		time.Sleep(settled)
		w.wantContent("api A=192.0.2.2; www A=192.0.2.1", a, b)
		w.wantHealthyZone("zone")
	})
}

// A primary loses the zone, or reverts to a backup. Foreign records are copied from the other primary.
func TestLostZoneIsRestored(t *testing.T) {
	for name, wipe := range map[string]func(*fakeServer){
		"emptied": func(s *fakeServer) { clear(s.zones) },
		"no data": func(s *fakeServer) { s.zones[example].empty = true },
		"restored": func(s *fakeServer) {
			z := s.zones[example]
			clear(z.sets)
			z.setSerial(1)
		},
		"restored, made elsewhere": func(s *fakeServer) {
			z := s.zones[example]
			z.createdByController = false
			clear(z.sets)
			z.setSerial(1)
		},
	} {
		for _, restart := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w := newFixture(t)
					a, b, c := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary), w.server("c", v1alpha1.Secondary)
					w.create(zoneObject("zone", example), recordObject("www", "zone", "A", "192.0.2.1"))
					w.start()
					time.Sleep(settled)
					for _, s := range []*fakeServer{a, b} {
						s.write(example, "foreign.example.org", "TXT", "x")
						s.write(example, "foreign2.example.org", "TXT", "y")
					}
					time.Sleep(settled)
					if restart {
						w.process.stop()
					}
					a.goDown()
					time.Sleep(settled)
					a.withLock(func() {
						a.up = true
						wipe(a)
					})
					if restart {
						w.restart()
					}
					time.Sleep(settled)
					w.wantContent("foreign TXT=x; foreign2 TXT=y; www A=192.0.2.1", a, b, c)
					w.wantHealthyZone("zone")
					if !w.hasEvent(EventHealed) {
						t.Errorf("%q", w.eventsSoFar())
					}
					if a.copyOf(example).serial() != b.copyOf(example).serial() {
						t.Errorf("serials %d and %d", a.copyOf(example).serial(), b.copyOf(example).serial())
					}

					// The secondary still receives changes.
					w.create(recordObject("new", "zone", "A", "192.0.2.5"))
					time.Sleep(settled)
					w.wantContent("foreign TXT=x; foreign2 TXT=y; new A=192.0.2.5; www A=192.0.2.1", a, b, c)
				})
			})
		}
	}
}

// Only the secondary has seen the last serial of the primary that loses the zone.
func TestRecreatedZoneExceedsTheSerialOfItsSecondary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, b, c := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary), w.server("c", v1alpha1.Secondary)
		w.create(zoneObject("zone", example), recordObject("www", "zone", "A", "192.0.2.1"))
		w.start()
		time.Sleep(settled)
		a.write(example, "only.example.org", "TXT", "x")
		c.sync(example)
		a.loseZones()
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1", a, b, c)
	})
}

// BIND rejects such RRsets in the initial content of a zone. Foreign RRsets are affected, too.
func TestLargeRRsetsAreAddedAfterTheZoneIsCreated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, b := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary)
		var many []string
		for i := range maxValuesToFill + 50 {
			many = append(many, fmt.Sprintf("10.0.0.%d", i))
		}
		w.create(zoneObject("zone", example), recordObject("many", "zone", "A", many...))
		w.start()
		time.Sleep(settled)
		for _, s := range []*fakeServer{a, b} {
			s.write(example, "foreign.example.org", "A", many...)
		}
		time.Sleep(settled)
		a.loseZones()
		time.Sleep(settled)
		for _, name := range []string{"many.example.org", "foreign.example.org"} {
			if got := len(a.copyOf(example).sets[backend.Key{Name: name, Type: "A"}].Values); got != len(many) {
				t.Errorf("%s has %d values", name, got)
			}
		}
		w.wantHealthyZone("zone")
	})
}

// Foreign records are kept even if no other server has them.
func TestForeignRecordsOfABackupAreKept(t *testing.T) {
	for name, c := range map[string]struct {
		peer, want, degraded string
		outage               bool // the peer is temporarily down
	}{
		"the only primary": {want: "kept TXT=x; www A=192.0.2.1", degraded: "False AsWished"},
		"one of two": {
			peer:     "b",
			want:     "kept TXT=x; later TXT=y; www A=192.0.2.1",
			degraded: "True PrimariesDiffer",
		},
		"one of two, the other was down": {
			peer:     "b",
			want:     "kept TXT=x; later TXT=y; www A=192.0.2.1",
			degraded: "True PrimariesDiffer",
			outage:   true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t)
				a := w.server("a", v1alpha1.Primary)
				var b *fakeServer
				if c.peer != "" {
					b = w.server(c.peer, v1alpha1.Primary)
				}
				w.create(zoneObject("zone", example), recordObject("www", "zone", "A", "192.0.2.1"))
				w.start()
				time.Sleep(settled)
				if b != nil {
					b.write(example, "later.example.org", "TXT", "y")
					time.Sleep(settled)
				}
				serial := a.copyOf(example).serial()
				if c.outage {
					b.goDown()
					time.AfterFunc(settled, b.comeUp)
				}
				a.withLock(func() {
					z := a.zones[example]
					clear(z.sets)
					// The backup has an old serial, and a foreign record that no other server has.
					z.sets[backend.Key{Name: "kept.example.org", Type: "TXT"}] = rrset("kept.example.org", "TXT", "x")
					z.setSerial(1)
				})
				time.Sleep(2 * time.Minute)
				w.wantContent(c.want, a)
				w.wantZone("zone", zoneConditions{ready: "True Serving", accepted: "True Accepted", degraded: c.degraded})
				if now := a.copyOf(example).serial(); now <= serial {
					t.Errorf("serial %d, before the backup %d: secondaries do not follow", now, serial)
				}
			})
		})
	}
}

// If the secondary is down, the primary waits for it, but only for waitForForeign.
func TestOnlyPrimaryRecoversForeignRecordsFromASecondary(t *testing.T) {
	const whole = "foreign TXT=x; www A=192.0.2.1"
	empty := func(a *fakeServer) { clear(a.zones) }
	restored := func(a *fakeServer) {
		z := a.zones[example]
		clear(z.sets)
		z.setSerial(1)
	}

	for name, c := range sampletest.Variants(map[string]struct {
		wipe   func(*fakeServer)
		outage time.Duration // downtime of the secondary
		want   string
	}{
		"lost disk":                                {empty, 0, whole},
		"lost disk, and its secondary is down":     {empty, 2 * time.Minute, whole},
		"lost disk, and its secondary stays down":  {empty, 2 * waitForForeign, "www A=192.0.2.1"},
		"old backup":                               {restored, 0, whole},
		"old backup, and its secondary is down":    {restored, 2 * time.Minute, whole},
		"old backup, and its secondary stays down": {restored, 2 * waitForForeign, "www A=192.0.2.1"},
	}) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, a, s := newServedFixture(t)
				a.write(example, "foreign.example.org", "TXT", "x")
				time.Sleep(settled)
				w.wantContent(whole, s)
				if c.outage > 0 {
					s.goDown()
				}
				a.withLock(func() { c.wipe(a) })
				time.Sleep(c.outage)
				s.comeUp()
				time.Sleep(2 * time.Minute)
				w.wantContent(c.want, a, s)
				w.wantHealthyZone("zone")
			})
		})
	}
}

// The primary always refuses the record "many". After it is restored to an old serial, the secondary must still get new records.
func TestRefusedRecordDoesNotBlockTransfersAfterARestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, s := w.server("a", v1alpha1.Primary), w.server("c", v1alpha1.Secondary)
		w.create(zoneObject("zone", example), recordObject("www", "zone", "A", "192.0.2.1"))
		a.refuses = func(c backend.Change) error {
			if strings.HasPrefix(c.Key().Name, "many.") {
				return &backend.Error{Kind: backend.Temporary, Err: errors.New("SERVFAIL")}
			}
			return nil
		}
		w.start()
		time.Sleep(settled)
		w.create(recordObject("many", "zone", "A", "192.0.2.9"))
		time.Sleep(settled)
		a.withLock(func() { a.zones[example].setSerial(1) })
		time.Sleep(settled)
		w.create(recordObject("new", "zone", "A", "192.0.2.2"))
		time.Sleep(time.Minute)
		w.wantContent("new A=192.0.2.2; www A=192.0.2.1", a, s)
	})
}

func TestFailingServerOrRecordDoesNotAffectOthers(t *testing.T) {
	down := func(s *fakeServer) { s.up = false }
	for name, c := range map[string]struct {
		fail   func(*fakeServer)
		heal   func(*fakeServer)
		record string
		state  v1alpha1.ZoneState
	}{
		"down": {
			fail:   down,
			heal:   func(s *fakeServer) { s.up = true },
			record: "False ServerUnreachable",
			state:  v1alpha1.Failed,
		},
		"wrong key": {
			fail:   func(s *fakeServer) { s.denied = true },
			heal:   func(s *fakeServer) { s.denied = false },
			record: "False ServerUnreachable",
			state:  v1alpha1.Failed,
		},
		"control down": {
			fail:   func(s *fakeServer) { s.controlErr = &nameserver.Unreachable{Server: "a", Err: errors.New("refused")} },
			heal:   func(s *fakeServer) { s.controlErr = nil },
			record: "True Answered",
			state:  v1alpha1.Serving,
		},
		"refuses": {
			fail: func(s *fakeServer) {
				s.refuses = func(c backend.Change) error {
					if strings.HasPrefix(c.Key().Name, "new.") {
						return errors.New("policy")
					}
					return nil
				}
			},
			heal:   func(s *fakeServer) { s.refuses = nil },
			record: "False Refused",
			state:  v1alpha1.Serving,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t)
				a, b := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary)
				w.create(zoneObject("zone", example), recordObject("www", "zone", "A", "192.0.2.1"))
				w.start()
				time.Sleep(settled)
				a.withLock(func() { c.fail(a) })
				time.Sleep(10 * time.Second)
				w.create(recordObject("new", "zone", "A", "192.0.2.5"), recordObject("other", "zone", "A", "192.0.2.6"))
				time.Sleep(settled)
				w.wantContent("new A=192.0.2.5; other A=192.0.2.6; www A=192.0.2.1", b)
				w.wantRecord("new-a", c.record)
				w.wantRecord("www-a", "True Answered")
				z := w.zone("zone")
				if z.Status.Servers[0].State != c.state || z.Status.Servers[1].State != v1alpha1.Serving {
					t.Errorf("%+v", z.Status)
				}
				a.withLock(func() { c.heal(a) })
				time.Sleep(time.Minute)
				w.wantContent("new A=192.0.2.5; other A=192.0.2.6; www A=192.0.2.1", a, b)
				w.wantRecord("new-a", "True Answered")
				w.wantHealthyZone("zone")
			})
		})
	}
}

// The server gets the zone back when it is selected again. An unreachable server is given up after spec.orphanAfter.
func TestZoneIsRemovedFromDeselectedServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, b := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary)
		z := zoneObject("zone", example)
		z.Spec.OrphanAfter = &metav1.Duration{Duration: 5 * time.Minute}
		w.create(z, recordObject("www", "zone", "A", "192.0.2.1"))
		w.start()
		time.Sleep(settled)
		selectOnly := func(names ...string) {
			change(w, z, func(z *v1alpha1.DNSZone) { z.Spec.ServerSelector = selecting(names...) })
		}

		selectOnly("a")
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1", a)
		w.wantContent(zoneAbsent, b)
		if s := w.zone("zone").Status; s.Ready != "1/1" || len(s.Servers) != 1 {
			t.Errorf("%+v", s)
		}

		selectOnly("a", "b")
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1", a, b)
		b.goDown()
		selectOnly("a")
		time.Sleep(settled)
		if s := w.zone("zone").Status; len(s.Servers) != 2 || s.Servers[1].State != v1alpha1.Leaving ||
			!strings.Contains(s.Servers[1].Message, "gives up at") {
			t.Errorf("%+v", s)
		}
		time.Sleep(6 * time.Minute)
		if s := w.zone("zone").Status; len(s.Servers) != 1 || !w.hasEvent(EventOrphaned) {
			t.Errorf("%+v, %q", s, w.eventsSoFar())
		}
		if !slices.Equal(b.forgotten, []string{example, example}) { // once for the removal, and once when it was given up
			t.Errorf("copies of %q were dropped", b.forgotten)
		}
	})
}

func TestServerDeletionRemovesItsZonesFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, b := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary)
		w.create(zoneObject("zone", example))
		w.start()
		time.Sleep(settled)
		var o v1alpha1.DNSServer
		key := types.NamespacedName{Namespace: "dns", Name: "b"}
		err := w.api.Get(t.Context(), key, &o)
		if err != nil || reason(o.Status.Conditions, v1alpha1.Ready) != "True Usable" {
			t.Errorf("%v, %+v", err, o.Status)
		}
		if o.Status.Zones != 1 || o.Status.Version != "fake 1" {
			t.Errorf("%v, %+v", err, o.Status)
		}
		w.delete(&o)
		time.Sleep(settled)
		if err := w.api.Get(t.Context(), key, &o); !apierrors.IsNotFound(err) {
			t.Errorf("%v, %+v", err, o)
		}
		w.wantContent(zoneEmpty, a)
		w.wantContent(zoneAbsent, b)
	})
}

// The younger DNSZone reports the conflict, and takes over when the older one is deleted. On separate servers both are served, and they
// stay there when each also selects the other's server.
func TestOlderOfTwoDuplicateZonesIsServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, b := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary)
		old := zoneObject("z-old", example)
		old.Spec.ServerSelector = metav1.LabelSelector{MatchLabels: map[string]string{"name": "a"}}
		young := zoneObject("young", example)
		young.CreationTimestamp = metav1.NewTime(time.Now().Add(time.Minute))
		w.create(old, young, recordObject("old", "z-old", "A", "192.0.2.1"), recordObject("young", "young", "A", "192.0.2.2"))
		w.start()
		time.Sleep(settled)
		w.wantContent("old A=192.0.2.1", a)
		w.wantContent(zoneAbsent, b)
		w.wantZone("young", zoneConditions{ready: "False NotAccepted", accepted: "False DuplicateZone", degraded: "none"})
		w.wantRecord("young-a", "False ZoneNotReady")

		change(w, young, func(z *v1alpha1.DNSZone) {
			z.Spec.ServerSelector = metav1.LabelSelector{MatchLabels: map[string]string{"name": "b"}}
		})
		time.Sleep(settled)
		w.wantContent("old A=192.0.2.1", a)
		w.wantContent("young A=192.0.2.2", b)
		w.wantHealthyZone("young")

		for _, z := range []*v1alpha1.DNSZone{old, young} {
			change(w, z, func(z *v1alpha1.DNSZone) {
				z.Spec.ServerSelector = metav1.LabelSelector{MatchLabels: map[string]string{"zones": "all"}}
			})
			time.Sleep(settled)
		}
		w.create(recordObject("late", "z-old", "A", "192.0.2.3"))
		time.Sleep(settled)
		w.wantContent("late A=192.0.2.3; old A=192.0.2.1", a)
		w.wantContent("young A=192.0.2.2", b)
		w.wantCondition(old, v1alpha1.Degraded, "True DuplicateZone", "dns/b", "DNSZone dns/young has the name")
		w.wantCondition(young, v1alpha1.Degraded, "True DuplicateZone", "dns/a", "DNSZone dns/z-old has the name")

		w.delete(old)
		time.Sleep(settled)
		w.wantContent("young A=192.0.2.2", a, b)
		w.wantHealthyZone("young")
	})
}

// A server must allow the zone's namespace, and the zone must allow the record's.
func TestCrossNamespaceUseMustBeAllowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a := w.server("a", v1alpha1.Primary, func(s *v1alpha1.DNSServer) { s.Namespace = "infra" })
		a.name = "infra/a"
		w.servers["infra/a"] = a
		z := zoneObject("zone", example)
		r := recordObject("www", "zone", "A", "192.0.2.1")
		r.Namespace, r.Spec.Zone.Namespace = "team", "dns"
		w.create(z, r)
		w.start()
		time.Sleep(settled)
		got := w.wantZone("zone", zoneConditions{ready: "False NoServers", accepted: "True Accepted", degraded: "False AsWished"})
		if !strings.Contains(got.Status.Conditions[1].Message+got.Status.Conditions[0].Message, "infra/a") {
			t.Errorf("%+v", got.Status)
		}

		var s v1alpha1.DNSServer
		s.Namespace, s.Name = "infra", "a"
		change(w, &s, func(s *v1alpha1.DNSServer) { s.Spec.AllowedNamespaces = []string{"dns"} })
		time.Sleep(settled)
		w.wantContent(zoneEmpty, a)
		if err := w.api.Get(t.Context(), keyOf(r), r); err != nil || reason(r.Status.Conditions, v1alpha1.Ready) != "False NamespaceNotAllowed" {
			t.Errorf("%v %+v", err, r.Status)
		}

		change(w, z, func(z *v1alpha1.DNSZone) { z.Spec.RecordNamespaces = []string{"*"} })
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1", a)
	})
}

func TestInvalidEditKeepsThePublishedRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, b := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary)
		w.create(zoneObject("zone", example), recordObject("www", "zone", "A", "192.0.2.1"),
			recordObject("mail", "zone", "MX", "10 mx.example.net."))
		w.start()
		time.Sleep(settled)
		www := recordObject("www", "zone", "A", "192.0.2.1")
		change(w, www, func(r *v1alpha1.DNSRecord) { r.Spec.Values, r.Generation = []string{"192.0.2"}, r.Generation+1 })
		w.create(recordObject("new", "zone", "A", "192.0.2.2"))
		time.Sleep(settled)
		w.wantRecord("www-a", "False Invalid")
		w.wantContent("mail MX=10 mx.example.net; new A=192.0.2.2; www A=192.0.2.1", a, b)

		// The published version survives a restart, and is restored on a server that loses the zone.
		w.restart()
		b.loseZones()
		time.Sleep(settled)
		w.wantContent("mail MX=10 mx.example.net; new A=192.0.2.2; www A=192.0.2.1", a, b)

		// The published version still blocks conflicting records, until its object is deleted.
		w.create(recordObject("alias", "zone", "CNAME", "else.example.net."))
		change(w, recordObject("alias", "zone", "CNAME", ""), func(r *v1alpha1.DNSRecord) { r.Spec.Name = "www" })
		time.Sleep(settled)
		w.wantRecord("alias-cname", "False NameTaken")
		w.wantContent("mail MX=10 mx.example.net; new A=192.0.2.2; www A=192.0.2.1", a, b)

		w.delete(www)
		time.Sleep(settled)
		w.wantContent("mail MX=10 mx.example.net; new A=192.0.2.2; www CNAME=else.example.net", a, b)

		// Deleting an invalid object also deletes its published version if no other object requests the name.
		mail := recordObject("mail", "zone", "MX", "")
		change(w, mail, func(r *v1alpha1.DNSRecord) { r.Spec.Values, r.Generation = []string{"mx"}, r.Generation+1 })
		time.Sleep(settled)
		w.delete(mail)
		time.Sleep(settled)
		w.wantContent("new A=192.0.2.2; www CNAME=else.example.net", a, b)
	})
}

func TestInvalidObjectsAreReportedAndDoNotAffectOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a := w.server("a", v1alpha1.Primary)
		bad := zoneObject("bad", "no..name")
		selector := zoneObject("selector", "selector.example")
		selector.Spec.ServerSelector = metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "a", Operator: "Like"}}}
		w.create(zoneObject("zone", example), bad, selector,
			recordObject("www", "zone", "A", "192.0.2.1"),
			recordObject("mail", "zone", "MX", "10 192.0.2.1"),
			recordObject("lost", "nowhere", "A", "192.0.2.1"))
		w.start()
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1", a)
		w.wantZone("bad", zoneConditions{ready: "False NotAccepted", accepted: "False Invalid", degraded: "none"})
		w.wantZone("selector", zoneConditions{ready: "False NotAccepted", accepted: "False InvalidSelector", degraded: "none"})
		w.wantHealthyZone("zone")
		w.wantRecord("mail-mx", "False Invalid")
		w.wantRecord("lost-a", "False ZoneNotFound")
	})
}

// A lost catalog zone is restored with all its members.
func TestSecondariesFollowTheCatalogZone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a, b := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Primary)
		c := w.server("c", v1alpha1.Secondary, func(s *v1alpha1.DNSServer) {
			s.Spec.Control = &v1alpha1.Control{Catalog: &v1alpha1.Catalog{Zone: "catalog.example"}}
		})
		c.catalogPrimaries, c.catalog = []*fakeServer{a, b}, "catalog.example"
		w.create(zoneObject("zone", example), zoneObject("two", "two.example"), recordObject("www", "zone", "A", "192.0.2.1"))
		w.start()
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1", a, b, c)
		w.wantHealthyZone("two")

		a.loseZones()
		time.Sleep(settled)
		if got := len(a.copyOf("catalog.example").sets); got != 4 { // NS, version, two members
			t.Errorf("%v", a.copyOf("catalog.example").sets)
		}

		z := w.zone("zone")
		w.delete(&z)
		time.Sleep(settled)
		w.wantContent(zoneAbsent, a, b, c)
		if c.records("two.example") == zoneAbsent {
			t.Error("the other zone is gone, too")
		}
	})
}
