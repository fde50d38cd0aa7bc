package dnsnames

import (
	"context"
	"log/slog"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/server/dnsnames/v1alpha1"
)

// store has the summaries of a release's DNSNames in the API server.
type store struct {
	mu        sync.Mutex
	objects   map[key]summary
	isCurrent bool // they are being watched
	isChanged bool // since the last plan, and not by this process
}

func (s *store) locked(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}

// set stores a DNSName, or its deletion if o is nil. It reports whether that is a change. The caller holds the lock.
func (s *store) set(k key, o *v1alpha1.DNSName) bool {
	last, existed := s.objects[k]
	if o == nil {
		delete(s.objects, k)
		return existed
	}
	s.objects[k] = summaryOf(o)
	return s.objects[k] != last
}

// follow reads the DNSNames with a release label until ctx ends. It waits quietly while the CRD or the permission is missing.
func (s *store) follow(ctx context.Context, api API, release string, log *slog.Logger) {
	path, query := v1alpha1.Path(""), url.Values{"labelSelector": {v1alpha1.ReleaseLabel + "=" + release}}
	refusals := 0
	listwatch.Follow(ctx, listwatch.Following{
		List: func(ctx context.Context) (string, error) {
			s.locked(func() { s.isCurrent = false })
			listed := map[key]summary{}
			version, err := api.List(ctx, path, query, func(decode listwatch.Decode) error {
				var o v1alpha1.DNSName
				err := decode(&o)
				listed[keyOf(&o)] = summaryOf(&o)
				return err
			})
			s.locked(func() { s.objects, s.isChanged = listed, true })
			return version, err
		},
		Watch: func(ctx context.Context, version string, opened func()) (string, error) {
			return api.Watch(ctx, path, query, version, func() {
				s.locked(func() { s.isCurrent = true })
				refusals = 0
				opened()
			}, s.apply)
		},
		Failed: func(err error, _ bool) {
			s.locked(func() { s.isCurrent = false })
			if !listwatch.Refused(err, http.StatusForbidden, http.StatusNotFound) {
				return // the webhook reports an unreachable API server elsewhere
			}
			if refusals == 0 { // without the error, because the word "forbidden" in a log makes users look for a fault
				log.InfoContext(ctx, "DNSNames are optional, and are written once their CRD and the permission exist",
					"permitted", listwatch.Refused(err, http.StatusNotFound))
			}
			listwatch.Wait(ctx, sleep.Doubled(time.Second, time.Minute, refusals))
			refusals++
		},
	})
}

// apply stores an event of the watch.
func (s *store) apply(kind string, decode listwatch.Decode) {
	o := new(v1alpha1.DNSName)
	if decode(o) != nil {
		return
	}
	k := keyOf(o)
	if kind == "DELETED" {
		o = nil
	}
	s.locked(func() { s.isChanged = s.set(k, o) || s.isChanged })
}
