package nameserver

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	objects "github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/knot"
)

// sharedPrimary is a primary that also has the keys "acme" and "spoke".
type sharedPrimary struct {
	*nameserver.Server
	addr   string
	isKnot bool
	tool   func(args ...string) (string, error) // rndc or knotc
}

// namedKey derives the secret from the name. Any four letters are valid base64, and eleven such groups make 33 bytes.
func namedKey(name string) stack.TSIGKey {
	return stack.TSIGKey{Name: name, Algorithm: "hmac-sha256", Secret: strings.Repeat(name[:4], 11)}
}

// onEachPrimary runs a test on each version of BIND, and on Knot.
func onEachPrimary(t *testing.T, test func(*testing.T, sharedPrimary)) {
	keys := []stack.TSIGKey{namedKey("controller"), namedKey("acme"), namedKey("spoke")}
	stack.OnEachBIND(t, func(t *testing.T, v stack.BINDVersion) {
		b := startBIND(t, stack.ForTest(t), stack.BINDConfig{Version: v, Keys: keys})
		tool := func(args ...string) (string, error) { return rndcTool(t, b, args...) }
		test(t, sharedPrimary{Server: open(t, b, v1alpha1.Primary, startSeed(t)), addr: b.Addr, tool: tool})
	})
	t.Run("Knot", func(t *testing.T) {
		more := "key:\n"
		for _, k := range keys {
			more += fmt.Sprintf("  - id: %s\n    algorithm: %s\n    secret: %s\n", k.Name, k.Algorithm, k.Secret)
		}
		k, err := stack.ForTest(t).Knot(t.Context(), stack.KnotConfig{More: more})
		if err != nil {
			t.Fatal(err)
		}
		program, err := stack.System("knotc", "knot")
		if err != nil {
			t.Fatal(err)
		}
		s := newServer(t, nameserver.Config{
			Name: k.Addr, Role: v1alpha1.Primary, Address: k.Addr, TSIG: key(k.Key), Seed: startSeed(t),
			Control: nameserver.Control{Knot: &nameserver.Knot{Socket: k.Socket, Program: program}},
		})
		tool := func(args ...string) (string, error) { return knot.New(program, k.Socket).Run(t.Context(), args...) }
		test(t, sharedPrimary{Server: s, addr: k.Addr, isKnot: true, tool: tool})
	})
}

// client returns the server as a program with a key uses it.
func (p sharedPrimary) client(t *testing.T, keyName string) *nameserver.Server {
	return newServer(t, nameserver.Config{Address: p.addr, TSIG: key(namedKey(keyName))})
}

// configure applies the settings of a zone, and checks the report, and that a second call changes nothing.
func (p sharedPrimary) configure(t *testing.T, z nameserver.ZoneConfig, want nameserver.KeyReport) {
	t.Helper()
	_, got, err := p.EnsureAndReport(t.Context(), z, content(z.Zone, sample{serial: 1, hosts: 1}))
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Fatalf("%v\n%s", err, diff)
	}
	if changed, err := p.Ensure(t.Context(), z, noContent(t)); changed || err != nil {
		t.Fatalf("Ensure again: %t, %v; want false, nil", changed, err)
	}
}

func TestUpdateKeys(t *testing.T) { onEachPrimary(t, testUpdateKeys) }

