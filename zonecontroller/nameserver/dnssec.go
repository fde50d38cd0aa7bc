package nameserver

import (
	"context"
	"fmt"
	"time"
)

// Signs reports whether a DNSSEC policy signs a zone. BIND has two built-in policies that do not.
func Signs(policy string) bool { return policy != "" && policy != "none" && policy != insecurePolicy }

// policyRefused is the error for an existing zone whose DNSSEC policy cannot be changed as specified.
type policyRefused struct {
	error
	inForce string // the policy that the zone has
}

func (e *policyRefused) Unwrap() error { return e.error }

// refusePolicy returns the error for a policy that the server does not know.
func refusePolicy(server string, z ZoneConfig, inForce string, err error) error {
	return &policyRefused{&Unsupported{
		server, z.Zone, fmt.Sprintf("dnssecPolicy %q is not applied: %v", z.DNSSECPolicy, err),
		"it must be default, or the name of a policy in the server's configuration",
	}, inForce}
}

// Reminders to sign a zone: how many, and how long the server gets before each.
const (
	keyReminders   = 4
	keyReminderGap = 250 * time.Millisecond
)

// awaitKeys waits a moment until BIND has signed a zone. Its first attempt fails for a few of a thousand new zones, and without
// a reminder the next one follows ten minutes later. A zone that stays unsigned is no error here, because callers read its keys.
func (b *bind) awaitKeys(ctx context.Context, zone string) error {
	for range keyReminders {
		for pause, waited := firstPause, time.Duration(0); waited < keyReminderGap; pause, waited = min(pause*2, longestPause), waited+pause {
			if ds, err := b.s.dns.DS(ctx, zone); len(ds) > 0 || err != nil {
				return b.s.dnsError(err)
			}
			select {
			case <-ctx.Done():
				return context.Cause(ctx)
			case <-time.After(pause):
			}
		}
		if err := b.rndc.LoadKeys(ctx, b.zone(zone)); err != nil {
			return err
		}
	}
	return nil
}
