package route53_test

import (
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted/hostedtest"
	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

func TestTheCacheAgreesWithTheService(t *testing.T) {
	t.Parallel()
	s := route53test.New(route53test.Options{}.WithQuota())
	t.Cleanup(s.Close)
	s.AddZone(route53test.Zone{Name: "zone.example"})
	c := settings(s)
	c.Cache = time.Hour
	cached, uncached := open(t, c), open(t, settings(s))
	hostedtest.Run(t, cached, uncached, "zone.example")
}

// Another client adds records after the zone was cached. Refresh reads only the given names, with one request for the names that fit into
// one page.
func TestRefreshReadsRanges(t *testing.T) {
	t.Parallel()
	addedLabels := []string{"*", "a", "b-1", "b", "_owner-a.b", "c", "z"} // in the order in which Route 53 lists them
	for _, c := range []struct {
		labels   string // of the names to refresh
		page     int    // record sets in a page
		found    int    // record sets listed afterwards; each existing name has two
		requests int
	}{
		{labels: "_owner-cname.b _owner-a.b _owner-aaaa.b", page: 3, found: 2, requests: 1}, // only the second name exists
		{labels: "a z", page: 3, found: 4, requests: 2},
		{labels: "a b-1", page: 3, found: 4, requests: 2}, // the first page ends within the second name
		{labels: "a b-1 b missing z", page: 300, found: 8, requests: 1},
		{labels: "a", page: 1, found: 2, requests: 4},     // the page is too small, so three more are read: A, TXT and the next name
		{labels: "* a", page: 300, found: 4, requests: 2}, // * is escaped, so its page is not used for other names
	} {
		s, b, id, _ := start(t, route53test.Options{PageSize: c.page}, func(c *route53.Config) { c.Cache = time.Hour })
		list(t, b) // caches the empty zone
		for _, label := range addedLabels {
			s.Put(id, raw(label, "A", "203.0.113.1"))
			s.Put(id, raw(label, "TXT", `"theirs"`))
		}
		var keys []backend.Key
		for label := range strings.FieldsSeq(c.labels) {
			keys = append(keys, backend.Key{Name: label + ".zone.example", Type: "TXT"})
		}
		s.Reset() // resets the request counts
		err := b.Refresh(t.Context(), "zone.example", keys)
		got := list(t, b)
		n := s.Counts()["ListResourceRecordSets"]
		foundAll := err == nil && len(got) == c.found
		if !foundAll || n != c.requests {
			t.Errorf("%+v: listed %v after %d requests: %v", c, got, n, err)
		}
	}
}
