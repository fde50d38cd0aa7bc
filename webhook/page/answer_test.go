package page_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/status"
)

func TestTheTextBeginsWithTheAnswerAndWhatToDo(t *testing.T) {
	published := status.Name{View: "internal", State: status.Published}
	held := func(name, why string) status.Name {
		return status.Name{View: name, State: status.Held, Why: why, Situation: status.Suspicious}
	}
	for want, views := range map[string][]status.Name{
		"published in view internal; excluded by a rule in view public\n\n": {published, {View: "public", State: status.Dropped}},
		"held in view public: a is missing\n  Create it\n":                  {published, held("public", "held: a is missing. Create it")},
		"held in views a, c: x.org is wrong\n  Revert the change, or run": {
			held("a", "x.org is wrong"), held("b", "y"), held("c", "x.org is wrong"),
		},
	} {
		var b strings.Builder
		if err := (page.Explanation{Host: "www", Views: views}).Text(&b); err != nil {
			t.Fatal(err)
		}
		repeatsReason := strings.Count(b.String(), "is missing")+strings.Count(b.String(), "is wrong") > 1
		if !strings.HasPrefix(b.String(), "www: "+want) || repeatsReason {
			t.Errorf("want the beginning %q, and its reason once:\n%s", want, &b)
		}
	}
}
