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
	s := route53test.New(route53test.Options{})
	t.Cleanup(s.Close)
	s.AddZone(route53test.Zone{Name: "zone.example"})
	c := settings(s)
	c.Cache = time.Hour
	hostedtest.Run(t, open(t, c), open(t, settings(s)), "zone.example")
}

func TestRefreshReadsRanges(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		labels                string
		page, found, requests int
	}{
		{"_owner-cname.b _owner-a.b _owner-aaaa.b", 3, 2, 1},
		{"a z", 3, 4, 2},
		{"a b-1", 3, 4, 2}, // the first page ends within the second name
		{"a b-1 b missing z", 300, 8, 1},
		{"a", 1, 2, 4},
		{"* a", 300, 4, 2},
	} {
		s, b, id, _ := start(t, route53test.Options{PageSize: c.page}, func(c *route53.Config) { c.Cache = time.Hour })
		list(t, b)
		for _, label := range []string{"*", "a", "b-1", "b", "_owner-a.b", "c", "z"} {
			s.Put(id, raw(label, "A", "203.0.113.1"))
			s.Put(id, raw(label, "TXT", `"theirs"`))
		}
		var keys []backend.Key
		for label := range strings.FieldsSeq(c.labels) {
			keys = append(keys, backend.Key{Name: label + ".zone.example", Type: "TXT"})
		}
		s.Reset()
		err := b.Refresh(t.Context(), "zone.example", keys)
		if got, n := list(t, b), s.Counts()["ListResourceRecordSets"]; err != nil || len(got) != c.found || n != c.requests {
			t.Errorf("%+v: listed %v after %d requests: %v", c, got, n, err)
		}
	}
}
