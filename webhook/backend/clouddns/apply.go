package clouddns

import (
	"context"
	"sync"

	"google.golang.org/api/dns/v1"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

const (
	// parallel is the number of requests for one zone at a time.
	parallel = 4
	// page is the number of record sets that Cloud DNS lists in one response.
	page = 1000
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
		Service: &writer{Zone: zone, service: s}, Parallel: parallel, Page: page,
		Room: batchwrite.Cost{costAdditions: s.config.BatchSize, costDeletions: s.config.BatchSize, costData: maxData},
	}
}

// writer writes to a managed zone during one Apply.
type writer struct {
	*hosted.Zone[managedZone, *recordSet]
	service *service

	mu            sync.Mutex
	fullErr       error // why record sets cannot be added, nil if they can
	refusedGrowth int   // the smallest number of record sets that could not be added
}

// Encode implements batchwrite.Service.
func (w *writer) Encode(r *backend.RRset) *recordSet { return encode(r) }

// At implements batchwrite.Service.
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

// Send implements batchwrite.Service. Requests that a full zone would reject are not sent.
func (w *writer) Send(ctx context.Context, edits []edit) error {
	added := growth(edits)
	w.mu.Lock()
	fullErr, refusedGrowth := w.fullErr, w.refusedGrowth
	w.mu.Unlock()
	if fullErr != nil && added >= refusedGrowth {
		return fullErr
	}

	err := w.service.client.change(ctx, w.ID, request(edits))
	w.mu.Lock()
	defer w.mu.Unlock()
	isBelowKnownLimit := w.fullErr == nil || added < w.refusedGrowth
	switch {
	case err == nil && added < 0:
		w.fullErr = nil // there is room again
	case classify(err) == full && added > 0 && isBelowKnownLimit:
		w.fullErr, w.refusedGrowth = err, added
	}
	return err
}

// growth returns how many record sets the edits add, less those that they delete.
func growth(edits []edit) (n int) {
	for _, e := range edits {
		if e.After != nil {
			n++
		}
		if e.Before != nil {
			n--
		}
	}
	return n
}

// Refusal implements batchwrite.Service.
func (w *writer) Refusal(err error, edits []edit) batchwrite.Refusal {
	reason := classify(err)
	change := request(edits)
	r := batchwrite.Refusal{Kind: reason.kind(), Err: explain(err, change, backend.Key{}), Named: culpritsOf(err, change)}
	r.About = func(key backend.Key) error { return explain(err, change, key) }

	switch reason {
	case stale:
		r.Reason, r.Kind = batchwrite.Stale, backend.Temporary // Kind is reported only if reading again shows no conflict
	case refused:
		r.Reason = batchwrite.Unfit
	case full: // only new record sets are to blame
		r.Reason, r.Named = batchwrite.Unfit, nil
		for _, e := range edits {
			if e.Before == nil {
				r.Named = append(r.Named, e.Key())
			}
		}
	case faulty:
		r.Reason = batchwrite.Failed
	default:
		r.Reason, r.Err = batchwrite.Closed, w.service.explain(err)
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
