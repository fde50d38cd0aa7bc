package view_test

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"
	"sigs.k8s.io/external-dns/registry"
	"sigs.k8s.io/external-dns/registry/txt"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/extdns"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server/confirmation"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// object is an object in the cluster: its claim, and the endpoints that external-dns creates from it.
type object struct {
	claim     *claim.Claim
	endpoints eps
}

// drawObject draws an object. There are few hosts and addresses, so objects often share them.
func drawObject(t *rapid.T, number int) object {
	draw := func(name string, from ...string) string { return rapid.SampledFrom(from).Draw(t, name) }
	ref := claim.Ref{
		Kind:      draw("kind", "ingress", "ingress", "service", "crd"),
		Namespace: draw("namespace", "a", "b"),
		Name:      "o" + strconv.Itoa(number),
	}
	host := draw("host", "w.example.org", "www.example.org", "*.apps.example.org", "x.apps.example.org", "www.sub.example.org")
	o := object{claim: &claim.Claim{Ref: ref, Hosts: []string{host}}}

	var ttl endpoint.TTL
	var props endpoint.ProviderSpecific
	if ref.Kind != "crd" {
		o.claim.Annotations, ttl, props = drawObjectAnnotation(t)
	}
	if ref.Kind == "ingress" {
		o.claim.IngressClass = draw("class", "internal", "public")
	}

	targetsByType := map[string][]string{"A": {draw("address", "10.0.0.1", "10.0.0.2")}}
	switch draw("targets", "A", "A", "A", "AAAA", "CNAME", "MX") {
	case "AAAA":
		targetsByType["AAAA"] = []string{"fd00::1"}
	case "CNAME":
		targetsByType = map[string][]string{"CNAME": {"lb.example.net"}}
	case "MX":
		if ref.Kind == "crd" {
			targetsByType = map[string][]string{"MX": {"10 mx.example.org"}}
			o.claim.Beside = o.claim.Hosts // the hosts for which the object requests no address
		}
	}

	id := draw("set identifier", "", "", "", "blue")
	if ref.Kind != "crd" {
		o.claim.Annotations["external-dns.alpha.kubernetes.io/set-identifier"] = id
	} else if id != "" {
		o.claim.SetIDs = []string{id}
	}

	for typ, targets := range targetsByType {
		if typ != "MX" {
			o.claim.Targets = union(o.claim.Targets, targets)
		}
		e := endpoint.NewEndpointWithTTL(host, typ, ttl, targets...).WithSetIdentifier(id)
		e.ProviderSpecific = props
		o.endpoints = append(o.endpoints, e.WithLabel(endpoint.ResourceLabelKey, ref.String()))
	}
	return o
}

// drawObjectAnnotation draws an annotation, and returns it with the TTL and the properties that external-dns derives from it.
func drawObjectAnnotation(t *rapid.T) (annotations map[string]string, ttl endpoint.TTL, props endpoint.ProviderSpecific) {
	const noEffect = ""
	names := []string{noEffect, noEffect, noEffect, "ttl", "webhook-target", "webhook-view", "webhook-ttl"}
	values := map[string]string{"ttl": "60", "webhook-target": "hub", "webhook-view": "one", "webhook-ttl": "30"}
	name := rapid.SampledFrom(names).Draw(t, "annotation")
	if name == "ttl" {
		ttl = 60
	}
	if property, isForWebhook := strings.CutPrefix(name, "webhook-"); isForWebhook {
		props = endpoint.ProviderSpecific{{Name: "webhook/" + property, Value: values[name]}}
	}
	return map[string]string{"external-dns.alpha.kubernetes.io/" + name: values[name]}, ttl, props
}

func union(a, b []string) []string { return slices.Sorted(slices.Values(slices.Concat(a, b))) }

// externalDNS is an external-dns with its own registry and plan, and a webhook whose configuration can change.
type externalDNS struct {
	webhook         view.Switch
	rig             *rig // belongs to the current configuration
	index           *claim.Index
	zones           map[string]backend.Backend // by view; they outlive configurations
	objects         []object
	ofOtherKinds    eps                // from sources whose objects the webhook does not read
	webhookRegistry ownership.Registry // as configured in the webhook
	random          *rand.Rand
	config          externaldns.Config
	customRegistry  registry.Registry // nil means the TXT registry
	readsOwnership  bool              // whether external-dns reads the ownership records itself
	beforeCall      func()            // runs before AdjustEndpoints and ApplyChanges
}

