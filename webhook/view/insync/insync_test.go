package insync_test

import (
	"slices"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/view/insync"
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
		got, _ := insync.Complete(slices.Values(c.endpoints), index.Snapshot(), filterBy(""), changes, changes[0].At.Add(c.after))
		if got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func filterBy(setting string) insync.Filter {
	return func(*claim.Claim, string) string { return setting }
}

// A change of labels leaves the targets as they are. external-dns has only read it when it no longer reports the object.
func TestAnObjectThatAFilterHasJustExcludedIsAwaited(t *testing.T) {
	const host = "shop.example.org"
	index := claim.NewIndex()
	ingress := claim.Ref{Kind: "ingress", Namespace: "a", Name: "shop"}
	index.Put(&claim.Claim{Ref: ingress, Hosts: []string{host}, Targets: []string{"10.0.0.2"}})
	changes := index.Changes().Recent
	reported := []*insync.Endpoint{{Host: host, Object: "ingress/a/shop", Targets: []string{"10.0.0.2"}}}
	for name, c := range map[string]struct {
		endpoints []*insync.Endpoint
		want      bool
	}{
		"still reported":     {endpoints: reported},
		"no longer reported": {want: true},
	} {
		got, _ := insync.Complete(slices.Values(c.endpoints), index.Snapshot(), filterBy("labelFilter"), changes, changes[0].At)
		if got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
