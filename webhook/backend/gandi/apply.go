package gandi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

const (
	// parallel is how many units (groups of changes that belong together) are written at once.
	parallel = 8
	// margin is the time before a timeout in which no new unit is begun, so that requests can end.
	margin = 500 * time.Millisecond
)

// Batches implements hosted.Service.
func (a *account) Batches(ctx context.Context, zone *hosted.Zone[string, record], changes []backend.Change) batchwrite.Batches[record] {
	if a.isListingCheaper(ctx, zone.ID, changes) {
		zone.Listed = nil // makes Apply list the zone first
	}
	return batchwrite.Batches[record]{
		Service: &writer{Zone: zone, account: a}, ZoneState: a.states.Of(zone.ID),
		Parallel: parallel, Page: perPage, Margin: margin,
		Scope:   batchwrite.Name, // one request can only change one name
		Careful: true,            // LiveDNS cannot reject a write whose records have changed since the listing
	}
}

// writer writes to one zone during one Apply.
type writer struct {
	*hosted.Zone[string, record]
	account *account

	mu           sync.Mutex
	freshListing *batchwrite.Content[record] // the zone when it was read during this Apply, nil if it was not
	denied       error                       // why no write is permitted
}

// isListingCheaper reports whether it takes fewer requests to read the whole domain than to read each name before it is written. Only as
// many names are considered as can be written before the timeout.
func (a *account) isListingCheaper(ctx context.Context, domain string, changes []backend.Change) bool {
	nameRequests := min(readsSavedByListing(changes), a.capacity(ctx)/2) // each name takes a read and a write
	listingRequests := int(a.traffic.forDomain(domain).pages.Load())
	return nameRequests > listingRequests
}

// readsSavedByListing counts the names whose only change replaces or deletes an RRset. A new listing makes no difference for other names:
// a creation needs no read, and a name with several changes is always read before it is written as a whole.
func readsSavedByListing(changes []backend.Change) (reads int) {
	isNoOp := func(c backend.Change) bool { return c.Old.Same(c.New) }
	changesPerName := map[string]int{}
	for _, c := range changes {
		if !isNoOp(c) {
			changesPerName[c.Key().Name]++
		}
	}
	for _, c := range changes {
		if c.Old != nil && changesPerName[c.Old.Name] == 1 && !isNoOp(c) {
			reads++
		}
	}
	return reads
}

// capacity returns how many requests can be sent before ctx ends.
func (a *account) capacity(ctx context.Context) int {
	const unlimited = 1 << 30
	deadline, ok := ctx.Deadline()
	if !ok {
		return unlimited
	}
	l := a.client.limiter
	refill := time.Until(deadline).Seconds() * float64(l.Limit())
	return int(min(unlimited, l.Tokens()+refill))
}

// Form implements batchwrite.Service: it returns a change in the form that LiveDNS stores. It also rejects the deletion of an RRset that
// is outside the limits, because such an RRset was never listed.
func (w *writer) Form(c backend.Change) (backend.Change, error) {
	if c.New == nil {
		return c, w.account.limits.Check(w.Name, *c.Old)
	}
	return w.Zone.Form(c)
}

// Encode implements batchwrite.Service.
func (w *writer) Encode(r *backend.RRset) record { return toRecord(*r, w.ID) }

// At implements batchwrite.Service: it reads the records of one name.
func (w *writer) At(ctx context.Context, name string, _ []string, known []entry) ([]entry, error) {
	entries, err := w.read(ctx, w.spellings(name, known))
	for i, e := range entries {
		entries[i] = w.account.markIfOutsideLimits(w.Name, e)
	}
	return entries, w.Failure(ctx, err)
}

// read returns the records of a name. Names are case-sensitive in LiveDNS, so each spelling, such as www and WWW, is read separately.
func (w *writer) read(ctx context.Context, spellings []string) (entries []entry, _ error) {
	for _, name := range spellings {
		shown, err := w.account.client.recordsAt(ctx, w.ID, name)
		if err != nil {
			return nil, err
		}
		for _, r := range shown {
			r.Name = cmp.Or(r.Name, name)
			if e, ok := toEntry(r, w.ID); ok && r.Name == name {
				entries = append(entries, e)
			}
		}
	}
	return markDuplicates(entries), nil
}

// All implements batchwrite.Service: it reads the whole zone.
func (w *writer) All(ctx context.Context) (*batchwrite.Content[record], error) {
	c, err := w.Zone.All(ctx)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.freshListing = c
	return c, err
}

// contains reports whether the zone contained a record set when it was read during this Apply.
func contains(freshListing *batchwrite.Content[record], e *entry) bool {
	isSame := func(o entry) bool { return o.Key == e.Key && o.Set.Same(e.Set) }
	return freshListing != nil && slices.ContainsFunc(freshListing.Names[e.Name], isSame)
}

// errChanged means that the existing record is not the expected one.
var errChanged = errors.New("the existing record is not the one that should be replaced")

