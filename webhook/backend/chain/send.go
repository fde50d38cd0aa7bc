package chain

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
)

// The functions in this file take two contexts. ctx ends when the caller of Apply stops waiting; no further unit is begun after that.
// background outlives it, so that a running request is still checked, and what it has left incomplete is repaired.

// Times that follow from the setting timeout, as multiples of it.
const (
	// connectionTimeouts is how long the connection of a write or a listing stays open. The chart gives its providers the same time.
	connectionTimeouts = 30
	// quietTimeouts is how long the records of a request without a response must stay unchanged until it counts as finished. Providers wait
	// for up to a minute because of rate limits.
	quietTimeouts = 6
	// lostTimeouts is how long a record must be missing after an accepted update until it is restored. If the listing were only late, the
	// name would get both values.
	lostTimeouts = 3
	// checksPerTimeout divides the timeout to give the first interval between the listings that check a request's result.
	checksPerTimeout = 20
)

var errNotListed = errors.New("the provider has accepted the change, but its records do not show it. See its log. " +
	"If it does not support the record type, set types")

// send sends the writes of the named units (changes that are made together), and compares all pending units with the new listing. It does
// not begin after ctx has ended.
func (a *applyCall) send(ctx, background context.Context, names []string) (err error) {
	a.storeProgress()
	began := time.Now()
	defer func() { a.noteFailures(names, err, time.Since(began)) }()

	if u := a.pending[names[0]]; len(names) == 1 && u.growth() > a.room() {
		return a.probeRoom(ctx, background, u)
	}
	return a.write(ctx, background, names)
}

// write makes the writes of the named units.
func (a *applyCall) write(ctx, background context.Context, names []string) error {
	// A change between a CNAME and other records is split into two requests if it was rejected earlier, or is rejected now.
	rejectedEarlier := a.attempts.searches[a.stage].suspects
	if a.mayDeleteFirst(names) && slices.Contains(rejectedEarlier, names[0]) {
		return a.deleteFirst(ctx, background, a.pending[names[0]])
	}
	err := a.writeAndRetryUnlisted(ctx, background, names)
	if left := a.remaining(names); a.mayDeleteFirst(left) && concernsRecord(err) && ctx.Err() == nil {
		return a.deleteFirst(ctx, background, a.pending[left[0]])
	}
	return err
}

// writeAndRetryUnlisted writes the units. If they are accepted but not listed, it tries the remedies for two known causes.
func (a *applyCall) writeAndRetryUnlisted(ctx, background context.Context, names []string) error {
	cnameSwaps := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !a.pending[name].swapsCNAME() })
	usedSpelling := a.existing.texts.spellingToSend(a.backend.spelling)
	err := a.writeAndCheck(ctx, background, names, everyWrite)
	if !errors.Is(err, errNotListed) {
		return err
	}

	// Some providers only find an old TXT value with quotes, and others only without.
	err = a.tryOtherSpelling(background, names, usedSpelling)
	if !errors.Is(err, errNotListed) || len(a.remaining(cnameSwaps)) == 0 {
		return err
	}

	// If a CNAME replaces an address, providers that create before they delete silently lose the CNAME. By now, the address is gone.
	if err := a.finishUnits(background, cnameSwaps); err != nil {
		return err
	}
	if len(a.remaining(names)) > 0 {
		return errNotListed
	}
	return nil
}

// finishUnits sends the remaining writes of units that were begun, even if the caller of Apply has returned.
func (a *applyCall) finishUnits(background context.Context, names []string) error {
	return a.writeAndCheck(background, background, names, everyWrite)
}

func everyWrite(write) bool { return true }

func onlyDeletions(w write) bool { return w.New == nil }

// mayDeleteFirst reports whether names has a single unit, which changes between a CNAME and other records, and is not postponed.
func (a *applyCall) mayDeleteFirst(names []string) bool {
	if len(names) != 1 {
		return false
	}
	u := a.pending[names[0]]
	if !u.swapsCNAME() {
		return false
	}
	lastRejection := a.backend.zoneState(a.zone).rejections.get(u.name)
	return !lastRejection.isPostponed(u.describeDesired(), time.Now())
}

// deleteFirst makes a rejected change between a CNAME and other records in two requests. Some services do not accept a CNAME beside the
// records that it replaces, and their providers create before they delete. The name has no answer between the requests. So if the second
// one is rejected, too, this is only tried again after a delay, or if other records are requested.
func (a *applyCall) deleteFirst(ctx, background context.Context, u *unit) error {
	if err := a.writeAndCheck(ctx, background, []string{u.name}, onlyDeletions); err != nil {
		return err
	}
	// The records are deleted now, so the second request is sent even if ctx has ended.
	err := a.finishUnits(background, []string{u.name})
	rejections := a.backend.zoneState(a.zone).rejections
	if err == nil {
		rejections.remove(u.name)
		return nil
	}
	rejections.set(u.name, rejections.get(u.name).next(u.describeDesired(), time.Now()))
	return err
}

