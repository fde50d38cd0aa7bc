package controller

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/internal/limit"
)

// numbered returns the DNSRecords r<from> to r<to-1>, with changes.
func numbered(from, to int, changes ...func(*v1alpha1.DNSRecord)) (records []client.Object) {
	for i := from; i < to; i++ {
		record := recordObject(fmt.Sprintf("r%d", i), "zone", "A", "192.0.2.1")
		for _, change := range changes {
			change(record)
		}
		records = append(records, record)
	}
	return records
}

// crowdedFixture serves a zone that Helm manages, with 30 records.
type crowdedFixture struct {
	*fixture
	primary *fakeServer
}

func (w crowdedFixture) deleteAll(objects []client.Object) {
	w.process.stop() // so that they are missing at once
	for _, o := range objects {
		w.delete(o)
	}
	w.restart()
	time.Sleep(settled)
}

// want checks the number of RRsets, and whether a block is reported.
func (w crowdedFixture) want(sets int, isBlocked bool) {
	w.t.Helper()
	time.Sleep(settled)
	got, blocks := strings.Count(w.primary.records(example), "="), w.process.memory.totals().degraded[ReasonDeletionBlocked]
	if got != sets || (blocks > 0) != isBlocked {
		w.t.Errorf("%d RRsets and %d blocks, want %d and %t", got, blocks, sets, isBlocked)
	}
}

func (w crowdedFixture) confirm() {
	w.t.Helper()
	message := w.zone("zone").Status.Conditions[0].Message
	command := regexp.MustCompile("`kubectl -n dns annotate --overwrite dnszone zone (.*?)=(.*?)`").FindStringSubmatch(message)
	if command == nil {
		w.t.Fatalf("%q has no command", message)
	}
	change(w.fixture, prunableZone("zone"), func(z *v1alpha1.DNSZone) { z.Annotations = map[string]string{command[1]: command[2]} })
}

// restoreZone restores the DNSZone before its DNSRecords.
func (w crowdedFixture) restoreZone(withConfigMaps bool) {
	w.process.stop()
	w.forceDelete(append(numbered(0, 30), prunableZone("zone"))...)
	if !withConfigMaps {
		clear(w.ledger)
		if err := w.stored.DeleteAllOf(w.t.Context(), &corev1.ConfigMap{}, client.InNamespace("dns")); err != nil {
			w.t.Fatal(err)
		}
	}
	w.create(restored(prunableZone("zone")))
	w.restart()
	time.Sleep(10 * time.Minute)
	w.want(30, false)
}

func TestDeletionLimit(t *testing.T) {
	for name, test := range map[string]func(crowdedFixture){
		"20 leave at once": func(w crowdedFixture) {
			w.deleteAll(numbered(0, 20))
			w.want(10, false)
		},
		"many stay until a confirmation": func(w crowdedFixture) {
			w.deleteAll(numbered(0, 25))
			w.primary.loseZones()
			time.Sleep(2 * awaitRecords)
			w.want(30, true)
			w.delete(numbered(25, 26)[0])
			w.want(29, true)
			w.confirm()
			w.want(4, false)
		},
		"one by one, and a restart": func(w crowdedFixture) {
			for _, o := range numbered(0, 30) {
				w.delete(o)
				time.Sleep(limit.Gap / 2)
			}
			w.restart()
			time.Sleep(2 * awaitRecords)
			w.want(10, true)
			w.create(numbered(0, 30)...)
			w.want(30, false)
		},
		"other objects replace them": func(w crowdedFixture) {
			w.deleteAll(numbered(0, 30))
			w.create(numbered(0, 30, func(r *v1alpha1.DNSRecord) {
				r.Name, r.Spec.Type, r.Spec.Values = r.Name+"-new", "CNAME", []string{"example.net."}
			})...)
			w.want(30, false)
		},
		"a namespace loses its permission": func(w crowdedFixture) {
			change(w.fixture, prunableZone("zone"), func(z *v1alpha1.DNSZone) { z.Spec.RecordNamespaces = []string{"shop"} })
			w.create(numbered(30, 70, func(r *v1alpha1.DNSRecord) { r.Namespace, r.Spec.Zone.Namespace = "shop", "dns" })...)
			w.want(70, false)
			change(w.fixture, prunableZone("zone"), func(z *v1alpha1.DNSZone) { z.Spec.RecordNamespaces = nil })
			w.want(70, true)
			w.confirm()
			w.want(30, false)
		},
		"ACME challenges": func(w crowdedFixture) {
			challenge := func(r *v1alpha1.DNSRecord) { r.Spec.Name, r.Spec.Type = "_acme-challenge."+r.Spec.Name, "TXT" }
			w.create(numbered(30, 70, challenge)...)
			w.want(70, false)
			w.deleteAll(numbered(30, 70))
			w.want(30, false)
		},
		"they move to another zone": func(w crowdedFixture) {
			w.create(zoneObject("other", "example.com"))
			for _, o := range numbered(0, 30) {
				change(w.fixture, o.(*v1alpha1.DNSRecord), func(r *v1alpha1.DNSRecord) { r.Spec.Zone.Name = "other" })
			}
			time.Sleep(settled)
			w.want(0, false)
		},
		"the zone moves": func(w crowdedFixture) {
			w.deleteAll(numbered(0, 30))
			former := w.primary
			w.primary = w.server("b", v1alpha1.Primary, func(s *v1alpha1.DNSServer) { s.Spec.Address = "192.0.2.2:53" })
			w.delete(serverNamed("a"))
			time.Sleep(10 * time.Minute)
			w.want(30, true)
			w.wantContent(zoneAbsent, former)
			w.wantGone(serverNamed("a"))
		},
		"the zone is pruned too, beside an empty successor": func(w crowdedFixture) {
			w.create(prunableZone("next"))
			w.deleteAll(append(numbered(0, 30), prunableZone("zone")))
			w.want(30, true)
			w.delete(prunableZone("next"))
			change(w.fixture, prunableZone("zone"), func(z *v1alpha1.DNSZone) { z.Spec.DeletionPolicy = v1alpha1.Delete })
			time.Sleep(settled)
			w.wantContent(zoneAbsent, w.primary)
			w.wantGone(prunableZone("zone"))
		},
		"everything is uninstalled": func(w crowdedFixture) {
			w.deleteAll(append(numbered(0, 30), prunableZone("zone"), serverNamed("a")))
			time.Sleep(settled)
			w.wantGone(prunableZone("zone"), serverNamed("a"))
		},
		"a restore lacks a few": func(w crowdedFixture) {
			w.restoreZone(true)
			w.create(numbered(0, 27)...)
			time.Sleep(awaitRecords)
			w.want(27, false)
		},
		"a restore is very late": func(w crowdedFixture) {
			w.restoreZone(true)
			time.Sleep(2 * awaitRecords)
			w.want(30, true)
			w.create(numbered(0, 27)...)
			time.Sleep(2 * awaitRecords)
			w.want(30, true)
			w.confirm()
			w.want(27, false)
		},
		"a restore lacks the ConfigMaps": func(w crowdedFixture) {
			w.restoreZone(false)
			w.create(numbered(0, 30)...)
			w.want(30, false)
			w.deleteAll(numbered(0, 3))
			w.want(27, false)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := crowdedFixture{fixture: newFixture(t)}
				w.primary = w.server("a", v1alpha1.Primary)
				w.create(append(numbered(0, 30), prunableZone("zone"))...)
				w.start()
				w.want(30, false)
				test(w)
			})
		})
	}
}
