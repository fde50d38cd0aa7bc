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

// isNewPolicy reports whether a policy is neither the default nor in use by the zone, so that the server may not know it.
func isNewPolicy(policy, inForce string) bool {
	return policy != "" && policy != "default" && policy != inForce
}

// refusePolicy returns the error for a DNSSEC policy that the server does not know. An existing primary zone keeps its current policy. A
// missing zone is not created unsigned instead, because it may be a signed zone that the server has lost.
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

// The number of retries to sign a zone, and the wait before each retry.
const (
	keyReminders   = 4
	keyReminderGap = 250 * time.Millisecond
)

// awaitKeys waits briefly until a primary has signed a zone, and calls remind (for BIND, rndc loadkeys) to retry the signing. BIND's first
// attempt fails for a few of a thousand new zones, and BIND itself would only retry after ten minutes. A zone that stays unsigned is no
// error here, because callers read its keys.
func (s *Server) awaitKeys(ctx context.Context, z ZoneConfig, remind func() error) error {
	if s.cfg.Role != v1alpha1.Primary || !Signs(z.DNSSECPolicy) {
		return nil
	}
	for range keyReminders {
		signed, err := s.pollKeys(ctx, z.Zone)
		if signed || err != nil {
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

// pollKeys queries the keys of a zone until it has some, a query fails, or keyReminderGap has passed.
func (s *Server) pollKeys(ctx context.Context, zone string) (signed bool, err error) {
	gap, cancel := context.WithTimeout(ctx, keyReminderGap)
	defer cancel()
	var ds []string
	await(gap, func() bool {
		ds, err = s.dns.DS(ctx, zone) // the end of the gap does not interrupt a query
		return len(ds) > 0 || err != nil
	})
	return len(ds) > 0, err
}
