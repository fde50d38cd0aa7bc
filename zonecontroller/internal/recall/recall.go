// Package recall decides which deleted DNSRecords share the fate of their zone. It is pure.
//
// A tool removes a DNSZone and its DNSRecords one by one, in any order. A deleted DNSRecord loses its record at once, because nothing shows
// that the DNSZone will follow. So its last version is remembered for a while.
package recall

import (
	"maps"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/internal/limit"
)

// Window is how long before and after the deletion of a DNSZone that of a DNSRecord counts as a part of it.
const Window = 10 * time.Minute

// Versions are the RRsets that DNSRecords contribute to a zone.
type Versions = map[types.NamespacedName]backend.RRset

// Deletion is the last published version of a deleted DNSRecord.
type Deletion struct {
	Set backend.RRset
	At  time.Time
}

// State has the recent deletions in a zone, by DNSRecord. Its methods do not change it.
type State map[types.NamespacedName]Deletion

// Input describes a zone at one moment.
type Input struct {
	Deleted Versions                      // the published versions of deleted DNSRecords
	Present map[types.NamespacedName]bool // the zone's DNSRecords
	IsFirst bool                          // the process has just started, so Deleted may have gone at any time
	Ended   time.Time                     // when the zone's last DNSZone was deleted; zero if it has one
	Now     time.Time
}

// Next returns the state after an input.
func (s State) Next(in Input) State {
	next := State{}
	for id, d := range s {
		// Old deletions are only forgotten together with a new one, so that a quiet zone causes no write.
		if !in.Present[id] && (len(in.Deleted) == 0 || d.isRecent(in.Now) || d.isPartOf(in.Ended)) {
			next[id] = d
		}
	}
	hasEnded := !in.Ended.IsZero()
	at := in.Now
	if hasEnded && in.IsFirst {
		at = in.Ended
	}
	for id, set := range in.Deleted {
		if _, isKnown := next[id]; !isKnown && limit.Counts(set.Key) {
			next[id] = Deletion{Set: set, At: at}
		}
	}
	// A tool may wait for the DNSZone for a long time before it goes on. It must not empty the zone, which would need no confirmation then.
	if hasEnded && len(in.Present) == 0 {
		for id, d := range next {
			if d.At.After(in.Ended) && d.isRecent(in.Now) {
				next[id] = Deletion{Set: d.Set, At: in.Ended}
			}
		}
	}
	return next
}

func (d Deletion) isRecent(now time.Time) bool { return now.Sub(d.At) <= Window }

func (d Deletion) isPartOf(ended time.Time) bool {
	return !ended.IsZero() && d.At.Sub(ended).Abs() <= Window
}

// Recalled returns the versions that share the fate of a zone whose last DNSZone was deleted at a time. There are none for a zero time.
func (s State) Recalled(ended time.Time) Versions {
	recalled := Versions{}
	for id, d := range s {
		if d.isPartOf(ended) {
			recalled[id] = d.Set
		}
	}
	return recalled
}

// Without returns the state without the deletions whose place newly published versions have taken. Their return would add outdated values
// to an RRset, or take a name from another namespace.
func (s State) Without(arrived Versions) State {
	if len(s) == 0 || len(arrived) == 0 {
		return s
	}
	byName := map[string][]types.NamespacedName{}
	for id, d := range s {
		byName[d.Set.Name] = append(byName[d.Set.Name], id)
	}
	rest := maps.Clone(s)
	for id, set := range arrived {
		for _, old := range byName[set.Name] {
			if id.Namespace != old.Namespace || content.Displaces(set.Type, s[old].Set.Type) {
				delete(rest, old)
			}
		}
	}
	return rest
}
