package page_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/view"
)

func TestMissingExplainsWhyANameIsNotAnswered(t *testing.T) {
	answered := view.Name{View: "public", State: view.Published, Answers: []view.Answer{{Server: "ns1", Records: []view.Record{{Type: "A"}}}}}
	silent := view.Name{View: "public", State: view.Published, Answers: []view.Answer{{Server: "ns1"}, {Server: "ns2", Problem: "timeout"}}}
	waiting := view.Name{View: "internal", State: view.Waiting, Why: "for external-dns"}
	dropped := view.Name{View: "internal", State: view.Dropped, Decision: "drop by rule 1"}
	old := view.Name{
		View: "public", State: view.Published, Records: []view.Record{{Type: "A", Values: []string{"203.0.113.2"}}},
		Answers: []view.Answer{
			{Server: "ns1", Records: []view.Record{{Type: "A", Values: []string{"203.0.113.1"}}}},
			{Server: "ns2", Records: []view.Record{{Type: "A", Values: []string{"203.0.113.2"}}}},
		},
	}

	for name, c := range map[string]struct {
		views []view.Name
		want  string
	}{
		"answered":                {[]view.Name{answered}, ""},
		"excluded from one view":  {[]view.Name{answered, dropped}, ""},
		"excluded from all views": {[]view.Name{dropped}, "view internal: excluded by rule 1"},
		"in one view only":        {[]view.Name{answered, waiting}, "view internal: pending: for external-dns"},
		"written, and not yet answered": {
			[]view.Name{silent}, "view public: ns1 does not answer it; view public: ns2 does not answer it: timeout",
		},
		"answered with the old address":       {[]view.Name{old}, "view public: ns1 does not answer A 203.0.113.2 yet"},
		"no DNS server is queried":            {[]view.Name{{View: "public", State: view.Published}}, ""},
		"excluded from one view, and pending": {[]view.Name{dropped, waiting}, "view internal: pending: for external-dns"},
	} {
		if got := strings.Join(page.Explanation{Views: c.views}.Missing(), "; "); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// A name that the rules exclude from all views is excluded permanently, unless the objects cannot be read now.
func TestExcludedRequiresReadableObjects(t *testing.T) {
	dropped := view.Name{View: "public", State: view.Dropped, Decision: "drop by rule 1"}
	for want, e := range map[string]page.Explanation{
		"view public: excluded by rule 1": {Views: []view.Name{dropped}},
		"":                                {Views: []view.Name{dropped}, Unread: "timeout"},
	} {
		if got := strings.Join(e.Excluded(), "; "); got != want {
			t.Errorf("%+v: %q, want %q", e, got, want)
		}
	}
	e := page.Explanation{Views: []view.Name{dropped}, Unread: "timeout"}
	if got := e.Missing(); len(got) != 1 || !strings.Contains(got[0], "cannot be read: timeout") {
		t.Errorf("%q, want that the objects cannot be read", got)
	}
}