// Send implements batchwrite.Service for record sets of one name. LiveDNS creates a record set only if there is none. Before a record set
// is replaced or deleted, it is read, unless the whole zone was read during this Apply.
func (w *writer) Send(ctx context.Context, edits []edit) error {
	w.mu.Lock()
	freshListing, denied := w.freshListing, w.denied
	w.mu.Unlock()
	if denied != nil {
		return denied
	}

	spellings := w.adoptSpelling(edits) // new records get the case that the name already has
	if !needsRead(edits, freshListing) {
		return w.writeOne(ctx, edits[0])
	}

	existing, err := w.read(ctx, spellings)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(edits, func(e edit) bool { return !e.AppliesTo(existing) }) {
		return errChanged
	}

	// The apex is never replaced as a whole, because that would delete the records that LiveDNS does not list there.
	canWriteAsWhole := len(spellings) == 1 && spellings[0] != "@"
	if len(edits) > 1 && canWriteAsWhole {
		return w.writeTogether(ctx, spellings[0], existing, edits)
	}
	return w.writeEach(ctx, edits)
}

// writeTogether makes several edits of a name in one request, which must repeat the existing records that stay unchanged.
func (w *writer) writeTogether(ctx context.Context, name string, existing []entry, edits []edit) error {
	kept := uneditedRecords(existing, edits)
	items := append(kept, newRecords(edits)...)
	if len(kept) > 0 && slices.ContainsFunc(items, func(r record) bool { return r.Type == "CNAME" }) {
		return errChanged // other records were created at the name of the new CNAME
	}
	err := w.writeName(ctx, name, items)
	if isRefused(err) && len(kept) > 0 {
		// The cause can be a kept record that LiveDNS no longer accepts, such as one with a TTL below 300. Separate writes do not repeat it.
		return w.writeEach(ctx, edits)
	}
	return err
}

// needsRead reports whether the name of the edits must be read before they are written.
func needsRead(edits []edit, freshListing *batchwrite.Content[record]) bool {
	if len(edits) > 1 {
		return true
	}
	before := edits[0].Before
	return before != nil && !contains(freshListing, before)
}

// writeName replaces all records of a name in one request.
func (w *writer) writeName(ctx context.Context, name string, items []record) error {
	return w.account.traffic.forDomain(w.ID).write(ctx, func() error {
		if len(items) == 0 {
			return w.account.client.remove(ctx, w.ID, name)
		}
		return w.account.client.replaceName(ctx, w.ID, name, items)
	})
}

// undoTime is the timeout for undoing changes, whatever is left of the caller's time. LiveDNS can throttle a client for a minute.
const undoTime = time.Minute

// writeEach writes record sets one after the other. If a write fails, the earlier writes are undone.
func (w *writer) writeEach(ctx context.Context, edits []edit) error {
	for i, e := range edits {
		if err := w.writeOne(ctx, e); err != nil {
			return w.undo(ctx, edits[:i], err)
		}
	}
	return nil
}

// undo reverts the edits that were made before a failure. It returns the failure, with the errors of reverting appended.
func (w *writer) undo(ctx context.Context, made []edit, failure error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoTime)
	defer cancel()
	for _, e := range slices.Backward(made) {
		if err := w.writeOne(ctx, edit{Before: e.After, After: e.Before}); err != nil {
			failure = fmt.Errorf("%w; %s could not be put back: %w", failure, e.Key(), err)
		}
	}
	return failure
}

// uneditedRecords returns the existing records that no edit replaces or deletes.
func uneditedRecords(existing []entry, edits []edit) (records []record) {
	for _, e := range existing {
		if !slices.ContainsFunc(edits, func(ours edit) bool { return ours.Key() == e.Key }) {
			records = append(records, e.Raw)
		}
	}
	return records
}

// newRecords returns the records that the edits write.
func newRecords(edits []edit) (records []record) {
	for _, e := range edits {
		if e.After != nil {
			records = append(records, e.After.Raw)
		}
	}
	return records
}

func (w *writer) writeOne(ctx context.Context, e edit) error {
	return w.account.traffic.forDomain(w.ID).write(ctx, func() error {
		switch {
		case e.After == nil:
			return w.account.client.remove(ctx, w.ID, e.Before.Raw.Name, e.Before.Type)
		case e.Before != nil:
			return w.account.client.replace(ctx, w.ID, e.After.Raw)
		}
		return w.account.client.create(ctx, w.ID, e.After.Raw)
	})
}

// Refusal implements batchwrite.Service: it classifies the error of a write.
func (w *writer) Refusal(err error, _ []edit) batchwrite.Refusal {
	w.account.forgetIfGone(w.Name, err)
	r := batchwrite.Refusal{Reason: batchwrite.Failed, Kind: kindOf(err), Err: err}
	switch {
	case errors.Is(err, errChanged), errors.Is(err, errExists), isRefused(err):
		r.Reason = batchwrite.Stale // the existing records may differ from the expected ones
		if status(err) == http.StatusConflict {
			r.Kind = backend.Temporary // the record was deleted since, or is not listed yet
		}
	case r.Kind == backend.Denied:
		r.Reason = batchwrite.Forbidden
		w.mu.Lock()
		w.denied = err // permissions are for a whole domain
		w.mu.Unlock()
	case r.Kind == backend.Rejected:
		r.Reason = batchwrite.Unfit // LiveDNS cannot store the record
	}
	return r.OrFull()
}
