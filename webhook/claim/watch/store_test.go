package watch

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
)

// related contains objects that depend on each other in every possible way. "%[1]d" stands for a version of the object.
var related = []struct{ id, object string }{
	{ingressClasses, `{
		"metadata": {
			"name": "one",
			"creationTimestamp": "2020-01-0%[1]dT00:00:00Z",
			"annotations": {"ingressclass.kubernetes.io/is-default-class": "true"}
		}
	}`},
	{ingressClasses, `{
		"metadata": {
			"name": "two",
			"creationTimestamp": "2020-01-02T00:00:00Z",
			"annotations": {"ingressclass.kubernetes.io/is-default-class": "true"}
		}
	}`},
	{ingresses, `{
		"metadata": {"namespace": "a", "name": "plain"},
		"spec": {"rules": [{"host": "p%[1]d.example.org"}]},
		"status": {
			"loadBalancer": {"ingress": [{"ip": "10.0.0.%[1]d"}]}
		}
	}`},
	{ingresses, `{
		"metadata": {"namespace": "a", "name": "own"},
		"spec": {"ingressClassName": "c%[1]d", "rules": [{"host": "own.example.org"}]}
	}`},
	{services, `{
		"metadata": {"namespace": "a", "name": "gw"},
		"spec": {"type": "LoadBalancer", "selector": {"gw": "%[1]d"}},
		"status": {
			"loadBalancer": {"ingress": [{"ip": "10.0.1.1"}]}
		}
	}`},
	{istioGateways, `{
		"metadata": {"namespace": "a", "name": "selects"},
		"spec": {
			"selector": {"gw": "1"},
			"servers": [{"hosts": ["*.istio.example.org"]}]
		}
	}`},
	{istioGateways, `{
		"metadata": {"namespace": "a", "name": "refers", "annotations": {"external-dns.kubernetes.io/ingress": "plain"}},
		"spec": {
			"servers": [{"hosts": ["v%[1]d.istio.example.org"]}]
		}
	}`},
	{istioVirtualServices, `{
		"metadata": {"namespace": "a", "name": "v"},
		"spec": {"hosts": ["v1.istio.example.org"], "gateways": ["selects", "refers"]}
	}`},
	{gateways, `{
		"metadata": {"namespace": "a", "name": "g"},
		"spec": {
			"gatewayClassName": "c%[1]d",
			"allowedListeners": {"namespaces": {"from": "All"}},
			"listeners": [{"name": "l", "protocol": "HTTP"}]
		},
		"status": {"addresses": [{"value": "10.0.2.%[1]d"}]}
	}`},
	{listenerSets, `{
		"metadata": {"namespace": "a", "name": "s"},
		"spec": {
			"parentRef": {"name": "g"},
			"listeners": [{"name": "l", "hostname": "s%[1]d.example.org", "protocol": "HTTP"}]
		},
		"status": {
			"conditions": [{"type": "Accepted", "status": "True"}],
			"listeners": [
				{"name": "l", "conditions": [{"type": "Accepted", "status": "True"}]}
			]
		}
	}`},
	{"httproutes." + gatewayGroup, `{
		"metadata": {"namespace": "a", "name": "g"},
		"spec": {"hostnames": ["r%[1]d.example.org"], "parentRefs": [{"name": "g"}]},
		"status": {
			"parents": [
				{"parentRef": {"name": "g"}, "conditions": [{"type": "Accepted", "status": "True"}]}
			]
		}
	}`},
	{"httproutes." + gatewayGroup, `{
		"metadata": {"namespace": "a", "name": "s"},
		"spec": {"parentRefs": [{"kind": "ListenerSet", "name": "s"}]},
		"status": {
			"parents": [
				{
					"parentRef": {"kind": "ListenerSet", "name": "s"},
					"conditions": [{"type": "Accepted", "status": "True"}]
				}
			]
		}
	}`},
}

func testReader() *reader { return newReader(Keep{}, "") }

func readJSON(r *resource, text string) (key, object, error) {
	m, o, err := r.readObject(testReader(), func(into any) error { return json.Unmarshal([]byte(text), into) })
	return m.key(), o, err
}

// TestClaimsDoNotDependOnTheOrderOfChanges checks that the claims are those of the remaining objects, in whatever order changes arrive.
func TestClaimsDoNotDependOnTheOrderOfChanges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newStore(resources())
		remaining := map[int]string{} // the JSON of the objects that should be in s, by index in related
		for range rapid.IntRange(1, 60).Draw(t, "changes") {
			i := rapid.IntRange(0, len(related)-1).Draw(t, "object")
			r := s.byID[related[i].id]
			text := related[i].object
			if strings.Contains(text, "%[1]d") {
				text = fmt.Sprintf(text, rapid.IntRange(1, 3).Draw(t, "version"))
			}
			k, o, err := readJSON(r, text)
			if err != nil {
				t.Fatal(err)
			}

			const deletion, newList = 0, 1 // all other numbers add or update the object
			switch rapid.IntRange(0, 5).Draw(t, "what") {
			case deletion:
				s.delete(r, k)
				delete(remaining, i)
			case newList:
				listed := drawSurvivors(t, r, i, remaining)
				listed[k] = o
				s.replace(r, listed)
				remaining[i] = text
			default:
				s.put(r, k, o)
				remaining[i] = text
			}
		}

		rebuilt := newStore(resources())
		for i, text := range remaining {
			r := rebuilt.byID[related[i].id]
			k, o, _ := readJSON(r, text)
			rebuilt.put(r, k, o)
		}
		if diff := cmp.Diff(claims(rebuilt), claims(s)); diff != "" {
			t.Errorf("the claims differ from those of the objects left (-want +got):\n%s", diff)
		}
	})
}

