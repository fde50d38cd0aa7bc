package page_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/status"
)

func TestMissingExplainsWhyANameIsNotAnswered(t *testing.T) {
	answered := status.Name{
		View: "public", State: status.Published, Answers: []status.Answer{{Server: "ns1", Records: []status.Record{{Type: "A"}}}},
	}
	silent := status.Name{
		View: "public", State: status.Published, Answers: []status.Answer{{Server: "ns1"}, {Server: "ns2", Problem: "timeout"}},
	}
	waiting := status.Name{View: "internal", State: status.Waiting, Why: "for external-dns"}
	dropped := status.Name{View: "internal", State: status.Dropped, Decision: "drop by rule 1"}
	old := status.Name{
		View: "public", State: status.Published, Records: []status.Record{{Type: "A", Values: []string{"203.0.113.2"}}},
		Answers: []status.Answer{
			{Server: "ns1", Records: []status.Record{{Type: "A", Values: []string{"203.0.113.1"}}}},
			{Server: "ns2", Records: []status.Record{{Type: "A", Values: []string{"203.0.113.2"}}}},
		},
	}

	for name, c := range map[string]struct {
		views []status.Name
		want  string
	}{
		"answered":                {[]status.Name{answered}, ""},
		"excluded from one view":  {[]status.Name{answered, dropped}, ""},
		"excluded from all views": {[]status.Name{dropped}, "view internal: excluded by rule 1"},
		"in one view only":        {[]status.Name{answered, waiting}, "view internal: pending: for external-dns"},
		"written, and not yet answered": {
			[]status.Name{silent}, "view public: ns1 does not answer it; view public: ns2 does not answer it: timeout",
		},
		"answered with the old address":       {[]status.Name{old}, "view public: ns1 does not answer A 203.0.113.2 yet"},
		"no DNS server is queried":            {[]status.Name{{View: "public", State: status.Published}}, ""},
		"excluded from one view, and pending": {[]status.Name{dropped, waiting}, "view internal: pending: for external-dns"},
	} {
		if got := strings.Join(page.Explanation{Views: c.views}.Missing(), "; "); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// A name that the rules exclude from all views is excluded permanently, unless the objects cannot be read now.
func TestExcludedRequiresReadableObjects(t *testing.T) {
	dropped := status.Name{View: "public", State: status.Dropped, Decision: "drop by rule 1"}
	for want, e := range map[string]page.Explanation{
		"view public: excluded by rule 1": {Views: []status.Name{dropped}},
		"":                                {Views: []status.Name{dropped}, Unread: "timeout"},
	} {
		if got := strings.Join(e.Excluded(), "; "); got != want {
			t.Errorf("%+v: %q, want %q", e, got, want)
		}
	}
	e := page.Explanation{Views: []status.Name{dropped}, Unread: "timeout"}
	if got := e.Missing(); len(got) != 1 || !strings.Contains(got[0], "cannot be read: timeout") {
		t.Errorf("%q, want that the objects cannot be read", got)
	}
}
