package view

import (
	"context"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"
)

// SetPartSize makes Adjust decide about this number of endpoints at a time.
func (p *Provider) SetPartSize(endpoints int) { p.adjuster.partSize = endpoints }

func (p *Provider) Records(ctx context.Context) ([]*endpoint.Endpoint, error) {
	return Whole{p}.Records(ctx)
}

func (p *Provider) Adjust(ctx context.Context, in []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) {
	return Whole{p}.Adjust(ctx, in)
}

func (p *Provider) Apply(ctx context.Context, changes *plan.Changes) error {
	return Whole{p}.Apply(ctx, changes)
}

func (s *Switch) Records(ctx context.Context) ([]*endpoint.Endpoint, error) {
	return Whole{s}.Records(ctx)
}

func (s *Switch) Adjust(ctx context.Context, in []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) {
	return Whole{s}.Adjust(ctx, in)
}

func (s *Switch) Apply(ctx context.Context, changes *plan.Changes) error {
	return Whole{s}.Apply(ctx, changes)
}
