package zones

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// knot starts a Knot server and creates its DNSServer.
func (s *fixture) knot(name string, role v1alpha1.Role) *stack.Knot {
	s.Helper()
	k, err := s.st.Knot(s.ctx, stack.KnotConfig{Name: name})
	s.must(err)
	s.secret(name, k.Key)
	o := s.server(name, role, k.Addr)
	o.Spec.TSIG = &v1alpha1.SecretReference{Name: name}
	o.Spec.Control = &v1alpha1.Control{Knot: &v1alpha1.Knot{Socket: k.Socket}}
	s.create(o)
	return k
}

// selector selects servers of the fixture by name.
func (s *fixture) selector(servers ...string) metav1.LabelSelector {
	return metav1.LabelSelector{
		MatchLabels:      map[string]string{"site": s.ns},
		MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "name", Operator: metav1.LabelSelectorOpIn, Values: servers}},
	}
}

// awaitValidated waits until delv accepts an A record on each server, with the DS records as trust anchors.
func (s *fixture) awaitValidated(name, zone string, ds []string, addrs ...string) {
	s.Helper()
	program, err := stack.System("delv", "bind9-dnsutils")
	s.must(err)
	var anchors strings.Builder
	for _, record := range ds {
		// delv needs the digest, which is the last field, in quotes.
		digestStart := strings.LastIndexByte(record, ' ') + 1
		fmt.Fprintf(&anchors, "%s. static-ds %s%q;\n", zone, record[:digestStart], record[digestStart:])
	}
	file := filepath.Join(s.TempDir(), "anchors")
	s.must(os.WriteFile(file, []byte("trust-anchors {\n"+anchors.String()+"};\n"), 0o600))

	for _, addr := range addrs {
		host, port, err := net.SplitHostPort(addr)
		s.must(err)
		s.must(stack.Eventually(s.ctx, waitTimeout, func(ctx context.Context) error {
			out, err := exec.CommandContext(ctx, program, "-a", file, "+root="+zone, "@"+host, "-p", port, name+"."+zone, "A").CombinedOutput()
			if err == nil && !strings.HasPrefix(string(out), "; fully validated") {
				err = fmt.Errorf("delv @%s %s.%s: %s", addr, name, zone, out)
			}
			return err
		}))
	}
}

// proxy returns another address of a TCP server.
func (s *fixture) proxy(addr string) string {
	l, err := (&net.ListenConfig{}).Listen(s.ctx, "tcp", "127.0.0.1:0")
	s.must(err)
	s.Cleanup(func() { _ = l.Close() })

	relay := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}
	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			if server, err := (&net.Dialer{}).DialContext(context.Background(), "tcp", addr); err == nil {
				go relay(client, server)
				go relay(server, client)
			}
		}
	}()
	return l.Addr().String()
}

func (s *fixture) mentions(message string, texts ...string) {
	s.Helper()
	for _, text := range texts {
		if !strings.Contains(message, text) {
			s.Errorf("%q lacks %q", message, text)
		}
	}
}

