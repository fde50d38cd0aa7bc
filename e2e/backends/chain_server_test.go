package backends_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/chain"
)

// These tests chain to the real external-dns, which serves its rfc2136 provider for BIND as a webhook. That provider writes without
// prerequisites and does not read all records back exactly, so it cannot pass the conformance suite. The tests cover what must work, and
// docs/reference/limits.md lists the limits.

// chained is a chain backend and the DNS server behind its peer.
type chained struct {
	*testing.T
	bind *dnsServer
	*chain.Backend
}

// serverZones is one zone for each test that shares the server.
func serverZones() []string {
	return []string{"life.example", "swap.example", "bad.example", "foreign.example", "weak.example", "path.example"}
}

// PowerDNS's HTTP API rejects a CNAME record next to an address record.
func TestChainToExternalDNSServerOfPowerDNS(t *testing.T) {
	t.Parallel()
	s := stack.ForTest(t)
	zones := []string{"life.example", "swap.example"}
	p, err := s.PowerDNS(t.Context(), "", zones...)
	if err != nil {
		t.Fatal(err)
	}
	args := []string{"--provider=pdns", "--pdns-server=" + p.API, "--pdns-api-key=" + p.APIKey}
	if _, err := s.WebhookServer(t.Context(), stack.WebhookServerConfig{Args: args}); err != nil {
		t.Fatal(err)
	}
	c := &chained{T: t, Backend: openChain(t, chain.Config{Provider: "pdns"}), bind: &dnsServer{addr: p.Addr, key: p.Key}}
	if got, err := c.Zones(t.Context()); err != nil || !slices.Equal(got, zones) {
		t.Errorf("zones %q, %v; want %q", got, err, zones)
	}
	c.recordLifecycle()
	c.swaps()
}

func TestChainToExternalDNSServer(t *testing.T) {
	t.Parallel()
	s := stack.ForTest(t)
	n, err := s.Named(t.Context(), stack.NamedConfig{Zones: serverZones()})
	if err != nil {
		t.Fatal(err)
	}
	args := stack.RFC2136Provider(n.Server, serverZones()...)
	if _, err := s.WebhookServer(t.Context(), stack.WebhookServerConfig{Args: args}); err != nil {
		t.Fatal(err)
	}
	b := openChain(t, chain.Config{URL: stack.WebhookServerURL, Types: []string{"A", "AAAA", "CNAME", "NS", "PTR", "TXT"}})
	bind := &dnsServer{addr: n.Addr, key: n.Key}
	for name, test := range map[string]func(*chained){
		"records can be changed":         (*chained).recordLifecycle,
		"A and CNAME replace each other": (*chained).swaps,
		"a bad record blocks no others":  (*chained).oneBadRecord,
		"unmanaged records are kept":     (*chained).unmanagedRecords,
		"limits are as documented":       (*chained).providerLimits,
		"zones must be configured":       (*chained).noZones,
	} {
		t.Run(name, func(t *testing.T) {
			test(&chained{T: t, Backend: b, bind: bind})
		})
	}
	t.Run("the whole path", func(t *testing.T) { wholePath(t, bind, s) })
}

// applyAndVerify changes the zone to want. It checks that the records are listed and resolve, and that repeating the changes succeeds.
func (c *chained) applyAndVerify(zone string, want ...backend.RRset) {
	c.Helper()
	changes := c.difference(zone, want)
	if err := c.Apply(c.Context(), zone, changes); err != nil {
		c.Fatalf("apply: %v", err)
	}
	if left := c.difference(zone, want); len(left) != 0 {
		c.Fatalf("after it was applied, %v is left to do; listed is %v", left[0].Key(), c.list(zone))
	}
	if err := c.Apply(c.Context(), zone, changes); err != nil {
		c.Fatalf("apply the same again: %v", err)
	}
	for _, change := range changes {
		if change.New == nil {
			want = append(want, backend.RRset{Key: change.Key()}) // no values: it must no longer resolve
		}
	}
	c.bind.verify(c.T, want)
}

