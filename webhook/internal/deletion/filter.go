package deletion

import (
	"strings"

	"github.com/spokedns/spokedns/webhook/ownership"
)

// filter is the probable reason why external-dns does not report an object.
type filter int

const (
	unknownFilter    filter = iota
	objectFilter            // external-dns reports other objects of the kind in the same namespace
	namespaceFilter         // it only reports objects of the kind in other namespaces
	missingSource           // it reports no object of the kind
	emptyLabelFilter        // it reports nothing at all, and the configuration allows to delete everything
)

func (f filter) String() string {
	return [...]string{
		unknownFilter:    "one of its filters",
		objectFilter:     "a filter, such as --label-filter, --annotation-filter or --ingress-class",
		namespaceFilter:  "its --namespace, or another filter",
		missingSource:    "a missing --source, or no permission to read the object",
		emptyLabelFilter: "its --label-filter, which matches no object, so that all its records are being deleted",
	}[f]
}

// Reported has the kinds of the objects that external-dns has reported, and the namespaces of each kind.
type Reported map[string]map[string]bool

// Add adds an object, such as "ingress/shop/front".
func (r Reported) Add(object string) {
	kind, _, _ := strings.Cut(object, "/")
	if r[kind] == nil {
		r[kind] = map[string]bool{}
	}
	r[kind][ownership.Namespace(object)] = true
}

func (r Reported) filterOf(object string, s Settings) filter {
	switch kind, _, _ := strings.Cut(object, "/"); {
	case len(r) == 0 && s.EmptiesZones():
		return emptyLabelFilter
	case r[kind] == nil:
		return missingSource
	case !r[kind][ownership.Namespace(object)]:
		return namespaceFilter
	}
	return objectFilter
}
