package zones

import (
	"fmt"
	"slices"
	"strings"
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

// findEdit returns the first edit whose description contains the text.
func findEdit(edits []edittest.Edit, text string) edittest.Edit {
	i := slices.IndexFunc(edits, func(e edittest.Edit) bool { return strings.Contains(e.String(), text) })
	return edits[i]
}

// Some of the generated edits are applied and reverted. The record of another program must stay on both servers.
// None of these edits introduces a new address.
func TestRevertedEdits(t *testing.T) {
	s := newFixture(t)
	p := s.primary("p")
	secondary := s.bind("s", v1alpha1.Secondary, stack.BINDConfig{})
	zone := s.dnszone("zone", s.zone)
	s.create(zone)
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	s.addUnmanaged(p, s.zone, "printer."+s.zone+`. 60 TXT "path=/" "u=guest"`)
	awaitRecord := func() { s.awaitAnswer("printer."+s.zone, "TXT", []string{`"path=/" "u=guest"`}, p, secondary) }
	awaitRecord()

	setup := edittest.Setup{s.editable("DNSServer", "p"), s.editable("DNSServer", "s"), s.editable("DNSZone", "zone")}
	const seed = 1
	edits := edittest.Generate(setup, seed)
	for _, c := range []struct {
		edit     string // part of a description such as "DNSServer NAMESPACE/p recreate"; p is the primary, and s the secondary
		degraded string // the zone's condition Degraded during the edit; empty if it is not checked
	}{
		{edit: "/s misspell metadata.labels.site", degraded: "True Held"},
		{edit: "/s from sibling spec.address", degraded: "True ServersFailing"},
		{edit: "/p recreate"},
		{edit: "/zone recreate"},
		{edit: "/zone rename in two steps"},
	} {
		e := findEdit(edits, c.edit)
		t.Log(e)

		applied := setup
		for _, step := range e.Steps {
			s.replace(applied, step)
			applied = step
		}
		if c.degraded != "" {
			valueBeforeEdit := fmt.Sprint(e.Old)
			s.mentions(s.awaitCondition(zone, v1alpha1.Degraded, c.degraded), valueBeforeEdit)
		}
		awaitRecord()

		// Revert the edit. The DNSZone may be a new object now.
		s.replace(applied, setup)
		zone = s.dnszone("zone", s.zone)
		s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
		s.awaitCondition(zone, v1alpha1.Degraded, "False AsWished")
		awaitRecord()
	}
}

// A user copies the DNSServer of a primary to make a secondary, and changes the address, but not the control channel. The new address
// belongs to another server, or leads to the primary through a proxy. In both cases, the zone on the primary must be kept unchanged.
func TestCopiedServer(t *testing.T) {
	s := newFixture(t)
	other := s.primary("other")
	for name, primaryAddr := range map[string]string{"bind": s.primary("bind").Addr, "knot": s.knot("knot", v1alpha1.Primary).Addr} {
		original := s.serverNamed(name)
		zone := s.dnszone(name, name+"."+s.zone)
		zone.Spec.ServerSelector = s.selector(name)
		s.create(zone)
		s.awaitCondition(original, v1alpha1.Ready, "True Usable") // also reads its spec
		s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
		soa := s.dig(primaryAddr, zone.Spec.ZoneName, "SOA")

		for _, twinAddr := range []string{other.Addr, s.proxy(primaryAddr)} {
			twin := s.server("twin", v1alpha1.Secondary, twinAddr)
			twin.Labels = original.Labels
			twin.Spec.TSIG = original.Spec.TSIG
			twin.Spec.Control = original.Spec.Control
			s.create(twin)
			s.mentions(s.awaitCondition(zone, v1alpha1.Degraded, "True ServersFailing"), "is kept unchanged", twinAddr)

			s.delete(twin)
			s.awaitDeleted(twin)
			s.awaitCondition(zone, v1alpha1.Degraded, "False AsWished")
			s.awaitAnswerAt(primaryAddr, zone.Spec.ZoneName, "SOA", soa...) // a zone that is created again has another serial
		}
	}
}