func (c *chained) deleteAllAndVerify(zone string) {
	c.Helper()
	c.applyAndVerify(zone)
}

// unitOfName puts a host and its ownership record, whose name has the prefix "a-", into the same unit of changes.
func unitOfName(name string) string { return strings.TrimPrefix(name, "a-") }

// difference returns the changes that turn the zone into want.
func (c *chained) difference(zone string, want []backend.RRset) []backend.Change {
	c.Helper()
	var changes []backend.Change
	have := map[backend.Key]*backend.RRset{}
	for _, r := range c.list(zone) {
		have[r.Key] = &r
	}
	for _, r := range want {
		old := have[r.Key]
		hasOtherTTL := old != nil && r.TTL != 0 && old.TTL != r.TTL
		if old == nil || !old.Same(&r) || hasOtherTTL {
			changes = append(changes, backend.Change{Old: old, New: &r, Unit: unitOfName(r.Name)})
		}
		delete(have, r.Key)
	}
	for _, old := range have {
		changes = append(changes, backend.Change{Old: old, Unit: unitOfName(old.Name)})
	}
	return changes
}

func (c *chained) list(zone string) []backend.RRset {
	c.Helper()
	sets, err := c.List(c.Context(), zone)
	if err != nil {
		c.Fatal(err)
	}
	return sets
}

func set(name, typ string, ttl time.Duration, values ...string) backend.RRset {
	slices.Sort(values)
	return backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: ttl, Values: values}
}

const owned = "heritage=external-dns,external-dns/owner=me,external-dns/resource=ingress/shop/www"

func (c *chained) recordLifecycle() {
	const zone = "life.example"
	c.applyAndVerify(zone,
		set("www.life.example", "A", time.Minute, "192.0.2.1", "192.0.2.2"),
		set("www.life.example", "AAAA", time.Minute, "2001:db8::1"),
		set("a-www.life.example", "TXT", time.Minute, owned),
		set("*.apps.life.example", "A", 0, "192.0.2.3"),
		set("alias.life.example", "CNAME", time.Hour, "lb.example.net"),
		set("life.example", "A", 5*time.Minute, "192.0.2.4"),
		set("sub.life.example", "NS", time.Hour, "ns1.example.net", "ns2.example.net"),
		set("1.life.example", "PTR", time.Minute, "www.life.example"),
		set("text.life.example", "TXT", time.Minute, "plain words", "two  spaces"))

	c.applyAndVerify(zone,
		set("www.life.example", "A", time.Minute, "192.0.2.2", "192.0.2.9"),
		set("www.life.example", "AAAA", 2*time.Minute, "2001:db8::1"),
		set("a-www.life.example", "TXT", time.Minute, owned),
		set("*.apps.life.example", "A", 0, "192.0.2.5"),
		set("alias.life.example", "CNAME", time.Hour, "lb2.example.net"),
		set("sub.life.example", "NS", time.Hour, "ns1.example.net"),
		set("text.life.example", "TXT", time.Minute, "other words"))
	c.deleteAllAndVerify(zone)
}

func (c *chained) swaps() {
	const zone = "swap.example"
	address := set("www.swap.example", "A", time.Minute, "192.0.2.1")
	text := set("a-www.swap.example", "TXT", time.Minute, owned)
	alias := set("www.swap.example", "CNAME", time.Minute, "lb.example.net")
	for range 2 { // the second round also replaces the CNAME by the address
		c.applyAndVerify(zone, address, text)
		c.applyAndVerify(zone, alias, text)
	}
	c.deleteAllAndVerify(zone)
}

