package watch

import (
	"slices"
	"testing"

	"github.com/spokedns/spokedns/internal/source"
)

// The chart grants what the table of sources lists.
func TestSourcesListExactlyTheWatchedResources(t *testing.T) {
	for _, s := range source.All() {
		var watched, listed []string
		for _, r := range resourcesFor(resources(), s.Kinds, false) {
			watched = append(watched, r.id())
		}
		if s.Support != source.Unread {
			listed = slices.Concat(s.Resources, s.ForWebhook)
		}
		slices.Sort(watched)
		slices.Sort(listed)
		if !slices.Equal(watched, listed) {
			t.Errorf("%s: the webhook watches %q, but the table has %q", s.Name, watched, listed)
		}
	}
}
