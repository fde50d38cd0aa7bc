package stack

import (
	"strings"
	"testing"
)

// While a server starts, it answers for some of its zones before it has loaded the others.
func TestServerIsOnlyReadyIfItServesEveryZone(t *testing.T) {
	t.Parallel()
	loaded := []string{"first.example", "last.example"}
	named, err := ForTest(t).Named(t.Context(), NamedConfig{Zones: loaded})
	if err != nil {
		t.Fatal(err)
	}

	checkReady := servesAll(named.Addr, []string{"first.example", "missing.example", "last.example"})
	err = checkReady(t.Context())
	if err == nil || !strings.Contains(err.Error(), "missing.example") {
		t.Errorf("got %v, want an error that names missing.example", err)
	}
}
