package ownership_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/ownership"
)

func TestWhatEachRegistryDoes(t *testing.T) {
	type traits struct{ usesTXT, ownsAll, ignoresZones, forgets bool }
	for kind, want := range map[string]traits{
		"txt": {usesTXT: true}, "noop": {ownsAll: true}, "crd": {ignoresZones: true}, "dynamodb": {forgets: true}, "aws-sd": {},
	} {
		r := ownership.New(ownership.Config{Registry: kind})
		if got := (traits{r.UsesTXTRecords(), r.OwnsAllRecords(), r.IgnoresZones(), r.Forgets()}); got != want {
			t.Errorf("%s: got %+v, want %+v", kind, got, want)
		}
	}
}

func TestOwnerIDsWithCommasOrQuotesAreDoubtful(t *testing.T) {
	for id, want := range map[string]string{"spoke-1": "", "a,b": "without a comma", `"blue"`: "--txt-owner-id=blue without quotes"} {
		if got := ownership.DoubtfulID(id); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", id, got, want)
		}
	}
}

func TestOnlyAPairOfQuotesIsRemoved(t *testing.T) {
	for text, want := range map[string]string{`"a"`: `a`, `""`: ``, `"`: `"`, `"a`: `"a`, `a"`: `a"`} {
		if got := ownership.Inner(text); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestTheNameOfAnOwnershipRecordHasAtMost253Characters(t *testing.T) {
	r := ownership.New(ownership.Config{Registry: "txt"})
	longest := strings.Repeat("abcdefghi.", 25) + "x" // The prefix "a-" adds two characters to these 251.
	if fits, exceeds := r.CheckNameLength(longest, "A"), r.CheckNameLength(longest+"x", "A"); fits != nil || exceeds == nil {
		t.Errorf("got %v and %v, want an error only for the longer name", fits, exceeds)
	}
}

func TestWhichFlagsAreValidTogether(t *testing.T) {
	for c, want := range map[ownership.Config]bool{
		{Registry: "crd"}:                                                    false,
		{Registry: "crd", TXTOwnerID: "me"}:                                  true,
		{Registry: "noop", TXTPrefix: "a"}:                                   true,
		{Registry: "noop", TXTSuffix: "a"}:                                   true,
		{Registry: "noop", TXTEncryptAESKey: strings.Repeat("A", 43) + "=!"}: false,
	} {
		if err := c.Validate(); (err == nil) != want {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestAnOwnershipRecordOnlyDescribesItsType(t *testing.T) {
	r := ownership.New(ownership.Config{Registry: "txt"})
	for typ, want := range map[string]bool{"MX": true, "": true, "A": false} {
		if got := r.Notes("own-mx-www.example.org", "www.example.org", typ); got != want {
			t.Errorf("%q: got %t", typ, got)
		}
	}
}

func TestTheLongestLabelWithEachAffix(t *testing.T) {
	for c, longest := range map[ownership.Config]int{{}: 57, {TXTPrefix: "own-"}: 53, {TXTSuffix: "-me"}: 54} {
		c.Registry = "txt"
		r, name := ownership.New(c), strings.Repeat("x", longest)
		if fits, exceeds := r.CheckNameLength(name, "NAPTR"), r.CheckNameLength(name+"x", "NAPTR"); fits != nil || exceeds == nil {
			t.Errorf("%+v: got %v and %v, want an error only for the longer name", c, fits, exceeds)
		}
		c.Registry = "noop"
		if err := ownership.New(c).CheckNameLength(name+"x", "NAPTR"); err != nil {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
