// Package manifest reads Kubernetes manifests, and implements an API server that serves them. Clients can read Ingresses, Services and
// Gateways from it instead of from a cluster.
package manifest

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"net/netip"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Input specifies the manifests, and what a cluster would add to them.
type Input struct {
	Paths     []string   // files, folders with *.yaml, *.yml and *.json, and "-" for Stdin
	Exclude   string     // a file in the folders that is not a manifest
	Stdin     io.Reader  // only needed for "-"
	StdinName string     // the name of Stdin in problems; the default is "stdin"
	Release   *Objects   // the objects of a rendered chart, added unless the manifests have them too; can be nil
	Namespace string     // the namespace for objects that specify no namespace; the default is "default"
	Address   netip.Addr // the address for load balancers without an address; the zero value assigns no address
	// Previous are the objects that were read last, or nil. Objects that still exist keep their age. Objects from a file that cannot be read
	// now are kept unchanged.
	Previous *Objects
}

// Objects are the objects in the manifests.
type Objects struct {
	Count              int       // the number of objects in the manifests
	WithAssumedAddress []Ref     // objects whose address is assumed
	AssumedGateways    []Ref     // Gateways that objects name, but that are in no manifest
	WithVariables      []Ref     // objects with variables in host names
	Skipped            []string  // YAML and JSON files in the folders that are not manifests
	Warnings           []Problem // warnings about objects that are used anyway

	all      []*unstructured.Unstructured       // in the order of the files
	byRef    map[Ref]*unstructured.Unstructured // the first object, if several API groups have the kind
	files    map[identity]string                // the file of each object
	assumed  map[Ref]bool                       // whether the address in the status is assumed
	deleted  []identity                         // Gateways that objects name, and that only earlier manifests had
	versions map[string][]string                // by API group, the preferred one first
	kinds    map[schema.GroupResource]string
}

// Ref identifies an object.
type Ref struct{ Kind, Namespace, Name string }

// String returns a text such as "Ingress shop/web".
func (r Ref) String() string {
	if r.Namespace == "" {
		return r.Kind + " " + r.Name
	}
	return r.Kind + " " + r.Namespace + "/" + r.Name
}

// Resource returns the "resource" label that external-dns stores in ownership records.
func (r Ref) Resource() string {
	return claim.KindOf(r.Kind) + "/" + r.Namespace + "/" + r.Name
}

func refOf(u *unstructured.Unstructured) Ref { return Ref{u.GetKind(), u.GetNamespace(), u.GetName()} }

// Problem is a part of the manifests that is skipped or has a warning, and the reason.
type Problem struct {
	File string
	Line int // 0: the whole file
	What string
	More int // the number of other objects with the same problem

	Serious    bool // the cluster gets other objects than those in the files, or an object almost certainly has a mistake
	Unrendered bool // kustomize or Flux changes the objects before the cluster gets them
}

// Error returns a text such as "shop.yaml:12: …".
func (p Problem) Error() string {
	text := p.File + ": " + p.What
	if p.Line > 0 {
		text = fmt.Sprintf("%s:%d: %s", p.File, p.Line, p.What)
	}
	if p.More > 0 {
		text += fmt.Sprintf(" (and %d more alike)", p.More)
	}
	return text
}

// Kinds returns the kinds of the objects.
func (o *Objects) Kinds() []schema.GroupKind {
	kinds := map[schema.GroupKind]bool{}
	for _, u := range o.all {
		kinds[u.GroupVersionKind().GroupKind()] = true
	}
	return slices.Collect(maps.Keys(kinds))
}

// OfKind returns the objects of some kinds, in any API group.
func (o *Objects) OfKind(kinds ...string) (all []*unstructured.Unstructured) {
	for _, u := range o.all {
		if slices.Contains(kinds, u.GetKind()) {
			all = append(all, u)
		}
	}
	return all
}

// Find returns an object, or nil.
func (o *Objects) Find(ref Ref) *unstructured.Unstructured { return o.byRef[ref] }

// fieldsOf returns the fields of an object, or nil.
func (o *Objects) fieldsOf(kind, namespace, name string) map[string]any {
	if u := o.Find(Ref{kind, namespace, name}); u != nil {
		return u.Object
	}
	return nil
}

// WithHosts returns the objects that have host names or targets.
func (o *Objects) WithHosts() (all []Ref) {
	for _, u := range o.all {
		if affectsDNS(u) && len(dnsTexts(u.Object)) > 0 {
			all = append(all, refOf(u))
		}
	}
	return all
}

// With returns other objects of the same kinds. They are served unchanged: nothing is added that a cluster would add.
func (o *Objects) With(objects []*unstructured.Unstructured) *Objects {
	other := &Objects{byRef: map[Ref]*unstructured.Unstructured{}, versions: o.versions, kinds: o.kinds}
	for _, u := range objects {
		other.addObject(u)
	}
	return other
}

// Read reads all manifests that are valid. It returns a Problem for each one that is not.
func Read(in Input) (*Objects, []Problem) {
	in.Namespace = cmp.Or(in.Namespace, "default")
	r := &reader{
		Input: in, objects: None(), scheme: newScheme(),
		positions: map[identity]position{}, dnsObjects: map[string][]*unstructured.Unstructured{},
	}
	for _, path := range in.Paths {
		r.readPath(path)
	}
	r.Previous = r.previous()
	r.checkKustomizations()
	r.keepUnreadable()
	r.addRelease()
	r.addMissingGateways()
	r.objects.addClusterFields(r.Previous)
	if in.Address.IsValid() {
		r.objects.AssumeAddresses(func(string) netip.Addr { return in.Address })
	}
	return r.objects, r.problems
}

func (r *reader) previous() *Objects { return cmp.Or(r.Previous, &Objects{}) }

// addRelease adds the objects of Input.Release, such as its DNSZones.
func (r *reader) addRelease() {
	if r.Release == nil {
		return
	}
	for _, u := range r.Release.all {
		file, isInChart := r.Release.files[identityOf(u)]
		if _, exists := r.positions[identityOf(u)]; isInChart && !exists {
			r.positions[identityOf(u)] = position{file: file}
			r.objects.files[identityOf(u)] = "" // it is in no file of the manifests
			r.objects.add(u.DeepCopy())
		}
	}
}
