package controller

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// Uninstalling the controller has removed the finalizers.
func TestReinstalledControllerStillOwnsItsRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a := w.server("a", v1alpha1.Primary)
		z := zoneObject("zone", example)
		www := recordObject("www", "zone", "A", "192.0.2.1")
		w.create(z, www, recordObject("api", "zone", "A", "192.0.2.2"))
		w.start()
		time.Sleep(settled)
		w.process.stop()
		change(w, z, func(z *v1alpha1.DNSZone) { z.Finalizers = nil })
		change(w, www, func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{"192.0.2.9"} })
		w.wantContent("api A=192.0.2.2; www A=192.0.2.1", a)
		w.restart()
		time.Sleep(settled)
		w.wantContent("api A=192.0.2.2; www A=192.0.2.9", a)
		w.wantRecord("www-a", "True Answered")
	})
}
