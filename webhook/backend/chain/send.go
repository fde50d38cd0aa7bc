package chain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
)

// Times that follow from the setting timeout, as multiples of it.
const (
	// writeTimeouts is how long the connection of a write stays open. Most providers continue after a client has disconnected, so only the
	// end of the connection shows that they have finished. The chart gives its providers the same time.
	writeTimeouts = 30
	// quietTimeouts is how long the records of a request without a response must stay unchanged until it counts as finished. Providers wait
	// for up to a minute because of rate limits.
	quietTimeouts = 6
	// lostTimeouts is how long a record must be missing after an accepted update until it is restored. If the listing were only late, the
	// name would get both values.
	lostTimeouts = 3
	// checksPerTimeout divides the timeout to give the first interval between the listings that check a request's result.
	checksPerTimeout = 20
)

var errNotListed = errors.New("the other webhook has accepted the change, but its records do not show it. See its log. " +
	"If it does not support the record type, set types")

// send sends the writes of the named units (changes that are made together), and compares all pending units with the new listing. It does
// not begin after ctx has ended.
func (a *applyCall) send(ctx, background context.Context, names []string) (err error) {
	a.publish(nil)
	began := time.Now()
	defer func() { a.noteFailures(names, err, time.Since(began)) }()
	if u := a.onlyAlias(names); u != nil && slices.Contains(a.attempts.search.suspects, u.name) {
		return a.deleteFirst(ctx, background, u)
	}

	aliases := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !a.pending[name].changesAlias() })
	used := a.existing.texts.spelling(a.backend.spelling)
	err = a.write(ctx, background, names, everyWrite)
	if errors.Is(err, errNotListed) {
		err = a.tryOtherSpelling(background, names, used)
	}
	if errors.Is(err, errNotListed) && len(a.remaining(aliases)) > 0 {
		// If a CNAME replaces an address, providers that create before they delete silently lose the CNAME.
		err = a.write(background, background, aliases, everyWrite)
		if err == nil && len(a.remaining(names)) > 0 {
			err = errNotListed
		}
	}

	if u := a.onlyAlias(a.remaining(names)); u != nil && concernsRecord(err) && ctx.Err() == nil {
		return a.deleteFirst(ctx, background, u)
	}
	return err
}

func everyWrite(write) bool { return true }

// onlyAlias returns the only unit of a list if deleteFirst may be tried for it, and otherwise nil.
func (a *applyCall) onlyAlias(names []string) *unit {
	if len(names) != 1 {
		return nil
	}
	u := a.pending[names[0]]
	if !u.changesAlias() || a.backend.zoneState(a.zone).rejections.get(u.name).isPostponed(u.desired(), time.Now()) {
		return nil
	}
	return u
}

// deleteFirst makes a rejected change between a CNAME and other records in two requests. Some services do not accept a CNAME beside the
// records that it replaces, and their providers create before they delete. The name has no answer between the requests. So if the second
// one is rejected, too, this is only tried again after a delay, or if other records are requested.
func (a *applyCall) deleteFirst(ctx, background context.Context, u *unit) error {
	if err := a.write(ctx, background, []string{u.name}, func(w write) bool { return w.New == nil }); err != nil {
		return err
	}
	// The records are deleted now, so the second request is sent even if ctx has ended.
	err := a.write(background, background, []string{u.name}, everyWrite)
	rejections := a.backend.zoneState(a.zone).rejections
	next := rejection{}
	if err != nil {
		next = rejections.get(u.name).next(u.desired(), time.Now())
	}
	rejections.set(u.name, next)
	return err
}

// write sends the selected writes of units in one request, and waits until the listing shows its result. Providers may make a part of a
// rejected request, continue after their response, or report no errors at all. The next request also needs that listing: without it, some
// providers reject everything, and others create records twice.
func (a *applyCall) write(ctx, background context.Context, names []string, selected func(write) bool) error {
	r := &sentRequest{call: a, awaited: map[string]bool{}}
	for _, name := range a.remaining(names) {
		u := a.pending[name]
		r.awaited[name] = !u.changesAlias()
		for _, w := range u.writes {
			if selected(w) {
				r.writes = append(r.writes, w)
			}
		}
	}
	if len(r.writes) == 0 {
		return nil
	}

	if err := r.post(ctx, background); err != nil {
		return err
	}
	if r.err == nil {
		a.publish(r.awaited)
	}
	if err := r.awaitResult(background); err != nil {
		return err
	}
	if mayContinue(r.err) {
		r.took = time.Since(r.began)
	}

	made := len(r.open()) == 0
	a.backend.pace = a.backend.pace.after(len(r.writes), r.took, made)
	switch {
	case made:
		return nil
	case r.err == nil:
		return errNotListed
	}
	return r.err
}

