package policy_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// scenario is a random configuration, with objects and published records.
type scenario struct {
	config    policy.Config
	claims    *cluster
	published []*endpoint.Endpoint // in every view, without set identifier
}

var (
	drawnHosts   = []string{"a.example.org", "b.example.org", "*.example.org", "c.corp.example"}
	drawnClasses = []string{"nginx", "nginx-internal", "other"}
	drawnTargets = []string{"10.0.0.1", "10.0.0.2", "192.168.0.1", "fd00::1", "lb.example.net"}
)

func drawMatch(t *rapid.T) policy.Match {
	some := func(name string, from ...string) []string {
		return rapid.SliceOfNDistinct(rapid.SampledFrom(from), 0, 2, rapid.ID).Draw(t, name)
	}
	switch rapid.IntRange(0, 4).Draw(t, "predicate") {
	case 0:
		return policy.Match{Namespaces: []string{rapid.SampledFrom([]string{"n0", "n1", "n*"}).Draw(t, "namespace")}}
	case 1:
		return policy.Match{Hosts: []string{rapid.SampledFrom([]string{"a.example.org", "*.example.org", "*.corp.example"}).Draw(t, "glob")}}
	case 2:
		return policy.Match{TargetCIDRs: []string{rapid.SampledFrom([]string{"10.0.0.0/8", "192.168.0.0/16", "fd00::/8"}).Draw(t, "cidr")}}
	case 3:
		return policy.Match{Labels: map[string]string{"team": rapid.SampledFrom([]string{"*", "shop"}).Draw(t, "label")}}
	}
	return policy.Match{IngressClasses: append(some("classes", drawnClasses...), "nginx-*")}
}

func drawRules(t *rapid.T) []policy.Rule {
	var rules []policy.Rule
	for range rapid.IntRange(0, 3).Draw(t, "rules") {
		actions := []policy.Action{policy.Rewrite, policy.Keep, policy.Drop}
		r := policy.Rule{Match: drawMatch(t), Action: rapid.SampledFrom(actions).Draw(t, "action")}
		if r.Action == policy.Rewrite {
			r.Target = rapid.SampledFrom([]string{"v4", "dual", "name"}).Draw(t, "target")
		}
		if r.Action != policy.Drop && rapid.Bool().Draw(t, "with TTL") {
			r.TTL = time.Minute
		}
		rules = append(rules, r)
	}
	return rules
}

// drawUpTo draws from 1 to limit different values, and sorts them.
func drawUpTo(t *rapid.T, limit int, values []string, label string) []string {
	drawn := rapid.SliceOfNDistinct(rapid.SampledFrom(values), 1, limit, rapid.ID).Draw(t, label)
	return slices.Sorted(slices.Values(drawn))
}

// drawIngress draws the Ingress number i, in one of three namespaces. Its annotation can have a value that is invalid for the key.
func drawIngress(t *rapid.T, i int) *claim.Claim {
	c := &claim.Claim{
		Ref:   claim.Ref{Kind: "ingress", Namespace: fmt.Sprint("n", i%3), Name: fmt.Sprint("i", i)},
		Hosts: drawUpTo(t, 2, drawnHosts, "hosts"),
		// External-dns creates no endpoint for an object without targets.
		Targets:      drawUpTo(t, 3, drawnTargets, "targets"),
		IngressClass: rapid.SampledFrom(drawnClasses).Draw(t, "class"),
	}
	if rapid.Bool().Draw(t, "labelled") {
		c.Labels = map[string]string{"team": "shop"}
	}
	if rapid.IntRange(0, 3).Draw(t, "known") == 0 {
		c.IngressClass, c.Unknown = "", "no right to read it"
	}
	keys := []string{"", "webhook-target", "webhook-view", "webhook-ttl", "webhook-weight", "alias"}
	if key := rapid.SampledFrom(keys).Draw(t, "annotation"); key != "" {
		value := rapid.SampledFrom([]string{"keep", "v4", "192.0.2.1", "v0", "v1,v0", "30", "true", "nonsense"}).Draw(t, "value")
		annotated(c, newer+key, value)
	}
	return createdAt(rapid.IntRange(0, 3).Draw(t, "age"), c)
}

