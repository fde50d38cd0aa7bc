package externaldns

import (
	"context"
	"errors"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"
	upstream "sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"
	"sigs.k8s.io/external-dns/provider"
	"sigs.k8s.io/external-dns/registry/txt"
)

// OwnershipRecords returns the ownership records that external-dns would create together with the given records.
func (e *ExternalDNS) OwnershipRecords(ctx context.Context, records []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) {
	if e.config.Registry != upstream.RegistryTXT {
		return nil, errors.New("external-dns stores no owners with --registry=" + e.config.Registry)
	}
	recorded := &recorder{}
	registry, err := txt.New(e.config, recorded)
	if err != nil {
		return nil, err
	}
	created := slices.Clone(records)
	for _, record := range records {
		if former := e.asFormerAlias(record); former != nil {
			created = append(created, former)
		}
	}
	if err := registry.ApplyChanges(ctx, &plan.Changes{Create: created}); err != nil {
		return nil, err
	}
	isOther := func(e *endpoint.Endpoint) bool { return e.Labels[endpoint.OwnedRecordLabelKey] == "" }
	return slices.DeleteFunc(recorded.Create, isOther), nil
}

// recorder is a provider without records, which stores the requested changes.
type recorder struct {
	provider.BaseProvider
	plan.Changes
}

// Records implements provider.Provider.
func (*recorder) Records(context.Context) ([]*endpoint.Endpoint, error) { return nil, nil }

// ApplyChanges implements provider.Provider.
func (r *recorder) ApplyChanges(_ context.Context, c *plan.Changes) error {
	r.Changes = *c
	return nil
}
