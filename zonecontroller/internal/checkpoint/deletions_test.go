package checkpoint

import (
	"fmt"
	"reflect"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/spokedns/spokedns/zonecontroller/internal/recall"
)

func TestTheEarliestDeletionsAreSaved(t *testing.T) {
	id := func(i int) types.NamespacedName {
		return types.NamespacedName{Namespace: "team", Name: fmt.Sprint("r", i)}
	}
	all := recall.State{}
	for i := range 5000 {
		all[id(i)] = recall.Deletion{Set: text("\xc8\n"), At: time.Unix(int64(i), 1)}
	}
	zone := Zone{Deletions: FittingDeletions(all)}
	if _, hasFirst := zone.Deletions[id(0)]; !hasFirst || len(zone.Deletions) < 1500 || len(zone.Deletions) == len(all) {
		t.Errorf("%d fit, the first one: %t", len(zone.Deletions), hasFirst)
	}

	store := NewStore(fake.NewClientBuilder().Build(), "home")
	c, err := store.Open(t.Context(), dnsZone("a"))
	if err == nil {
		err = c.Save(t.Context(), zone, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	// Any difference would cause a write after each start.
	if got, err := store.Zone(t.Context(), dnsZone("a")); err != nil || !reflect.DeepEqual(got, zone) {
		t.Errorf("read %d of %d deletions, or other ones: %v", len(got.Deletions), len(zone.Deletions), err)
	}
}

// Every later release must read these lines.
func TestStoredDeletions(t *testing.T) {
	got := parseDeletions("damaged\n" + `1800000000 team/www www.example.org TXT 60 "a"` + "\n")
	want := recall.State{{Namespace: "team", Name: "www"}: {Set: text("a"), At: time.Unix(1_800_000_000, 0)}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
