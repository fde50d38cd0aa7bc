// Package stored gives all state in the webhook's Lease one form: a JSON object, in which each Part has a key.
//
// A Part that depends on settings stores a Fingerprint of them, or the settings themselves, and ends or judges anew what it has learned
// under other ones. It does so in one place, for a reload as well as for a restart.
package stored

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"reflect"
	"slices"
)

// Document is the content of a Lease.
type Document map[string]json.RawMessage

// Parse returns the Document in a text, which may be empty.
func Parse(text string) (d Document, _ error) {
	if text == "" {
		return nil, nil
	}
	err := json.Unmarshal([]byte(text), &d)
	return d, err
}

// Reader is a process that continues with stored state.
type Reader int8

// The readers. Each Part is for the Leader.
const (
	Leader     Reader = iota // after a restart, or at the beginning of a term
	Standby                  // each time that it reads the Lease
	NewStandby               // only the first time, because afterwards it has its own results
	Plan                     // a run on copies of the zones
	Diagnosis                // `spokedns doctor`
)

// Part is one kind of state.
type Part struct {
	key     string
	readers []Reader
	save    func() any
	restore func(json.RawMessage) error
}

// Of returns a Part. An empty value is not stored, and restore gets the zero value for a missing key.
func Of[T any](key string, save func() T, restore func(T), readers ...Reader) Part {
	return Part{key, append(readers, Leader), func() any { return save() }, func(text json.RawMessage) (err error) {
		var value T
		if text != nil {
			err = json.Unmarshal(text, &value)
		}
		restore(value) // what could be read is better than nothing
		return err
	}}
}

// Save returns the current state of some parts.
func Save(parts []Part) (Document, error) {
	d := Document{}
	for _, p := range parts {
		value := reflect.ValueOf(p.save())
		if kind := value.Kind(); value.IsZero() || (kind == reflect.Map || kind == reflect.Slice) && value.Len() == 0 {
			continue
		}
		var err error
		if d[p.key], err = json.Marshal(value.Interface()); err != nil {
			return nil, fmt.Errorf("%s: %w", p.key, err)
		}
	}
	return d, nil
}

// Restore passes the state to the parts that are for a reader. A part that is invalid does not affect the others.
func (d Document) Restore(parts []Part, reader Reader) (err error) {
	for _, p := range parts {
		if !slices.Contains(p.readers, reader) {
			continue
		}
		if invalid := p.restore(d[p.key]); invalid != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", p.key, invalid))
		}
	}
	return err
}

// Fingerprint returns a short text that changes with some settings.
func Fingerprint(settings ...any) string {
	h := fnv.New32a()
	_ = json.NewEncoder(h).Encode(settings) // settings have been read as JSON
	return fmt.Sprintf("%x", h.Sum32())
}
