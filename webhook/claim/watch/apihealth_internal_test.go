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
		health := newAPIHealth(slog.New(slog.NewTextHandler(&log, nil)))
		failed := map[string]int{}
		down := false
		var outages, recoveries int
		for range rapid.IntRange(0, 40).Draw(t, "requests") {
			client := rapid.SampledFrom([]string{"ingresses", "services", "discovery"}).Draw(t, "client")
			if rapid.Bool().Draw(t, "answered") {
				health.success(client)
				delete(failed, client)
				if down && len(failed) == 0 {
					down = false
					recoveries++
				}
			} else {
				health.failure(client, errors.New("connection refused"))
				failed[client]++
				if !down && failed[client] > 1 { // a single failure is no outage
					down = true
					outages++
				}
			}

			loggedOutages := strings.Count(log.String(), "unreachable")
			loggedRecoveries := strings.Count(log.String(), "answers again")
			if loggedOutages != outages || loggedRecoveries != recoveries {
				t.Fatalf("logged %d outages and %d recoveries, want %d and %d:\n%s", loggedOutages, loggedRecoveries, outages, recoveries, &log)
			}
		}
	})
}
