package backendkind

import (
	"errors"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

func TestAZoneIsOnlyRefusedIfAllServersRefuseIt(t *testing.T) {
	down := &backend.Error{Kind: backend.Temporary, Err: errors.New("down")}
	missing := &backend.Error{Kind: backend.Rejected, Err: errors.New("missing")}
	for err, want := range map[error]bool{
		nil:                           false,
		errors.Join(missing, missing): true,
		errors.Join(missing, down):    false,
		errors.Join(down, missing):    false,
	} {
		if got := IsRefusal(err); got != want {
			t.Errorf("%v: got %t, want %t", err, got, want)
		}
	}
}
