package controller_test

import (
	"maps"
	"testing"
	"testing/synctest"
	"time"
)

// No listing sees that the Secret is missing.
func TestARecreatedSecretHasTimeForItsLabels(t *testing.T) {
	for name, c := range map[string]struct {
		wait                time.Duration
		restarts, losesZone bool
	}{
		"minutes later":   {wait: 4 * time.Minute},
		"after a restart": {wait: 4 * time.Minute, restarts: true},
		"too late":        {wait: 7 * time.Minute, losesZone: true},
		"too late, too":   {wait: 7 * time.Minute, restarts: true, losesZone: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newLawFleet(t)
				w.mu.Lock()
				s := w.clusters[numbered(1)[0]]
				labels := maps.Clone(s.Labels)
				s.Created, s.Labels = time.Now(), nil
				w.mu.Unlock()
				if c.restarts {
					w.restart()
				}
				w.watch(c.wait)
				w.mu.Lock()
				s.Labels = labels
				w.mu.Unlock()
				w.watch(3 * time.Minute)

				if (len(w.lost) > 0) != c.losesZone {
					t.Errorf("lost %v", w.lost.UnsortedList())
				}
				w.checkAllReady()
			})
		})
	}
}
