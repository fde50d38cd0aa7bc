package rfc2136

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/tsig"
)

// maxTries limits how often a unit (changes that are made together) is compared with the zone and retried after its prerequisites fail.
const maxTries = 3

// unitsPerMessage limits the units in a message. BIND compares each change with all others in the message, so it needs longer for one
// message with a thousand changes than for three smaller ones. With a high latency, fewer and larger messages are faster.
func (s *session) unitsPerMessage() int {
	const lowLatency, smallMessage = 2 * time.Millisecond, 400
	if s.roundTrip > 0 && s.roundTrip < lowLatency {
		return smallMessage
	}
	return dns.MaxMsgSize // no limit: a message has fewer units than bytes
}

// run is one Apply on one server. If a message is rejected, the next one has half as many units, until the invalid unit is alone in its
// message. After each accepted message, the limit is doubled.
type run struct {
	*session
	pending []*unit
	made    int // changes that were made or already existed
	limit   int // maximum number of units in the next message
	errs    []error
	probed  bool // it is known whether the server accepts updates of the zone at all
	waited  bool // the run has already paused once because the zone copy contradicted the server
}

func (s *session) apply(ctx context.Context, units []*unit) error {
	r := &run{session: s, pending: units, limit: cmp.Or(s.maxUnits, len(units))}
	for len(r.pending) > 0 {
		if ctx.Err() != nil {
			r.errs = append(r.errs, backend.Unfinished(ctx, opUpdate, s.zone, changesOf(r.pending), r.made))
			break
		}
		if err := r.step(ctx); err != nil {
			r.abort(err)
			break
		}
	}
	return errors.Join(r.errs...)
}

// step sends one message and evaluates the response. An error ends the run.
func (r *run) step(ctx context.Context) error {
	defer r.giveBack()
	if err := r.connect(ctx); err != nil { // the size of the signature depends on the key
		return err
	}
	message, n := r.fill()
	if n == 0 {
		return nil
	}

	code, err := r.send(ctx, message)
	switch {
	case errors.Is(err, tsig.ErrEchoed): // the response is not authenticated, so only the zone shows whether the changes were made
		return r.resolve(ctx, n)
	case isBadKey(err): // Knot also responds so to a name or type that the key may not change
		return r.isolateRejected(ctx, n, dns.RcodeBadKey)
	case err != nil:
		if isSlow(err) { // the next call sends smaller messages
			const shrinkFactor = 4
			r.maxUnits = max(1, n/shrinkFactor)
		}
		return err
	case code == dns.RcodeSuccess:
		r.noteAccepted(n)
		return nil
	case isFailedPrerequisite(code):
		return r.resolve(ctx, n)
	case concernsZone(code):
		return r.responseError("update", code)
	}
	return r.isolateRejected(ctx, n, code)
}

// isolateRejected handles a rejected message of n units. The response does not say which unit is the cause, so the next message has half
// as many. A unit that was alone in its message has failed.
func (r *run) isolateRejected(ctx context.Context, n int, code int) error {
	if err := r.probe(ctx, code); err != nil {
		return err
	}
	if n > 1 {
		r.limit = n / 2
		return nil
	}
	r.rejectWholeUnit(r.unitResponseError(r.pending[0], code))
	return nil
}

// noteAccepted removes the first n pending units, which the server has accepted, and doubles the limits for the next message.
func (r *run) noteAccepted(n int) {
	r.lastChange.note(r.pending[:n], time.Now())
	for _, u := range r.pending[:n] {
		r.made += len(u.changes)
	}
	r.pending = r.pending[n:]
	doubled := min(2*r.limit, len(r.pending))
	r.limit = max(1, doubled)
	r.maxUnits *= 2 // the session's limit after a timeout, which outlasts this run
	if r.maxUnits > dns.MaxMsgSize {
		r.maxUnits = 0 // no limit
	}
}

// fill returns a message with the first pending units, and their number. Units that are too large for any message are rejected.
func (r *run) fill() (m *updateMessage, n int) {
	capacity := dns.MaxMsgSize - r.key().Overhead()
	m = newUpdateMessage(r.zone)
	for n < min(len(r.pending), r.limit, r.unitsPerMessage()) {
		excess, err := r.tryAdd(m, r.pending[n], capacity)
		if err == nil && excess == 0 {
			n++
			continue
		}
		if n > 0 {
			break // the unit is tried again as the first one of the next message
		}
		// Not even an empty message can take the unit.
		if err == nil {
			err = fmt.Errorf("the change needs %d bytes more than the 64 KiB of one UPDATE message", excess)
		}
		r.rejectNext(&rejection{r.pending[0].changes[0].Key(), backend.Rejected, err})
	}
	return m, n
}

// tryAdd adds a unit to the message, unless it cannot be encoded or the message would be excess bytes longer than capacity.
func (r *run) tryAdd(m *updateMessage, u *unit, capacity int) (excess int, err error) {
	before := *m
	u.encode(m, r.copy, r.scope)
	excess, err = m.excess(capacity), m.err
	if err != nil || excess > 0 {
		*m = before
	}
	return excess, err
}

// send sends an UPDATE message and returns the response code.
func (s *session) send(ctx context.Context, m *updateMessage) (int, error) {
	defer s.giveBack()
	if m.err != nil {
		return 0, m.err
	}
	// The connection is borrowed first, so that no caller waits for one while it keeps others from sending.
	if err := s.connect(ctx); err != nil {
		return 0, err
	}
	if s.server.route.updating.Acquire(ctx, 1) != nil {
		return 0, context.Cause(ctx)
	}
	defer s.server.route.updating.Release(1)
	a, err := s.request(ctx, &m.Msg)
	if err != nil {
		return 0, err
	}
	return a.Rcode, nil
}

