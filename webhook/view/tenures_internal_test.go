package view

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/stored"
)

func leftAt(second int) tenancy.Tenure {
	return tenancy.Tenure{Former: []tenancy.Departure{{Namespace: "shop", At: time.Unix(int64(second), 0).UTC()}}}
}

// afterRestart returns the tenures that a process finds in a text.
func afterRestart(t *testing.T, text []byte) map[tenancy.Title]tenancy.Tenure {
	t.Helper()
	var next tenures
	state, err := stored.Parse(string(text))
	if err = errors.Join(err, state.Restore(next.storedState(), stored.Leader)); err != nil {
		t.Fatal(err)
	}
	return next.get().Tenures
}

func TestTheHoldersOfRelease09AreRead(t *testing.T) {
	got := afterRestart(t, []byte(`{"holders":{"www.example.org":"shop"}}`))
	if diff := cmp.Diff(map[tenancy.Title]tenancy.Tenure{"www.example.org": {Owner: "shop"}}, got); diff != "" {
		t.Error(diff)
	}
}

func TestTheMostImportantTenuresFitIntoALease(t *testing.T) {
	interim := leftAt(0)
	interim.Owner = "blog"
	all := map[tenancy.Title]tenancy.Tenure{"www.example.org": interim}
	for i := range 10_000 {
		all[tenancy.Title(fmt.Sprint("a", i, ".example.org"))] = tenancy.Tenure{Owner: "blog"}
		all[tenancy.Title(fmt.Sprint("b", i, ".example.org"))] = leftAt(i)
	}
	var first tenures
	first.set(policy.Owners{Tenures: all})
	state, _ := stored.Save(first.storedState())
	text, err := json.Marshal(state)
	if err != nil || len(text) > 80<<10 || len(first.toStore().Owners) < 1000 || len(first.toStore().Handovers) < 200 {
		t.Fatalf("got %d bytes with %d owners, and %v", len(text), len(first.toStore().Owners), err)
	}
	got := afterRestart(t, text)
	for _, title := range []tenancy.Title{"www.example.org", "a0.example.org", "b9999.example.org"} {
		if diff := cmp.Diff(all[title], got[title]); diff != "" {
			t.Errorf("%s: %s", title, diff)
		}
	}
}
