package chain

import (
	"cmp"
	"context"
	"crypto/sha256"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
)

// records contains all records of the other webhook.
type records struct {
	sum        [sha256.Size]byte      // hash of the response
	sets       []backend.RRset        // sorted by key, without duplicates
	unreadable map[backend.Key]string // records that cannot be read → reason
	texts      listedTexts
	mu         sync.Mutex
	byZone     map[string][]backend.RRset // sets by zone, for the zones that were listed
}

// read converts a response to RRsets. Some providers return one endpoint for each value; these are merged.
func (b *Backend) read(body []byte) (*records, error) {
	r := &records{unreadable: map[backend.Key]string{}, byZone: map[string][]backend.RRset{}}
	r.texts.byKey = map[backend.Key][]string{}
	err := decodeEach(body, func(e *endpoint) {
		set, err := e.rrset() // set has its key even after an error
		switch {
		case !slices.Contains(b.limits.Types, set.Type):
			// a type that is not supported, or an empty element
		case err != nil:
			r.unreadable[set.Key] = err.Error()
		default:
			r.sets = append(r.sets, set)
			if set.Type == "TXT" {
				r.texts.add(set.Key, e.Targets)
			}
		}
	})
	if err != nil {
		return nil, err
	}

	isPartlyUnreadable := func(set backend.RRset) bool { return r.unreadable[set.Key] != "" }
	r.sets = slices.DeleteFunc(sortAndJoin(r.sets), isPartlyUnreadable)
	return r, nil
}

// sortAndJoin sorts RRsets by key in place, and merges those with the same key.
func sortAndJoin(sets []backend.RRset) []backend.RRset {
	slices.SortStableFunc(sets, func(x, y backend.RRset) int { return compareKeys(x.Key, y.Key) })
	joined := sets[:0]
	for _, set := range sets {
		if n := len(joined); n > 0 && joined[n-1].Key == set.Key {
			joined[n-1] = join(joined[n-1], set)
			continue
		}
		joined = append(joined, set)
	}
	return joined
}

// join merges two RRsets with the same key, in any order. The result has the lower TTL, where 0 counts as not set.
func join(a, b backend.RRset) backend.RRset {
	values := slices.Concat(a.Values, b.Values)
	slices.Sort(values)
	a.Values = slices.Compact(values)
	if a.TTL == 0 {
		a.TTL = b.TTL
	} else if b.TTL != 0 {
		a.TTL = min(a.TTL, b.TTL)
	}
	if len(b.Attrs) == 0 {
		return a
	}
	attrs := maps.Clone(b.Attrs)
	for name, value := range a.Attrs {
		if other, both := attrs[name]; !both || value < other { // the lower value wins, so that the order does not matter
			attrs[name] = value
		}
	}
	a.Attrs = attrs
	return a
}

func compareKeys(a, b backend.Key) int {
	return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.Type, b.Type), strings.Compare(a.SetID, b.SetID))
}

// warnOfUnreadable logs the records that cannot be read, once for each reason.
func (b *Backend) warnOfUnreadable(ctx context.Context, unreadable map[backend.Key]string, last *records) {
	for _, key := range slices.SortedFunc(maps.Keys(unreadable), compareKeys) {
		if last == nil || last.unreadable[key] != unreadable[key] {
			b.log.WarnContext(ctx, "a record of the provider cannot be read, so it is skipped and kept unchanged",
				"url", b.config.URL, "name", key.Name, "type", key.Type, "reason", unreadable[key])
		}
	}
}

// reuseZones keeps the last listing's slice for each unchanged zone, so that callers recognize that the zone has not changed.
func (r *records) reuseZones(last *records) {
	if last == nil {
		return
	}
	last.mu.Lock()
	defer last.mu.Unlock()
	for zone, before := range last.byZone {
		sets := setsOf(r.sets, zone)
		if slices.EqualFunc(sets, before, func(x, y backend.RRset) bool { return identical(&x, &y) }) {
			sets = before
		}
		r.byZone[zone] = sets
	}
}

// zone returns the RRsets of one zone. Repeated calls return the same slice.
func (r *records) zone(name string) []backend.RRset {
	r.mu.Lock()
	defer r.mu.Unlock()
	sets, ok := r.byZone[name]
	if !ok {
		sets = setsOf(r.sets, name)
		r.byZone[name] = sets
	}
	return sets
}

// setsOf returns the RRsets of a zone, without the NS records at its apex.
func setsOf(sets []backend.RRset, zone string) []backend.RRset {
	out := make([]backend.RRset, 0, len(sets))
	for i := range sets {
		s := &sets[i]
		isApexNS := s.Type == "NS" && s.Name == zone
		if backend.InZone(s.Name, zone) && !isApexNS {
			out = append(out, *s)
		}
	}
	return out
}
