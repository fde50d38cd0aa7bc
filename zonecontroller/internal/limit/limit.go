// Package limit decides whether a zone may lose RRsets, or whether they are so many that a person must confirm it. It is pure.
package limit

import (
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

const (
	// Always is how many RRsets a zone may always lose.
	Always = 20
	// Gap is the pause after which a loss no longer counts together with the previous ones.
	Gap = time.Minute
)

// Keys is a set of RRsets.
type Keys = map[backend.Key]bool

// Counts reports whether the limit applies to an RRset. ACME challenges come and go in any number.
func Counts(key backend.Key) bool {
	return key.Type != "TXT" || !strings.HasPrefix(key.Name, "_acme-challenge.")
}

// Exceeds reports whether losing some of a zone's RRsets looks like a mistake.
func Exceeds(lost, total int) bool { return lost > Always && 2*lost > total }

// Block is the part of a State that must survive a restart. It is zero if nothing is blocked.
type Block struct {
	ID string `json:"id"` // a confirmation names it, so that it does not apply to later losses
}

// State is what the limit remembers about a zone. A new process starts with the Block alone, and holds all that is unrequested then.
type State struct {
	Block
	Held Keys // unrequested RRsets that stay

	series series
}

// series are losses that follow each other within Gap.
type series struct {
	before    Keys // the zone at the first loss. Later RRsets do not count, so that short-lived ones do not add up.
	lost      Keys // the part of before that was unrequested at some time
	last      time.Time
	isBlocked bool
}

// Input describes a zone at one moment. It only has RRsets that count, and can be without any if none is unrequested.
type Input struct {
	Requested   Keys // published, and staying
	Unrequested Keys // published, and lost unless they are held
	Confirmed   string
	Now         time.Time
}

// Next returns the state after an input. The caller deletes the unrequested RRsets that are not in Held. No argument is changed.
//
// An RRset stays held until it is requested or confirmed, however few are left: a restore may have missed it.
func (s State) Next(in Input) State {
	if s.ID != "" && s.Held == nil {
		s.Held = in.Unrequested
	}
	held, fresh := Keys{}, Keys{}
	for key := range in.Unrequested {
		if s.Held[key] {
			held[key] = true
		} else {
			fresh[key] = true
		}
	}
	s.Held = held

	if in.Now.Sub(s.series.last) > Gap {
		s.series = series{}
	}
	if s.ID != "" && (in.Confirmed == s.ID || len(held) == 0) {
		s = State{Held: Keys{}}
	}
	if len(fresh) == 0 {
		return s
	}

	s.series = s.series.with(fresh, in)
	if !Exceeds(s.series.countLost(in.Requested), len(s.series.before)) {
		return s
	}
	maps.DeleteFunc(fresh, func(key backend.Key, _ bool) bool { return !s.series.before[key] })
	if len(fresh) == 0 {
		return s
	}
	if !s.series.isBlocked {
		s.ID, s.series.isBlocked = strconv.FormatInt(in.Now.UnixMilli(), 36), true
	}
	maps.Copy(s.Held, fresh)
	return s
}

// with returns the series with further losses, or a new one if all earlier losses are undone.
func (s series) with(fresh Keys, in Input) series {
	if s.countLost(in.Requested) == 0 {
		s = series{before: maps.Clone(fresh), lost: Keys{}}
		maps.Copy(s.before, in.Requested)
	}
	s.lost = maps.Clone(s.lost)
	for key := range fresh {
		if s.before[key] && !s.lost[key] { // an RRset that comes and goes must not prolong the series for ever
			s.lost[key], s.last = true, in.Now
		}
	}
	return s
}

func (s series) countLost(requested Keys) (n int) {
	for key := range s.lost {
		if !requested[key] {
			n++
		}
	}
	return n
}
