package chain

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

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

	// If a request is rejected, the delivery splits it until it has found the names that cause this.
	d := &delivery{send: func(names []string) error { return q.send(ctx, names) }}
	d.run(names, search{})
	if err := q.checkComplete(d); err != nil {
		return nil, err
	}
	adjusted := q.readResults()
	return adjusted.sets, q.missingErrors(adjusted, d.rejected)
}

var errNotReturned = errors.New("the provider does not support it: its response does not contain the record")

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
		return &backend.Error{Kind: kindOf(err), Op: q.backend.op("adjust"), Zone: q.zone, Err: err}
	}
	if d.stopReason != nil && !errors.Is(d.stopReason, errRejectsAll) {
		return zoneError(d.stopReason)
	}
	if d.delivered {
		return nil // the other webhook accepts some records, so an error response to a single name is about that name
	}

	// Nothing was accepted. The records are only to blame if each name was tried alone, and no response was a server error.
	hasUntriedNames := slices.ContainsFunc(d.queue, func(g group) bool { return len(g.units) > 0 })
	for _, err := range d.rejected {
		if hasUntriedNames || kindOf(err) != backend.Rejected {
			return zoneError(err)
		}
	}
	return nil
}

// adjustedRecords is what the other webhook has returned for the requested names.
type adjustedRecords struct {
	sets       []backend.RRset
	returned   map[backend.Key]bool // the keys of sets
	converted  map[nameKey]bool     // names with a type that was not requested, such as an A record in place of a CNAME
	unreadable map[nameKey]error
}

// readResults converts the results to RRsets. It ignores duplicates, and names that the other webhook has added.
func (q *adjustRequest) readResults() adjustedRecords {
	adjusted := adjustedRecords{returned: map[backend.Key]bool{}, converted: map[nameKey]bool{}, unreadable: map[nameKey]error{}}
	var existing existingRecords
	if last, listed := q.backend.records.Last(allZones); listed {
		existing = last.in(q.zone)
	}

	for i := range q.results {
		r, err := q.results[i].rrset() // r has its key even after an error
		name := nameKeyOf(r.Key)
		if q.requested[name] == nil || adjusted.returned[r.Key] {
			continue
		}
		if err != nil {
			adjusted.unreadable[name] = err
			continue
		}

		origin := q.originOf(r.Key)
		if origin.Type != r.Type {
			adjusted.converted[name] = true
		}
		if origin.TTL == 0 {
			r.TTL = 0 // no TTL was requested, so any TTL of the provider is accepted
		}
		adjusted.returned[r.Key] = true
		r = q.backend.config.withoutIgnoredProperties(r, existing.sets)
		adjusted.sets = append(adjusted.sets, q.backend.stored.formOf(existing.find(r.Key), r))
	}
	return adjusted
}

// originOf returns the requested record from which a result was made: the one of the same type, or else the first one of its name.
func (q *adjustRequest) originOf(result backend.Key) backend.RRset {
	requested := q.requested[nameKeyOf(result)]
	for _, s := range requested {
		if s.Type == result.Type {
			return s
		}
	}
	return requested[0]
}

// missingErrors returns an error for each requested record that was neither returned nor converted, sorted by key.
func (q *adjustRequest) missingErrors(adjusted adjustedRecords, rejectedNames map[string]error) error {
	var errs []error
	for name, requested := range q.requested {
		for _, s := range requested {
			if adjusted.returned[s.Key] || adjusted.converted[name] {
				continue
			}
			err := cmp.Or(rejectedNames[s.Name], adjusted.unreadable[name], errNotReturned)
			errs = append(errs, &backend.Error{Kind: backend.Rejected, Op: q.backend.op("adjust"), Zone: q.zone, Key: s.Key, Err: err})
		}
	}
	slices.SortFunc(errs, func(x, y error) int {
		return compareKeys(x.(*backend.Error).Key, y.(*backend.Error).Key) //nolint:errorlint // created above
	})
	return errors.Join(errs...)
}
