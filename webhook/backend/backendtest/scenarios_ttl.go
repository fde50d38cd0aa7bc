package backendtest

import (
	"fmt"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// ttlScenarios test TTLs that the caller has not clamped. All other tests clamp them, as the webhook does.
func ttlScenarios() []scenario {
	return []scenario{
		{"the backend clamps TTLs to its limits", func(t *testing.T, _ Harness, z *zone) {
			var changes []backend.Change
			for i, ttl := range []time.Duration{0, time.Second, backend.MaxTTL} {
				stored := z.rrset(t, a(fmt.Sprintf("host%d", i), "192.0.2.1").withTTL(ttl)) // with the clamped TTL
				z.want[stored.Key] = stored

				requested := stored
				requested.TTL = ttl
				changes = append(changes, backend.Change{New: &requested})
			}
			if err := z.Backend.Apply(t.Context(), z.Zone, changes); err != nil {
				t.Fatalf("create RRsets without a TTL, with the lowest and with the highest: %v", err)
			}
			z.requireListed(t, "after an apply with TTLs that were not clamped")
		}},
	}
}
