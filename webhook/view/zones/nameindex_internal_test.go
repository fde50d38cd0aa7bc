package zones

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// The index finds the same records as a search in all zones, in the same order.
func TestRecordsAreFoundByName(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		names := rapid.StringMatching(`[a-h]{1,2}\.(sub\.)?example\.org`)
		views := []*View{{Name: "public"}, {Name: "internal"}}
		var contents []Content
		for _, v := range views {
			for _, zone := range []string{"example.org", "sub.example.org"} {
				content := Content{ViewZone: v.In(zone)}
				if zone == "example.org" && rapid.Bool().Draw(t, "has a zone below it") {
					content.below = []string{"sub.example.org"}
				}
				for _, name := range rapid.SliceOfN(names, 0, 50).Draw(t, "names") {
					content.RRsets = append(content.RRsets, backend.RRset{Key: backend.Key{Name: name, Type: "A"}})
				}
				contents = append(contents, content)
			}
		}
		r := recordsOf(contents, &Views{All: views}, ownership.Registry{}, NewIdentity())

		if rapid.Bool().Draw(t, "the zones change") {
			last := r
			last.index() // builds the index, so that it can be reused
			contents = slices.Clone(contents)
			for i := range contents {
				contents[i].RRsets = slices.Clone(contents[i].RRsets)
				for j := range contents[i].RRsets {
					contents[i].RRsets[j].Values = []string{"192.0.2.1"}
				}
			}
			if content := &contents[0]; len(content.RRsets) > 0 && rapid.Bool().Draw(t, "a name changes") {
				content.RRsets[0].Name = names.Draw(t, "new name")
			}
			r = recordsOf(contents, &Views{All: views}, ownership.Registry{}, NewIdentity())
			r.reuseIndex(last)
		}

		v := rapid.SampledFrom(views).Draw(t, "view")
		name := names.Draw(t, "name")
		var want, got []*backend.RRset
		for content, set := range r.each() {
			if content.View == v && set.Name == name {
				want = append(want, set)
			}
		}
		for _, set := range r.RRsets(v, name) {
			got = append(got, set)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%d records of %s, want %d", len(got), name, len(want))
		}
	})
}