// complete is an index that has read all objects.
type complete struct{ *claim.Index }

func (complete) Resolve(context.Context, []claim.Ref) error { return nil }
func (complete) Synced() error                              { return nil }

func newExternalDNS(t *testing.T, s setup, config externaldns.Config) *externalDNS {
	dns := &externalDNS{
		index: claim.NewIndex(), zones: map[string]backend.Backend{}, random: rand.New(rand.NewPCG(1, 2)), config: config,
		beforeCall: func() {},
	}
	for _, kind := range claim.Kinds() {
		dns.index.Watch(kind, kindIsRead, "")
	}
	dns.configure(t, s)
	return dns
}

func (dns *externalDNS) configure(t *testing.T, s setup) {
	n := 0 // start calls wrap once for each view, in their order
	s.wrap = func(backend.Backend) backend.Backend {
		name := s.views[n].Name
		n++
		if dns.zones[name] == nil {
			zone, err := memory.New(memory.Config{Zones: []string{"example.org", "sub.example.org"}})
			if err != nil {
				t.Fatal(err)
			}
			dns.zones[name] = zone
		}
		return dns.zones[name]
	}
	change := s.change
	s.change = func(c *view.Config) {
		c.Claims = complete{dns.index}
		c.Registry = dns.webhookRegistry
		if change != nil {
			change(c)
		}
	}
	dns.rig = start(t, s)
	dns.webhook.Replace(dns.rig.Provider)
}

func (dns *externalDNS) setObjects(objects []object) {
	for _, o := range dns.objects {
		dns.index.Delete(o.claim.Ref)
	}
	for _, o := range objects {
		dns.index.Put(o.claim)
	}
	dns.objects = objects
}

// sourceEndpoints returns the endpoints from all sources. external-dns merges endpoints of one kind with the same name, type, set
// identifier and TTL, and removes those with the same targets. Which labels, properties and TTL remain is random.
func (dns *externalDNS) sourceEndpoints() eps {
	var out eps
	seen := map[string]bool{}
	for _, kind := range []string{"service", "ingress", "crd", "httproute"} {
		for _, e := range dns.mergedEndpointsOf(kind) { // in the order of a map, as external-dns does
			id := e.RecordType + e.DNSName + "/" + e.SetIdentifier + e.Targets.String()
			if !seen[id] {
				seen[id] = true
				out = append(out, e)
			}
		}
	}
	return append(out, clone(dns.ofOtherKinds)...)
}

// mergedEndpointsOf merges the endpoints of all objects of a kind, in a random order.
func (dns *externalDNS) mergedEndpointsOf(kind string) map[endpoint.EndpointKey]*endpoint.Endpoint {
	merged := map[endpoint.EndpointKey]*endpoint.Endpoint{}
	for _, i := range dns.random.Perm(len(dns.objects)) {
		if dns.objects[i].claim.Kind != kind {
			continue
		}
		for _, e := range clone(dns.objects[i].endpoints) {
			key := endpoint.EndpointKey{DNSName: e.DNSName, RecordType: e.RecordType, SetIdentifier: e.SetIdentifier, RecordTTL: e.RecordTTL}
			if first := merged[key]; first != nil {
				first.Targets = endpoint.NewTargets(append(first.Targets, e.Targets...)...)
			} else {
				merged[key] = e
			}
		}
	}
	return merged
}

// Records and the next three methods implement the provider for external-dns's registry, over the protocol's JSON.
func (dns *externalDNS) Records(ctx context.Context) ([]*endpoint.Endpoint, error) {
	if dns.readsOwnership {
		out, err := dns.webhook.Records(ctx)
		return throughJSON(out), err
	}
	labelled, err := dns.webhook.Labelled(ctx) // as the chart configures it
	var out eps
	for e := range labelled.All() {
		out = append(out, e.DeepCopy())
	}
	return throughJSON(out), err
}

func (dns *externalDNS) AdjustEndpoints(in []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) {
	dns.beforeCall()
	body, err := json.Marshal(in)
	if err != nil {
		return nil, err
	}
	if in, err = fromJSON[eps](body); err != nil {
		return nil, err
	}
	out, err := dns.webhook.Adjust(context.Background(), in)
	return throughJSON(out), err
}

