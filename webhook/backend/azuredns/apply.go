package azuredns

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

type (
	record = batchwrite.Record[stored]
	edit   = batchwrite.Edit[stored]
)

// stored is what Azure stores of a record set in addition to the RRset.
type stored struct {
	etag     string             // ETag from the last read or write of the record set
	metadata map[string]*string // without Config.Tags, an update keeps it
	emptyTTL time.Duration      // TTL of a record set without values, which has no RRset
}

// Batches implements hosted.Service.
func (s *service) Batches(_ context.Context, zone *hosted.Zone[zoneID, stored], _ []backend.Change) batchwrite.Batches[stored] {
	// A throttled zone does not delay the others, because each Apply has its own requests.
	return batchwrite.Batches[stored]{Service: writer{zone, s}, Scope: batchwrite.RRset, Parallel: s.config.Concurrency, Page: pageSize}
}

// writer writes to a zone during one Apply.
type writer struct {
	*hosted.Zone[zoneID, stored]
	service *service
}

// Encode implements batchwrite.Service. A record set gets its ETag when it is written.
func (w writer) Encode(*backend.RRset) stored { return stored{} }

// At implements batchwrite.Service.
func (w writer) At(ctx context.Context, name string, types []string, known []record) ([]record, error) {
	for _, r := range known {
		if !slices.Contains(types, r.Type) {
			types = append(types, r.Type)
		}
	}
	var records []record
	for _, typ := range types {
		r, err := w.service.client.get(ctx, w.ID, backend.Key{Name: name, Type: typ})
		if err != nil {
			return nil, w.Failure(ctx, err)
		}
		if r != nil {
			records = append(records, *r)
		}
	}
	return records, nil
}

// Send implements batchwrite.Service. It writes one record set if the existing one still has the known ETag, or still does not exist.
func (w writer) Send(ctx context.Context, edits []edit) (err error) {
	e := edits[0] // with the scope RRset, a request has one edit
	etag := ""
	if e.Before != nil {
		etag = e.Before.Raw.etag
		if etag == "" {
			return errUnguarded
		}
	}
	if e.After == nil {
		err = w.service.client.remove(ctx, w.ID, e.Key(), etag)
	} else {
		err = w.put(ctx, e, etag)
	}
	if err != nil {
		return hosted.Reword(err, explained(ctx, err).Error())
	}
	return nil
}

// put writes the new record set of an edit, and stores its metadata and its new ETag in e.After.
func (w writer) put(ctx context.Context, e edit, etag string) (err error) {
	after := *e.After // a copy, so that an empty record set gets its RRset only for this request
	switch {
	case after.Set == nil: // an empty record set is restored
		after.Set = &backend.RRset{Key: after.Key, TTL: after.Raw.emptyTTL}
	case w.service.config.Tags:
		e.After.Raw.metadata = metadataOf(after.Set)
	case e.Before != nil:
		e.After.Raw.metadata = e.Before.Raw.metadata
	}
	after.Raw = e.After.Raw
	e.After.Raw.etag, err = w.service.client.put(ctx, w.ID, after, etag)
	return err
}

// errUnguarded means that a write could overwrite changes of other programs.
var errUnguarded = errors.New("the record set has no ETag that identifies its version, so it is not changed until it has one")

// Refusal implements batchwrite.Service.
func (w writer) Refusal(err error, _ []edit) batchwrite.Refusal {
	var throttled *throttledError
	var identity *azidentity.AuthenticationFailedError
	r := batchwrite.Refusal{Reason: batchwrite.Failed, Kind: kindOf(err), Err: err}
	switch {
	case errors.As(err, &throttled):
		r.Reason = batchwrite.Late
	case hasStatus(err, http.StatusNotFound): // the zone, its resource group or its subscription does not exist
		w.service.Forget()
		r.Reason = batchwrite.Closed
	case hasStatus(err, http.StatusUnauthorized), errors.As(err, &identity):
		r.Reason = batchwrite.Closed
	case r.Kind == backend.Conflict, errors.Is(err, errUnguarded):
		r.Reason = batchwrite.Stale
	case r.Kind == backend.Rejected:
		r.Reason = batchwrite.Unfit
	case r.Kind == backend.Denied:
		r.Reason = batchwrite.Forbidden
	}
	return r
}
