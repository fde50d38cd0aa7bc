package clouddns

import (
	"context"

	"google.golang.org/api/dns/v1"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

const (
	// parallel is the number of requests for one zone at a time.
	parallel = 4
	// pageSize is the number of record sets that Cloud DNS lists in one response.
	pageSize = 1000
)

// The indexes of the quantities in a batchwrite.Cost.
const (
	costAdditions = iota
	costDeletions
	costData
)

// Batches implements hosted.Service.
func (s *service) Batches(
	_ context.Context, zone *hosted.Zone[managedZone, *recordSet], _ []backend.Change,
) batchwrite.Batches[*recordSet] {
	return batchwrite.Batches[*recordSet]{
		Service: &writer{Zone: zone, service: s}, Parallel: parallel, Page: pageSize,
		Room: batchwrite.Cost{costAdditions: s.config.BatchSize, costDeletions: s.config.BatchSize, costData: maxData},
	}
}

// writer writes to a managed zone during one Apply.
type writer struct {
	*hosted.Zone[managedZone, *recordSet]
	service *service
}

// Encode implements batchwrite.Service.
func (w *writer) Encode(r *backend.RRset) *recordSet { return encode(r) }

// At implements batchwrite.Service. It reads all record sets of a name.
func (w *writer) At(ctx context.Context, name string, _ []string, _ []record) (records []record, err error) {
	err = w.service.client.records(ctx, w.ID, name, func(page []*recordSet) {
		for _, raw := range page {
			records = append(records, toRecord(w.Name, raw))
		}
	})
	return records, w.Failure(ctx, err)
}

// Cost implements batchwrite.Service. Cloud DNS limits the additions, the deletions, and the data of both.
func (w *writer) Cost(e edit) (c batchwrite.Cost) {
	if e.After != nil {
		c[costAdditions] = 1
		c[costData] += dataSize(e.After.Raw.Rrdatas)
	}
	if e.Before != nil {
		c[costDeletions] = 1
		c[costData] += dataSize(e.Before.Raw.Rrdatas)
	}
	return c
}

// Send implements batchwrite.Service.
func (w *writer) Send(ctx context.Context, edits []edit) error {
	return w.service.client.change(ctx, w.ID, request(edits))
}

// Refusal implements batchwrite.Service. It returns why a request has failed, and in Named the record sets that are to blame.
func (w *writer) Refusal(err error, edits []edit) batchwrite.Refusal {
	reason := classify(err)
	change := request(edits)
	wholeChange := backend.Key{}
	r := batchwrite.Refusal{
		Kind:  reason.kind(),
		Err:   explain(err, change, wholeChange),
		Named: culpritsOf(err, change),
		About: func(key backend.Key) error { return explain(err, change, key) },
	}

	switch reason {
	case stale: // the records are read again. If that shows no conflict, the error is only temporary
		r.Reason, r.Kind = batchwrite.Stale, backend.Temporary
	case refused: // a record cannot be stored, or the request is too large
		r.Reason = batchwrite.Unfit
	case full:
		r.Reason = batchwrite.Full
	case faulty: // Cloud DNS has failed, and may or may not have made the change
		r.Reason = batchwrite.Failed
	default: // every request to the zone would fail now, for example with an invalid token
		r.Reason, r.Err = batchwrite.Closed, w.service.handleZoneError(err)
		if isDeniedByIAM(err) { // its conditions can grant single record sets
			r.Reason = batchwrite.Forbidden
		}
	}
	return r
}

// request returns the change that makes the edits.
func request(edits []edit) *dns.Change {
	c := &dns.Change{}
	for _, e := range edits {
		if e.Before != nil {
			c.Deletions = append(c.Deletions, withTTL(e.Before.Raw))
		}
		if e.After != nil {
			c.Additions = append(c.Additions, withTTL(e.After.Raw))
		}
	}
	return c
}

// withTTL returns a record set that is sent with its TTL even if that is 0.
func withTTL(r *recordSet) *recordSet {
	return &recordSet{Name: r.Name, Type: r.Type, Ttl: r.Ttl, Rrdatas: r.Rrdatas, ForceSendFields: []string{"Ttl"}}
}
