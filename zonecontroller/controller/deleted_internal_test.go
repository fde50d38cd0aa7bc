package controller

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

func TestABackupBringsBackNoDeletedDNSRecord(t *testing.T) {
	for name, c := range map[string]struct {
		isWrittenAgain bool
		want           string
	}{
		"deleted":                          {false, "dhcp A=192.0.2.99"},
		"written again by another program": {true, "dhcp A=192.0.2.99; www A=192.0.2.1"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, primary, secondary := newServedFixture(t)
				primary.write(example, "dhcp."+example, "A", "192.0.2.99")
				backup, www := primary.copyOf(example), recordObject("www", "zone", "A")
				change(w, www, func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{"192.0.2.2"} })
				time.Sleep(settled)
				w.delete(www)
				time.Sleep(settled)
				if c.isWrittenAgain {
					primary.write(example, "www."+example, "A", "192.0.2.1")
					time.Sleep(settled)
				}

				w.process.stop()
				primary.withLock(func() { primary.zones[example] = backup })
				w.restart()
				time.Sleep(settled)
				w.wantContent(c.want, primary, secondary)
			})
		})
	}
}

func TestADeletionDuringAMoveSurvivesRestarts(t *testing.T) {
	for _, server := range []string{"dns/a", "dns/b"} {
		synctest.Test(t, func(t *testing.T) {
			w, a, _ := newServedFixture(t)
			b := w.server("b", v1alpha1.Primary)
			time.Sleep(settled)
			for _, s := range []*fakeServer{a, b} { // both are originals
				s.write(example, "dhcp."+example, "A", "192.0.2.99")
			}
			time.Sleep(settled)
			w.servers[server].deleteRRset(example, "dhcp."+example, "A")
			time.Sleep(settled)
			w.restart()
			time.Sleep(settled)
			w.selectServers("b", "c")
			time.Sleep(settled)
			w.wantContent(zoneAbsent, a)
			w.wantContent("www A=192.0.2.1", b)
		})
	}
}