func (dns *externalDNS) ApplyChanges(ctx context.Context, changes *plan.Changes) error {
	dns.beforeCall()
	body, err := json.Marshal(changes)
	if err != nil {
		return err
	}
	if changes, err = fromJSON[*plan.Changes](body); err != nil {
		return err
	}
	return dns.webhook.Apply(ctx, changes)
}

func (dns *externalDNS) GetDomainFilter() endpoint.DomainFilterInterface {
	return &endpoint.DomainFilter{}
}

func throughJSON(in eps) (out eps) {
	if err := json.Unmarshal(extdns.Encode(slices.Values(in), 0), &out); err != nil {
		panic(err)
	}
	return out
}

// synchronize runs one synchronization, and returns the planned changes, or nil if there are none.
func (dns *externalDNS) synchronize(t rapid.TB) *plan.Changes {
	changes, err := dns.trySynchronize(t)
	if err != nil {
		t.Fatal(err)
	}
	return changes
}

// trySynchronize is synchronize, and returns the error if the synchronization failed before the plan.
func (dns *externalDNS) trySynchronize(t rapid.TB) (*plan.Changes, error) {
	registry := dns.customRegistry
	if registry == nil {
		var err error
		if registry, err = txt.New(&dns.config, dns); err != nil {
			return nil, err
		}
	}
	current, err := registry.Records(context.Background())
	if err != nil {
		return nil, err
	}

	desired, err := registry.AdjustEndpoints(dns.sourceEndpoints())
	if err != nil {
		return nil, err
	}
	changes := (&plan.Plan{
		Current: current, Desired: desired, Policies: []plan.Policy{&plan.SyncPolicy{}},
		ManagedRecords: dns.config.ManagedDNSRecordTypes, OwnerID: registry.OwnerID(), OldOwnerID: dns.config.TXTOwnerOld,
	}).Calculate().Changes
	if !changes.HasChanges() {
		return nil, nil
	}
	if err := registry.ApplyChanges(context.Background(), changes); err != nil {
		t.Logf("apply: %v", err) // the next synchronization plans what is missing
	}
	return changes, nil
}

// settle synchronizes until nothing is planned. The plans must be empty from the fourth synchronization on.
func (dns *externalDNS) settle(t rapid.TB) {
	const mayPlan, mustBeEmpty = 3, 4 // numbers of synchronizations
	for i := range mayPlan + mustBeEmpty {
		if changes := dns.synchronize(t); changes != nil && i >= mayPlan {
			t.Fatalf("synchronization %d still plans\n%s\nlog:\n%s", i+1, describe(changes), dns.rig.log)
		}
	}
}

// published returns the existing records without TXT records.
func (dns *externalDNS) published(t *testing.T) string {
	withoutTXT := slices.DeleteFunc(slices.Clone(dns.rig.records(t)), func(e *endpoint.Endpoint) bool { return e.RecordType == "TXT" })
	return lines(withoutTXT)
}

func drawSetup(t *rapid.T) setup {
	rules := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) policy.Rule {
		r := policy.Rule{Action: rapid.SampledFrom([]policy.Action{policy.Keep, policy.Drop, policy.Rewrite}).Draw(t, "action")}
		r.Match = rapid.SampledFrom([]policy.Match{
			{IngressClasses: []string{"internal"}}, {IngressClasses: []string{"public"}}, {Namespaces: []string{"a"}},
			{Kinds: []string{"service"}}, {Kinds: []string{"dnsendpoint"}}, {TargetCIDRs: []string{"10.0.0.1/32"}},
		}).Draw(t, "match")
		if r.Action == policy.Rewrite {
			r.Target = rapid.SampledFrom([]string{"hub", "name"}).Draw(t, "target")
		}
		return r
	}), 0, 3)
	s := setup{
		targets: tree.Targets{
			"hub":  {Static: []string{"203.0.113.10", "2001:db8::10"}},
			"name": {Static: []string{"hub.example.net"}},
		},
		names: policy.Names{Exclusive: new(false)}, // with an owner, a name also depends on who came first
		views: []policy.View{{Name: "one", Zones: []string{"example.org"}, Rules: rules.Draw(t, "rules")}},
	}
	if rapid.Bool().Draw(t, "two views") {
		s.views = append(s.views, policy.View{Name: "one-more", Zones: []string{"example.org", "sub.example.org"}, Rules: rules.Draw(t, "rules")})
	}
	return s
}

