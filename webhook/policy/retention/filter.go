package retention

import (
	"strings"

	"github.com/spokedns/spokedns/internal/ownership"
)

// Filter is the probable reason why external-dns does not report an object.
type Filter int

// The reasons.
const (
	unknownFilter    Filter = iota
	objectFilter            // external-dns reports other objects of the kind in the same namespace
	namespaceFilter         // it only reports objects of the kind in other namespaces
	missingSource           // it reports no object of the kind
	EmptyLabelFilter        // it reports nothing at all, and the configuration allows to delete everything
)

// OmitsKind reports whether external-dns reports no object of the kind.
func (f Filter) OmitsKind() bool { return f == missingSource || f == EmptyLabelFilter }

// String returns the reason for users.
func (f Filter) String() string {
	return [...]string{
		unknownFilter:    "one of its filters",
		objectFilter:     "a filter, such as --label-filter, --annotation-filter or --ingress-class",
		namespaceFilter:  "its --namespace, or another filter",
		missingSource:    "a missing --source, or no permission to read the object, or a filter for all, such as --exclude-target-net",
		EmptyLabelFilter: "its --label-filter, which matches no object, so that all its records are being deleted",
	}[f]
}

// Sources has the kinds of the objects that external-dns has reported, and the namespaces of each kind.
type Sources map[string]map[string]bool

// Add adds an object, such as "ingress/shop/front".
func (s Sources) Add(object string) {
	kind, _, _ := strings.Cut(object, "/")
	if s[kind] == nil {
		s[kind] = map[string]bool{}
	}
	s[kind][ownership.Namespace(object)] = true
}

// FilterOf returns the probable reason why an object is not among them. mayEmpty is true if the configuration allows to delete everything.
func (s Sources) FilterOf(object string, mayEmpty bool) Filter {
	kind, _, _ := strings.Cut(object, "/")
	switch {
	case len(s) == 0 && mayEmpty:
		return EmptyLabelFilter
	case s[kind] == nil:
		return missingSource
	case !s[kind][ownership.Namespace(object)]:
		return namespaceFilter
	}
	return objectFilter
}