// writeAndCheck sends the selected writes in one request, and waits until the listing shows its result. Providers may make a part of a
// rejected request, continue after their response, or report no errors at all. The next request also needs that listing: without it, some
// providers reject everything, and others create records twice.
func (a *applyCall) writeAndCheck(ctx, background context.Context, names []string, selected func(write) bool) error {
	r := a.newRequest(names, selected)
	if len(r.writes) == 0 {
		return nil
	}

	if err := r.post(ctx, background); err != nil {
		return err
	}
	if r.wasAccepted() {
		a.storeProgressAssuming(r.awaited)
	}
	if err := r.awaitResult(background); err != nil {
		return err
	}
	if r.mayStillRun() {
		r.took = time.Since(r.began) // without a response, only the listings have shown when the request ended
	}

	for _, name := range a.remaining(names) {
		a.pending[name].wasRefused = concernsRecord(r.err)
	}
	made := len(r.missingWrites()) == 0
	a.backend.pace = a.backend.pace.after(len(r.writes), r.took, made)
	switch {
	case made:
		return nil
	case r.wasAccepted():
		return errNotListed
	}
	return r.err
}

// sentRequest is a request with changes, and its response.
type sentRequest struct {
	call   *applyCall
	writes []write
	// awaited says for each unit whether acceptance promises its new records. It does not for a change between a CNAME and other records,
	// in which some providers silently lose the new record.
	awaited map[string]bool

	began time.Time
	took  time.Duration
	err   error // nil if the request was accepted
}

// newRequest returns a request with the selected writes of those units that are still pending.
func (a *applyCall) newRequest(names []string, selected func(write) bool) *sentRequest {
	r := &sentRequest{call: a, awaited: map[string]bool{}}
	for _, name := range a.remaining(names) {
		u := a.pending[name]
		r.awaited[name] = !u.swapsCNAME()
		for _, w := range u.writes {
			if selected(w) {
				r.writes = append(r.writes, w)
			}
		}
	}
	return r
}

func (r *sentRequest) wasAccepted() bool { return r.err == nil }

// mayStillRun reports whether the request has failed without a final response, so that the other webhook may still be working on it.
func (r *sentRequest) mayStillRun() bool { return mayContinue(r.err) }

// post sends the request and waits for the response until background ends. It returns an error if ctx ends before the request is sent.
func (r *sentRequest) post(ctx, background context.Context) error {
	b := r.call.backend
	timeout := 2 * b.pace.goal() // twice as long as a request should take
	end, err := b.peer.beginWrite(ctx, timeout)
	if err != nil {
		return err
	}
	defer end()
	// If the response is overdue, the caller of Apply returns, and this goroutine continues to wait.
	timer := time.AfterFunc(timeout, func() { r.call.stop(stillWriting(timeout)) })
	defer timer.Stop()
	for _, w := range r.writes {
		r.call.pending[w.Group()].saveReplaced(w)
	}
	request := changesOf(r.writes, &r.call.existing.texts, b.spelling)
	if updatesOtherZones(b.config.Provider) {
		request = request.withoutUpdates(r.call.existing.ofAllZones)
	}
	r.began = time.Now()
	r.err = b.client.apply(background, request)
	r.took = time.Since(r.began)
	return nil
}

// quietTime returns how long incomplete records must stay unchanged until the request counts as finished.
func (r *sentRequest) quietTime() time.Duration {
	a := r.call
	missing := r.missingWrites()
	timeout := a.backend.config.Timeout
	isAwaited := func(w write) bool { return w.New == nil || r.awaited[w.Group()] }
	hasLostRecord := func(w write) bool { return w.current != nil && a.existing.find(w.Key()) == nil }
	switch {
	case r.mayStillRun():
		return quietTimeouts * timeout
	case !r.wasAccepted(), !slices.ContainsFunc(missing, isAwaited):
		// Nothing more is expected, and names may have no answer until the next request. So wait only as long as listings are known to lag.
		return a.backend.lag
	case slices.ContainsFunc(missing, hasLostRecord):
		return lostTimeouts * timeout
	default: // some services list a change only after a few seconds
		return timeout
	}
}

// awaitResult lists the records until all writes are made, or the other webhook has stopped making them. It only fails if ctx ends.
func (r *sentRequest) awaitResult(ctx context.Context) error {
	timeout := r.call.backend.config.Timeout
	seen := listingHistory{last: r.call.existing, changedAt: time.Now()}
	pauses := sleep.Doubling(timeout/checksPerTimeout, timeout/2)
	for {
		if finished := r.pollResult(ctx, &seen); finished {
			return nil
		}
		if err := sleep.For(ctx, pauses.Step()); err != nil {
			return err
		}
	}
}