// Objects that share names are created and deleted at random, and the configuration changes. After a few synchronizations, external-dns
// plans nothing more, the records depend only on the current objects and configuration, and no others are left.
func TestExternalDNSConverges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rapid.Check(struct{ rapid.TB }{t}, func(rt *rapid.T) { checkConvergence(t, rt) }) // hides T.Deadline, which synctest forbids
		time.Sleep(time.Minute)                                                           // until the cached listings of names have expired
	})
}

// uncontested omits the names for which one object requests an MX record and another one an address. If the address is a CNAME, only the
// record that was published first can exist.
func uncontested(objects []object, published string) string {
	mail, address := map[string]bool{}, map[string]bool{}
	for _, o := range objects {
		if len(o.claim.Beside) > 0 {
			mail[o.claim.Hosts[0]] = true
		} else {
			address[o.claim.Hosts[0]] = true
		}
	}
	isContested := func(line string) bool {
		host, _, _ := strings.Cut(line, " ")
		return mail[host] && address[host]
	}
	remaining := slices.DeleteFunc(strings.Split(published, "\n"), isContested)
	return strings.Join(remaining, "\n")
}

// reloadWhileSynchronizing synchronizes twice, and loads s just before the nth call of Adjust or Apply, counted from 1.
func (dns *externalDNS) reloadWhileSynchronizing(t *testing.T, rt *rapid.T, s setup, nth int) {
	calls := 0
	dns.beforeCall = func() {
		calls++
		if calls == nth {
			dns.configure(t, s)
		}
	}
	dns.synchronize(rt)
	dns.synchronize(rt)
	dns.beforeCall = func() {}
	dns.configure(t, s) // in case there was no such call
}

func checkConvergence(t *testing.T, rt *rapid.T) {
	config := externaldns.Config{
		TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A", "AAAA", "CNAME", "MX"},
		TXTPrefix: rapid.SampledFrom([]string{"", "%{record_type}-own."}).Draw(rt, "prefix"),
	}
	wait := rapid.SampledFrom([]time.Duration{0, time.Minute}).Draw(rt, "delete after")
	draw := func() setup {
		s := drawSetup(rt)
		s.change = func(c *view.Config) { c.DeleteAfter = wait }
		return s
	}

	s := draw()
	dns := newExternalDNS(t, s, config)
	var objects []object
	for step := range rapid.IntRange(1, 4).Draw(rt, "steps") {
		objects = slices.DeleteFunc(slices.Clone(objects), func(object) bool { return rapid.Bool().Draw(rt, "delete") })
		for i := range rapid.IntRange(0, 4).Draw(rt, "new objects") {
			objects = append(objects, drawObject(rt, 10*step+i)) // a number that no other step uses
		}
		dns.setObjects(objects)
		if rapid.Bool().Draw(rt, "reload") {
			s = draw()
			calls := rapid.IntRange(0, 3).Draw(rt, "after calls")
			dns.reloadWhileSynchronizing(t, rt, s, calls)
		}
		dns.settle(rt)
		// An edit can leave a rule without any object, which looks like a mistake. Here, all edits are intended.
		suspicious := dns.rig.Names(status.Query{Situation: status.Suspicious, Limit: 1000}).Names
		confirmed := dns.rig.UseConfirmations(confirmation.Of(suspicious, time.Now()))
		if len(confirmed) > 0 {
			dns.settle(rt)
			confirmed = dns.rig.UseConfirmations(confirmed) // accepts the edit
			dns.settle(rt)
		}
		time.Sleep(wait)
		dns.settle(rt)
		dns.rig.UseConfirmations(confirmed)
	}

	fresh := newExternalDNS(t, s, config)
	fresh.setObjects(objects)
	fresh.settle(rt)
	got := uncontested(objects, dns.published(t))
	want := uncontested(objects, fresh.published(t))
	if got != want {
		rt.Errorf("the published records are\n%s\nbut a fresh installation publishes\n%s\nlog:\n%s", got, want, dns.rig.log)
	}

	dns.setObjects(nil)
	dns.settle(rt)
	time.Sleep(wait)
	dns.settle(rt)
	if left := lines(dns.rig.records(t)); left != "" {
		rt.Errorf("left behind:\n%s", left)
	}
}

func fromJSON[T any](body []byte) (decoded T, err error) {
	err = json.Unmarshal(body, &decoded)
	return decoded, err
}