// drawSurvivors draws which remaining objects of a resource are in a new list besides related[changed], and returns them. It deletes the
// others from remaining.
func drawSurvivors(t *rapid.T, r *resource, changed int, remaining map[int]string) map[key]object {
	survivors := map[key]object{}
	for i := range related {
		if i == changed || related[i].id != r.id() {
			continue
		}
		if text, exists := remaining[i]; exists && rapid.Bool().Draw(t, "kept") {
			k, o, _ := readJSON(r, text) // the text has been read without an error before
			survivors[k] = o
		} else {
			delete(remaining, i)
		}
	}
	return survivors
}

// TestGatewayFollowsAnAnnotatedService checks that an Istio Gateway publishes the address of the load balancer even if the Service has a
// target annotation.
func TestGatewayFollowsAnAnnotatedService(t *testing.T) {
	s := newStore(resources())
	put := func(id, text string) {
		r := s.byID[id]
		k, o, err := readJSON(r, text)
		if err != nil {
			t.Fatal(err)
		}
		s.put(r, k, o)
	}
	const withoutAddress, withAddress = `{}`, `{"loadBalancer": {"ingress": [{"ip": "10.0.1.1"}]}}`
	putService := func(status string) {
		put(services, fmt.Sprintf(`{
			"metadata": {"namespace": "a", "name": "gw", "annotations": {"external-dns.kubernetes.io/target": "203.0.113.1"}},
			"spec": {"type": "LoadBalancer", "selector": {"gw": "1"}},
			"status": %s
		}`, status))
	}

	putService(withoutAddress)
	put(istioGateways, `{"metadata":{"namespace":"a","name":"g"},"spec":{"selector":{"gw":"1"},"servers":[{"hosts":["g.example.org"]}]}}`)
	published := func() []string {
		return s.index.Get(claim.Ref{Kind: "gateway", Namespace: "a", Name: "g"}).TargetsOf("g.example.org")
	}

	putService(withAddress)
	if got := published(); !slices.Equal(got, []string{"10.0.1.1"}) {
		t.Errorf("%q is published after the load balancer got its address", got)
	}

	putService(withoutAddress)
	if got := published(); len(got) > 0 {
		t.Errorf("%q is published after the load balancer lost its address", got)
	}
}

func claims(s *store) map[claim.Ref]*claim.Claim {
	all := map[claim.Ref]*claim.Claim{}
	for _, r := range s.byID {
		if r.kind == "" {
			continue
		}
		for _, ref := range s.index.Kind(r.kind) {
			all[ref] = s.index.Get(ref)
		}
	}
	return all
}

// TestLookupNeverRestoresADeletedObject checks that events of the watch during a lookup take precedence over its response.
func TestLookupNeverRestoresADeletedObject(t *testing.T) {
	s := newStore(resources())
	r := s.byID[ingresses]
	k, o, err := readJSON(r, `{"metadata":{"namespace":"a","name":"i"},"spec":{"ingressClassName":"x"}}`)
	if err != nil {
		t.Fatal(err)
	}
	for name, meanwhile := range map[string]func(){
		"deleted": func() {
			s.put(r, k, o)
			s.delete(r, k)
		},
		"listed anew": func() { s.replace(r, nil) },
	} {
		s.beginLookup(r, k)
		meanwhile()
		s.finishLookup(r, k, o)
		if c := s.index.Get(r.ref(k)); c != nil {
			t.Errorf("%s meanwhile: the claim %s is back", name, c.Ref)
		}
	}

	// Two lookups overlap, and only the second one finds the object.
	s.beginLookup(r, k)
	s.beginLookup(r, k)
	s.finishLookup(r, k, nil)
	s.finishLookup(r, k, o)
	if s.index.Get(r.ref(k)) == nil {
		t.Error("the second of two lookups found the object and it is not claimed")
	}
}

// FuzzRead checks that every object can be read, and that the requested hosts are canonical, sorted and unique.
func FuzzRead(f *testing.F) {
	for _, o := range related {
		text := o.object
		if strings.Contains(text, "%[1]d") {
			text = fmt.Sprintf(text, 1)
		}
		f.Add(text)
	}

	f.Add("{\"metadata\":{\"name\":\"t\"},\"spec\":{\"routes\":[{\"match\":\"Host(`a.example.org`) && HostSNI( `*`\"}]}}")
	f.Add(`{"metadata":{"name":"e"},"spec":{"endpoints":[null,{"dnsName":"Ä.example.org","recordType":"A","targets":["::ffff:1.2.3.4",
		"x"]}]}}`)
	f.Fuzz(func(t *testing.T, text string) {
		s := newStore(resources())
		for _, r := range s.byID {
			k, o, err := readJSON(r, text)
			if err != nil {
				continue
			}
			s.put(r, k, o)
		}
		for _, c := range claims(s) {
			hasDuplicates := len(slices.Compact(slices.Clone(c.Hosts))) != len(c.Hosts)
			if !slices.IsSorted(c.Hosts) || hasDuplicates {
				t.Errorf("%s requests %q, want sorted and unique", c.Ref, c.Hosts)
			}
			for _, h := range c.Hosts {
				if name, err := backend.Name(h); err != nil || name != h {
					t.Errorf("%s requests %q, whose canonical form is %q (%v)", c.Ref, h, name, err)
				}
			}
		}
	})
}
