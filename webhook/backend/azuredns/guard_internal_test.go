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
	for _, edits := range [][]edit{{{Before: &r}}, {{Before: &r, After: &r}}} {
		err := w.Send(t.Context(), edits)
		if why := w.Refusal(err, edits); !errors.Is(err, errUnguarded) || why.Reason != batchwrite.Stale || why.Kind != backend.Temporary {
			t.Errorf("%v is %+v, want a temporary error with the reason Stale", err, why)
		}
	}
}
