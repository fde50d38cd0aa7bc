package hosted_test

import (
	"context"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

func TestRefreshReadsKeysUnlessAListingIsCheaper(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.remove("a")
		s.put("b", "2")
		s.put("c", "1")
		s.requireNoError(s.Refresh(s.t.Context(), zone, keys("a", "c")))
		s.requireListed("b=1 c=1", "read:2")
		s.requireNoError(s.Refresh(s.t.Context(), zone, keys("w", "x", "y", "z")))
		s.requireListed("b=2 c=1", "list:1")
	})
}

func TestASlowReadDoesNotReplaceALaterWrite(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.inject("read", fault{delay: 2 * time.Second})
		time.AfterFunc(time.Second, func() { _ = s.change("a", "1", "2") }) // the listing below shows its result
		s.requireNoError(s.Refresh(s.t.Context(), zone, keys("a")))
		s.requireListed("a=2 b=1", "read:1 write:1")
	})
}

func TestRefreshDoesNotUseAListingThatBeganEarlier(t *testing.T) {
	t.Parallel()
	withService(t, func(s *service) {
		s.inject("list", fault{delay: time.Second})
		time.Sleep(lifetime - time.Second)
		s.requireListed("a=1 b=1", "list:1")
		s.put("a", "2")
		s.requireNoError(s.Refresh(s.t.Context(), zone, nil))
		s.requireListed("a=2 b=1", "list:1")
	})
}

func TestASlowRefreshSucceedsInTheNextCall(t *testing.T) {
	t.Parallel()
	for operation, keys := range map[string][]backend.Key{"read": keys("a"), "list": nil} {
		withService(t, func(s *service) {
			s.inject(operation, fault{delay: 15 * time.Second})
			s.put("a", "2")
			refresh := func() error {
				ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
				defer cancel()
				return s.Refresh(ctx, zone, keys)
			}
			if refresh() == nil {
				s.t.Error("Refresh has not waited for the response")
			}
			s.requireNoError(refresh())
			s.requireListed("a=2 b=1", operation+":1")
			time.Sleep(2 * time.Minute)
			if refresh() == nil {
				s.t.Error("Refresh has used an old response")
			}
		})
	}
}
