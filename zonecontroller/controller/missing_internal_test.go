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

// TestZonesMayComeAfterTheirRecords: who applies a directory at once is not told of zones that were still to come, and a
// thousand records without a zone are told once each.
func TestZonesMayComeAfterTheirRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.server("ns1", v1alpha1.Primary)
		for i := range 50 {
			w.create(recordObject(fmt.Sprintf("early%d", i), "org", "A", "192.0.2.1"),
				recordObject(fmt.Sprintf("lost%d", i), "nowhere", "A", "192.0.2.1"))
		}
		w.start(0, false)
		time.Sleep(missingGrace / 2)
		w.create(zoneObject("org", example))
		time.Sleep(settled)
		w.wantRecord("early7-a", "True Answered")
		w.wantRecord("lost7-a", "False ZoneNotFound")
		if len(strings.Fields(s.holds(example))) < 50 {
			t.Errorf("%s holds %s", s.name, s.holds(example))
		}
		w.process.stop()
		told := map[string]int{}
		for _, step := range w.steps {
			if strings.HasPrefix(step, "status") && strings.HasSuffix(step, "-a") {
				told[step]++
			}
		}
		if len(told) != 100 {
			t.Errorf("%d records were told something, want 100", len(told))
		}
		for step, times := range told {
			if times != 1 {
				t.Errorf("%s: %d times, want once", step, times)
			}
		}
		if slices.ContainsFunc(w.events, func(e string) bool { return strings.Contains(e, "ZoneNotFound") }) {
			t.Errorf("%q", w.events)
		}
	})
}
