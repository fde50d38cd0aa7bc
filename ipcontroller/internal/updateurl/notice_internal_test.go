package updateurl

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestNoticeTakesThePlaceOfTheSentence(t *testing.T) {
	for post, want := range map[string]string{
		"Now at {ipv4}": `a "b"`, "{ipv4}": `a "b"`, "ip={ipv4}": "", `{"ip": "{ipv4}"}`: "",
		`{"a title": "The long title of it", "text": "at {ipv4}"}`: `{"a title": "The long title of it", "text": "a \"b\""}`,
		`{"chat": "1", "text": "A \"new\" address"}`:               `{"chat": "1", "text": "a \"b\""}`,
	} {
		if got := inPlaceOfMessage(post, `a "b"`); got != want {
			t.Errorf("%s: %s, want %s", post, got, want)
		}
	}
}

func FuzzNotice(f *testing.F) {
	f.Add(`{"text": "at {ipv4}", "n": ["\\", "a b"]}`, "\"\n{ipv4}")
	f.Fuzz(func(t *testing.T, post, notice string) {
		if got := inPlaceOfMessage(post, notice); got != "" && json.Valid([]byte(post)) && !json.Valid([]byte(got)) {
			t.Fatal(got)
		}
	})
}

func TestNews(t *testing.T) {
	now := time.Now()
	found := func(label string, s State, age time.Duration) finding {
		return finding{Status: Status{s, "why"}, label: label, since: now.Add(-age)}
	}
	for name, c := range map[string]struct {
		told     []string
		findings findings
		line     string
		next     []string
	}{
		"short failure":   {nil, findings{found("", Failed, patience-time.Second)}, "", nil},
		"lasting failure": {nil, findings{found("", Failed, patience)}, "a fails: why.", []string{"a/"}},
		"no address":      {nil, findings{found("", Stalled, patience)}, "a fails: why.", []string{"a/"}},
		"refusal":         {nil, findings{found("IPv6", Refused, 0)}, "a (IPv6) fails: why.", []string{"a/IPv6"}},
		"told":            {[]string{"a/"}, findings{found("", Refused, day)}, "", []string{"a/"}},
		"restart":         {[]string{"a/IPv6"}, findings{found("", Waiting, 0)}, "", []string{"a/IPv6"}},
		"recovery":        {[]string{"a/"}, findings{found("", Accepted, 0)}, "a works again.", nil},
		"corrected URL":   {[]string{"a/host 2 of 2"}, findings{found("", Accepted, 0)}, "a (host 2 of 2) works again.", nil},
		"removed URL":     {[]string{"b/"}, findings{found("", Accepted, 0)}, "", nil},
		"one of two": {
			[]string{"a/IPv4", "a/IPv6"}, findings{found("IPv4", Accepted, 0), found("IPv6", Refused, day)},
			"a (IPv4) works again.", []string{"a/IPv6"},
		},
	} {
		lines, next := news(c.told, map[string]findings{"a": c.findings}, now)
		if strings.TrimPrefix(strings.Join(lines, "\n"), "spokedns: the update URL in Secret ") != c.line || !slices.Equal(next, c.next) {
			t.Errorf("%s: %q, %q", name, lines, next)
		}
	}
}
