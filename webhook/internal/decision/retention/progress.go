package retention

import (
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Progress has the time of the latest change that external-dns has evidently read, by kind and namespace. A watch delivers changes in their
// order, so external-dns has also read all earlier ones.
type Progress map[claim.Ref]time.Time

// Add adds an endpoint that external-dns reports. It is evidence if it has the first address of an Ingress or a Service. A later address
// could equal a former one, and other kinds can have their addresses from the objects of another watch.
func (p Progress) Add(facts claim.Facts, object string, targets []string) {
	ref, _ := claim.ParseRef(object)
	completed := claim.IncompleteUntil(facts, ref)
	hasOwnAddress := ref.Kind == "ingress" || ref.Kind == "service"
	if !completed.After(p.Of(ref)) || !hasOwnAddress || claim.LostTargets(facts, ref) {
		return
	}
	c := facts.ByRef(ref)
	if c != nil && c.HostTargets == nil && len(c.Targets) > 0 && slices.Equal(c.Targets, targets) {
		p[claim.Ref{Kind: ref.Kind, Namespace: ref.Namespace}] = completed
	}
}

// Of returns until when external-dns has read the changes of an object, or the zero time.
func (p Progress) Of(object claim.Ref) time.Time {
	return p[claim.Ref{Kind: object.Kind, Namespace: object.Namespace}]
}
