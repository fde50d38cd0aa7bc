package chain

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

const opAdjust = "chain: adjust"

// Adjust implements backend.Adjuster. It asks the other webhook how it will store the records. Records that are missing from the
// response are not supported. If a record causes an error response, it is identified and omitted, so that it does not affect the others.
// An existing record is returned as it is, if writing it has shown that the service stores it in that form.
func (b *Backend) Adjust(ctx context.Context, zone string, sets []backend.RRset) ([]backend.RRset, error) {
	if len(sets) == 0 {
		return nil, nil
	}
	q := &adjustRequest{backend: b, zone: zone, byName: map[string][]endpoint{}, requested: map[nameKey][]backend.RRset{}}
	var names []string
	for _, s := range sets {
		q.requested[nameKeyOf(s.Key)] = append(q.requested[nameKeyOf(s.Key)], s)
		if q.byName[s.Name] == nil {
			names = append(names, s.Name)
		}
		q.byName[s.Name] = append(q.byName[s.Name], endpointOf(&s))
	}

	d := &delivery{send: func(names []string) error { return q.send(ctx, names) }}
	d.run(names, search{})
	if err := q.checkComplete(d); err != nil {
		return nil, err
	}
	return q.result(d)
}

var errNotReturned = errors.New("the other webhook does not support it: its response does not contain the record")

// nameKey is the part of a record's key that the other webhook does not change.
type nameKey struct{ name, setID string }

func nameKeyOf(k backend.Key) nameKey { return nameKey{k.Name, k.SetID} }

// adjustRequest is the state of one call of Adjust.
type adjustRequest struct {
	backend   *Backend
	zone      string
	byName    map[string][]endpoint
	requested map[nameKey][]backend.RRset
	results   []endpoint
}

// send asks the other webhook how it will store the records with these names.
func (q *adjustRequest) send(ctx context.Context, names []string) error {
	var requested []endpoint
	for _, n := range names {
		requested = append(requested, q.byName[n]...)
	}
	answer, err := q.backend.client.adjust(ctx, requested)
	if err == nil {
		q.results = append(q.results, answer...)
	}
	return err
}

// checkComplete returns an error if it is unknown for some names how the other webhook will store them.
func (q *adjustRequest) checkComplete(d *delivery) error {
	zoneError := func(err error) error {
		return &backend.Error{Kind: kindOf(err), Op: opAdjust, Zone: q.zone, Err: err}
	}
	untried := slices.ContainsFunc(d.queue, func(g group) bool { return len(g.units) > 0 })
	if d.end != nil && !errors.Is(d.end, errRejectsAll) {
		return zoneError(d.end)
	}
	for _, err := range d.rejected {
		// If the other webhook accepts some records, an error response to a single record is about that record. If it accepts none, the
		// status decides: a server error is not about the record.
		inconclusive := untried || kindOf(err) != backend.Rejected
		if !d.delivered && inconclusive {
			return zoneError(err)
		}
	}
	return nil
}

// result converts the results to RRsets and returns an error for each missing one.
func (q *adjustRequest) result(d *delivery) ([]backend.RRset, error) {
	var out []backend.RRset
	causes := map[nameKey]error{}
	returned := map[backend.Key]bool{}
	converted := map[nameKey]bool{} // the name has a result of a type that was not requested
	var existing existingRecords
	if last, listed := q.backend.records.Last(allZones); listed {
		existing = last.in(q.zone)
	}

	for i := range q.results {
		r, err := q.results[i].rrset()
		requested := q.requested[nameKeyOf(r.Key)]
		switch {
		case requested == nil || returned[r.Key]:
			continue
		case err != nil:
			causes[nameKeyOf(r.Key)] = err
			continue
		}
		origin := slices.IndexFunc(requested, func(s backend.RRset) bool { return s.Type == r.Type })
		if origin < 0 {
			converted[nameKeyOf(r.Key)] = true
			origin = 0 // the first requested record stands in for the converted one
		}
		if requested[origin].TTL == 0 {
			r.TTL = 0
		}
		returned[r.Key] = true
		r = q.backend.config.withoutUnread(r, existing.sets)
		out = append(out, q.backend.stored.formOf(existing.find(r.Key), r))
	}

	var errs []error
	for name, requested := range q.requested {
		for _, s := range requested {
			if returned[s.Key] || converted[name] {
				continue
			}
			err := cmp.Or(d.rejected[s.Name], causes[name], errNotReturned)
			errs = append(errs, &backend.Error{Kind: backend.Rejected, Op: opAdjust, Zone: q.zone, Key: s.Key, Err: err})
		}
	}
	slices.SortFunc(errs, func(x, y error) int {
		return compareKeys(x.(*backend.Error).Key, y.(*backend.Error).Key) //nolint:errorlint // created above
	})
	return out, errors.Join(errs...)
}
