package events

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/publishing/report"
)

const (
	briefPatience = 4 * time.Second
	longPatience  = 70 * time.Second // longer than the default interval of external-dns
	// One survey adds at most maxNews reports that are only made once, and each waits at most newsLifetime for its turn.
	maxNews      = 500
	newsLifetime = 5 * time.Minute
)

// schedule decides which reports get an Event, and in which order. A report of the level Remark or Warning gets one for as long as it
// lasts. The others are news, and get one if the object or its records have changed, or if a warning has ended.
type schedule struct {
	seed    maphash.Seed
	entries map[claim.Ref][]*entry // of the reports that await an Event, or have got one
	objects claim.Facts            // of the last decided survey; nil before the first

	newsLeft int // in the current survey
}

// entry is what is remembered of a report.
type entry struct {
	report.Subject
	object      *claim.Claim
	content     uint64    // a hash of the hosts and the reason
	since       time.Time // when the report was first made, or the object has last changed before its Event
	isChanged   bool      // no Event has been considered for this object and content yet
	isFromStart bool      // the report is as old as the process, so that an earlier one may have created its Event

	told       uint64 // a hash of the gist of the last Event, or 0
	toldAt     time.Time
	toldPeriod int64
}

// dueReport is a report whose Event is due.
type dueReport struct {
	report.Report
	entry *entry
}

func newSchedule() *schedule { return &schedule{seed: maphash.MakeSeed()} }

func isLasting(s report.Subject) bool { return s.Level >= report.Remark }

// update returns the reports whose Events are due, the most important first. isWaiting reports whether others become due soon.
func (s *schedule) update(survey *report.Survey, now time.Time) (due []dueReport, isWaiting bool) {
	next := map[claim.Ref][]*entry{}
	s.newsLeft = maxNews
	for reports := range survey.Reports {
		for i := range reports {
			r := &reports[i]
			isPremature := !survey.IsDecided && r.Level != report.Warning && r.Level != report.Changed
			if r.Object.Namespace == "" || isPremature { // a node has no namespace for its Events
				continue
			}
			e := s.entryOf(r, reports, now)
			if e == nil {
				continue
			}
			next[r.Object.Ref] = append(next[r.Object.Ref], e)
			if e.isDue(now) {
				due = append(due, dueReport{*r, e})
			} else if e.isChanged {
				isWaiting = true
			}
		}
	}
	if survey.IsDecided {
		s.objects = survey.Objects
	} else {
		s.keepEntriesIn(next)
	}
	s.entries = next

	// The newest come first, so that a team's own change does not wait behind those of an outage.
	slices.SortFunc(due, func(a, b dueReport) int {
		return cmp.Or(b.entry.since.Compare(a.entry.since), cmp.Compare(b.Level, a.Level), b.Object.Created.Compare(a.Object.Created),
			a.Object.Compare(b.Object.Ref), cmp.Compare(a.View, b.View))
	})
	return due, isWaiting
}

// keepEntriesIn adds the entries that next lacks. While states are unknown, a missing report has not ended.
func (s *schedule) keepEntriesIn(next map[claim.Ref][]*entry) {
	for object, entries := range s.entries {
		for _, e := range entries {
			if !slices.Contains(next[object], e) {
				next[object] = append(next[object], e)
			}
		}
	}
}

// entryOf returns the updated entry of a report, or nil if it needs none. all are the reports of its object.
func (s *schedule) entryOf(r *report.Report, all []report.Report, now time.Time) *entry {
	e := s.find(r, all)
	switch {
	case isLasting(r.Subject):
		if e == nil {
			e = &entry{Subject: r.Subject, isFromStart: s.objects == nil}
		}
		e.follow(r, maphash.Comparable(s.seed, [3]any{r.Hosts[0], len(r.Hosts), gistOf(r.Why)}), now)
		return e
	case s.isNews(r, all, now) && s.newsLeft > 0:
		s.newsLeft--
		news := &entry{Subject: r.Subject, object: r.Object, since: now, isChanged: true, isFromStart: s.objects == nil}
		if e != nil && r.Level == report.Intended && !s.endsWarning(r, all) {
			news.told = e.told // the change of the object may not concern its names
		}
		return news
	case e != nil && now.Sub(e.since) < newsLifetime:
		return e
	}
	return nil
}

