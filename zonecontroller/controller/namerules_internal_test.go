package controller

import (
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// A zone whose name is not allowed reaches no server and blocks no other zone. A zone that is already served is kept unchanged after a typo
// in the rules, and can still be deleted.
func TestNameRulesRejectNewZonesAndKeepServedOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a := w.server("a", v1alpha1.Primary, func(s *v1alpha1.DNSServer) {
			s.Spec.AllowedNamespaces = []string{"*"}
			s.Spec.ZoneNames = []v1alpha1.NameRule{{Names: []string{"{{namespace}}.example.org"}}}
		})
		allowNames := func(names ...string) {
			server := serverNamed("a")
			change(w, server, func(s *v1alpha1.DNSServer) { s.Spec.ZoneNames = []v1alpha1.NameRule{{Names: names}} })
			time.Sleep(settled)
		}

		// zone is in the server's namespace, "dns". tenant puts the others into "team", for which the rule allows only team.example.org.
		zone := zoneObject("zone", example)
		teamZone := tenant(zoneObject("own", "team.example.org"))
		intruder := tenant(zoneObject("thief", example))
		zone.CreationTimestamp = metav1.NewTime(time.Now().Add(time.Second)) // the intruder is older
		teamZone.CreationTimestamp = metav1.NewTime(time.Now().Add(time.Minute))
		r := recordObject("www", "own", "A", "192.0.2.1")
		w.create(zone, teamZone, intruder, tenant(r))
		w.start()
		time.Sleep(settled)
		w.wantCondition(intruder, v1alpha1.Accepted, "False NameNotAllowed", `"team.example.org"`, "dns/a")
		w.wantCondition(zone, v1alpha1.Ready, "True Serving")
		w.wantCondition(teamZone, v1alpha1.Accepted, "False NameNotAllowed", `add the namespace "team" to its spec.childNamespaces`)

		// The team's zone also needs the permission of its parent zone.
		change(w, zone, func(z *v1alpha1.DNSZone) { z.Spec.ChildNamespaces = []string{"*"} })
		time.Sleep(settled)
		w.wantCondition(teamZone, v1alpha1.Ready, "True Serving")
		w.wantCondition(r, v1alpha1.Ready, "True Answered")

		allowNames("{{namespace}}.example.com") // the typo: .com for .org
		w.wantCondition(teamZone, v1alpha1.Accepted, "False NameNotAllowed", "team.example.com")
		if got := a.records("team.example.org"); got != "www A=192.0.2.1" {
			t.Errorf("a mistyped name rule left %q", got)
		}

		allowNames("{{namespace}}.example.org")
		w.wantCondition(teamZone, v1alpha1.Ready, "True Serving")

		// A zone can be deleted while its name is not allowed.
		allowNames("nobody")
		w.delete(teamZone)
		w.delete(zone)
		time.Sleep(settled)
		if got := a.records("team.example.org") + a.records(example); got != zoneAbsent+zoneAbsent { // the intruder does not take over
			t.Errorf("the server keeps %q", got)
		}
	})
}

// The served zone stays when the name rules are removed, after a restart, and when the server loses its zones. The older zone takes over
// only after the served one is deleted.
func TestOlderZoneDoesNotDisplaceAServedOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a := w.server("a", v1alpha1.Primary, func(s *v1alpha1.DNSServer) {
			s.Spec.AllowedNamespaces = []string{"*"}
			s.Spec.ZoneNames = []v1alpha1.NameRule{{Names: []string{"{{namespace}}.example.org"}}}
		})
		old := tenant(zoneObject("old", example))
		zone := zoneObject("zone", example)
		zone.CreationTimestamp = metav1.NewTime(time.Now().Add(time.Minute))
		w.create(old, zone, recordObject("www", "zone", "A", "192.0.2.1"))
		w.start()
		time.Sleep(settled)
		w.wantCondition(old, v1alpha1.Accepted, "False NameNotAllowed")

		for _, disturb := range []func(){
			func() {
				server := serverNamed("a")
				change(w, server, func(s *v1alpha1.DNSServer) { s.Spec.ZoneNames = nil })
			},
			w.restart,
			a.loseZones,
		} {
			disturb()
			time.Sleep(settled)
			w.wantCondition(zone, v1alpha1.Ready, "True Serving")
			w.wantContent("www A=192.0.2.1", a)
		}
		w.wantCondition(old, v1alpha1.Accepted, "False DuplicateZone", "DNSZone dns/zone has the name")

		w.delete(zone)
		time.Sleep(settled)
		w.wantCondition(old, v1alpha1.Ready, "True Serving")
	})
}

// The record stays until an allowed object requests the name, or its own object is deleted.
func TestNewNameRulesKeepPublishedRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		a := w.server("a", v1alpha1.Primary)
		zone := zoneObject("zone", example)
		www := tenant(recordObject("www", "zone", "A", "192.0.2.1"))
		api := tenant(recordObject("api", "zone", "A", "192.0.2.2"))
		zone.Spec.RecordNamespaces = []string{"team"}
		www.Spec.Zone.Namespace, api.Spec.Zone.Namespace = "dns", "dns"
		w.create(zone, www, api)
		w.start()
		time.Sleep(settled)
		w.wantCondition(www, v1alpha1.Ready, "True Answered")

		change(w, zone, func(z *v1alpha1.DNSZone) {
			z.Spec.RecordNames = []v1alpha1.NameRule{{Names: []string{"{{namespace}}", "*.{{namespace}}"}}}
		})
		fresh := tenant(recordObject("new", "zone", "A", "192.0.2.3"))
		fresh.Spec.Zone.Namespace = "dns"
		w.create(fresh)
		time.Sleep(settled)
		w.wantCondition(www, v1alpha1.Ready, "False NameNotAllowed",
			`"www" is not allowed for DNSRecords of the namespace "team"`, `["team" "*.team"]`)
		w.wantContent("api A=192.0.2.2; www A=192.0.2.1", a)

		// A record of the zone's own namespace replaces www, api is deleted, and the new record gets an allowed name.
		w.create(recordObject("www", "zone", "A", "192.0.2.9"))
		w.delete(api)
		change(w, fresh, func(r *v1alpha1.DNSRecord) { r.Spec.Name = "new.team" })
		time.Sleep(settled)
		w.wantContent("new.team A=192.0.2.3; www A=192.0.2.9", a)
		w.wantRecord("www-a", "True Answered")
		w.wantCondition(fresh, v1alpha1.Ready, "True Answered")
	})
}
