package events

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status/report"
)

const (
	// One survey adds at most maxNews reports about changes, and each waits at most newsLifetime for its turn.
	maxNews      = 500
	newsLifetime = 5 * time.Minute
)

// schedule decides which reports get an Event, and in which order. A report of the level Remark or Warning gets one for as long as it
// lasts. The others get one if the object or its records have changed, or if the last Event is outdated.
type schedule struct {
	seed    maphash.Seed
	entries map[claim.Ref][]*entry // of the reports that await an Event, or have got one
	objects claim.Facts            // of the last decided survey; nil before the first
	last    lastEvents
	// knowsPast is true if last has all open Events of earlier processes.
	knowsPast bool
	startedAt time.Time

	newsLeft int // in the current survey
}

// entry is what is remembered of a report.
type entry struct {
	report.Subject
	object    *claim.Claim
	content   uint64    // a hash of the hosts and the reason
	since     time.Time // when the report was first made, or its object has last changed
	changedAt time.Time // when the object or the content has last changed
	isChanged bool      // no Event has been considered for this object and content yet
	mayBeTold bool      // an earlier process may have created its Event, and no later one

	told       uint64 // a hash of the gist of the last Event, or 0
	toldAt     time.Time
	toldPeriod int64
	failedAt   time.Time // when its Event has last been refused
}

// dueReport is a report whose Event is due.
type dueReport struct {
	report.Report
	entry *entry
}

// newSchedule returns a schedule that continues with the open Events of an earlier process. open is nil if they are unknown.
func newSchedule(open *Open, now time.Time) *schedule {
	s := &schedule{seed: maphash.MakeSeed(), last: lastEvents{}, startedAt: now}
	if open != nil {
		s.last, s.knowsPast = lastEventsOf(*open, now), len(*open) < maxOpen*keyBytes
	}
	return s
}

func isLasting(s report.Subject) bool { return s.Level >= report.Remark }

// isState reports whether a report says what has become of the object's own names.
func isState(s report.Subject) bool { return s.Reason != report.Defended }