// Signed zones validate on every combination of BIND and Knot, also while the server refuses another policy.
func TestSignedZonesValidate(t *testing.T) {
	s := newFixture(t)

	// "old" and "new" get different versions of BIND. Each primary has its own zone, and all zones have both secondaries.
	primaries := map[string]string{"old": s.primary("old").Addr, "new": s.primary("new").Addr, "knot": s.knot("knot", v1alpha1.Primary).Addr}
	bind := s.bind("bind2", v1alpha1.Secondary, stack.BINDConfig{})
	knot := s.knot("knot2", v1alpha1.Secondary)

	for name, addr := range primaries {
		zone := s.dnszone(name, name+"."+s.zone)
		www := s.dnsrecord("www", name, "A", "192.0.2.1")
		www.Name = name // each zone needs its own object
		zone.Spec.DNSSECPolicy = "default"
		zone.Spec.ServerSelector = s.selector(name, "bind2", "knot2")
		zone.Spec.AllowTransfer = []string{"10.9.0.0/16"}
		s.create(zone, www)
		s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
		s.awaitCondition(zone, v1alpha1.Degraded, "False AsWished")
		ds := zone.Status.DSRecords
		s.awaitValidated("www", zone.Spec.ZoneName, ds, addr, bind.Addr, knot.Addr)

		// While the server refuses the policy, new records are still signed with the same keys.
		change(s, zone, func(z *v1alpha1.DNSZone) { z.Spec.DNSSECPolicy = "unknown" })
		s.mentions(s.awaitCondition(zone, v1alpha1.Degraded, "True ServersFailing"), `dnssecPolicy "unknown" is not applied`)
		change(s, www, func(r *v1alpha1.DNSRecord) { r.Spec.Name = "later" })
		s.awaitValidated("later", zone.Spec.ZoneName, ds, addr, bind.Addr, knot.Addr)
		change(s, zone, func(z *v1alpha1.DNSZone) { z.Spec.DNSSECPolicy = "default" })
		s.awaitCondition(zone, v1alpha1.Degraded, "False AsWished")
	}

	// Removing the policy does not stop the signing. "none" requests that, but Knot cannot do it.
	zone := s.zoneNamed("knot")
	change(s, zone, func(z *v1alpha1.DNSZone) { z.Spec.DNSSECPolicy = "" })
	s.mentions(s.awaitCondition(zone, v1alpha1.Degraded, "True Held"), "spec.dnssecPolicy was removed")
	change(s, zone, func(z *v1alpha1.DNSZone) { z.Spec.DNSSECPolicy = "none" })
	s.mentions(s.awaitCondition(zone, v1alpha1.Degraded, "True ServersFailing"), "it is still signed")
}

// A signed zone moves with the records of other programs, and validates with the DS records of the status at every step.
func TestMovedZoneStaysValid(t *testing.T) {
	s := newFixture(t)
	from := s.primary("from")
	to := s.primary("to")
	secondary := s.bind("secondary", v1alpha1.Secondary, stack.BINDConfig{})
	zone := s.dnszone("zone", s.zone)
	zone.Spec.DNSSECPolicy = "default"
	zone.Spec.ServerSelector = s.selector("from", "secondary")
	zone.Spec.TTL = 1
	s.create(zone, s.dnsrecord("www", "zone", "A", "192.0.2.1"))
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	s.addUnmanaged(from, s.zone, "dhcp."+s.zone+". 60 A 192.0.2.99")
	s.addUnmanaged(from, s.zone, "printer."+s.zone+`. 60 TXT "path=/" "u=guest"`)
	s.addUnmanaged(from, s.zone, "private."+s.zone+`. 60 TYPE65280 \# 2 abcd`)
	oldDS := zone.Status.DSRecords
	selectServers := func(servers ...string) {
		change(s, zone, func(z *v1alpha1.DNSZone) { z.Spec.ServerSelector = s.selector(servers...) })
	}

	// A selector that matches nothing does not remove the zone.
	selectServers("misspelled")
	s.mentions(s.awaitCondition(zone, v1alpha1.Degraded, "True ServersFailing"), "matches no DNSServer", "keeps the zone")
	s.awaitValidated("dhcp", s.zone, oldDS, from.Addr, secondary.Addr)

	// A move in one step copies the records. The old primary keeps the zone, because the new one signs with other keys.
	selectServers("to", "secondary")
	s.mentions(s.awaitCondition(zone, v1alpha1.Degraded, "True ServersFailing"), "sign with other keys")
	s.awaitAnswerAt(to.Addr, "dhcp."+s.zone, "A", "192.0.2.99")
	s.awaitValidated("dhcp", s.zone, oldDS, from.Addr, secondary.Addr)

	// With both primaries selected, the status has the DS records of both.
	selectServers("from", "to", "secondary")
	s.awaitCondition(zone, v1alpha1.Degraded, "False AsWished")
	s.awaitValidated("dhcp", s.zone, zone.Status.DSRecords, from.Addr, to.Addr, secondary.Addr)
	for _, name := range []string{"one", "two", "three"} { // the parent zone does not have the new DS record yet
		s.create(s.dnsrecord(name, "zone", "A", "192.0.2.1"))
		s.awaitValidated(name, s.zone, oldDS, from.Addr, secondary.Addr)
	}
	time.Sleep(time.Duration(zone.Spec.TTL) * time.Second) // the new DS record must be listed for one TTL before the move

	// Now the move is completed, including records that the old primary got at the last moment.
	s.addUnmanaged(from, s.zone, "late."+s.zone+". 60 A 192.0.2.98")
	s.addUnmanaged(from, s.zone, "later."+s.zone+`. 60 TXT "a=1" "b=2"`)
	selectServers("to", "secondary")
	s.awaitNotServed(s.zone, from)
	s.awaitCondition(zone, v1alpha1.Degraded, "False AsWished")
	newDS := slices.DeleteFunc(zone.Status.DSRecords, func(ds string) bool { return slices.Contains(oldDS, ds) })
	s.awaitValidated("late", s.zone, newDS, to.Addr, secondary.Addr)
	s.awaitAnswerAt(to.Addr, "printer."+s.zone, "TXT", `"path=/" "u=guest"`)
	s.awaitAnswerAt(to.Addr, "later."+s.zone, "TXT", `"a=1" "b=2"`)
	if got := s.dig(to.Addr, "private."+s.zone, "TYPE65280"); !slices.Equal(got, []string{`\# 2 ABCD`}) {
		t.Errorf("the record of a private type is %q", got)
	}
}

