package externaldns

import (
	"context"
	"maps"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"
)

// Webhook has the calls of the webhook protocol, like view.Whole.
type Webhook interface {
	Filter(listsZones bool) (*endpoint.DomainFilter, error)
	Records(ctx context.Context) ([]*endpoint.Endpoint, error)
	Adjust(ctx context.Context, found []*endpoint.Endpoint) ([]*endpoint.Endpoint, error)
	Apply(ctx context.Context, changes *plan.Changes) error
}

// webhookProvider is a webhook as the provider of external-dns. Everything is copied, as between two processes, so that neither side can
// modify data of the other.
type webhookProvider struct {
	ctx     context.Context //nolint:containedctx // external-dns's AdjustEndpoints has none
	webhook Webhook
	listed  []*endpoint.Endpoint // the last result of Records
}

// Records implements provider.Provider.
func (p *webhookProvider) Records(ctx context.Context) ([]*endpoint.Endpoint, error) {
	records, err := p.webhook.Records(ctx)
	if err != nil {
		return nil, err
	}
	p.listed = asReceived(records)
	return p.listed, nil
}

// AdjustEndpoints implements provider.Provider.
func (p *webhookProvider) AdjustEndpoints(found []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) {
	adjusted, err := p.webhook.Adjust(p.ctx, asReceived(found))
	return asReceived(adjusted), err
}

// ApplyChanges implements provider.Provider.
func (p *webhookProvider) ApplyChanges(ctx context.Context, changes *plan.Changes) error {
	return p.webhook.Apply(ctx, &plan.Changes{
		Create: asReceived(changes.Create), UpdateOld: asReceived(changes.UpdateOld), UpdateNew: asReceived(changes.UpdateNew),
		Delete: asReceived(changes.Delete),
	})
}

// GetDomainFilter implements provider.Provider.
func (p *webhookProvider) GetDomainFilter() endpoint.DomainFilterInterface {
	const listsZones = false // as in the chart
	filter, err := p.webhook.Filter(listsZones)
	if err != nil {
		return &endpoint.DomainFilter{} // Records and AdjustEndpoints return the error
	}
	return filter
}

// asReceived returns what the other side decodes from a message with these endpoints. A message omits empty lists and maps.
func asReceived(sent []*endpoint.Endpoint) []*endpoint.Endpoint {
	received := make([]*endpoint.Endpoint, len(sent))
	for i, e := range sent {
		received[i] = &endpoint.Endpoint{
			DNSName: e.DNSName, RecordType: e.RecordType, SetIdentifier: e.SetIdentifier, RecordTTL: e.RecordTTL,
			Targets: slices.Concat(e.Targets), ProviderSpecific: slices.Concat(e.ProviderSpecific),
		}
		if len(e.Labels) > 0 {
			received[i].Labels = maps.Clone(e.Labels)
		}
	}
	return received
}