// BIND refuses an A record whose name has an underscore (check-names). That fails the whole update, in which the provider sends 50 records.
func (c *chained) oneBadRecord() {
	const zone = "bad.example"
	var want []backend.RRset
	for i := range 60 {
		name := fmt.Sprintf("h%02d.bad.example", i)
		want = append(want, set(name, "A", time.Minute, "192.0.2.1"), set("a-"+name, "TXT", time.Minute, owned))
	}
	bad := set("_bad.bad.example", "A", time.Minute, "192.0.2.1")
	for range 2 { // the second round adds a valid record after the bad one has failed
		err := c.Apply(c.Context(), zone, c.difference(zone, append(slices.Clone(want), bad)))
		all := backend.Errors(err)
		isOnlyAboutBad := len(all) == 1 && all[0].Key == bad.Key
		if !isOnlyAboutBad || all[0].Kind != backend.Temporary || !strings.Contains(err.Error(), "500") {
			c.Errorf("error %v, want one about %s", err, bad.Key)
		}
		if left := c.difference(zone, want); len(left) != 0 {
			c.Errorf("%d valid records were not created, the first is %s", len(left), left[0].Key())
		}
		want = append(want, set("later.bad.example", "A", time.Minute, "192.0.2.2"))
	}
	c.deleteAllAndVerify(zone)
}

// Without the chain's conflict check, the provider would add our values to the existing RRset.
func (c *chained) unmanagedRecords() {
	const zone = "foreign.example"
	theirs := set("www.foreign.example", "A", time.Minute, "198.51.100.1")
	c.bind.put(c.T, zone, theirs)
	mail := set("mail.foreign.example", "MX", time.Minute, "10 mx.example.net")
	c.bind.put(c.T, zone, mail)
	ours := set("www.foreign.example", "A", time.Minute, "192.0.2.1")
	other := set("other.foreign.example", "A", time.Minute, "192.0.2.1")
	alias := set("www.foreign.example", "CNAME", time.Minute, "lb.example.net")
	for _, wanted := range []backend.RRset{ours, alias} {
		err := c.Apply(c.Context(), zone, []backend.Change{{New: &wanted}, {New: &other}})
		if all := backend.Errors(err); len(all) != 1 || all[0].Key != wanted.Key || all[0].Kind != backend.Conflict {
			c.Errorf("error %v, want a conflict about %s", err, wanted.Key)
		}
	}
	c.bind.verify(c.T, []backend.RRset{theirs, other, mail})
}

// The provider's limits must match docs/reference/limits.md, and must not affect other records.
func (c *chained) providerLimits() {
	const zone = "weak.example"
	allTypes := openChain(c.T, chain.Config{URL: stack.WebhookServerURL}) // unlike c, it also accepts MX
	long := set("long.weak.example", "TXT", time.Minute, strings.Repeat("a", 300))
	quotes := set("quotes.weak.example", "TXT", time.Minute, `say "hi"`)
	mail := set("mail.weak.example", "MX", time.Minute, "10 mx.example.net")
	fine := set("fine.weak.example", "A", time.Minute, "192.0.2.1")

	// All four records reach the server, but the provider reads only one back as it was written.
	var reported []string
	changes := []backend.Change{{New: &long}, {New: &quotes}, {New: &mail}, {New: &fine}}
	for _, e := range backend.Errors(allTypes.Apply(c.Context(), zone, changes)) {
		reported = append(reported, e.Key.Name)
	}
	if want := []string{long.Name, quotes.Name, mail.Name}; !slices.Equal(reported, want) {
		c.Errorf("errors about %q, want %q, which are not listed as they were written", reported, want)
	}
	c.bind.verify(c.T, []backend.RRset{long, quotes, mail, fine})

	// The long text is listed in two parts, the quotes are escaped, and the MX record is missing.
	want := []backend.RRset{
		fine,
		set(long.Name, "TXT", time.Minute, strings.Repeat("a", 255), strings.Repeat("a", 45)),
		set(quotes.Name, "TXT", time.Minute, `say \"hi\"`),
	}
	byName := cmpopts.SortSlices(func(a, b backend.RRset) bool { return a.Name < b.Name })
	if diff := cmp.Diff(want, c.list(zone), byName); diff != "" {
		c.Errorf("the provider's limits differ from the documentation: -want +listed\n%s", diff)
	}

	err := c.Apply(c.Context(), zone, []backend.Change{{New: &long}, {New: &mail}})
	var kinds []backend.Kind
	for _, e := range backend.Errors(err) {
		kinds = append(kinds, e.Kind)
	}
	if !slices.Equal(kinds, []backend.Kind{backend.Conflict, backend.Rejected}) {
		c.Errorf("error %v, want a conflict about the long text, and a refusal of MX by its type", err)
	}
}

