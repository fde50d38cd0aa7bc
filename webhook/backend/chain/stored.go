package chain

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// storedForms contains the records that the service has stored in another form than the other webhook announced: with another TTL, with
// other properties, or only with their first value. Writing them again would have the same result, so that form is accepted.
type storedForms struct {
	mu    sync.Mutex
	byKey map[backend.Key]storedForm
	// allValues reports that the service has stored a record with several values. From then on, a missing value counts as a failed write.
	allValues bool
}

// storedForm is a record as it was written, and as it was listed afterwards.
type storedForm struct {
	written, listed backend.RRset
	// until is when the form stops being accepted, or zero for never. It is set after a write without effect, which may have failed silently.
	until    time.Time
	attempts int // the number of consecutive writes without effect
}

// confirmationDelay returns how long a form is accepted after a number of writes without effect; 0: for ever.
func confirmationDelay(attempts int) time.Duration {
	switch attempts {
	case 1:
		return time.Minute
	case 2:
		return time.Hour
	}
	return 0
}

// hasSettings reports whether a record has the TTL and the properties of a wanted one. A wanted TTL of 0 matches every TTL.
func hasSettings(r, wanted *backend.RRset) bool {
	hasTTL := wanted.TTL == 0 || r.TTL == wanted.TTL
	return hasTTL && maps.Equal(r.Attrs, wanted.Attrs)
}

// hasValues reports whether a record has the wanted values, as far as the service stores them. The caller must hold mu.
func (s *storedForms) hasValues(r, wanted *backend.RRset) bool {
	if slices.Equal(r.Values, wanted.Values) {
		return true
	}
	mayStoreOnlyFirst := !s.allValues
	return mayStoreOnlyFirst && slices.Equal(r.Values, wanted.Values[:1])
}

// note stores the result of a write, and reports whether listed is another form of the written record. accepted means that the other
// webhook has confirmed the write; without that, missing values may still be written later. unchanged means that the listed record is the
// same as before the write.
func (s *storedForms) note(written, listed *backend.RRset, accepted, unchanged bool) (differs bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	complete := slices.Equal(listed.Values, written.Values)
	if complete {
		if len(written.Values) > 1 {
			s.allValues = true
		}
		differs = !hasSettings(listed, written)
	} else {
		differs = accepted && s.hasValues(listed, written)
	}
	if !differs {
		return false
	}

	if s.byKey == nil {
		s.byKey = map[backend.Key]storedForm{}
	}
	form := storedForm{written: *written, listed: *listed}
	if unchanged {
		form.attempts = 1
		if previous := s.byKey[written.Key]; identical(&previous.written, written) {
			form.attempts += previous.attempts
		}
	}
	if delay := confirmationDelay(form.attempts); delay > 0 {
		form.until = time.Now().Add(delay)
	}
	s.byKey[written.Key] = form
	return true
}

// accepts reports whether an existing record is the service's form of a wanted one.
func (s *storedForms) accepts(existing, wanted *backend.RRset) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	form, known := s.byKey[wanted.Key]
	expired := !form.until.IsZero() && !time.Now().Before(form.until)
	if !known || expired || existing == nil {
		return false
	}
	if !hasSettings(&form.written, wanted) || !hasSettings(existing, &form.listed) {
		return false
	}
	// The stored TTL and properties are also accepted with other values, such as a failover writes. Missing values are only accepted if the
	// wanted values are the same as the written values.
	if slices.Equal(existing.Values, wanted.Values) {
		return true
	}
	wasWritten := slices.Equal(form.written.Values, wanted.Values)
	return wasWritten && s.hasValues(existing, wanted) && slices.Equal(existing.Values, form.listed.Values)
}

// forget removes the form of a record that no longer exists.
func (s *storedForms) forget(key backend.Key) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.byKey, key)
}

// formOf returns existing if it is the form in which the service stores wanted. Otherwise it returns wanted.
func (s *storedForms) formOf(existing *backend.RRset, wanted backend.RRset) backend.RRset {
	if !s.accepts(existing, &wanted) {
		return wanted
	}
	stored := *existing
	if wanted.TTL == 0 {
		stored.TTL = 0
	}
	return stored
}
