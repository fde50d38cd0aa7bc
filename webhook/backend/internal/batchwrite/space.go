package batchwrite

import (
	"fmt"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
)

// space is what the requests of one Apply have shown of a zone's room for more record sets. The zero value knows of no limit.
type space struct {
	mu      sync.Mutex
	refusal *Refusal // why the zone has no room, or nil
	refused int      // the smallest number of record sets that could not be added
}

// refuses returns the refusal of an earlier request, if that has shown that the zone has no room for so many more record sets.
func (s *space) refuses(added int) *Refusal {
	s.mu.Lock()
	defer s.mu.Unlock()
	if added < s.refused {
		return nil
	}
	return s.refusal
}

// noteMade learns from a request that was made.
func (s *space) noteMade(added int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if added < 0 {
		s.refusal = nil
	}
}

// noteFull learns from a request that was refused with the reason Full, and returns the refusal to report.
func (s *space) noteFull(added int, r Refusal) Refusal {
	r = Refusal{Reason: Full, Kind: backend.Rejected, Err: fmt.Errorf("%w: %w", backend.ErrFull, r.Err)}
	s.mu.Lock()
	defer s.mu.Unlock()
	if added > 0 && (s.refusal == nil || added < s.refused) {
		s.refusal, s.refused = &r, added
	}
	return r
}

// OrFull returns the refusal with the reason Full if it is about a limit, and names no record. It is for services that do not document
// their message about a full zone: requests are within all other limits, except those of a record.
func (r Refusal) OrFull() Refusal {
	text := strings.ToLower(r.Err.Error())
	if r.Kind == backend.Rejected && len(r.Named) == 0 && (strings.Contains(text, "limit") || strings.Contains(text, "exceed")) {
		r.Reason = Full
	}
	return r
}

// growth returns how many record sets the edits add, less those that they delete.
func growth[R any](edits []Edit[R]) (n int) {
	for _, e := range edits {
		if e.After != nil {
			n++
		}
		if e.Before != nil {
			n--
		}
	}
	return n
}