func drawScenario(t *rapid.T) scenario {
	s := scenario{config: policy.Config{Targets: tree.Targets{
		"v4": {Static: []string{"203.0.113.10"}}, "dual": {Static: []string{"203.0.113.10", "2001:db8::10"}},
		"name": {Static: []string{"hub.example.net"}},
	}}}
	for i := range rapid.IntRange(1, 3).Draw(t, "views") {
		zones := []string{"example.org", "corp.example"} // of the first view: nothing is outside all views
		if i > 0 {
			zones = zones[rapid.IntRange(0, 1).Draw(t, "zones"):]
		}
		s.config.Views = append(s.config.Views, policy.View{Name: fmt.Sprint("v", i), Zones: zones, TTL: 5 * time.Minute, Rules: drawRules(t)})
	}

	var claims []*claim.Claim
	for i := range rapid.IntRange(0, 7).Draw(t, "claims") {
		claims = append(claims, drawIngress(t, i))
	}

	s.claims = objects(claims...)

	s.config.Names.Exclusive = new(rapid.Bool().Draw(t, "exclusive"))
	if rapid.Bool().Draw(t, "grants") {
		s.config.Names.Allow = []policy.Grant{{Namespaces: []string{"n0", "n1"}, Hosts: []string{"*"}}}
	}
	for _, h := range drawnHosts {
		if rapid.Bool().Draw(t, "published") {
			s.published = append(s.published, ep(h+" A 198.51.100.9"), ep(h+" MX 20.old.example.org", ttl(77)))
		}
	}
	return s
}

func (s scenario) facts() policy.Facts {
	return policy.Facts{Claims: s.claims, Published: records(s.published...)}
}

// endpoints returns what external-dns would send: endpoints merged from several claims, in any order, each with the label and the
// properties of one of them.
func (s scenario) endpoints(seed uint64) (out []*endpoint.Endpoint) {
	random := rand.New(rand.NewPCG(seed, 1))
	requested := s.requestedValues()
	keys := slices.SortedFunc(maps.Keys(requested), func(a, b hostAndType) int { return strings.Compare(a.host+a.typ, b.host+b.typ) })
	for _, key := range keys {
		values := requested[key]
		if random.IntN(2) == 0 { // not merged, as before v0.21 and across sources
			for _, v := range values {
				out = append(out, endpointOf(v.claim, key.host, key.typ, v.target))
			}
			continue
		}
		var targets []string
		for _, v := range values {
			targets = append(targets, v.target)
		}
		slices.Sort(targets)
		labeled := values[random.IntN(len(values))].claim
		out = append(out, endpointOf(labeled, key.host, key.typ, slices.Compact(targets)...))
	}
	random.Shuffle(len(out), func(i, j int) { out[i], out[j] = out[j], out[i] })
	return out
}

type hostAndType struct{ host, typ string }

type requestedValue struct {
	claim  *claim.Claim
	target string
}

// requestedValues returns the values of each record. For each of its hosts, a claim requests its own targets, and a common MX value.
func (s scenario) requestedValues() map[hostAndType][]requestedValue {
	requested := map[hostAndType][]requestedValue{}
	for _, c := range s.claims.claims {
		for _, host := range c.Hosts {
			for _, target := range c.Targets {
				key := hostAndType{host, endpoint.SuitableType(target)}
				requested[key] = append(requested[key], requestedValue{c, target})
			}
			mx := hostAndType{host, "MX"}
			requested[mx] = append(requested[mx], requestedValue{c, "10.mx.example.org"})
		}
	}
	return requested
}

// endpointOf returns the endpoint that external-dns creates for a claim.
func endpointOf(c *claim.Claim, host, typ string, targets ...string) *endpoint.Endpoint {
	e := ep(host+" "+typ, from(c.Ref.String()))
	e.Targets = targets
	for key, value := range c.Annotations {
		if name := strings.TrimPrefix(key, newer); name == "alias" && value == "true" {
			e.SetProviderSpecificProperty("alias", "true")
		} else if name != "alias" {
			e.SetProviderSpecificProperty("webhook/"+strings.TrimPrefix(name, "webhook-"), value)
		}
	}
	return e
}

func clones(in []*endpoint.Endpoint) (out []*endpoint.Endpoint) {
	for _, e := range in {
		c := *e
		c.Targets = slices.Clone(e.Targets)
		c.ProviderSpecific = slices.Clone(e.ProviderSpecific)
		c.Labels = maps.Clone(e.Labels)
		out = append(out, &c)
	}
	return out
}

func TestAdjustKeepsItsInvariants(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawScenario(t)
		p, err := policy.New(s.config)
		if err != nil {
			t.Fatal(err)
		}
		seed := rapid.Uint64().Draw(t, "seed")
		in := s.endpoints(seed)
		before := clones(in)
		r, err := p.Adjust(in, s.facts())
		if err != nil {
			t.Fatal(err)
		}
		if d := diff(in, before); d != "" {
			t.Fatalf("the input was modified:\n%s", d)
		}

		again, err := p.Adjust(r.Endpoints, s.facts())
		if err != nil {
			t.Fatal(err)
		}
		if d := diff(again.Endpoints, r.Endpoints); d != "" {
			t.Errorf("a second Adjust changes the result (-once +twice):\n%s", d)
		}

		other, err := p.Adjust(s.endpoints(seed+1), s.facts())
		if err != nil {
			t.Fatal(err)
		}
		if d := diff(other.Endpoints, r.Endpoints); d != "" {
			t.Errorf("the result depends on the order or the labels of the endpoints:\n%s", d)
		}

		s.checkHolds(t, r)
		s.checkIsolation(t, in, r)
		checkEndpoints(t, r)
	})
}

