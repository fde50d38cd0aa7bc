package webhook

import (
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// When a DNSZone is deleted or deselected, its records remain, and no other zone changes.
func TestZonesAreAddedAndRemovedWithoutRestart(t *testing.T) {
	t.Parallel()
	f := newFixture(t, []string{"fixed.test", "one.test", "two.test", "deep.two.test"}, zoneCRD())
	f.start(f.view("public", "zones: [fixed.test]\nzonesFrom: {selector: {matchLabels: {publish: public}}}"), expectReady, stack.ReadZones())
	f.apply(
		dnsEndpoint("a.fixed.test", "A", "192.0.2.1"), dnsEndpoint("a.one.test", "A", "192.0.2.2"),
		dnsEndpoint("a.two.test", "A", "192.0.2.3"), dnsEndpoint("a.deep.two.test", "A", "192.0.2.4"),
		dnsEndpoint("a.absent.test", "A", "192.0.2.5"),
	)
	f.awaitAnswer("a.fixed.test", "A", "192.0.2.1")
	f.awaitIdle()
	f.checkAbsent("a.one.test", "A")

	start := time.Now()
	f.apply(zone("one.test", "publish: public"))
	f.awaitAnswer("a.one.test", "A", "192.0.2.2")
	t.Logf("a new DNSZone was published into after %v", time.Since(start).Round(time.Millisecond))

	// A zone without a server is pending, and an unselected zone is ignored. Neither delays the others.
	f.apply(zone("absent.test", "publish: public"), zone("two.test", "publish: internal"))
	f.awaitZoneCount("public", "waiting", 1)
	f.apply(dnsEndpoint("b.one.test", "A", "192.0.2.6"))
	f.awaitAnswer("b.one.test", "A", "192.0.2.6")
	f.awaitIdle()
	f.checkAbsent("a.two.test", "A")

	// The zone is selected, together with a child zone.
	f.apply(zone("deep.two.test", "publish: public"), zone("two.test", "publish: public"))
	f.awaitAnswer("a.two.test", "A", "192.0.2.3")
	f.awaitAnswer("a.deep.two.test", "A", "192.0.2.4")
	f.awaitIdle()

	// A zone is deselected, and then its DNSEndpoints are changed or deleted.
	allZones := []string{"fixed.test", "one.test", "two.test", "deep.two.test"}
	f.checkUnchangedDuring(allZones, func() {
		f.apply(zone("one.test", "publish: internal"))
		f.awaitZoneCount("public", "published", 3)
		f.remove(dnsEndpoint("b.one.test", "A", "192.0.2.6"))
		f.apply(dnsEndpoint("a.one.test", "A", "192.0.2.9"))
		f.awaitSyncs(5)
		f.awaitIdle()
	})
	f.checkAnswer("a.one.test", "A", "192.0.2.2")
	f.checkAnswer("b.one.test", "A", "192.0.2.6")

	// The DNSZones are deleted.
	f.checkUnchangedDuring(allZones, func() {
		f.remove(zone("one.test", "publish: internal"))
		f.remove(zone("two.test", "publish: public"))
		f.awaitZoneCount("public", "published", 2)
		f.remove(dnsEndpoint("a.two.test", "A", "192.0.2.3"))
		f.awaitSyncs(5)
		f.awaitIdle()
	})
	f.checkAnswer("a.two.test", "A", "192.0.2.3")
	f.checkAnswer("a.deep.two.test", "A", "192.0.2.4")

	// When the zone returns, its owned records are managed again.
	f.apply(zone("one.test", "publish: public"))
	f.awaitNoAddress("b.one.test")
	f.awaitAnswer("a.one.test", "A", "192.0.2.9")
	f.checkAnswer("a.fixed.test", "A", "192.0.2.1")
	f.awaitIdle()
}

// Two views that write to the same server never have overlapping zones: the older object's view has it.
func TestTwoViewsDoNotShareAZone(t *testing.T) {
	t.Parallel()
	f := newFixture(t, []string{"fixed.test", "one.test", "deep.fixed.test"}, zoneCRD())
	views := f.view("public", "zones: [fixed.test]") +
		f.view("internal", "zonesFrom: {selector: {matchExpressions: [{key: publish, operator: Exists}]}, namespaces: [default]}") +
		f.view("other", "zonesFrom: {selector: {matchLabels: {publish: both}}}")
	f.start(views, expectReady, stack.ReadZones())

	f.apply(dnsEndpoint("a.one.test", "A", "192.0.2.1"), dnsEndpoint("a.fixed.test", "A", "192.0.2.2"))
	f.apply(zone("deep.fixed.test", "publish: internal"), zone("one.test", "publish: both"))
	f.awaitAnswer("a.one.test", "A", "192.0.2.1")
	f.awaitAnswer("a.fixed.test", "A", "192.0.2.2")
	f.awaitZoneCount("internal", "refused", 1)   // deep.fixed.test, which is below the zone of the view public
	f.awaitZoneCount("internal", "published", 1) // one.test
	f.awaitZoneCount("other", "refused", 1)      // one.test, which the view internal has
	f.awaitZoneCount("other", "published", 0)
	f.awaitIdle()
	f.checkAnswer("a.one.test", "A", "192.0.2.1")
}

// A DNSZone of another namespace does not keep a name of the parent zone from changing. Once the parent allows it, its names wait for it.
func TestForeignChildZoneFreezesNoName(t *testing.T) {
	t.Parallel()
	f := newFixture(t, []string{"one.test"}, zoneCRD())
	f.start(f.view("public", "zonesFrom: {}"), expectReady, stack.ReadZones())
	f.apply(zone("one.test", ""), dnsEndpoint("shop.one.test", "A", "198.51.100.1"))
	f.awaitAnswer("shop.one.test", "A", "198.51.100.1")

	foreign := func(name string) string {
		return strings.Replace(zone(name, ""), "namespace: default", "namespace: blog", 1)
	}
	f.apply("{apiVersion: v1, kind: Namespace, metadata: {name: blog}}", foreign("shop.one.test"), foreign("blog.one.test"))
	f.awaitSyncs(2)
	f.apply(dnsEndpoint("shop.one.test", "A", "198.51.100.2"))
	f.awaitAnswer("shop.one.test", "A", "198.51.100.2")

	f.remove(foreign("shop.one.test"))
	f.apply(zone("one.test", "") + "  childNamespaces: [blog]\n")
	f.awaitZoneCount("public", "waiting", 1)
	f.apply(dnsEndpoint("www.blog.one.test", "A", "198.51.100.3"), dnsEndpoint("www.one.test", "A", "198.51.100.4"))
	f.awaitAnswer("www.one.test", "A", "198.51.100.4")
	f.awaitIdle()
	f.checkAbsent("www.blog.one.test", "A")
}
