package controller

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// Applying a whole directory causes no ZoneNotFound for a zone that is created a moment later. Each record's status is written once.
func TestZoneMayBeCreatedAfterItsRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const recordsPerZone = 50
		w := newFixture(t)
		s := w.server("ns1", v1alpha1.Primary)
		for i := range recordsPerZone {
			w.create(recordObject(fmt.Sprintf("early%d", i), "org", "A", "192.0.2.1"),
				recordObject(fmt.Sprintf("lost%d", i), "nowhere", "A", "192.0.2.1"))
		}
		w.start()
		time.Sleep(missingGrace / 2)
		w.create(zoneObject("org", example))
		time.Sleep(settled)
		w.wantRecord("early7-a", "True Answered")
		w.wantRecord("lost7-a", "False ZoneNotFound")
		if len(strings.Fields(s.records(example))) < recordsPerZone {
			t.Errorf("%s holds %s", s.name, s.records(example))
		}

		w.process.stop()
		writes := map[string]int{}
		for _, step := range w.stepsSoFar() {
			if strings.HasPrefix(step, "status") && strings.HasSuffix(step, "-a") { // the names of the DNSRecords end with their type
				writes[step]++
			}
		}
		if len(writes) != 2*recordsPerZone {
			t.Errorf("%d records got a status, want %d", len(writes), 2*recordsPerZone)
		}
		for step, times := range writes {
			if times != 1 {
				t.Errorf("%s: %d times, want once", step, times)
			}
		}
		if slices.ContainsFunc(w.eventsSoFar(), func(e string) bool { return strings.Contains(e, "ZoneNotFound") }) {
			t.Errorf("%q", w.eventsSoFar())
		}
	})
}
