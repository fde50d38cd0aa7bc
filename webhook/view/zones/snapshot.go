package zones

import (
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/view/share"
)

// Snapshot contains the records of all zones at one moment.
type Snapshot struct {
	*Records

	writes   uint64 // the number of started and finished writes before it was taken
	Zoning   *Zoning
	ListedAt time.Time
	// WrittenUpTo is the time up to which it has all changes of the webhook, if that is after ListedAt.
	WrittenUpTo time.Time
	Contents    []Content
	Sharing     []*Content // zones with names that several clusters publish
}

// SharedAt returns the zone in which several clusters publish a name of a view, or nil if there is none.
func (s *Snapshot) SharedAt(v *View, host string) *share.Zone {
	for _, content := range s.Sharing {
		if content.View == v && content.Shared.Names[host] != nil {
			return content.Shared
		}
	}
	return nil
}

// skip removes the zones that could not be listed, and records the reasons.
func (s *Snapshot) skip(views []*View, why map[ViewZone]string) {
	s.Zoning = s.Zoning.withWaiting(views, why)
	s.Contents = slices.DeleteFunc(s.Contents, func(content Content) bool { return why[content.ViewZone] != "" })
}

// completeFrom takes the zones that could not be listed from the last snapshot, and returns s, or nil without a last snapshot. The result
// is sufficient to compare changes with, but not to decide about records.
func (s *Snapshot) completeFrom(last *Snapshot) *Snapshot {
	if last == nil {
		return nil
	}
	for i := range s.Contents {
		if content := &s.Contents[i]; content.Failed {
			if before := last.At(content.ViewZone, i); before != nil {
				content.Shared, content.RRsets, content.stored = before.Shared, before.stored, before.stored
			}
		}
	}
	return s
}

// At returns the listing of a zone, or nil if there is none. index is where to look first, because a zone usually has the same index in
// successive snapshots.
func (s *Snapshot) At(zone ViewZone, index int) *Content {
	if s == nil {
		return nil
	}
	if index < len(s.Contents) && s.Contents[index].ViewZone == zone {
		return &s.Contents[index]
	}
	for i := range s.Contents {
		if s.Contents[i].ViewZone == zone {
			return &s.Contents[i]
		}
	}
	return nil
}

// ContentOf returns the listing of a zone, or nil if the snapshot is nil or lacks the zone.
func (s *Snapshot) ContentOf(zone ViewZone) *Content { return s.At(zone, 0) }
