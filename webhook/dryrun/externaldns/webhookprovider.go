package externaldns

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/view/parallel"
)

// Webhook has the calls of the webhook protocol, like view.Whole.
type Webhook interface {
	Filter() (*endpoint.DomainFilter, error)
	Records(ctx context.Context) ([]*endpoint.Endpoint, error)
	Adjust(ctx context.Context, found []*endpoint.Endpoint) ([]*endpoint.Endpoint, error)
	Apply(ctx context.Context, changes *plan.Changes) error
}

// webhookProvider is a webhook as the provider of external-dns. Everything is converted to JSON and back, as between two processes, so that
// neither side can modify data of the other.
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
	p.listed, err = throughJSON(records)
	return p.listed, err
}

// AdjustEndpoints implements provider.Provider.
func (p *webhookProvider) AdjustEndpoints(found []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) {
	sent, err := throughJSON(found)
	if err != nil {
		return nil, err
	}
	adjusted, err := p.webhook.Adjust(p.ctx, sent)
	if err != nil {
		return nil, err
	}
	return throughJSON(adjusted)
}

// ApplyChanges implements provider.Provider.
func (p *webhookProvider) ApplyChanges(ctx context.Context, changes *plan.Changes) error {
	sent := *changes
	for _, list := range []*[]*endpoint.Endpoint{&sent.Create, &sent.UpdateOld, &sent.UpdateNew, &sent.Delete} {
		decoded, err := throughJSON(*list)
		if err != nil {
			return err
		}
		*list = decoded
	}
	return p.webhook.Apply(ctx, &sent)
}

// GetDomainFilter implements provider.Provider.
func (p *webhookProvider) GetDomainFilter() endpoint.DomainFilterInterface {
	filter, err := p.webhook.Filter()
	if err != nil {
		return &endpoint.DomainFilter{} // Records and AdjustEndpoints return the error
	}
	return filter
}

// throughJSON returns what the other side decodes from a message with these endpoints.
func throughJSON(endpoints []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) {
	decoded := make([][]*endpoint.Endpoint, parallel.Chunks(len(endpoints)))
	errs := make([]error, len(decoded))
	err := parallel.InChunks(len(endpoints), func(chunk, from, to int) {
		message, _ := json.Marshal(endpoints[from:to]) // the type has nothing that cannot be encoded
		errs[chunk] = json.Unmarshal(message, &decoded[chunk])
	})
	return slices.Concat(decoded...), errors.Join(append(errs, err)...)
}
