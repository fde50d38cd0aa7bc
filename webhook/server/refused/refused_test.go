package refused_test

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/server/refused"
)

func TestEachNamespaceHasItsOwnPause(t *testing.T) {
	down, forbidden := errors.New("timeout"), &listwatch.Refusal{Code: http.StatusForbidden}
	namespaces, now := refused.Namespaces{}, time.Now()
	for i, step := range []struct {
		after     time.Duration
		namespace string
		err       error
		pause     time.Duration
		isNews    bool
	}{
		{0, "a", down, 4 * time.Second, true},
		{0, "a", down, 8 * time.Second, false},
		{0, "b", down, 4 * time.Second, false},
		{0, "a", down, 16 * time.Second, false},
		{0, "a", down, 30 * time.Second, false},
		{0, "a", forbidden, time.Minute, true},
		{0, "a", forbidden, 2 * time.Minute, false},
		{0, "a", nil, 0, false},
		{0, "a", down, 4 * time.Second, false},
		{2 * time.Hour, "c", down, 4 * time.Second, true},
		{0, "d", &listwatch.Refusal{Code: http.StatusForbidden, IsTerminating: true}, 4 * time.Second, false},
		{0, "d", &listwatch.Refusal{Code: http.StatusNotFound}, 8 * time.Second, false},
	} {
		now = now.Add(step.after)
		isNews := namespaces.Note(step.namespace, step.err, now)
		if pause := max(namespaces.Until(step.namespace).Sub(now), 0); pause != step.pause || isNews != step.isNews {
			t.Errorf("step %d: got a pause of %s and isNews %t", i, pause, isNews)
		}
	}
}
