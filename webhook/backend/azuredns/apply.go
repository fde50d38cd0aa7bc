package azuredns

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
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

// At implements batchwrite.Service. It reads the record sets of a name that have one of the types, or the type of a known record.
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
	etag := ""    // the record set must not exist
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
	isEmpty := e.After.Set == nil // an undo restores a record set without values, which has its metadata already
	if !isEmpty {
		e.After.Raw.metadata = w.metadataAfter(e)
	}
	request := *e.After
	if isEmpty {
		request.Set = &backend.RRset{Key: request.Key, TTL: request.Raw.emptyTTL}
	}
	e.After.Raw.etag, err = w.service.client.put(ctx, w.ID, request, etag)
	return err
}

// metadataAfter returns the metadata to write: the tags of the RRset if the settings manage them, and otherwise the existing metadata.
func (w writer) metadataAfter(e edit) map[string]*string {
	switch {
	case w.service.config.Tags:
		return metadataOf(e.After.Set)
	case e.Before != nil:
		return e.Before.Raw.metadata
	}
	return e.After.Raw.metadata
}

// errUnguarded means that a write could overwrite changes of other programs.
var errUnguarded = errors.New("the record set has no ETag that identifies its version, so it is not changed until it has one")

// Refusal implements batchwrite.Service. It classifies an error of Send.
func (w writer) Refusal(err error, _ []edit) batchwrite.Refusal {
	var throttled *throttledError
	var identity *azidentity.AuthenticationFailedError
	r := batchwrite.Refusal{Reason: batchwrite.Failed, Kind: kindOf(err), Err: err}
	switch {
	case errors.As(err, &throttled):
		r.Reason = batchwrite.Late // the next request is allowed only after the deadline
	case hasStatus(err, http.StatusNotFound): // the zone, its resource group or its subscription does not exist
		w.service.Forget()           // the zone is searched again next time
		r.Reason = batchwrite.Closed // every request to the zone would fail
	case hasStatus(err, http.StatusUnauthorized), errors.As(err, &identity):
		r.Reason = batchwrite.Closed
	case r.Kind == backend.Conflict, errors.Is(err, errUnguarded):
		r.Reason = batchwrite.Stale // the record set must be read again
	case r.Kind == backend.Rejected && strings.Contains(err.Error(), zoneIsFull):
		r.Reason = batchwrite.Full
	case r.Kind == backend.Rejected:
		r.Reason = batchwrite.Unfit // Azure cannot store the record set
	case r.Kind == backend.Denied:
		r.Reason = batchwrite.Forbidden
	}
	return r
}