// probe sends an empty update, once. If the server responds with the same code, it rejects all updates, not a certain record.
func (r *run) probe(ctx context.Context, code int) error {
	if r.probed {
		return nil
	}
	r.probed = true
	answer, err := r.send(ctx, newUpdateMessage(r.zone))
	if err != nil {
		return err
	}
	if answer != code {
		return nil // the rejection was about a record
	}
	if code == dns.RcodeRefused {
		return fmt.Errorf("%w, or the zone is frozen", r.responseError("update", code))
	}
	return r.responseError("update", code)
}

// resolve handles a message of n units in which a prerequisite failed: it reads the zone and compares all pending units with it. If the
// message was already a retry, the next message has half as many units.
func (r *run) resolve(ctx context.Context, n int) error {
	tries := r.pending[0].tries
	isRetry, isAlone := tries > 0, n == 1
	if isRetry {
		r.limit = max(1, n/2)
		if err := r.pauseOnce(ctx); err != nil {
			return err
		}
	}
	switch {
	case isAlone && tries >= maxTries: // the server keeps objecting to a record that the transfers do not show
		r.rejectNext(&rejection{r.pending[0].changes[0].Key(), backend.Conflict, errHidden})
		return nil
	case isAlone && isRetry: // the copy may be wrong although its serial is current
		if err := r.transferAll(ctx); err != nil {
			return err
		}
	default:
		if err := r.refresh(ctx); err != nil {
			return err
		}
	}
	r.decidePending(n)
	return nil
}

// pauseOnce sleeps briefly, once per run: a change whose response was lost may not be visible in transfers yet.
func (r *run) pauseOnce(ctx context.Context) error {
	if r.waited {
		return nil
	}
	r.waited = true
	const shortPause = visibilityDelay / 8
	return sleep.For(ctx, shortPause)
}

// decidePending compares all pending units with the zone's copy. It counts a failed attempt for the first n of them.
func (r *run) decidePending(n int) {
	units := r.pending
	r.pending = nil
	for i, u := range units {
		todo, rejected := decide(u, r.copy)
		if rejected != nil {
			r.report(u, rejected)
			continue
		}
		r.made += len(u.changes) - len(todo)
		if i < n {
			u.tries++
		}
		if len(todo) > 0 {
			r.pending = append(r.pending, &unit{changes: todo, decided: true, tries: u.tries})
		}
	}
}

// rejectNext removes the first pending unit and reports the error.
func (r *run) rejectNext(rejected *rejection) {
	r.report(r.pending[0], rejected)
	r.pending = r.pending[1:]
}

// rejectWholeUnit removes the first pending unit, which the server rejected without naming the RRset. Each RRset gets an error.
func (r *run) rejectWholeUnit(cause error) {
	changes := r.pending[0].changes
	r.pending = r.pending[1:]
	for _, c := range changes {
		var others []string
		for _, o := range changes {
			if o.Key() != c.Key() {
				others = append(others, o.Key().String())
			}
		}
		err := cause
		if len(others) > 0 {
			err = fmt.Errorf("%w; the cause may also be %s", cause, strings.Join(others, " or "))
		}
		r.errs = append(r.errs, &backend.Error{Kind: kindOf(cause), Op: opUpdate, Zone: r.zone, Key: c.Key(), Err: err})
	}
}

func (r *run) report(u *unit, rejected *rejection) {
	r.errs = append(r.errs, rejected.errors(r.zone, u.changes)...)
}

// errors returns an error for every RRset of the unit.
func (rejected *rejection) errors(zone string, changes []backend.Change) []error {
	errs := []error{&backend.Error{Kind: rejected.kind, Op: opUpdate, Zone: zone, Key: rejected.key, Err: rejected.err}}
	for _, c := range changes {
		if k := c.Key(); k != rejected.key {
			errs = append(errs, &backend.Error{Kind: rejected.kind, Op: opUpdate, Zone: zone, Key: k,
				Err: fmt.Errorf("not changed, because %s cannot be", rejected.key)})
		}
	}
	return errs
}

// aborted is the error about all pending changes after a server has failed as a whole.
type aborted struct {
	error       // as it is reported
	cause error // the failure of the server
}

func (a *aborted) Unwrap() error { return a.error }

// abortCause returns why an Apply was aborted, or nil if each unit was decided or the context ended.
func abortCause(err error) error {
	if a, ok := errors.AsType[*aborted](err); ok {
		return a.cause
	}
	return nil
}

// abort reports all pending changes as failed.
func (r *run) abort(cause error) {
	r.errs = append(r.errs, &aborted{error: r.abortError(cause), cause: cause})
}

// abortError returns an error about the whole zone. If the run was only interrupted, for example by a lost connection, the error has the
// progress and the remaining changes instead.
func (r *run) abortError(cause error) error {
	kind := kindOf(cause)
	explained := r.server.explain(cause)
	isResponse := errors.As(cause, new(*responseError))
	if isResponse || kind != backend.Temporary {
		return &backend.Error{Kind: kind, Op: opUpdate, Zone: r.zone, Err: explained}
	}
	rest := changesOf(r.pending)
	progress := fmt.Errorf("%d of %d changes made, this one is the next: %w", r.made, r.made+len(rest), explained)
	return backend.Unreached(opUpdate, r.zone, rest, progress)
}

func changesOf(units []*unit) []backend.Change {
	var all []backend.Change
	for _, u := range units {
		all = append(all, u.changes...)
	}
	return all
}