// update returns the reports whose Events are due, the most important first. isWaiting reports whether others become due soon.
func (s *schedule) update(survey *report.Survey, now time.Time) (due []dueReport, isWaiting bool) {
	next := map[claim.Ref][]*entry{}
	s.newsLeft = maxNews
	s.last.expire(now)
	for reports := range survey.Reports {
		for i := range reports {
			r := &reports[i]
			isPremature := !survey.IsDecided && r.Level != report.Warning && r.Level != report.Changed
			if r.Object.Namespace == "" || isPremature { // a node has no namespace for its Events
				continue
			}
			e := s.entryOf(r, reports, survey, now)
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
func (s *schedule) entryOf(r *report.Report, all []report.Report, survey *report.Survey, now time.Time) *entry {
	e, isFirstSurvey := s.find(r, all), s.objects == nil
	last := s.last.of(r.Object.Ref, r.View)
	news := entry{Subject: r.Subject, object: r.Object, since: now, isChanged: true}
	switch {
	case isLasting(r.Subject):
		if e == nil {
			e = &entry{Subject: r.Subject, mayBeTold: isFirstSurvey && (last.isOpen || !s.knowsPast || !isState(r.Subject))}
		}
		e.follow(r, maphash.String(s.seed, strings.Join(r.Hosts, " ")+" "+Gist(r.Why)), now)
		return e
	case r.Level == report.Changed && last.reports(r, survey):
		return nil
	case r.Level != report.Changed && last.isOutdatedBy(r, all, survey):
		if e != nil && e.isChanged { // it keeps its place
			return e
		}
		return new(news)
	case e == nil && s.lacksFirstEvent(r, all, last, now):
		news.since = r.Object.Created
		return new(news)
	case s.hasChanged(r, now) && s.newsLeft > 0:
		s.newsLeft--
		news.mayBeTold = isFirstSurvey
		if e != nil && r.Level == report.Intended {
			news.told = e.told // the change of the object may not concern its names
		}
		return new(news)
	case e != nil && now.Sub(e.since) < newsLifetime:
		return e
	}
	return nil
}

// follow updates the entry of a lasting report.
func (e *entry) follow(r *report.Report, content uint64, now time.Time) {
	hasNewObject := e.object == nil || !isSameVersion(e.object, r.Object)
	if hasNewObject {
		e.since = now
	}
	if hasNewObject || e.content != content {
		e.isChanged, e.changedAt = true, now
	}
	e.object, e.content = r.Object, content
}

// isSameVersion reports whether an object is unchanged. An object of which only the name is known has a new Claim in each survey.
func isSameVersion(a, b *claim.Claim) bool {
	isOnlyName := func(c *claim.Claim) bool { return c == nil || c.Created.IsZero() && len(c.Hosts) == 0 }
	return a == b || isOnlyName(a) && isOnlyName(b)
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

// hasChanged reports whether a report that does not last is the result of a change.
func (s *schedule) hasChanged(r *report.Report, now time.Time) bool {
	switch {
	case r.Level != report.Intended:
		return r.Level == report.Changed
	case s.objects == nil: // the object may have been created while no webhook ran
		return periodOf(r.Object, now) == 0
	}
	return !isSameVersion(s.objects.ByRef(r.Object.Ref), r.Object)
}

// lacksFirstEvent reports whether a new object has no Event about a view, because its names already had their records.
func (s *schedule) lacksFirstEvent(r *report.Report, all []report.Report, last lastEvent, now time.Time) bool {
	created := r.Object.Created
	isNew := created.After(s.startedAt) && now.Sub(created) < report.Long.Duration()
	return r.Level == report.Unchanged && isNew && !last.created.Equal(created) && !isReplaced(r, all)
}

// reports returns whether the last Event has the current records of a report's only host.
func (last lastEvent) reports(r *report.Report, survey *report.Survey) bool {
	isAboutHost := last.created.Equal(r.Object.Created) && slices.Equal(r.Hosts, []string{last.host})
	return isAboutHost && survey.Records(r.View, last.host) == last.records
}

// isOutdatedBy reports whether a report contradicts the last Event about its view, and no other report replaces that Event.
func (last lastEvent) isOutdatedBy(r *report.Report, all []report.Report, survey *report.Survey) bool {
	hasOtherRecords := last.host != "" && survey.Records(r.View, last.host) != last.records
	return (last.isOpen || hasOtherRecords) && !isReplaced(r, all)
}

// isReplaced reports whether one of all reports of an object causes an Event about the view of r.
func isReplaced(r *report.Report, all []report.Report) bool {
	return slices.ContainsFunc(all, func(other report.Report) bool {
		isAboutView := other.View == r.View || other.View == "" || r.View == ""
		return isAboutView && isState(other.Subject) && (isLasting(other.Subject) || other.Level == report.Changed)
	})
}

// periodOf counts the repeatIntervals since an object was created. So all replicas and processes repeat its Events at the same times.
func periodOf(object *claim.Claim, now time.Time) int64 {
	return (now.Unix() - object.Created.Unix()) / int64(repeatInterval/time.Second)
}

func (e *entry) isDue(now time.Time) bool {
	switch {
	case e.Level == report.Intended: // a new object usually changes again at once
		return e.isChanged && now.Sub(e.since) >= report.Brief.Duration()
	case !isLasting(e.Subject):
		return e.isChanged
	case e.told != 0:
		hasNewReason := e.isChanged && now.Sub(e.changedAt) >= report.Brief.Duration()
		return e.toldPeriod != periodOf(e.object, now) || hasNewReason && (now.Sub(e.toldAt) >= minInterval || e.since.After(e.toldAt))
	}
	return now.Sub(e.since) >= e.Patience.Duration()
}

// eventFor returns the Event for a due report with a message. isNew is false if the last Event has said the same.
func (s *schedule) eventFor(r *dueReport, message string, now time.Time) (_ Event, isNew bool) {
	event := Event{Type: corev1.EventTypeNormal, Reason: string(r.Reason), Message: message}
	if r.Level == report.Warning {
		event.Type = corev1.EventTypeWarning
	}
	if r.Reason != report.Published {
		event.ID = fmt.Sprint(r.Reason, Gist(message), r.View, periodOf(r.Object, now))
	}
	isRepeat := isLasting(r.Subject) && r.entry.toldPeriod != periodOf(r.Object, now)
	return event, isRepeat || r.entry.told != maphash.String(s.seed, Gist(message))
}

// noteTold stores that a report needs no further Event for now.
func (s *schedule) noteTold(r *dueReport, message string, now time.Time) {
	e := r.entry
	e.told, e.toldAt, e.toldPeriod = maphash.String(s.seed, Gist(message)), now, periodOf(r.Object, now)
	e.isChanged, e.mayBeTold = false, false
}

// noteLast stores that the last Event about the view of a report has been created.
func (s *schedule) noteLast(r *dueReport, survey *report.Survey, now time.Time) {
	last := lastEvent{at: now, created: r.Object.Created, isOpen: isLasting(r.Subject)}
	if r.Reason == report.Published {
		last.host, last.records = r.Hosts[0], survey.Records(r.View, r.Hosts[0])
	}
	if isState(r.Subject) {
		s.last.set(r.Object.Ref, r.View, last)
	}
}
