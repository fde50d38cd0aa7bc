package view

import (
	"context"
	"iter"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/extdns"
)

// InParts has the calls of external-dns in the form in which the webhook serves them. Provider and Switch implement it.
type InParts interface {
	Filter(listsZones bool) (*endpoint.DomainFilter, error)
	Labelled(ctx context.Context) (Labelled, error)
	AdjustParts(ctx context.Context, parts iter.Seq2[[]*endpoint.Endpoint, error], respond func([]*endpoint.Endpoint)) error
	ApplyParts(ctx context.Context, parts iter.Seq2[*plan.Changes, error]) error
}

// Whole adapts InParts to a caller in the same process, which has all endpoints of a call in memory.
type Whole struct{ InParts }

// Records returns the existing records, including the ownership records.
func (w Whole) Records(ctx context.Context) ([]*endpoint.Endpoint, error) {
	response, err := w.Labelled(ctx)
	if err != nil {
		return nil, err
	}
	all := response.records.Endpoints()
	for _, e := range all {
		response.label(e)
	}
	return all, nil
}

// Adjust returns the whole response of AdjustParts.
func (w Whole) Adjust(ctx context.Context, in []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) {
	out := make([]*endpoint.Endpoint, 0, len(in))
	err := w.AdjustParts(ctx, extdns.OnePart(in), func(part []*endpoint.Endpoint) {
		for _, e := range part {
			out = append(out, e.DeepCopy())
		}
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// Apply is ApplyParts with one part.
func (w Whole) Apply(ctx context.Context, changes *plan.Changes) error {
	return w.ApplyParts(ctx, extdns.OnePart(changes))
}
