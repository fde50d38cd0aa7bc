package nameserver

import (
	"context"
	"fmt"
	"time"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// Signs reports whether a DNSSEC policy signs a zone. BIND has two built-in policies that do not.
func Signs(policy string) bool { return policy != "" && policy != "none" && policy != insecurePolicy }

// policyRefused is the error for an existing zone whose DNSSEC policy cannot be changed as specified.
type policyRefused struct {
	error
	inForce string // the policy that the zone has
}

func (e *policyRefused) Unwrap() error { return e.error }

// isNewPolicy reports whether a server may not know a policy.
func isNewPolicy(policy, inForce string) bool {
	return policy != "" && policy != "default" && policy != inForce
}

// refusePolicy returns the error for a policy that the server does not know. A zone that does not exist as a primary is not created
// without it, because it may have been signed before it was lost.
func refusePolicy(server string, z ZoneConfig, exists bool, inForce string, cause error) error {
	err := &Unsupported{
		server, z.Zone, fmt.Sprintf("dnssecPolicy %q is not applied: %v", z.DNSSECPolicy, cause),
		"it must be default, or the name of a policy in the server's configuration",
	}
	if !exists {
		return err
	}
	return &policyRefused{err, inForce}
}

// Reminders to sign a zone: how many, and how long the server gets before each.
const (
	keyReminders   = 4
	keyReminderGap = 250 * time.Millisecond
)

// awaitKeys waits a moment until a primary has signed a zone, and reminds it. BIND's first attempt fails for a few of a thousand new
// zones, and its next one would be ten minutes later. A zone that stays unsigned is no error here, because callers read its keys.
func (s *Server) awaitKeys(ctx context.Context, z ZoneConfig, remind func() error) (err error) {
	if s.cfg.Role != v1alpha1.Primary || !Signs(z.DNSSECPolicy) {
		return nil
	}
	answered := func() bool {
		var ds []string
		ds, err = s.dns.DS(ctx, z.Zone)
		return len(ds) > 0 || err != nil
	}
	for range keyReminders {
		gap, cancel := context.WithTimeout(ctx, keyReminderGap)
		done := await(gap, answered)
		cancel()
		if done {
			return s.dnsError(err)
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := remind(); err != nil {
			return err
		}
	}
	return nil
}