func (c *chained) noZones() {
	if _, err := c.Zones(c.Context()); backend.KindOf(err) != backend.Rejected || !strings.Contains(err.Error(), "set zones") {
		c.Errorf("zones of a provider without a filter: %v", err)
	}
}

// wholePath is external-dns → our webhook → external-dns as a webhook server → BIND.
func wholePath(t *testing.T, bind *dnsServer, s *stack.Stack) {
	near, err := s.Webhook(t.Context(), stack.WebhookConfig{
		Name:       "near",
		Program:    stack.WebhookProgram(t),
		Args:       []string{"--no-kubernetes"},
		ConfigYAML: nearConfig(stack.WebhookServerURL, "zones: [path.example]", "types: [A, AAAA, CNAME, NS, PTR, TXT]"),
	})
	if err != nil {
		t.Fatal(err)
	}
	checkNameLifecycle(t, s, bind.addr, near)
}

// nearConfig configures a webhook that rewrites addresses to the hub's and publishes them through another webhook.
// viewSetting and chainSetting are one more line of YAML each.
func nearConfig(url, viewSetting, chainSetting string) string {
	return fmt.Sprintf(`
views:
- name: near
  %s
  rules: [{match: {hosts: ["kept.*"]}, action: keep}, {action: rewrite, target: hub}]
  backend:
    chain:
      url: %s
      %s
targets: {hub: {static: ['203.0.113.10']}}
rails: {maxDeleteShare: 1}
`, viewSetting, url, chainSetting)
}

