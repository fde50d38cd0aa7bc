package zones

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/alerttest"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// runAdvice runs the first kubectl command of a message.
func (s *fixture) runAdvice(message string) {
	s.Helper()
	command := regexp.MustCompile("`(kubectl .*?)`").FindStringSubmatch(message)
	if command == nil {
		s.Fatalf("%q has no command", message)
	}
	kubectl, err := stack.Tool("kubectl")
	s.must(err)
	shell := exec.CommandContext(s.ctx, "sh", "-c", command[1])
	shell.Env = []string{"PATH=" + filepath.Dir(kubectl), "HOME=" + s.TempDir(), "KUBECONFIG=" + shared.api.Kubeconfig}
	if out, err := shell.CombinedOutput(); err != nil {
		s.Fatalf("%s: %v: %s", command[1], err, out)
	}
}

func (s *fixture) writeFiles(b *stack.BIND, files map[string][]byte) {
	s.Helper()
	for name, data := range files {
		s.must(os.WriteFile(filepath.Join(b.Dir, name), data, 0o600))
	}
}

// takeKeys removes the DNSSEC keys from a server that does not run, and returns them.
func (s *fixture) takeKeys(b *stack.BIND) map[string][]byte {
	s.Helper()
	paths, err := filepath.Glob(filepath.Join(b.Dir, "K"+s.zone+"*"))
	s.must(err)
	keys := map[string][]byte{}
	for _, path := range paths {
		keys[filepath.Base(path)], err = os.ReadFile(path)
		s.must(err)
		s.must(os.Remove(path))
	}
	return keys
}

// awaitMessage waits until the message that kubectl shows for a zone contains a text, and returns that message.
func (s *fixture) awaitMessage(zone *v1alpha1.DNSZone, text string) string {
	s.Helper()
	s.must(stack.Eventually(s.ctx, waitTimeout, func(ctx context.Context) error {
		if err := shared.client.Get(ctx, keyOf(zone), zone); err != nil {
			return err
		}
		if c := zone.Status.Conditions; len(c) == 0 || !strings.Contains(c[0].Message, text) {
			return fmt.Errorf("the conditions are %+v, want %q", c, text)
		}
		return nil
	}))
	return zone.Status.Conditions[0].Message
}

// A primary loses its disk twice. The first time, the keys are restored. The second time, they are given up.
func TestLostKeys(t *testing.T) {
	s := newFixture(t)
	primary, secondary := s.primary("a"), s.bind("b", v1alpha1.Secondary, stack.BINDConfig{})
	zone := s.dnszone("zone", s.zone)
	zone.Spec.DNSSECPolicy = "default"
	s.create(zone, s.dnsrecord("www", "zone", "A", "192.0.2.1"))
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	s.addUnmanaged(primary, s.zone, "dhcp."+s.zone+". 60 A 192.0.2.99")
	registered := slices.Clone(zone.Status.DSRecords)
	s.awaitValidated("dhcp", s.zone, registered, primary.Addr, secondary.Addr)
	notServed := alerttest.Watch(t, "zonecontroller", "SpokednsZoneNotServed", shared.controller.URL)
	notServed.Silent()
	replaceDisk := func(keys map[string][]byte) (former map[string][]byte) {
		primary.Kill()
		former = s.takeKeys(primary)
		erase(t, primary)
		s.writeFiles(primary, keys)
		s.must(primary.Restart(s.ctx))
		return former
	}

	backup := replaceDisk(nil)
	s.awaitMessage(zone, "it lacks the zone's DNSSEC keys")
	s.create(s.dnsrecord("later", "zone", "A", "192.0.2.2"))
	notServed.Fires()
	s.awaitNotServed(s.zone, primary)
	s.rndc(secondary, "refresh", s.zone)
	s.awaitValidated("dhcp", s.zone, registered, secondary.Addr)

	replaceDisk(backup)
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	for _, name := range []string{"dhcp", "later"} {
		s.awaitValidated(name, s.zone, registered, primary.Addr, secondary.Addr)
	}

	replaceDisk(nil)
	message := s.awaitMessage(zone, "it lacks the zone's DNSSEC keys")
	added := slices.DeleteFunc(slices.Clone(zone.Status.DSRecords), func(ds string) bool { return slices.Contains(registered, ds) })
	s.runAdvice(message)
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	s.awaitValidated("dhcp", s.zone, added, primary.Addr, secondary.Addr)
}

// Knot keeps its keys when it loses only the zone, so the zone returns without a user.
func TestKnotKeepsKeys(t *testing.T) {
	s := newFixture(t)
	primary, secondary := s.knot("a", v1alpha1.Primary), s.bind("b", v1alpha1.Secondary, stack.BINDConfig{})
	zone := s.dnszone("zone", s.zone)
	zone.Spec.DNSSECPolicy = "default"
	s.create(zone, s.dnsrecord("www", "zone", "A", "192.0.2.1"))
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	registered := slices.Clone(zone.Status.DSRecords)
	s.awaitValidated("www", s.zone, registered, primary.Addr, secondary.Addr)

	knotc, err := stack.System("knotc", "knot")
	s.must(err)
	for _, args := range [][]string{{"conf-begin"}, {"conf-unset", "zone[" + s.zone + "]"}, {"conf-commit"}} {
		if out, err := exec.CommandContext(s.ctx, knotc, append([]string{"-s", primary.Socket}, args...)...).CombinedOutput(); err != nil {
			t.Fatalf("knotc %q: %v: %s", args, err, out)
		}
	}
	s.create(s.dnsrecord("later", "zone", "A", "192.0.2.2"))
	s.awaitValidated("later", s.zone, registered, primary.Addr, secondary.Addr)
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
}