// A DNSServer is replaced by another object for the same server, with another address.
func TestRenamedServerKeepsZones(t *testing.T) {
	s := newFixture(t)
	b := s.primary("before")
	zone := s.dnszone("zone", s.zone)
	s.create(zone)
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	s.addUnmanaged(b, s.zone, "dhcp."+s.zone+". 60 A 192.0.2.99")

	// Both objects start with an empty spec. awaitCondition reads the existing one.
	before, after := s.serverNamed("before"), s.serverNamed("after")
	s.awaitCondition(before, v1alpha1.Ready, "True Usable")
	after.Spec = *before.Spec.DeepCopy()
	after.Spec.Control.RNDC.Address = s.proxy(b.Control)
	s.create(after)
	s.awaitCondition(after, v1alpha1.Ready, "True Usable")

	s.delete(before)
	s.awaitDeleted(before)
	s.awaitAnswerAt(b.Addr, "dhcp."+s.zone, "A", "192.0.2.99")
	s.delete(zone) // while the proxy runs
	s.awaitDeleted(zone)
}

// awaitDeleted waits until an object no longer exists.
func (s *fixture) awaitDeleted(o client.Object) {
	s.Helper()
	s.must(stack.Eventually(s.ctx, waitTimeout, func(ctx context.Context) error {
		if err := shared.client.Get(ctx, keyOf(o), o); !apierrors.IsNotFound(err) {
			return errors.Join(fmt.Errorf("%T %s still exists", o, o.GetName()), err)
		}
		return nil
	}))
}

// Two servers swap their roles, for which each gets another DNSServer.
func TestRoleSwapKeepsRecords(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	b := s.bind("b", v1alpha1.Secondary, stack.BINDConfig{})
	zone := s.dnszone("zone", s.zone)
	s.create(zone)
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	s.addUnmanaged(a, s.zone, "dhcp."+s.zone+". 60 A 192.0.2.99")

	for name, role := range map[string]v1alpha1.Role{"a": v1alpha1.Secondary, "b": v1alpha1.Primary} {
		// Both objects start with an empty spec. awaitCondition reads the existing one.
		before, after := s.serverNamed(name), s.serverNamed(name+"2")
		s.awaitCondition(before, v1alpha1.Ready, "True Usable")
		after.Spec = before.Spec
		after.Spec.Role = role
		s.create(after)
	}

	change(s, zone, func(z *v1alpha1.DNSZone) { z.Spec.ServerSelector = s.selector("a2", "b2") })
	s.create(s.dnsrecord("www", "zone", "A", "192.0.2.1"))
	s.awaitAnswer("www."+s.zone, "A", []string{"192.0.2.1"}, b, a)
	s.awaitAnswer("dhcp."+s.zone, "A", []string{"192.0.2.99"}, b, a)
	s.awaitCondition(zone, v1alpha1.Degraded, "False AsWished")
}

