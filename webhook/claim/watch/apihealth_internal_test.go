package watch

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// TestOutageIsLoggedOnce checks that an outage is logged once when it starts, and once when all clients get responses again.
func TestOutageIsLoggedOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var log bytes.Buffer
		c := newAPIHealth(slog.New(slog.NewTextHandler(&log, nil)))
		failed, down, begun, over := map[string]int{}, false, 0, 0
		for range rapid.IntRange(0, 40).Draw(t, "requests") {
			client := rapid.SampledFrom([]string{"ingresses", "services", "discovery"}).Draw(t, "client")
			if rapid.Bool().Draw(t, "answered") {
				c.success(client)
				delete(failed, client)
				if down && len(failed) == 0 {
					down = false
					over++
				}
			} else {
				c.failure(client, errors.New("connection refused"))
				if failed[client]++; !down && failed[client] > 1 {
					down = true
					begun++
				}
			}
			if a, b := strings.Count(log.String(), "unreachable"), strings.Count(log.String(), "answers again"); a != begun || b != over {
				t.Fatalf("logged %d outages and %d recoveries, want %d and %d:\n%s", a, b, begun, over, &log)
			}
		}
	})
}