// checkNameLifecycle creates, updates and deletes names in path.example with the real external-dns. After each step, external-dns must plan
// no further changes, and it must not exit.
func checkNameLifecycle(t *testing.T, s *stack.Stack, addr string, near *stack.Webhook) {
	source := stack.NewConnector(t)
	host := func(name, typ string, targets ...string) *endpoint.Endpoint {
		return endpoint.NewEndpoint(name+".path.example", typ, targets...)
	}
	awaitAnswer := func(name, typ string, values ...string) {
		t.Helper()
		if err := stack.EventuallyAnswers(t.Context(), addr, name+".path.example", typ, values...); err != nil {
			t.Fatal(err)
		}
	}
	awaitDeleted := func(name, typ string) {
		t.Helper()
		awaitAnswer(name, typ)
	}

	source.Serve(host("shop", "A", "10.1.0.10"), host("kept", "A", "10.1.0.11"), host("kept", "AAAA", "fd00::1"),
		host("kept.alias", "CNAME", "lb.example.net"),
		endpoint.NewEndpointWithTTL("kept.ttl.path.example", "A", 420, "10.1.0.12"))
	config := source.ExternalDNS()
	config.WebhookURL = near.API
	dns, err := s.ExternalDNS(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	awaitAnswer("shop", "A", "203.0.113.10")
	awaitAnswer("kept", "A", "10.1.0.11")
	awaitAnswer("kept", "AAAA", "fd00::1")
	awaitAnswer("kept.alias", "CNAME", "lb.example.net")
	awaitAnswer("kept.ttl", "A", "10.1.0.12")
	staysSettled(t, dns)

	source.Serve(host("shop", "A", "10.1.0.10"), host("kept", "A", "10.1.0.99"), host("kept.alias", "A", "10.1.0.13"))
	awaitAnswer("kept", "A", "10.1.0.99")
	awaitDeleted("kept", "AAAA")
	awaitAnswer("kept.alias", "A", "10.1.0.13")
	awaitDeleted("kept.ttl", "A")
	staysSettled(t, dns)

	source.Serve() // no endpoints
	awaitDeleted("shop", "A")
	staysSettled(t, dns)
	select {
	case <-dns.Done():
		t.Error("external-dns exited")
	default:
	}
}

// staysSettled requires that three synchronizations in a row plan nothing once nothing is left to do.
func staysSettled(t *testing.T, dns *stack.ExternalDNS) {
	t.Helper()
	var last stack.Loops
	quiet := -1 // the first reading only shows earlier synchronizations, and must not count
	err := stack.Eventually(t.Context(), stack.Patience, func(ctx context.Context) error {
		now, err := dns.Loops(ctx)
		if err != nil {
			return err
		}
		if now.Idle > last.Idle {
			quiet++
		}
		if now.Applies > last.Applies {
			quiet = 0
		}
		last = now
		if quiet < 3 {
			return fmt.Errorf("loops %+v: only %d planned nothing since the last change", now, quiet)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// external-dns → our webhook → our webhook → BIND. The first webhook gets its zones from the second, which starts later and is killed
// during the test.
func TestChainOfTwoWebhooksSurvivesAPeerRestart(t *testing.T) {
	t.Parallel()
	s := stack.ForTest(t)
	n, err := s.Named(t.Context(), stack.NamedConfig{Zones: []string{"path.example"}})
	if err != nil {
		t.Fatal(err)
	}

	program := stack.WebhookProgram(t)
	port, err := stack.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	const zonesFromPeer = "" // the view has no zones setting
	near, err := s.Webhook(t.Context(), stack.WebhookConfig{Name: "near", Program: program, Unready: true, Args: []string{"--no-kubernetes"},
		ConfigYAML: nearConfig(fmt.Sprintf("http://127.0.0.1:%d", port), zonesFromPeer, "timeout: 5s")})
	if err != nil {
		t.Fatal(err)
	}

	peerConfig := stack.WebhookConfig{
		Name: "far", Program: program, APIPort: port, Args: []string{"--no-kubernetes"}, ConfigYAML: farConfig(n, "path.example"),
	}
	far, err := s.Webhook(t.Context(), peerConfig)
	if err != nil {
		t.Fatal(err)
	}
	if err := stack.Eventually(t.Context(), stack.Patience, near.Ready); err != nil {
		t.Fatal(err)
	}
	source := stack.NewConnector(t)
	checkNameLifecycle(t, s, n.Addr, near)

	// The external-dns of checkNameLifecycle is still running, so the next one has another owner ID.
	source.Serve(endpoint.NewEndpoint("late.path.example", "A", "10.1.0.10"))
	config := source.ExternalDNS()
	config.Owner = "other"
	config.WebhookURL = near.API
	dns, err := s.ExternalDNS(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	if err := stack.EventuallyAnswers(t.Context(), n.Addr, "late.path.example", "A", "203.0.113.10"); err != nil {
		t.Fatal(err)
	}

	// While the peer is down, the name "late" is replaced by "later". external-dns gets errors, and keeps trying.
	before, err := dns.Loops(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	far.Kill()
	source.Serve(endpoint.NewEndpoint("later.path.example", "A", "10.1.0.10"))
	if err := stack.Eventually(t.Context(), stack.Patience, func(ctx context.Context) error {
		now, err := dns.Loops(ctx)
		if err == nil && now.Errors < before.Errors+2 {
			err = fmt.Errorf("external-dns got %g errors, and before the other webhook was killed %g", now.Errors, before.Errors)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}

	// After the peer has restarted, "later" is created and "late" is deleted.
	if _, err := s.Webhook(t.Context(), peerConfig); err != nil {
		t.Fatal(err)
	}
	if err := stack.EventuallyAnswers(t.Context(), n.Addr, "later.path.example", "A", "203.0.113.10"); err != nil {
		t.Fatal(err)
	}
	if err := stack.EventuallyAnswers(t.Context(), n.Addr, "late.path.example", "A"); err != nil {
		t.Fatal(err)
	}
	staysSettled(t, dns)
}