func TestExpiringSignatures(t *testing.T) {
	s := newFixture(t)
	s.bind("a", v1alpha1.Primary, stack.BINDConfig{Statements: `dnssec-policy brief {
		keys { csk lifetime unlimited algorithm ecdsap256sha256; };
		signatures-validity 120; signatures-validity-dnskey 120; signatures-refresh 60; signatures-jitter 0;
	};`})
	s.bind("b", v1alpha1.Secondary, stack.BINDConfig{})
	notServed := alerttest.Watch(t, "zonecontroller", "SpokednsZoneNotServed", shared.controller.URL)
	zone := s.dnszone("zone", s.zone)
	zone.Spec.DNSSECPolicy = "brief"
	s.create(zone)
	for _, server := range []string{"a", "b"} {
		s.awaitMessage(zone, server+" is Failed: its signatures are only valid until")
	}
	notServed.Fires()
}

func TestPrunedZoneStays(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	zone, misspelled := s.dnszone("zone", s.zone), s.dnszone("misspelled", "x"+s.zone)
	for _, z := range []*v1alpha1.DNSZone{zone, misspelled} {
		z.Labels = map[string]string{"app.kubernetes.io/managed-by": "Helm"}
		s.create(z)
		s.awaitCondition(z, v1alpha1.Ready, "True Serving")
	}
	s.addUnmanaged(a, s.zone, "dhcp."+s.zone+". 60 A 192.0.2.99")
	s.delete(zone)
	s.delete(misspelled)
	s.awaitNotServed(misspelled.Spec.ZoneName, a) // it is empty
	message := s.awaitCondition(zone, v1alpha1.Degraded, "True Held")
	s.awaitAnswer("dhcp."+s.zone, "A", []string{"192.0.2.99"}, a)
	s.runAdvice(message)
	s.awaitNotServed(s.zone, a)
}

// A backup brings back the records of other programs, which may be its purpose, but not those of deleted DNSRecords.
func TestRestoredBackup(t *testing.T) {
	s := newFixture(t)
	a, b := s.primary("a"), s.bind("b", v1alpha1.Secondary, stack.BINDConfig{})
	zone, www := s.dnszone("zone", s.zone), s.dnsrecord("www", "zone", "A", "192.0.2.1")
	s.create(zone, www)
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	s.addUnmanaged(a, s.zone, "dhcp."+s.zone+". 60 A 192.0.2.99")
	var backup map[string][]byte
	s.must(stack.Eventually(s.ctx, stack.Patience, func(context.Context) error { // BIND can write the file after it has responded
		s.rndc(a, "sync", "-clean")
		backup = snapshotOf(t, a)
		for name, content := range backup {
			if !strings.HasSuffix(name, ".jnl") && bytes.Contains(content, []byte("dhcp")) {
				return nil
			}
		}
		return errors.New("no zone file has the record")
	}))
	s.nsupdate(a, "zone "+s.zone, "update delete dhcp."+s.zone)
	s.delete(www)
	s.awaitAnswer("www."+s.zone, "A", nil, a, b)

	a.Kill()
	erase(t, a, "spokedns.*", "*.jnl")
	s.writeFiles(a, backup)
	s.must(a.Restart(s.ctx))
	s.awaitAnswer("dhcp."+s.zone, "A", []string{"192.0.2.99"}, a, b)
	s.awaitAnswer("www."+s.zone, "A", nil, a, b)
}

func TestMoveAfterARestart(t *testing.T) {
	s := newFixture(t)
	from, to := s.primary("from"), s.primary("to")
	zone := s.dnszone("zone", s.zone)
	s.create(zone)
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	s.addUnmanaged(from, s.zone, "dhcp."+s.zone+". 60 A 192.0.2.99")
	s.awaitAnswer("dhcp."+s.zone, "A", []string{"192.0.2.99"}, from, to)
	s.nsupdate(to, "zone "+s.zone, "update delete dhcp."+s.zone)
	s.awaitCondition(zone, v1alpha1.Degraded, "True PrimariesDiffer")

	to.Kill()
	s.awaitCondition(zone, v1alpha1.Ready, "False NotServing")
	s.must(to.Restart(s.ctx))
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	change(s, zone, func(z *v1alpha1.DNSZone) { z.Spec.ServerSelector = s.selector("to") })
	s.awaitNotServed(s.zone, from)
	s.awaitAnswer("dhcp."+s.zone, "A", nil, to)
}
