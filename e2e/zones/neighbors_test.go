package zones

import (
	"context"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/keyfile"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/rndc"
)

// A zone allows updates with a key that the servers do not have. The controller can still change the SOA and NS records. The status
// reports the unknown key for Knot, and an Event reports the key's removal.
func TestKeysAreReported(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	s.knot("k", v1alpha1.Primary)
	z := s.dnszone("zone", s.zone)
	z.Spec.UpdateKeys = []v1alpha1.UpdateKey{{Name: "cert-manager", Names: []string{"_acme-challenge"}, Types: []string{"TXT"}}}
	s.create(z)
	s.awaitCondition(z, v1alpha1.Ready, "True Serving")

	change(s, z, func(z *v1alpha1.DNSZone) {
		z.Spec.SOA.Retry++
		z.Spec.NameServers = append(z.Spec.NameServers, v1alpha1.NameServer{Hostname: "ns2.example.net"})
	})
	s.awaitAnswerAt(a.Addr, s.zone, "NS", "ns1."+s.zone+".", "ns2.example.net.")
	s.mentions(s.awaitCondition(z, v1alpha1.Degraded, "True UnknownKey"), "spec.updateKeys", "cert-manager", s.ns+"/k")

	change(s, z, func(z *v1alpha1.DNSZone) { z.Spec.UpdateKeys = nil })
	s.awaitCondition(z, v1alpha1.Degraded, "False AsWished")
	s.must(stack.Eventually(s.ctx, waitTimeout, func(ctx context.Context) error {
		var events corev1.EventList
		if err := shared.client.List(ctx, &events, client.InNamespace(s.ns), client.MatchingFields{"reason": "KeysRemoved"}); err != nil {
			return err
		}
		if len(events.Items) == 0 || !strings.Contains(events.Items[0].Message, "cert-manager") {
			return fmt.Errorf("no Event names the removed key: %v", events.Items)
		}
		return nil
	}))
}

func TestFreezeIsReported(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	z := s.dnszone("zone", s.zone)
	s.create(z)
	s.awaitCondition(z, v1alpha1.Ready, "True Serving")

	control, err := rndc.New(rndc.Config{Addr: a.Control, Key: keyfile.Key(a.ControlKey), Timeout: waitTimeout})
	s.must(err)
	s.must(control.Freeze(s.ctx, rndc.Zone{Name: s.zone}))
	www := s.dnsrecord("www", "zone", "A", "192.0.2.1")
	s.create(www)
	s.mentions(s.awaitCondition(www, v1alpha1.Ready, "False Refused"), "is frozen")
	s.mentions(s.awaitCondition(z, v1alpha1.Degraded, "True Frozen"), "rndc thaw "+s.zone)
	s.awaitCondition(z, v1alpha1.Ready, "True Serving")

	s.must(control.Thaw(s.ctx, rndc.Zone{Name: s.zone}))
	s.awaitCondition(www, v1alpha1.Ready, "True Answered")
	s.awaitCondition(z, v1alpha1.Degraded, "False AsWished")
}

// BIND responds with SERVFAIL to an RRset above its limit.
func TestLimitsAffectOneRRset(t *testing.T) {
	s := newFixture(t)
	s.bind("a", v1alpha1.Primary, stack.BINDConfig{Options: "max-records-per-type 50;"})
	z := s.dnszone("zone", s.zone)
	s.create(z)
	s.awaitCondition(z, v1alpha1.Ready, "True Serving")

	// Two DNSRecords for the same name get half of these addresses each, which is above the limit. The unrelated record
	// printers must still be published.
	var addresses []string
	for i := range 120 {
		addresses = append(addresses, fmt.Sprint("198.51.100.", i))
	}
	printers := s.dnsrecord("_ipp._tcp", "zone", "PTR", `Front\032Desk._ipp._tcp.`+s.zone) // \032 is a space
	s.create(s.dnsrecord("many", "zone", "A", addresses[:60]...), printers)
	s.awaitCondition(printers, v1alpha1.Ready, "True Answered")

	more := s.dnsrecord("many", "zone", "A", addresses[60:]...)
	more.Name = "more"
	s.create(more)
	s.mentions(s.awaitCondition(more, v1alpha1.Ready, "False Refused"), "max-records-per-type")
	s.awaitCondition(z, v1alpha1.Ready, "True Serving")
}

