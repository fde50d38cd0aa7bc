package server

import (
	"context"
	"runtime/debug"
	"sync/atomic"

	"github.com/spokedns/spokedns/webhook/extdns"
	"github.com/spokedns/spokedns/webhook/view"
)

// largeResponse is the size in bytes from which a response is not kept during the synchronization: about 50,000 names.
const largeResponse = 8 << 20

// bytesPerRecord is the usual size of a response with labels for each record of the zones.
const bytesPerRecord = 80

// recordsResponse is the response to external-dns's request for the records.
type recordsResponse struct {
	records  func(context.Context) (view.Labelled, error)
	encoded  atomic.Pointer[encodedResponse] // the cached response, or nil
	labelled atomic.Bool                     // the last request was for the records with their owners as labels
	lastSize atomic.Int64                    // size of the last response in bytes; 0 before the first request
}

// encodedResponse is a cached response, which is valid as long as the records do not change.
type encodedResponse struct {
	records view.Labelled
	body    []byte
}

// Records implements extdns.Provider.
func (r *recordsResponse) Records(ctx context.Context, labelled bool) ([]byte, error) {
	records, err := r.records(ctx)
	if err != nil {
		return nil, err
	}
	r.labelled.Store(labelled)
	body := r.encode(records, labelled)
	if len(body) >= largeResponse {
		r.encoded.Store(nil)
	}
	return body, nil
}

// prepare encodes the response in advance, while external-dns waits. After a large one, it collects garbage, so that the next
// synchronization does not have to. It does nothing before the first request.
func (r *recordsResponse) prepare(records view.Labelled) {
	if r.lastSize.Load() > 0 && len(r.encode(records, r.labelled.Load())) >= largeResponse {
		go debug.FreeOSMemory()
	}
}

// encode returns the response with these records. If they have not changed, it returns the cached response.
func (r *recordsResponse) encode(records view.Labelled, labelled bool) []byte {
	if !labelled {
		records = records.WithOwnershipRecords()
	}
	if last := r.encoded.Load(); last != nil && last.records.Same(records) {
		return last.body
	}

	lastSize := int(r.lastSize.Load())
	roomToGrow := lastSize / 64 // so that a few more records need no second allocation
	capacity := max(bytesPerRecord*records.Len(), lastSize+roomToGrow)
	body := extdns.Encode(records.All(), capacity)
	r.lastSize.Store(int64(len(body)))
	r.encoded.Store(&encodedResponse{records, body})
	return body
}
