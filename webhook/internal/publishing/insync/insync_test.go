package insync_test

import (
	"slices"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/publishing/insync"
)

// A Service that names no host can get one from a template. Its change starts synchronizations until external-dns has read it.
func TestChangeOfAnObjectWithoutHostsIsAwaited(t *testing.T) {
	index := claim.NewIndex()
	index.Put(&claim.Claim{Ref: claim.Ref{Kind: "service", Namespace: "a", Name: "db"}, Targets: []string{"10.0.0.2"}})
	changes := index.Changes().Recent
	reported := func(address string) []*insync.Endpoint {
		return []*insync.Endpoint{{Host: "db.a.example.org", Object: "service/a/db", Targets: []string{address}}}
	}
	for name, c := range map[string]struct {
		endpoints []*insync.Endpoint
		after     time.Duration
		want      bool
	}{
		"not reported yet":     {},
		"the former address":   {endpoints: reported("10.0.0.1")},
		"the current address":  {endpoints: reported("10.0.0.2"), want: true},
		"there is no template": {after: time.Minute, want: true},
	} {
		if got, _ := insync.Complete(slices.Values(c.endpoints), index.Snapshot(), changes, changes[0].At.Add(c.after)); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
