package exclusive_test

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/exclusive"
)

// record parses "view name type", followed by "shared" or a set identifier.
func record(text string) exclusive.Record {
	words := append(strings.Fields(text), "") // the option is empty if the text has none
	view, name, typ, option := words[0], words[1], words[2], words[3]
	r := exclusive.Record{View: view, Key: backend.Key{Name: name, Type: typ}, IsShared: option == "shared"}
	if !r.IsShared {
		r.SetID = option
	}
	return r
}

// holders parses a list of "owner: record". The owner of this cluster is "me". The suffix "(deleted)" leaves only the ownership record.
func holders(text string) (all []exclusive.Holder) {
	for one := range strings.SplitSeq(text, "; ") {
		owner, rest, _ := strings.Cut(one, ": ")
		rest, isDeleted := strings.CutSuffix(rest, "(deleted)")
		all = append(all, exclusive.Holder{Record: record(rest), Owner: owner, IsOwn: owner == "me", Exists: !isDeleted})
	}
	return all
}

// A name that cluster b has in any view is Refused here, or Occupied if the record of b is in the way. It is Contested if this cluster
// already publishes it in that view, and Allowed if both share it, or have different set identifiers (blue, green) in that view.
func TestDecide(t *testing.T) {
	for _, tt := range []struct {
		requested, holders string
		want               exclusive.Result
	}{
		{"public www A", "me: internal www A", exclusive.Allowed},
		{"public www A", "b: internal www A", exclusive.Refused},
		{"public www A", "b: public www MX", exclusive.Refused},
		{"public www A", "b: public www A (deleted)", exclusive.Refused},
		{"public www AAAA", "b: public www A", exclusive.Occupied},
		{"public www A", "b: internal www A; me: public www A", exclusive.Contested},
		{"public www CNAME", "b: internal www A; me: public www A", exclusive.Contested},
		{"public www A", "b: internal www A; me: partner www A", exclusive.Refused},
		{"public www A green", "b: public www A blue; b: internal www A", exclusive.Allowed},
		{"public www A blue", "b: public www A blue", exclusive.Occupied},
		{"public www A green", "b: public www A", exclusive.Refused},
		{"public www A green", "b: internal www A blue", exclusive.Refused},
		{"public www A shared", "b: public www A shared; b: internal www A", exclusive.Allowed},
		{"public www A shared", "b: internal www A", exclusive.Refused},
		{"public www A shared", "b: public www A", exclusive.Occupied},
		{"public www A", "b: public www A shared", exclusive.Occupied},
		{"public www MX", "b: public www MX", exclusive.Occupied},
		{"public www A", "b: internal www A; c: partner www A shared; me: partner www A shared", exclusive.Refused},
		{"public www A", "b: internal www A shared", exclusive.Refused},
		{"public www A", "b: internal www A shared; me: internal www A shared", exclusive.Allowed},
		{"public _acme-challenge.www TXT", "b: internal www A", exclusive.Refused},
		{"public _acme-challenge.www TXT", "b: internal www A; me: public www A", exclusive.Allowed},
	} {
		got, rival := exclusive.Decide(record(tt.requested), holders(tt.holders))
		namesRival := rival.Owner == "b"
		needsRival := got != exclusive.Allowed
		if got != tt.want || namesRival != needsRival {
			t.Errorf("%s with %s: got %d because of %q, want %d", tt.requested, tt.holders, got, rival.Owner, tt.want)
		}
	}
}

func checkProperties(t *rapid.T) {
	records := rapid.Map(rapid.StringMatching(`(public|internal) www (A|CNAME|MX) (||shared|blue|green)`), record)
	requested := records.Draw(t, "requested")
	all := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) exclusive.Holder {
		owner := rapid.SampledFrom([]string{"me", "b", "c"}).Draw(t, "owner")
		return exclusive.Holder{Record: records.Draw(t, "record"), Owner: owner, IsOwn: owner == "me", Exists: rapid.Bool().Draw(t, "exists")}
	}), 1, 4).Draw(t, "holders")

	got, _ := exclusive.Decide(requested, all)
	if other, _ := exclusive.Decide(requested, rapid.Permutation(all).Draw(t, "order")); other != got {
		t.Errorf("the result is %d, and %d in another order", got, other)
	}
	isPublished := slices.ContainsFunc(all, func(h exclusive.Holder) bool { return h.IsOwn && h.View == requested.View })
	if isPublished && got == exclusive.Refused {
		t.Error("a published name is refused")
	}
	isOnlyElsewhere := !slices.ContainsFunc(all, func(h exclusive.Holder) bool { return h.IsOwn || h.View == requested.View })
	if isOnlyElsewhere && got != exclusive.Refused {
		t.Errorf("a name that only other clusters have would appear in a new view: %d", got)
	}
}

func TestDecideKeepsItsProperties(t *testing.T) { rapid.Check(t, checkProperties) }

func FuzzDecide(f *testing.F) { f.Fuzz(rapid.MakeFuzz(checkProperties)) }

func TestAHolderNamesItsOwner(t *testing.T) {
	for owner, want := range map[string]string{
		"b": `owner "b" has www in view public (see TXT a-www)`,
		"":  "an owner with another encryption key has www in view public (see TXT a-www)",
	} {
		if got := (exclusive.Holder{Record: record("public www A"), Owner: owner, Text: "a-www"}).String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