// sentRequest is a request with changes, and its response.
type sentRequest struct {
	call    *applyCall
	writes  []write
	awaited map[string]bool // by unit: whether its records must exist once the request is accepted; false if it replaces another type

	began time.Time
	took  time.Duration
	err   error // nil if the request was accepted
}

// post sends the request and waits for the response until background ends. It returns an error if ctx ends before the request is sent.
func (r *sentRequest) post(ctx, background context.Context) error {
	b := r.call.backend
	timeout := 2 * b.pace.goal()
	end, err := b.peer.beginWrite(ctx, timeout)
	if err != nil {
		return err
	}
	defer end()
	timer := time.AfterFunc(timeout, func() { r.call.stop(stillWriting(timeout)) })
	defer timer.Stop()
	for _, w := range r.writes {
		r.call.pending[w.Group()].saveReplaced(w)
	}
	r.began = time.Now()
	r.err = b.client.apply(background, changesOf(r.writes, &r.call.existing.texts, b.spelling))
	r.took = time.Since(r.began)
	return nil
}

// quietTime returns how long incomplete records must stay unchanged until the request counts as finished.
func (r *sentRequest) quietTime() time.Duration {
	a := r.call
	open := r.open()
	timeout := a.backend.config.Timeout
	isAwaited := func(w write) bool { return w.New == nil || r.awaited[w.Group()] }
	hasLostRecord := func(w write) bool { return w.current != nil && a.existing.find(w.Key()) == nil }
	switch {
	case mayContinue(r.err):
		return quietTimeouts * timeout
	case r.err != nil, !slices.ContainsFunc(open, isAwaited):
		return a.backend.lag // names may have no answer until the next request
	case slices.ContainsFunc(open, hasLostRecord):
		return lostTimeouts * timeout
	default: // some services list a change only after a few seconds
		return timeout
	}
}

// awaitResult lists the records until all writes are made, or the other webhook has stopped making them. It only fails if ctx ends.
func (r *sentRequest) awaitResult(ctx context.Context) error {
	a := r.call
	timeout := r.call.backend.config.Timeout
	last := a.existing
	lastProgress := time.Now()
	incomplete := false
	for pause := timeout / checksPerTimeout; ; pause = min(2*pause, timeout/2) {
		listing, err := a.backend.content(ctx, time.Now())
		if err != nil {
			a.stop(fmt.Errorf("cannot check the result of the last request: %w", err))
		} else {
			existing := listing.in(a.zone)
			r.noteListing(ctx, existing)
			if len(r.open()) == 0 {
				if r.err == nil && incomplete {
					a.backend.lag = max(a.backend.lag, time.Since(r.began)-r.took)
				}
				return nil
			}

			changed := r.differ(last, existing)
			if changed {
				last = existing
				lastProgress = time.Now()
			}
			incomplete = true
			if r.hasStopped(lastProgress, changed) {
				return nil
			}
			if mayContinue(r.err) {
				a.stop(fmt.Errorf("%w; the request may still be running, and no other is sent until it has ended", r.err))
			}
		}
		if err := sleep.For(ctx, pause); err != nil {
			return err
		}
	}
}

// noteListing learns from a listing after the request, and updates the pending units and the progress.
func (r *sentRequest) noteListing(ctx context.Context, existing existingRecords) {
	r.noteStored(ctx, existing)
	r.learnSpelling(&existing.texts)
	r.call.decideUnits(existing)
	r.call.publish(nil)
}

// hasStopped reports whether the other webhook no longer works on the request. changed means that the latest listing has shown progress.
func (r *sentRequest) hasStopped(lastProgress time.Time, changed bool) bool {
	if time.Since(lastProgress) < r.quietTime() {
		return false
	}
	if !changed {
		return true
	}
	// Some providers continue after an error response, so a second listing must confirm their progress.
	return r.err == nil && r.quietTime() == 0
}

// open returns the writes of the request that are still necessary.
func (r *sentRequest) open() []write {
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
		if listed == nil {
			b.stored.forget(w.Key())
			continue
		}
		if w.New == nil {
			continue
		}
		accepted := r.err == nil
		unchanged := identical(listed, w.current)
		notWritten := !accepted && unchanged
		if notWritten || b.stored.accepts(listed, w.New) {
			continue
		}
		differs := b.stored.note(w.New, listed, accepted, unchanged)
		if differs && !isOwnership(w.Change) {
			altered = append(altered, write{w.Change, listed})
		}
	}

	if len(altered) > 0 {
		b.log.WarnContext(ctx, "the service has stored records with another TTL, other properties or fewer values; they are not written again",
			"zone", r.call.zone, "records", len(altered), "example", altered[0].Key().String(),
			"requested", describe(altered[0].New), "stored", describe(altered[0].current))
	}
}

func describe(r *backend.RRset) string {
	return fmt.Sprintf("TTL %s, values %v, properties %v", r.TTL, r.Values, r.Attrs)
}