// checkHolds checks that a held host keeps exactly its published records.
func (s scenario) checkHolds(t *rapid.T, r policy.Result) {
	for _, d := range r.Decisions {
		if d.Action != policy.Hold {
			continue
		}
		var want, got []string
		for _, e := range s.published {
			if e.DNSName == d.Host {
				want = append(want, e.RecordType+" "+e.Targets.String())
			}
		}
		for _, e := range r.Endpoints {
			view, _, _ := policy.SplitSetID(viewNames(s.config), e.SetIdentifier)
			if e.DNSName == d.Host && view == d.View {
				got = append(got, e.RecordType+" "+e.Targets.String())
			}
		}
		if !slices.Equal(want, got) {
			t.Errorf("%v: publishes %v, want what is published: %v", d, got, want)
		}
	}
}

// checkIsolation checks that the decisions of a view do not depend on other views.
func (s scenario) checkIsolation(t *rapid.T, in []*endpoint.Endpoint, r policy.Result) {
	if len(s.config.Views) == 1 {
		return
	}
	for _, v := range s.config.Views {
		// The other views still exist, because overrides can name them, but their rules and zones have no effect.
		alone := s.config
		alone.Views = slices.Clone(alone.Views)
		for i := range alone.Views {
			if alone.Views[i].Name != v.Name {
				alone.Views[i] = policy.View{Name: alone.Views[i].Name, Zones: []string{"unused.example"}}
			}
		}

		p, err := policy.New(alone)
		if err != nil {
			t.Fatal(err)
		}
		single, err := p.Adjust(in, s.facts())
		if err != nil {
			t.Fatal(err)
		}
		inView := func(all []*endpoint.Endpoint) (out []*endpoint.Endpoint) {
			for _, e := range all {
				// Only an existing name stays if the other views cannot meet its annotation.
				isKeptForOthers := func(d policy.Decision) bool {
					return d.View == v.Name && d.Host == e.DNSName && d.Detail != nil && d.Detail.InNoView != "" &&
						len(s.facts().Published(v.Name, d.Host)) > 0
				}
				if e.SetIdentifier == v.Name && !slices.ContainsFunc(slices.Concat(single.Decisions, r.Decisions), isKeptForOthers) {
					out = append(out, e)
				}
			}
			return out
		}

		if d := diff(inView(single.Endpoints), inView(r.Endpoints)); d != "" {
			t.Errorf("view %s depends on the others:\n%s", v.Name, d)
		}
	}
}

// checkEndpoints checks that overrides are never published, and that no record is published twice.
func checkEndpoints(t *rapid.T, r policy.Result) {
	seen := map[endpoint.EndpointKey]bool{}
	for _, e := range r.Endpoints {
		for _, name := range []string{"webhook/target", "webhook/view", "webhook/ttl"} {
			if _, ok := e.GetProviderSpecificProperty(name); ok {
				t.Errorf("%v still has %s", e, name)
			}
		}
		if seen[e.Key()] {
			t.Errorf("%v is there twice", e)
		}
		seen[e.Key()] = true
	}
}

func viewNames(c policy.Config) (out []string) {
	for _, v := range c.Views {
		out = append(out, v.Name)
	}
	return out
}

// If everything is rewritten, only the addresses of targets are published.
func TestRewritesHideAllOwnAddresses(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawScenario(t)
		off := false
		s.config.Overrides.Target = &off
		for i := range s.config.Views {
			target := rapid.SampledFrom([]string{"v4", "dual", "name"}).Draw(t, "to")
			s.config.Views[i].Rules = []policy.Rule{{Action: policy.Rewrite, Target: target}}
		}
		p, err := policy.New(s.config)
		if err != nil {
			t.Fatal(err)
		}

		in := s.endpoints(rapid.Uint64().Draw(t, "seed"))
		r, err := p.Adjust(in, policy.Facts{Claims: s.claims, Published: records()})
		if err != nil {
			t.Fatal(err)
		}
		allowed := []string{"203.0.113.10", "2001:db8::10", "hub.example.net", "10.mx.example.org"}
		for _, e := range r.Endpoints {
			for _, target := range e.Targets {
				if !slices.Contains(allowed, target) {
					t.Errorf("%v leaks %s", e, target)
				}
			}
		}
	})
}
