package deletion

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	// youth is how long a record is young after this cluster has created it.
	youth = 7 * 24 * time.Hour
	// maxStoredYoung is how many young records are stored. After a restart, the older ones are lasting, which protects them better.
	maxStoredYoung = 5000
)

// Young is the records that this cluster has created in a view within one hour, in the form that is stored for the next start.
type Young struct {
	View    string    `json:"view"`
	Hour    time.Time `json:"hour"`
	Records Hashes    `json:"records"`
}

// youngRecords knows when records were created. The zero value has none.
type youngRecords struct {
	hours  map[string]map[uint32]int32 // since 1970, by view and hashOf
	stored []Young                     // nil after a change
}

func startOf(hour int32) time.Time { return time.Unix(int64(hour)*3600, 0).UTC() }

func (y *youngRecords) has(key Key, at time.Time) bool {
	inView := y.hours[key.View]
	return len(inView) > 0 && at.Sub(startOf(inView[hashOf(key)])) < youth
}

func (y *youngRecords) add(key Key, now time.Time) { y.set(key.View, hashOf(key), now) }

func (y *youngRecords) set(view string, hash uint32, created time.Time) {
	if y.hours == nil {
		y.hours = map[string]map[uint32]int32{}
	}
	if y.hours[view] == nil {
		y.hours[view] = map[uint32]int32{}
	}
	y.hours[view][hash], y.stored = int32(created.Unix()/3600), nil
}

func (y *youngRecords) remove(key Key) {
	delete(y.hours[key.View], hashOf(key))
	y.stored = nil
}

func (y *youngRecords) forget(view string) {
	delete(y.hours, view)
	y.stored = nil
}

// toStore returns the newest records, and forgets those that are no longer young, and cannot be waiting for their deletion.
func (y *youngRecords) toStore(now time.Time) []Young {
	if y.stored != nil {
		return y.stored
	}
	type batch struct {
		view string
		hour int32
	}
	batches := map[batch][]uint32{}
	for view, hours := range y.hours {
		maps.DeleteFunc(hours, func(_ uint32, hour int32) bool { return now.Sub(startOf(hour)) > youth+24*time.Hour })
		for hash, hour := range hours {
			batches[batch{view, hour}] = append(batches[batch{view, hour}], hash)
		}
	}
	y.stored = []Young{}
	room := maxStoredYoung * hashSize
	newestFirst := func(a, b batch) int { return cmp.Or(cmp.Compare(b.hour, a.hour), cmp.Compare(a.view, b.view)) }
	for _, b := range slices.SortedFunc(maps.Keys(batches), newestFirst) {
		if room > 0 {
			records := newHashes(batches[b])
			y.stored = append(y.stored, Young{b.view, startOf(b.hour), records[:min(len(records), room)]})
			room -= len(records)
		}
	}
	return y.stored
}

// Young returns the young records, to be stored for the next start.
func (t *Tracker) Young(now time.Time) []Young {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.young.toStore(now)
}

// RestoreYoung continues with the result of Young from before a restart, or of the previous leader.
func (t *Tracker) RestoreYoung(all []Young) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.young = youngRecords{}
	for _, batch := range all {
		for i := range batch.Records.len() {
			t.young.set(batch.View, batch.Records.at(i), batch.Hour)
		}
	}
}