// listingHistory is what the listings after a request have shown of its records so far.
type listingHistory struct {
	last          existingRecords
	changedAt     time.Time
	wasIncomplete bool // a listing has lacked some of the writes
}

// pollResult lists the records once, and updates seen. If the result is unknown for now, it lets the caller of Apply return with an error.
func (r *sentRequest) pollResult(ctx context.Context, seen *listingHistory) (finished bool) {
	a := r.call
	listing, err := a.backend.recentListing(ctx, time.Now())
	if err != nil {
		a.stop(fmt.Errorf("cannot check the result of the last request: %w", err))
		return false
	}
	existing := listing.in(a.zone)
	r.noteListing(ctx, existing)
	if len(r.missingWrites()) == 0 {
		if wasListedLate := r.wasAccepted() && seen.wasIncomplete; wasListedLate {
			sinceResponse := time.Since(r.began) - r.took
			a.backend.lag = max(a.backend.lag, sinceResponse)
		}
		return true
	}

	seen.wasIncomplete = true
	changed := r.differ(seen.last, existing)
	if changed {
		seen.last, seen.changedAt = existing, time.Now()
	}
	if r.hasStopped(seen.changedAt, changed) {
		return true
	}
	if r.mayStillRun() {
		a.stop(fmt.Errorf("%w; the request may still be running, and no other is sent until it has ended", r.err))
	}
	return false
}

// noteListing learns from a listing after the request, and updates the pending units and the progress.
func (r *sentRequest) noteListing(ctx context.Context, existing existingRecords) {
	r.noteStored(ctx, existing)
	r.learnSpelling(&existing.texts)
	r.call.decideUnits(existing)
	r.call.storeProgress()
}

// hasStopped reports whether the other webhook no longer works on the request. changed means that the latest listing has shown progress.
func (r *sentRequest) hasStopped(lastProgress time.Time, changed bool) bool {
	if time.Since(lastProgress) < r.quietTime() {
		return false
	}
	if !changed {
		return true
	}
	// The records have only just changed. That is final only if the request was accepted, and there is no quiet time to wait for. Some
	// providers continue after an error response, so another listing must show that they have stopped.
	return r.wasAccepted() && r.quietTime() == 0
}

// missingWrites returns the writes of the request that are still necessary.
func (r *sentRequest) missingWrites() []write {
	return slices.DeleteFunc(slices.Clone(r.writes), func(sent write) bool {
		u := r.call.pending[sent.Group()]
		return u == nil || !u.needs(sent.Key())
	})
}

// differ reports whether two listings differ in a record of the request.
func (r *sentRequest) differ(x, y existingRecords) bool {
	return slices.ContainsFunc(r.writes, func(w write) bool { return !identical(x.find(w.Key()), y.find(w.Key())) })
}

// noteStored remembers the form in which the service has stored the written records, and logs if it differs from the requested form.
func (r *sentRequest) noteStored(ctx context.Context, existing existingRecords) {
	b := r.call.backend
	var altered []write
	for _, w := range r.writes {
		listed := existing.find(w.Key())
		if differs := r.noteStoredRecord(w, listed); differs && !isOwnership(w.Change) {
			altered = append(altered, write{Change: w.Change, current: listed})
		}
	}

	level := slog.LevelInfo // services choose TTLs and add properties, as Cloudflare does for each proxied record
	if slices.ContainsFunc(altered, func(w write) bool { return len(w.current.Values) < len(w.New.Values) }) {
		level = slog.LevelWarn
	}
	if len(altered) > 0 {
		b.log.Log(ctx, level, "the service has stored records with another TTL, other properties or fewer values; they are not written again",
			"zone", r.call.zone, "records", len(altered), "example", altered[0].Key().String(),
			"requested", describe(altered[0].New), "stored", describe(altered[0].current))
	}
}

// noteStoredRecord remembers the form in which one write is listed. It reports whether that form is new and differs from the request.
func (r *sentRequest) noteStoredRecord(w write, listed *backend.RRset) (differs bool) {
	forms := &r.call.backend.stored
	if listed == nil {
		forms.forget(w.Key())
		return false
	}
	if w.New == nil {
		return false
	}
	unchanged := identical(listed, w.current)
	notWritten := !r.wasAccepted() && unchanged
	if notWritten {
		return false
	}
	if isKnownForm := forms.accepts(listed, w.New); isKnownForm {
		return false
	}
	return forms.note(w.New, listed, r.wasAccepted(), unchanged)
}

func describe(r *backend.RRset) string {
	return fmt.Sprintf("TTL %s, values %v, properties %v", r.TTL, r.Values, r.Attrs)
}
