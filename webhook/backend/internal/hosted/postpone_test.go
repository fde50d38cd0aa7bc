package hosted_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// keepFailing tries to create c once a second. Its ownership record differs each time, like an encrypted one.
func (s *service) keepFailing(kind backend.Kind) (writes int) {
	s.t.Helper()
	for i := range 600 {
		time.Sleep(time.Second)
		if errs := backend.Errors(s.create("1", strconv.Itoa(i))); len(errs) != 2 || errs[0].Kind != kind {
			s.t.Fatalf("got %v, want two errors of the kind %s", errs, kind)
		}
	}
	return s.counts()["write"]
}

func (s *service) create(text, ownership string) error {
	return s.Apply(s.t.Context(), zone, []backend.Change{{New: txt("c", text)}, {New: txt("owner", ownership), Unit: "c." + zone}})
}

func TestAFailingChangeIsRepeatedLessOften(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.inject("write", fault{err: errDenied})
		if writes := s.keepFailing(backend.Denied); writes > 12 {
			s.t.Errorf("%d writes in ten minutes", writes)
		}
		s.inject("write", fault{})
		s.succeed(s.change("a", "1", "2"))
		time.Sleep(5 * time.Minute)
		s.succeed(s.create("1", "ours"))
	})
}

func TestAnotherChangeOfAFailingNameIsSentAtOnce(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.inject("write", fault{err: errDenied})
		s.keepFailing(backend.Denied)
		if s.Postponed(zone, backend.Change{New: txt("c", "1")}) == nil || s.Postponed(zone, backend.Change{New: txt("c", "2")}) != nil {
			s.t.Error("exactly the failed change must be postponed")
		}
		s.inject("write", fault{})
		s.succeed(s.create("2", "ours"))
	})
}

func TestAChangeIsRepeatedAtOnceIfItsConflictIsGone(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.put("c", "theirs")
		s.keepFailing(backend.Conflict)
		s.put("c", "")
		s.succeed(s.Refresh(s.t.Context(), zone, nil))
		s.succeed(s.create("1", "ours"))
	})
}

func TestAChangeIsRepeatedSoonAfterAnOutage(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.put("c", "theirs")
		s.inject("read", fault{err: errDown})
		s.keepFailing(backend.Temporary)
		s.put("c", "")
		time.Sleep(15 * time.Second)
		s.succeed(s.create("1", "ours"))
	})
}
