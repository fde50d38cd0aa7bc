package explain

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheWaitContinuesAfterItsPodHasEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var waits []time.Duration
		_, err := repeat(t.Context(), time.Minute, func(remaining time.Duration) ([]byte, error) {
			waits = append(waits, remaining)
			time.Sleep(29 * time.Second) // with the pause before the retry, an attempt takes 30 seconds
			return nil, errors.New("the pod has ended")
		})
		if want := []time.Duration{time.Minute, 30 * time.Second, time.Second}; err == nil || !slices.Equal(waits, want) {
			t.Errorf("got %v after %v, want an error after %v", err, waits, want)
		}
	})
}
