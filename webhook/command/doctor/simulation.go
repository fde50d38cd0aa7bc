package doctor

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/view/problem"
)

// simulate returns the report of a webhook that runs on copies of the zones, as for plan.
func (d *doctor) simulate(ctx context.Context, canSynchronize bool) []result {
	ctx, cancel := context.WithTimeout(ctx, d.Timeout)
	defer cancel()
	settings := *d.settings
	settings.Address = netip.MustParseAddr("10.0.0.1") // without a cluster, it stands for the addresses of targets
	found, err := settings.Diagnose(ctx, d.given, canSynchronize)
	if err != nil { // the objects can be judged without the services
		settings.EmptyZones = true
		found, _ = settings.Diagnose(ctx, d.given, canSynchronize) // the first error is reported
		found.Checks = slices.DeleteFunc(found.Checks, func(c result) bool { return c.Check == "zone" || c.Check == "owners" })
		found.Checks = append(found.Checks, result{Status: failed, Check: "zone", Message: err.Error(), Fix: "correct the configuration"})
	}

	for i, c := range found.Checks {
		found.Checks[i].Alerts = nil // nothing runs that could have them
		for name, target := range d.given.Targets {
			detects := target.WANIP != nil && target.WANIP.Detect != nil && d.file.Targets[name].WANIP.Detect == nil
			if detects && c.Problem == problem.SiteAddressUnknown && strings.Contains(c.Message, "site "+name+" ") {
				found.Checks[i] = result{Status: skipped, Check: c.Check, Message: c.Message + ". So the webhook detects it itself"}
			}
		}
	}
	return found.Checks
}
