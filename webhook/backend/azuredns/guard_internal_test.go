package azuredns

import (
	"errors"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
)

// Without an ETag, a write could overwrite changes of others. So the record set is read again.
func TestNoWriteWithoutAnETag(t *testing.T) {
	t.Parallel()
	www := backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "A"}, Values: []string{"192.0.2.1"}}
	r := record{Key: www.Key, Set: &www}
	w := writer{service: &service{}} // it has no client, so a request would panic
	deletion := []edit{{Before: &r}}
	update := []edit{{Before: &r, After: &r}}
	for _, edits := range [][]edit{deletion, update} {
		err := w.Send(t.Context(), edits)
		why := w.Refusal(err, edits)
		isReadAgain := why.Reason == batchwrite.Stale && why.Kind == backend.Temporary
		if !errors.Is(err, errUnguarded) || !isReadAgain {
			t.Errorf("%v is %+v, want a temporary error with the reason Stale", err, why)
		}
	}
}
