package policy

import "github.com/spokedns/spokedns/webhook/internal/health"

// Health is the result of Facts.Check and Facts.Ready.
type Health = health.State

// The values of Health.
const (
	HealthUnknown    = health.Unknown    // there is no result, so the published records are kept
	HealthUp         = health.Up         // the address is in the answer
	HealthDown       = health.Down       // it is only in the answer if no other one can be
	HealthRecovering = health.Recovering // it works again, but returns to the answer later, unless no other one works
	HealthUnchecked  = health.Unchecked  // the object needs no endpoints, such as a redirect
)
