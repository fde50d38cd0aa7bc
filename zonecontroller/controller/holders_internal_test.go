package controller

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// teamRecord returns a DNSRecord of a namespace in the DNSZone dns/zone.
func teamRecord(namespace, name, typ string, values ...string) *v1alpha1.DNSRecord {
	r := recordObject(name, "zone", typ, values...)
	r.Namespace, r.Spec.Zone.Namespace = namespace, "dns"
	r.UID += types.UID("-" + namespace)
	return r
}

// newOpenFixture serves a zone that allows the DNSRecords of all namespaces.
func newOpenFixture(t *testing.T) (*fixture, *fakeServer, *v1alpha1.DNSZone) {
	t.Helper()
	w := newFixture(t)
	a, zone := w.server("a", v1alpha1.Primary), zoneObject("zone", example)
	zone.Spec.RecordNamespaces = []string{"*"}
	w.create(zone)
	w.start()
	time.Sleep(settled)
	return w, a, zone
}

// An older object does not get a published name by an edit or a restart, but by the grant in its Event.
func TestNameStaysWithItsFirstNamespace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, zone := newOpenFixture(t)
		older := teamRecord("blog", "blog", "A", "192.0.2.66")
		w.create(older)
		time.Sleep(settled)
		www := teamRecord("shop", "www", "A", "192.0.2.1")
		w.create(www)
		time.Sleep(settled)

		const advice = `add {namespaces: ["blog"], names: ["www"], types: [A]} to spec.sharedNames of DNSZone dns/zone`
		edit := func() { change(w, older, func(r *v1alpha1.DNSRecord) { r.Spec.Name = "www" }) }
		for _, disturb := range []func(){edit, w.restart, a.loseZones} {
			disturb()
			time.Sleep(settled)
			w.wantContent("blog A=192.0.2.66; www A=192.0.2.1", a)
			w.wantCondition(www, v1alpha1.Ready, "True Answered")
			w.wantCondition(older, v1alpha1.Ready, "False NameTaken", "DNSRecord shop/www-a", advice)
		}
		w.wantHealthyZone("zone")
		if !slices.ContainsFunc(w.eventsSoFar(), func(e string) bool { return strings.Contains(e, advice) }) {
			t.Errorf("no Event has the grant: %q", w.eventsSoFar())
		}

		change(w, zone, func(z *v1alpha1.DNSZone) {
			z.Spec.SharedNames = []v1alpha1.SharedName{{Namespaces: []string{"blog"}, Names: []string{"www"}, Types: []string{"A"}}}
		})
		time.Sleep(settled)
		w.wantContent("www A=192.0.2.1,192.0.2.66", a)
		w.wantCondition(older, v1alpha1.Ready, "True Answered")
	})
}

// A namespace that requests the holder's answer gets no Event. It succeeds the holder, although an older object waits for the name.
func TestSameAnswerIsQuietAndOutlivesItsHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newOpenFixture(t)
		www := teamRecord("shop", "www", "A", "192.0.2.1")
		waiting := teamRecord("blog", "blog", "A", "192.0.2.66")
		w.create(www, waiting)
		time.Sleep(settled)
		same := teamRecord("store", "www", "A", "192.0.2.1")
		w.create(same)
		time.Sleep(settled)
		w.wantCondition(same, v1alpha1.Ready, "True Answered", "the same values")
		if w.hasEvent(EventRecord) {
			t.Error("the same answer has caused an Event")
		}

		change(w, waiting, func(r *v1alpha1.DNSRecord) { r.Spec.Name = "www" })
		time.Sleep(settled)
		w.delete(www)
		time.Sleep(settled)
		w.wantContent("blog A=192.0.2.66; www A=192.0.2.1", a)
		w.wantCondition(waiting, v1alpha1.Ready, "False NameTaken", "DNSRecord store/www-a")
	})
}

// A namespace that has only repeated an answer does not keep it when the holder deletes it, and keeps the name.
func TestSameAnswerGivesNoRightToAName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, a, _ := newOpenFixture(t)
		www := teamRecord("shop", "www", "A", "192.0.2.1")
		w.create(www, teamRecord("shop", "www", "AAAA", "2001:db8::1"))
		time.Sleep(settled)
		same := teamRecord("blog", "www", "A", "192.0.2.1")
		w.create(same)
		time.Sleep(settled)
		w.delete(www)
		time.Sleep(settled)
		w.wantContent("www AAAA=2001:db8::1", a)
		w.wantCondition(same, v1alpha1.Ready, "False NameTaken")
	})
}

// Without any rule, a child zone needs the permission of its parent. Once it is served, it stays in use, even on a further server.
func TestChildZoneNeedsPermissionUntilItIsServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		allowAll := func(s *v1alpha1.DNSServer) { s.Spec.AllowedNamespaces = []string{"*"} }
		a := w.server("a", v1alpha1.Primary, allowAll)
		zone, www := zoneObject("zone", example), recordObject("www", "zone", "A", "192.0.2.1")
		w.create(zone, www)
		w.start()
		time.Sleep(settled)
		child := tenant(zoneObject("child", "www.example.org"))
		w.create(child)
		time.Sleep(settled)
		w.wantCondition(child, v1alpha1.Accepted, "False NameNotAllowed", "DNSZone dns/zone", `"team" to its spec.childNamespaces`)
		w.wantCondition(www, v1alpha1.Ready, "True Answered")
		if got := a.records("www.example.org"); got != zoneAbsent {
			t.Errorf("the server has the child zone with %q", got)
		}

		for _, allowed := range [][]string{{"team"}, nil} {
			change(w, zone, func(z *v1alpha1.DNSZone) { z.Spec.ChildNamespaces = allowed })
			time.Sleep(settled)
		}
		w.restart()
		w.server("c", v1alpha1.Secondary, allowAll)
		record := tenant(recordObject("new", "child", "A", "192.0.2.2"))
		w.create(record)
		time.Sleep(settled)
		w.wantCondition(child, v1alpha1.Ready, "True Serving", "all 2 servers")
		w.wantCondition(record, v1alpha1.Ready, "True Answered")
	})
}
