// Package manifest reads Kubernetes manifests, and implements an API server that serves them. Clients can read Ingresses, Services and
// Gateways from it instead of from a cluster.
package manifest

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"net/netip"
	"os"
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
	Namespace string     // of objects without a namespace; "" stands for default
	Address   netip.Addr // of load balancers without an address; if it is the zero value, they get none
	// Previous are the objects that were read last, or nil. Objects that still exist keep their age. Objects from a file that cannot be read
	// now are kept unchanged.
	Previous *Objects
}

// Objects are the objects in the manifests.
type Objects struct {
	Count              int       // the number of objects in the manifests
	WithAssumedAddress []Ref     // objects whose address is Input.Address
	WithVariables      []Ref     // objects with variables in host names
	Skipped            []string  // YAML and JSON files in the folders that are not manifests
	Warnings           []Problem // warnings about objects that are used anyway

	all      []*unstructured.Unstructured // in the order of the files
	files    map[identity]string          // the file of each object
	versions map[string][]string          // by API group, the preferred one first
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

// In reports whether a path is a folder, or a file with Kubernetes manifests.
func In(path string) bool {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return true
	}
	objects, _ := Read(Input{Paths: []string{path}})
	return objects.Count > 0
}

// None returns no objects, but all kinds that clients read.
func None() *Objects { return newObjects() }

// With returns other objects of the same kinds. They are served unchanged: nothing is added that a cluster would add.
func (o *Objects) With(objects []*unstructured.Unstructured) *Objects {
	return &Objects{all: objects, versions: o.versions, kinds: o.kinds}
}

// Read reads all manifests that are valid. It returns a Problem for each one that is not.
func Read(in Input) (*Objects, []Problem) {
	in.Namespace = cmp.Or(in.Namespace, "default")
	r := &reader{Input: in, objects: newObjects(), scheme: newScheme(), positions: map[identity]position{}}
	for _, path := range in.Paths {
		r.readPath(path)
	}
	if in.Previous == nil {
		r.Previous = &Objects{}
	}
	r.keepUnreadable()
	r.addMissingGateways()
	r.objects.addClusterFields(in.Address, r.Previous)
	return r.objects, r.problems
}
