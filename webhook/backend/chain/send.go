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
	if err = a.write(ctx, background, names, everyWrite); errors.Is(err, errNotListed) {
		err = a.tryOtherSpelling(background, names, used)
	}
	if errors.Is(err, errNotListed) && len(a.remaining(aliases)) > 0 {
		// If a CNAME replaces an address, providers that create before they delete silently lose the CNAME.
		if err = a.write(background, background, aliases, everyWrite); err == nil && len(a.remaining(names)) > 0 {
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
	err := a.write(background, background, []string{u.name}, everyWrite)
	rejections, next := a.backend.zoneState(a.zone).rejections, rejection{}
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
		r.writes = append(r.writes, slices.DeleteFunc(slices.Clone(u.writes), func(w write) bool { return !selected(w) })...)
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
	defer time.AfterFunc(timeout, func() { r.call.stop(stillWriting(timeout)) }).Stop()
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
	a, open := r.call, r.open()
	switch timeout := a.backend.config.Timeout; {
	case mayContinue(r.err):
		return quietTimeouts * timeout
	case r.err != nil, !slices.ContainsFunc(open, func(w write) bool { return w.New == nil || r.awaited[w.Group()] }):
		return a.backend.lag // names may have no answer until the next request
	case slices.ContainsFunc(open, func(w write) bool { return w.current != nil && a.existing.find(w.Key()) == nil }):
		return lostTimeouts * timeout
	default: // some services list a change only after a few seconds
		return timeout
	}
}

// awaitResult lists the records until all writes are made, or the other webhook has stopped making them. It only fails if ctx ends.
func (r *sentRequest) awaitResult(ctx context.Context) error {
	a, timeout := r.call, r.call.backend.config.Timeout
	last, since, incomplete := a.existing, time.Now(), false
	for pause := timeout / checksPerTimeout; ; pause = min(2*pause, timeout/2) {
		listing, err := a.backend.content(ctx, time.Now())
		if err != nil {
			a.stop(fmt.Errorf("cannot check the result of the last request: %w", err))
		} else {
			existing := listing.in(a.zone)
			r.noteStored(ctx, existing)
			r.learnSpelling(&existing.texts)
			a.decideUnits(existing)
			a.publish(nil)
			if len(r.open()) == 0 {
				if r.err == nil && incomplete {
					a.backend.lag = max(a.backend.lag, time.Since(r.began)-r.took)
				}
				return nil
			}
			changed := r.differ(last, existing)
			if changed {
				last, since = existing, time.Now()
			}
			// Some providers continue after an error response, so a second listing must confirm their progress.
			if incomplete = true; time.Since(since) >= r.quietTime() && (!changed || r.err == nil && r.quietTime() == 0) {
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
	var others []write
	for _, w := range r.writes {
		switch listed := existing.find(w.Key()); {
		case listed == nil:
			b.stored.forget(w.Key())
		case w.New == nil || r.err != nil && identical(listed, w.current) || b.stored.accepts(listed, w.New):
		case b.stored.note(w.New, listed, r.err == nil, identical(listed, w.current)) && !isOwnership(w.Change):
			others = append(others, write{w.Change, listed})
		}
	}
	if len(others) > 0 {
		b.log.WarnContext(ctx, "the service has stored records with another TTL, other properties or fewer values; they are not written again",
			"zone", r.call.zone, "records", len(others), "example", others[0].Key().String(),
			"requested", describe(others[0].New), "stored", describe(others[0].current))
	}
}

func describe(r *backend.RRset) string {
	return fmt.Sprintf("TTL %s, values %v, properties %v", r.TTL, r.Values, r.Attrs)
}