// follow updates the entry of a lasting report.
func (e *entry) follow(r *report.Report, content uint64, now time.Time) {
	if e.object != r.Object {
		e.since = now
	}
	e.isChanged = e.isChanged || e.object != r.Object || e.content != content
	e.object, e.content = r.Object, content
}

// find returns the entry of a report, or nil. The records of a Changed report count as Unchanged in the next survey.
func (s *schedule) find(r *report.Report, all []report.Report) *entry {
	for _, e := range s.entries[r.Object.Ref] {
		subject := e.Subject
		if e.Level == report.Changed && !slices.ContainsFunc(all, func(other report.Report) bool { return other.Subject == e.Subject }) {
			subject.Level = report.Unchanged
		}
		if subject == r.Subject && e.object.Created.Equal(r.Object.Created) {
			return e
		}
	}
	return nil
}

// isNews reports whether users should hear of a report that does not last. all are the reports of its object.
func (s *schedule) isNews(r *report.Report, all []report.Report, now time.Time) bool {
	switch {
	case r.Level == report.Changed, s.endsWarning(r, all):
		return true
	case r.Level == report.Unchanged:
		return false
	case s.objects == nil: // the object may have been created while no webhook ran
		return periodOf(r.Object, now) == 0
	}
	return s.objects.ByRef(r.Object.Ref) != r.Object
}

// endsWarning reports whether the last Event about a report's view is outdated, and no other report replaces it.
func (s *schedule) endsWarning(r *report.Report, all []report.Report) bool {
	isAboutView := func(other report.Subject) bool {
		return (other.View == r.View || other.View == "") && other.Reason != report.Defended
	}
	wasTold := func(e *entry) bool { return isAboutView(e.Subject) && isLasting(e.Subject) && e.told != 0 }
	replaces := func(other report.Report) bool {
		return isAboutView(other.Subject) && (isLasting(other.Subject) || other.Level == report.Changed)
	}
	return slices.ContainsFunc(s.entries[r.Object.Ref], wasTold) && !slices.ContainsFunc(all, replaces)
}

// periodOf counts the repeatIntervals since an object was created. So all replicas and processes repeat its Events at the same times.
func periodOf(object *claim.Claim, now time.Time) int64 {
	return (now.Unix() - object.Created.Unix()) / int64(repeatInterval/time.Second)
}

func (e *entry) isDue(now time.Time) bool {
	switch {
	case e.Level == report.Intended: // a new object usually changes again at once
		return e.isChanged && now.Sub(e.since) >= briefPatience
	case !isLasting(e.Subject):
		return e.isChanged
	case e.told != 0:
		return e.toldPeriod != periodOf(e.object, now) || e.isChanged && (now.Sub(e.toldAt) >= minInterval || e.since.After(e.toldAt))
	case e.Patience == report.Long:
		return now.Sub(e.since) >= longPatience
	}
	return now.Sub(e.since) >= briefPatience
}

// eventFor returns the Event for a due report with a message. isNew is false if the last Event has said the same.
func (s *schedule) eventFor(r *dueReport, message string, now time.Time) (_ Event, isNew bool) {
	event := Event{Type: corev1.EventTypeNormal, Reason: string(r.Reason), Message: message}
	if r.Level == report.Warning {
		event.Type = corev1.EventTypeWarning
	}
	if r.Reason != report.Published {
		event.ID = fmt.Sprint(r.Reason, gistOf(message), r.View, periodOf(r.Object, now))
	}
	isRepeat := isLasting(r.Subject) && r.entry.toldPeriod != periodOf(r.Object, now)
	return event, isRepeat || r.entry.told != maphash.String(s.seed, gistOf(message))
}

// noteTold stores that a report needs no further Event for now.
func (s *schedule) noteTold(r *dueReport, message string, now time.Time) {
	e := r.entry
	e.told, e.toldAt, e.toldPeriod, e.isChanged = maphash.String(s.seed, gistOf(message)), now, periodOf(r.Object, now), false
}