// The server refuses the new name of a record, so the old one stays. It is also restored after a loss, despite a misspelled policy.
func TestRefusedRenameKeepsOldName(t *testing.T) {
	s := newFixture(t)
	n, err := s.st.BIND(s.ctx, stack.BINDConfig{Name: "limited", Version: latestBIND(s), Options: "max-records-per-type 2;"})
	s.must(err)
	s.secret("limited", n.Key)
	o := s.server("limited", v1alpha1.Primary, n.Addr)
	o.Spec.TSIG = &v1alpha1.SecretReference{Name: "limited"}
	o.Spec.Control = &v1alpha1.Control{RNDC: &v1alpha1.RNDC{Address: n.Control, Key: *o.Spec.TSIG}}
	www := s.dnsrecord("www", "zone", "A", "192.0.2.1")
	s.create(o, s.dnszone("zone", s.zone), www)
	s.awaitCondition(www, v1alpha1.Ready, "True Answered")

	// The record gets a new name, and one value more than the server allows.
	change(s, www, func(r *v1alpha1.DNSRecord) {
		r.Spec.Name = "new"
		r.Spec.Values = []string{"192.0.2.1", "192.0.2.2", "192.0.2.3"}
	})
	s.must(stack.Eventually(s.ctx, waitTimeout, func(ctx context.Context) error {
		err := shared.client.Get(ctx, keyOf(www), www)
		if err == nil && www.Status.ObservedGeneration != www.Generation {
			err = fmt.Errorf("the status is still %+v", www.Status)
		}
		return err
	}))
	s.awaitAnswerAt(n.Addr, "www."+s.zone, "A", "192.0.2.1")

	// The server loses its files while the zone has a policy that the server does not know.
	change(s, s.zoneNamed("zone"), func(z *v1alpha1.DNSZone) { z.Spec.DNSSECPolicy = "unknown" })
	n.Kill()
	erase(t, n, "spokedns.*")
	s.must(n.Restart(s.ctx))
	s.awaitAnswerAt(n.Addr, "www."+s.zone, "A", "192.0.2.1")

	// Within the limit, the rename succeeds.
	change(s, www, func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{"192.0.2.2"} })
	s.awaitAnswerAt(n.Addr, "new."+s.zone, "A", "192.0.2.2")
	s.awaitNoAddressAt(n.Addr, "www."+s.zone)
}

func latestBIND(s *fixture) stack.BINDVersion {
	versions, err := stack.BINDVersions(s.ctx)
	s.must(err)
	return versions[len(versions)-1]
}

// A primary is restored from a backup, and other programs raise its serial to the former one before the controller's next query.
func TestSameSerialRestoreIsRepaired(t *testing.T) {
	s := newFixture(t)
	p := s.primary("p")
	secondary := s.bind("s", v1alpha1.Secondary, stack.BINDConfig{})
	zone := s.dnszone("zone", s.zone)
	s.create(zone)
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	backup := snapshotOf(t, p)

	// Two changes after the backup raise the serial by two.
	s.create(s.dnsrecord("www", "zone", "A", "192.0.2.1"))
	s.awaitAnswerAt(p.Addr, "www."+s.zone, "A", "192.0.2.1")
	s.addUnmanaged(p, s.zone, "lost."+s.zone+". 60 A 192.0.2.98")
	s.awaitAnswerAt(secondary.Addr, "lost."+s.zone, "A", "192.0.2.98")
	formerSOA := s.dig(p.Addr, s.zone, "SOA")

	// The backup is restored while the controller is paused.
	s.must(shared.controller.Freeze())
	resume := func() { s.must(shared.controller.Signal(syscall.SIGCONT)) }
	defer resume()
	p.Kill()
	erase(t, p, "spokedns.*")
	for name, content := range backup {
		s.must(os.WriteFile(filepath.Join(p.Dir, filepath.Base(name)), content, 0o600))
	}
	s.must(p.Restart(s.ctx))
	s.awaitNoAddressAt(p.Addr, "www."+s.zone)

	// Two other changes lead to the same serial as before.
	s.addUnmanaged(p, s.zone, "new."+s.zone+". 60 A 192.0.2.97")
	s.addUnmanaged(p, s.zone, "newer."+s.zone+". 60 A 192.0.2.96")
	s.awaitAnswerAt(p.Addr, s.zone, "SOA", formerSOA...)

	resume()
	for name, value := range map[string]string{"www": "192.0.2.1", "lost": "192.0.2.98", "new": "192.0.2.97"} {
		s.awaitAnswer(name+"."+s.zone, "A", []string{value}, p, secondary)
	}
}
