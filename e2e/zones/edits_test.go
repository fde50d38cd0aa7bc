package zones

import (
	"fmt"
	"regexp"
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/edittest"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// editable returns the spec and the labels of an existing object.
func (s *fixture) editable(kind, name string) edittest.Object {
	o := edittest.Object{Kind: kind, Namespace: s.ns, Name: name, Fields: map[string]any{}}
	u := objectOf(o)
	s.must(shared.client.Get(s.ctx, keyOf(u), u))
	o.Fields["spec"] = u.Object["spec"]
	s.must(unstructured.SetNestedStringMap(o.Fields, u.GetLabels(), "metadata", "labels"))
	return o
}

func objectOf(o edittest.Object) *unstructured.Unstructured {
	u := &unstructured.Unstructured{Object: runtime.DeepCopyJSON(o.Fields)}
	u.SetGroupVersionKind(v1alpha1.GroupVersion().WithKind(o.Kind))
	u.SetNamespace(o.Namespace)
	u.SetName(o.Name)
	return u
}

// replace creates and updates the objects of a setup, and then deletes those that only the former setup has.
func (s *fixture) replace(former, next edittest.Setup) {
	has := func(setup edittest.Setup, o edittest.Object) bool {
		return slices.ContainsFunc(setup, func(other edittest.Object) bool { return other.String() == o.String() })
	}
	for _, o := range next {
		if !has(former, o) {
			s.create(objectOf(o))
			continue
		}
		change(s, objectOf(o), func(u *unstructured.Unstructured) {
			u.Object["spec"] = objectOf(o).Object["spec"]
			u.SetLabels(objectOf(o).GetLabels())
		})
	}
	for _, o := range former {
		if !has(next, o) {
			s.delete(objectOf(o))
			s.awaitDeleted(objectOf(o))
		}
	}
}

// A sample of the generated edits keeps the record of another program. None of them introduces an address.
func TestRevertedEdits(t *testing.T) {
	s := newFixture(t)
	p := s.primary("p")
	secondary := s.bind("s", v1alpha1.Secondary, stack.BINDConfig{})
	zone := s.dnszone("zone", s.zone)
	s.create(zone)
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	s.update(p, s.zone, "printer."+s.zone+`. 60 TXT "path=/" "u=guest"`)
	awaitRecord := func() { s.awaitAnswer("printer."+s.zone, "TXT", []string{`"path=/" "u=guest"`}, p, secondary) }
	awaitRecord()

	setup := edittest.Setup{s.editable("DNSServer", "p"), s.editable("DNSServer", "s"), s.editable("DNSZone", "zone")}
	const seed = 1
	edits := edittest.Generate(setup, seed)
	// Each edit begins with the name of its object: the secondary s, the primary p, or the zone.
	for _, c := range []struct{ edit, degraded string }{
		{edit: "/s misspell metadata.labels.site", degraded: "True Held"},
		{edit: "/s from sibling spec.address", degraded: "True ServersFailing"},
		{edit: "/p recreate"},
		{edit: "/zone recreate"},
		{edit: "/zone rename in two steps"},
	} {
		matches := regexp.MustCompile(c.edit).MatchString
		e := edits[slices.IndexFunc(edits, func(e edittest.Edit) bool { return matches(e.String()) })]
		t.Log(e)

		applied := setup
		for _, step := range e.Steps {
			s.replace(applied, step)
			applied = step
		}
		if c.degraded != "" {
			s.mentions(s.awaitCondition(zone, v1alpha1.Degraded, c.degraded), fmt.Sprint(e.Old))
		}
		awaitRecord()

		s.replace(applied, setup)
		zone = s.dnszone("zone", s.zone)
		s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
		s.awaitCondition(zone, v1alpha1.Degraded, "False AsWished")
		awaitRecord()
	}
}

// A secondary has the control channel of the primary, and the address of another server or another address of the primary.
func TestCopiedServer(t *testing.T) {
	s := newFixture(t)
	other := s.primary("other")
	for name, addr := range map[string]string{"bind": s.primary("bind").Addr, "knot": s.knot("knot", v1alpha1.Primary).Addr} {
		original := s.server(name, "", "") // only the name; awaitCondition reads the rest
		zone := s.dnszone(name, name+"."+s.zone)
		zone.Spec.ServerSelector = s.selector(name)
		s.create(zone)
		s.awaitCondition(original, v1alpha1.Ready, "True Usable")
		s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
		soa := s.dig(addr, zone.Spec.ZoneName, "SOA")

		for _, address := range []string{other.Addr, s.proxy(addr)} {
			twin := s.server("twin", v1alpha1.Secondary, address)
			twin.Labels = original.Labels
			twin.Spec.TSIG = original.Spec.TSIG
			twin.Spec.Control = original.Spec.Control
			s.create(twin)
			s.mentions(s.awaitCondition(zone, v1alpha1.Degraded, "True ServersFailing"), "is kept unchanged", address)

			s.delete(twin)
			s.awaitDeleted(twin)
			s.awaitCondition(zone, v1alpha1.Degraded, "False AsWished")
			s.awaitAnswerAt(addr, zone.Spec.ZoneName, "SOA", soa...) // a zone that is created again has another serial
		}
	}
}
