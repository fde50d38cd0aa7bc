package cli

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/page"
)

func TestExplain(t *testing.T) {
	r := start(t, "--config="+configFile(t, hub("203.0.113.10")))
	r.adjust(t) // tells the webhook about www.example.org
	pages := "--url=http://" + r.operations
	for _, typed := range []string{"www.example.org", "WWW.Example.ORG."} {
		text, err := runCommand(t, "explain", typed, pages)
		for _, want := range []string{
			"www.example.org: pending in view public: ", "view public, zone example.org: pending",
			"rewrite to hub by rule 1", "    action: rewrite\n", "    target: hub\n",
		} {
			if err != nil || !strings.Contains(text, want) {
				t.Errorf("%s: no %q in (%v)\n%s", typed, want, err, text)
			}
		}
	}

	var e page.Explanation
	text, err := runCommand(t, "explain", "www.example.org", pages, "-o", "json")
	if err == nil {
		err = json.Unmarshal([]byte(text), &e)
	}
	if err != nil || e.Views[0].RuleText != "action: rewrite\ntarget: hub" {
		t.Errorf("%v: %s", err, text)
	}

	for want, args := range map[string][]string{
		"www.example.net is in no zone of the views; their zones are example.org": {"www.example.net", pages},
		"bad..name": {"bad..name", pages},
		"must be an address like http://127.0.0.1:8080": {"www.example.org", "--url=localhost:8080"},
		"refused; check --url":                          {"www.example.org", "--url=http://127.0.0.1:1"},
		"server.pagesListen":                            {"www.example.org", "--url=http://" + r.protocol},
		"expected \"<name>\"":                           {pages},
	} {
		text, err := runCommand(t, append([]string{"explain"}, args...)...)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", args, err, want)
		}
		if text != "" {
			t.Errorf("%q: printed %q, want only an error", args, text)
		}
	}
}

func TestArgumentsOfThePlugin(t *testing.T) {
	for _, tt := range []struct{ command, want []string }{
		{[]string{"/home/me/.local/bin/kubectl-dns", "explain", "www.example.org"}, []string{"explain", "--plugin", "www.example.org"}},
		{[]string{"kubectl-dns", "--context", "x", "confirm", "-y"}, []string{"confirm", "--plugin", "--context", "x", "-y"}},
		{[]string{"kubectl-dns", "-n", "shop", "list"}, []string{"list", "--plugin", "-n", "shop"}},
		{[]string{"kubectl-dns", "plan"}, []string{"plan"}},
		{[]string{"spokedns", "explain", "www.example.org"}, []string{"explain", "www.example.org"}},
		{[]string{"kubectl-dns"}, []string{}},
	} {
		if got := arguments(tt.command); !slices.Equal(got, tt.want) {
			t.Errorf("%q: %q, want %q", tt.command, got, tt.want)
		}
	}
}
