package memory

import (
	"context"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
)

// raw is empty: a record set has no data other than its values.
type raw struct{}

type (
	record = batchwrite.Record[raw]
	edit   = batchwrite.Edit[raw]
)

// zone contains the records of one zone by name, and implements batchwrite.Service.
type zone struct {
	name   string
	limits backend.Limits
	names  map[string][]record
	listed []backend.RRset // the last result of list; nil after a change
}

func (z *zone) list() []backend.RRset {
	if z.listed == nil {
		z.listed = make([]backend.RRset, 0, len(z.names))
		for _, records := range z.names {
			for _, r := range records {
				z.listed = append(z.listed, *r.Set)
			}
		}
	}
	return z.listed
}

// set replaces the RRset of a key, or deletes it if r is nil. The slices in names are never modified, because callers still use them.
func (z *zone) set(k backend.Key, r *backend.RRset) {
	records := slices.DeleteFunc(slices.Clone(z.names[k.Name]), func(o record) bool { return o.Key == k })
	if r != nil {
		records = append(records, record{Key: k, Set: r})
	}
	z.names[k.Name] = records
	if len(records) == 0 {
		delete(z.names, k.Name)
	}
	z.listed = nil
}

// Form implements batchwrite.Service.
func (z *zone) Form(c backend.Change) (backend.Change, error) {
	return batchwrite.Formed(z.limits, z.name, c)
}

// Flattens implements batchwrite.Flattener.
func (z *zone) Flattens(name string) bool { return name == z.name && z.limits.Flattens() }

// Encode implements batchwrite.Service.
func (z *zone) Encode(*backend.RRset) raw { return raw{} }

// At implements batchwrite.Service.
func (z *zone) At(_ context.Context, name string, _ []string, _ []record) ([]record, error) {
	return z.names[name], nil
}

// All implements batchwrite.Service.
func (z *zone) All(context.Context) (*batchwrite.Content[raw], error) {
	return &batchwrite.Content[raw]{Names: z.names, Count: len(z.names)}, nil
}

// Cost implements batchwrite.Service.
func (z *zone) Cost(edit) batchwrite.Cost { return batchwrite.Cost{1} }

// Send implements batchwrite.Service. It always succeeds, because the backend is locked and no other client can have changed the zone.
func (z *zone) Send(_ context.Context, edits []edit) error {
	for _, e := range edits {
		if e.After == nil {
			z.set(e.Key(), nil)
		} else {
			z.set(e.Key(), e.After.Set)
		}
	}
	return nil
}

// Refusal implements batchwrite.Service.
func (z *zone) Refusal(err error, _ []edit) batchwrite.Refusal {
	return batchwrite.Refusal{Reason: batchwrite.Failed, Err: err}
}
