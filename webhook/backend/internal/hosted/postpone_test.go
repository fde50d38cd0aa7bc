package hosted_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// keepFailing tries to create the record c once a second, requires that each attempt fails, and returns how many writes reached the
// service. The ownership record differs each time, like an encrypted one.
func (s *service) keepFailing(kind backend.Kind) (writes int) {
	s.t.Helper()
	const tenMinutes = 600 // seconds
	for i := range tenMinutes {
		time.Sleep(time.Second)
		if errs := backend.Errors(s.create("1", strconv.Itoa(i))); len(errs) != 2 || errs[0].Kind != kind {
			s.t.Fatalf("got %v, want two errors of the kind %s", errs, kind)
		}
	}
	return s.counts()["write"]
}

// create creates the TXT record c together with its ownership record.
func (s *service) create(text, ownership string) error {
	return s.Apply(s.t.Context(), zone, []backend.Change{{New: txt("c", text)}, {New: txt("owner", ownership), Unit: "c." + zone}})
}

func TestAFailingChangeIsRepeatedLessOften(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.inject("write", fault{err: errDenied})
		if writes := s.keepFailing(backend.Denied); writes > 20 { // the delay doubles after each failure, up to a minute
			s.t.Errorf("%d writes in ten minutes", writes)
		}
		s.repair("write")
		s.requireNoError(s.change("a", "1", "2")) // other names are not delayed
		time.Sleep(time.Minute)                   // a granted permission must take effect before the alert has to end
		s.requireNoError(s.create("1", "ours"))
	})
}

func TestAnotherChangeOfAFailingNameIsSentAtOnce(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.inject("write", fault{err: errDenied})
		s.keepFailing(backend.Denied)
		failed := backend.Change{New: txt("c", "1")}
		other := backend.Change{New: txt("c", "2")}
		if s.Postponed(zone, failed) == nil || s.Postponed(zone, other) != nil {
			s.t.Error("exactly the failed change must be postponed")
		}
		s.repair("write")
		s.requireNoError(s.create("2", "ours"))
	})
}

func TestAChangeIsRepeatedAtOnceIfItsConflictIsGone(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.put("c", "theirs")
		s.keepFailing(backend.Conflict)
		s.remove("c")
		s.requireNoError(s.Refresh(s.t.Context(), zone, wholeZone()))
		s.requireNoError(s.create("1", "ours"))
	})
}

func TestAChangeIsRepeatedSoonAfterAnOutage(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		// The existing record makes the backend read the name. That read fails, so the error is temporary instead of a conflict.
		s.put("c", "theirs")
		s.inject("read", fault{err: errDown})
		s.keepFailing(backend.Temporary)
		s.remove("c")
		time.Sleep(15 * time.Second) // the longest delay after a temporary error
		s.requireNoError(s.create("1", "ours"))
	})
}
