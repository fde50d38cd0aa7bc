package retention

import (
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Progress has the time of the latest change that external-dns has evidently read, by kind and namespace. A watch delivers changes in their
// order, so external-dns has also read all earlier ones.
type Progress map[claim.Ref]time.Time

// Add adds an endpoint that external-dns reports. If it has the first address of an Ingress or a Service, external-dns has read the change
// that assigned this address.
//
// A later address proves nothing, because it could equal a former one. Neither do other kinds, which can have their addresses from the
// objects of another watch.
func (p Progress) Add(facts claim.Facts, object string, targets []string) {
	ref, _ := claim.ParseRef(object)
	addressedAt := claim.IncompleteUntil(facts, ref)
	isNewer := addressedAt.After(p.Of(ref))
	hasOwnAddress := ref.Kind == "ingress" || ref.Kind == "service"
	if !isNewer || !hasOwnAddress {
		return
	}
	if hadEarlierAddress := claim.LostTargets(facts, ref); hadEarlierAddress {
		return
	}
	c := facts.ByRef(ref)
	if c == nil {
		return
	}
	hasSameTargetsForAllHosts := c.HostTargets == nil && len(c.Targets) > 0
	if hasSameTargetsForAllHosts && slices.Equal(c.Targets, targets) {
		p[claim.Ref{Kind: ref.Kind, Namespace: ref.Namespace}] = addressedAt
	}
}

// Of returns until when external-dns has read the changes of an object, or the zero time.
func (p Progress) Of(object claim.Ref) time.Time {
	return p[claim.Ref{Kind: object.Kind, Namespace: object.Namespace}]
}
