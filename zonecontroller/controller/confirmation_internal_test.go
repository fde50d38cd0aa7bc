package controller

import (
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

func prunableZone(name string) *v1alpha1.DNSZone {
	z := zoneObject(name, example)
	z.Labels = map[string]string{"app.kubernetes.io/managed-by": "Helm"}
	return z
}

// newPrunableFixture serves a zone that Helm manages, on a primary, a secondary, and a secondary with a catalog zone.
func newPrunableFixture(t *testing.T, records ...client.Object) (w *fixture, servers []*fakeServer) {
	t.Helper()
	w = newFixture(t)
	a, b := w.server("a", v1alpha1.Primary), w.server("b", v1alpha1.Secondary)
	c := w.server("c", v1alpha1.Secondary, func(s *v1alpha1.DNSServer) {
		s.Spec.Control = &v1alpha1.Control{Catalog: &v1alpha1.Catalog{Zone: "catalog.example"}}
	})
	c.catalog, c.catalogPrimaries = "catalog.example", []*fakeServer{a}
	w.create(append(records, prunableZone("zone"))...)
	w.start()
	time.Sleep(settled)
	return w, []*fakeServer{a, b, c}
}

func (w *fixture) wantGone(objects ...client.Object) {
	w.t.Helper()
	for _, o := range objects {
		if err := w.api.Get(w.t.Context(), keyOf(o), o); !apierrors.IsNotFound(err) {
			w.t.Errorf("%T %s still exists: %v", o, o.GetName(), err)
		}
	}
}

func TestAPrunedZoneIsServedUntilAConfirmation(t *testing.T) {
	const names = "dhcp A=192.0.2.99; www A=192.0.2.1"
	for policy, want := range map[string]string{"Delete": zoneAbsent, "Retain": names} {
		synctest.Test(t, func(t *testing.T) {
			w, servers := newPrunableFixture(t)
			servers[0].write(example, "dhcp."+example, "A", "192.0.2.99")
			w.delete(prunableZone("zone"))
			time.Sleep(orphanAfter + settled)

			w.create(recordObject("www", "zone", "A", "192.0.2.1"))
			servers[0].loseZones()
			w.restart()
			time.Sleep(settled)
			w.wantContent(names, servers...)
			w.wantFirstReason("zone", ReasonHeld)

			message := w.zone("zone").Status.Conditions[0].Message
			command := regexp.MustCompile(`kubectl -n dns patch dnszone zone --type=merge --patch='([^']*` + policy + `[^']*)'`)
			patch := client.RawPatch(types.MergePatchType, []byte(command.FindStringSubmatch(message)[1]))
			if err := w.api.Patch(t.Context(), prunableZone("zone"), patch); err != nil {
				t.Fatal(err)
			}
			time.Sleep(settled)
			w.wantContent(want, servers...)
			w.wantGone(prunableZone("zone"))
		})
	}
}

func TestAPrunedZoneNeedsNoConfirmationIfNoNameIsLost(t *testing.T) {
	www := func() *v1alpha1.DNSRecord { return recordObject("www", "zone", "A", "192.0.2.1") }
	const kept = "www A=192.0.2.1"
	for name, c := range map[string]struct {
		then func(*fixture, []*fakeServer)
		want string
	}{
		"it becomes empty": {func(w *fixture, _ []*fakeServer) {
			w.create(zoneObject("other", "example.com"))
			change(w, www(), func(r *v1alpha1.DNSRecord) { r.Spec.Zone.Name = "other" })
			time.Sleep(settled)
		}, zoneAbsent},
		"it is renamed": {func(w *fixture, _ []*fakeServer) {
			w.create(prunableZone("renamed"))
			time.Sleep(settled)
			w.wantFirstReason("zone", ReasonHeld) // the new DNSZone does not request www yet
			change(w, www(), func(r *v1alpha1.DNSRecord) { r.Spec.Zone.Name = "renamed" })
		}, kept},
		"its servers are uninstalled": {func(w *fixture, _ []*fakeServer) {
			for _, name := range []string{"a", "b", "c"} {
				w.delete(serverNamed(name))
			}
			time.Sleep(settled)
			w.wantGone(serverNamed("a"), serverNamed("b"), serverNamed("c"))
		}, kept},
		"its servers stay down": {func(_ *fixture, servers []*fakeServer) {
			for _, s := range servers {
				s.goDown()
			}
			time.Sleep(orphanAfter)
		}, kept},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, servers := newPrunableFixture(t, www())
				w.delete(prunableZone("zone"))
				time.Sleep(settled)
				w.wantContent(kept, servers...)
				c.then(w, servers)
				time.Sleep(2 * settled)
				w.wantContent(c.want, servers...)
				w.wantGone(prunableZone("zone"))
			})
		})
	}
}

func TestADeletedLastServerKeepsARequestedZone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, primary, secondary := newServedFixture(t)
		primary.write(example, "dhcp."+example, "A", "192.0.2.99")
		time.Sleep(settled)
		w.delete(serverNamed("a"))
		w.delete(serverNamed("c"))
		time.Sleep(settled)
		w.wantContent("dhcp A=192.0.2.99; www A=192.0.2.1", primary, secondary)
		w.wantGone(serverNamed("a"), serverNamed("c"))

		// The server is used again. The saved copy of dhcp is outdated from now on.
		primary = w.serverWith(primary.zones, "a", v1alpha1.Primary)
		time.Sleep(settled)
		primary.deleteRRset(example, "dhcp."+example, "A")
		time.Sleep(settled)
		primary.loseZones()
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1", primary)
	})
}

func TestADeletedSecondaryKeepsTheOnlyCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, primary, secondary := newServedFixture(t)
		primary.goDown()
		time.Sleep(settled)
		w.delete(serverNamed("c"))
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1", secondary)
		primary.comeUp()
		time.Sleep(settled)
		w.wantContent(zoneAbsent, secondary)
		w.wantGone(serverNamed("c"))
	})
}