// A subdomain becomes a zone of its own. Another program's record is copied into the new zone. The parent reports its own, now hidden,
// record until that is deleted.
func TestSplitKeepsRecords(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	parent := s.dnszone("zone", s.zone)
	child := s.dnszone("lab", "lab."+s.zone)
	s.create(parent)
	s.awaitCondition(parent, v1alpha1.Ready, "True Serving")
	pc := "pc.lab." + s.zone
	s.addUnmanaged(a, s.zone, pc+` 60 TXT "a" "b"`)

	s.create(child)
	s.awaitCondition(child, v1alpha1.Ready, "True Serving")
	s.awaitAnswerAt(a.Addr, pc, "TXT", `"a" "b"`)
	s.mentions(s.awaitCondition(parent, v1alpha1.Degraded, "True HiddenByChildZone"), pc+" TXT")

	s.nsupdate(a, "zone "+s.zone, "update delete "+pc)
	s.awaitCondition(parent, v1alpha1.Degraded, "False AsWished")
	s.awaitAnswerAt(a.Addr, pc, "TXT", `"a" "b"`)
}

// A deleted child zone only leaves its records to a parent zone that is prepared for its names.
func TestUndoingASplitKeepsRecords(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	parent := s.dnszone("zone", s.zone)
	s.create(parent)
	s.awaitCondition(parent, v1alpha1.Ready, "True Serving")
	s.addUnmanaged(a, s.zone, "printer.lab."+s.zone+" 60 A 192.0.2.1")
	for _, name := range []string{"lab", "closed"} {
		child := s.dnszone(name, name+"."+s.zone)
		s.create(child)
		s.awaitCondition(child, v1alpha1.Ready, "True Serving")
		s.addUnmanaged(a, name+"."+s.zone, "pc."+name+"."+s.zone+" 60 A 192.0.2.2")
		s.delete(child)
		s.awaitDeleted(child)
	}

	s.awaitAnswerAt(a.Addr, "printer.lab."+s.zone, "A", "192.0.2.1")
	s.awaitAnswerAt(a.Addr, "pc.lab."+s.zone, "A", "192.0.2.2")
	s.awaitNoAddressAt(a.Addr, "pc.closed."+s.zone)
}

// A zone moves from a to b. While both have it, another program deletes one record only on a, and another only on b. After the move,
// both records are gone.
func TestMoveKeepsDeletions(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	b := s.primary("b")
	z := s.dnszone("zone", s.zone)
	z.Spec.ServerSelector = s.selector("a")
	s.create(z)
	s.awaitCondition(z, v1alpha1.Ready, "True Serving")
	for _, name := range []string{"one.", "two.", "kept."} {
		s.addUnmanaged(a, s.zone, name+s.zone+" 60 A 192.0.2.1")
	}

	change(s, z, func(z *v1alpha1.DNSZone) { z.Spec.ServerSelector = s.selector("a", "b") })
	s.awaitCondition(z, v1alpha1.Ready, "True Serving")
	s.nsupdate(a, "zone "+s.zone, "update delete one."+s.zone)
	s.nsupdate(b, "zone "+s.zone, "update delete two."+s.zone)

	change(s, z, func(z *v1alpha1.DNSZone) { z.Spec.ServerSelector = s.selector("b") })
	s.awaitNotServed(s.zone, a)
	s.awaitNoAddressAt(b.Addr, "one."+s.zone)
	s.awaitNoAddressAt(b.Addr, "two."+s.zone)
	s.awaitAnswerAt(b.Addr, "kept."+s.zone, "A", "192.0.2.1")
}
