package diagnosis

import (
	"slices"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

func TestADelegationHidesAllButItsGlue(t *testing.T) {
	records := []backend.RRset{{Key: backend.Key{Name: "dev.example.org", Type: "NS"}, Values: []string{"ns.dev.example.org"}}}
	for _, name := range []string{"ns.dev", "app.dev", "mydev"} {
		records = append(records, backend.RRset{Key: backend.Key{Name: name + ".example.org", Type: "A"}})
	}
	if got, want := namesHiddenBy(records[0], records), []string{"app.dev.example.org"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