func testUpdateKeys(t *testing.T, p sharedPrimary) {
	const zone = "example.org"
	set := func(name, typ, value string) *backend.RRset {
		return &backend.RRset{Key: backend.Key{Name: name + "." + zone, Type: typ}, TTL: time.Minute, Values: []string{value}}
	}
	creation := func(r *backend.RRset) backend.Change { return backend.Change{New: r} }
	deletion := func(r *backend.RRset) backend.Change { return backend.Change{Old: r} }
	applyWithKey := func(keyName string, changes ...backend.Change) error {
		return p.client(t, keyName).DNS().Apply(t.Context(), zone, changes)
	}
	applyAllowed := func(keyName string, change backend.Change) {
		t.Helper()
		if err := applyWithKey(keyName, change); err != nil {
			t.Errorf("key %s cannot change %s: %v", keyName, change.Key(), err)
		}
	}
	checkDenied := func(keyName string, change backend.Change) {
		t.Helper()
		err := applyWithKey(keyName, change)
		if backend.KindOf(err) != backend.Denied && !strings.Contains(fmt.Sprint(err), "REFUSED") {
			t.Errorf("key %s changes %s: %v, want it denied", keyName, change.Key(), err)
		}
	}

	// Keys are added to an existing zone. The server has no key "misspelled", which is only reported for Knot.
	p.configure(t, nameserver.ZoneConfig{Zone: zone}, nameserver.KeyReport{})
	var report nameserver.KeyReport
	if p.isKnot {
		report.Unknown = []string{"misspelled"}
	}
	p.configure(t, nameserver.ZoneConfig{Zone: zone, UpdateKeys: []v1alpha1.UpdateKey{
		{Name: "acme", Names: []string{"_acme-challenge." + zone, "_acme-challenge.host0." + zone}, Types: []string{"TXT"}},
		{Name: "spoke", Subdomains: []string{"spoke." + zone}, Types: []string{"ANY"}, Transfer: true},
		{Name: "spoke", Subdomains: []string{"0/25." + zone}, Types: append(objects.Types(), "DHCID")},
		{Name: "misspelled", Names: []string{zone}, Types: []string{"TXT"}, Transfer: true},
	}}, report)

	// acme may only change the TXT records of its exact names.
	challenge := set("_acme-challenge.host0", "TXT", "token")
	host := set("host0", "A", "10.0.0.0") // part of the initial content
	applyAllowed("acme", creation(challenge))
	checkDenied("acme", backend.Change{Old: host, New: set("host0", "A", "10.0.0.9")})
	checkDenied("acme", deletion(host))
	checkDenied("acme", creation(set("_acme-challenge", "A", "10.0.0.9")))
	checkDenied("acme", creation(set("below._acme-challenge", "TXT", "token")))
	if err := errors.Join(p.DNS().Answers(t.Context(), zone, []backend.RRset{*challenge, *host})...); err != nil {
		t.Error(err)
	}
	applyAllowed("acme", deletion(challenge))

	// spoke may change its subdomains, and all names below them.
	applyAllowed("spoke", creation(set("spoke", "A", "10.0.0.9")))
	applyAllowed("spoke", creation(set("a.b.spoke", "TXT", "text")))
	applyAllowed("spoke", creation(set("1.0/25", "PTR", "host.example.net")))
	checkDenied("spoke", creation(set("other-spoke", "A", "10.0.0.9")))

	// A forbidden change between two allowed ones fails alone.
	before := set("c.spoke", "A", "10.0.0.9")
	outside := set("d", "A", "10.0.0.9")
	after := set("e.spoke", "A", "10.0.0.9")
	err := applyWithKey("spoke", creation(before), creation(outside), creation(after))
	if text := fmt.Sprint(err); !strings.Contains(text, outside.Name) || !strings.Contains(text, "does not allow") {
		t.Errorf("the error does not name the forbidden record: %v", err)
	}
	if err := errors.Join(p.DNS().Answers(t.Context(), zone, []backend.RRset{*before, *after})...); err != nil {
		t.Errorf("a forbidden record affects others: %v", err)
	}

	for name, wantAllowed := range map[string]bool{"acme": false, "spoke": true} {
		_, _, err := p.client(t, name).DNS().Transfer(t.Context(), zone)
		if succeeded := err == nil; succeeded != wantAllowed {
			t.Errorf("transfer with key %s: %v, want allowed: %t", name, err, wantAllowed)
		}
	}
	if err := addRecord(t.Context(), p.Server, zone); err != nil {
		t.Errorf("with the controller's key: %v", err)
	}

	// All keys are removed again.
	removed := []string{"acme", "spoke"}
	if !p.isKnot { // on Knot, the unknown key was never configured
		removed = append(removed, "misspelled")
	}
	p.configure(t, nameserver.ZoneConfig{Zone: zone}, nameserver.KeyReport{Removed: removed})
	checkDenied("acme", creation(challenge))
}

func TestFrozenZone(t *testing.T) { onEachPrimary(t, testFrozenZone) }

func testFrozenZone(t *testing.T, p sharedPrimary) {
	const zone = "0/25.0.0.10.in-addr.arpa" // a slash (RFC 2317) must work in all commands
	p.configure(t, nameserver.ZoneConfig{Zone: zone}, nameserver.KeyReport{})
	freeze := []string{"freeze", zone}
	if p.isKnot {
		freeze = []string{"-b", "zone-freeze", zone}
	}
	if out, err := p.tool(freeze...); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	err := p.CheckFrozen(t.Context(), zone)
	frozen, isFrozen := errors.AsType[*nameserver.Frozen](err)
	if !isFrozen {
		t.Fatalf("got %v, want a frozen zone", err)
	}

	thawArgs := strings.Fields(frozen.Command)[1:] // without the name of the tool
	if out, err := p.tool(thawArgs...); err != nil {
		t.Fatalf("%s: %v: %s", frozen.Command, err, out)
	}
	thawed := func(ctx context.Context) error {
		return errors.Join(p.CheckFrozen(ctx, zone), addRecord(ctx, p.Server, zone))
	}
	if err := stack.Eventually(t.Context(), stack.Patience, thawed); err != nil {
		t.Error(err)
	}
}
