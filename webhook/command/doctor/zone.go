package doctor

import (
	"context"
	"fmt"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/ownerstore"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/delegation"
)

// zone is a zone of a view during its checks.
type zone struct {
	*doctor            // the flags, such as Write and Timeout, and the configuration file
	*report            // the names in the fields view and zone, and add(status, check, message, fix)
	backendkind.Opened // the view's settings and its backend

	judged  []result // the report of the webhook
	records []backend.RRset
	hosting backend.Hosting
	servers []delegation.Server // the name servers that clients query; a name may occur once for each address
}

func (z *zone) check(ctx context.Context) {
	if !z.checkAccess(ctx) {
		return
	}
	z.checkZoneKind()
	z.checkDelegation(ctx)
	switch {
	case ownerstore.IsNeeded(z.Limits()):
		z.add(skipped, "write", "the service cannot store the test record, which has type TXT", "")
	case !z.Write && !z.TryWrite:
		z.add(skipped, "write", "add --write to test the permission to change records", "")
	case z.file.DryRun:
		z.add(skipped, "write", "dryRun is set, so nothing is written", "")
	case !z.Write && z.mayLackDeletion():
		z.add(skipped, "write", "the --policy of external-dns deletes nothing, so the credentials may not be able to delete the test record. "+
			"--write tests them anyway", "")
	default:
		z.checkWrite(ctx)
	}
}

// checkAccess lists the zone, and reports whether that works.
func (z *zone) checkAccess(ctx context.Context) bool {
	listErr := z.retry(ctx, func(ctx context.Context) (err error) {
		z.records, err = z.List(ctx, z.zone)
		return err
	})

	// The zone is inspected even if it cannot be listed, so that the error can name the identity that was used.
	ctx, cancel := context.WithTimeout(ctx, z.Timeout)
	defer cancel()
	if inspector, ok := z.Backend.(backend.Inspector); ok {
		var inspectErr error
		z.hosting, inspectErr = inspector.Inspect(ctx, z.zone)
		if inspectErr != nil && listErr == nil {
			z.add(skipped, "access", "the zone's name servers are unknown: "+inspectErr.Error(), "")
		}
	}

	asIdentity := ""
	if z.hosting.Identity != "" {
		asIdentity = "as " + z.hosting.Identity + ": "
	}
	if listErr != nil {
		z.add(failed, "access", asIdentity+listErr.Error(), backendkind.Advice(z.View, z.zone, listErr))
		return false
	}
	z.add(passed, "access", asIdentity+z.View.Backend.Title()+" lists "+preview.Counted(len(z.records), "record set", "record sets"), "")
	z.checkPrimaries("access")
	return true
}

// checkPrimaries reports a failure for each primary server that the backend has excluded.
func (z *zone) checkPrimaries(check string) {
	if withPrimaries, ok := z.Backend.(backend.Degraded); ok {
		for _, away := range withPrimaries.Away(z.zone) {
			z.add(failed, check, fmt.Sprintf("server %s: %v", away.Server, away.Err), fixFor(away.Err, z.View))
		}
	}
}

// checkZoneKind warns if the clients of the view are not those who can query the zone at its service.
func (z *zone) checkZoneKind() {
	fixWith := func(kind string) string {
		if setting := z.ZoneKindSetting(); setting != "" {
			return fmt.Sprintf("create a %s zone, and set %s: %[1]s in the view's backend", kind, setting)
		}
		return "use a service with " + kind + " zones"
	}
	intended := ". If this is intended, set addresses: [public, private] " + z.View.Where()
	switch {
	case z.View.HasInternalName() && z.IsForInternet() && !z.AllowsPrivate():
		z.add(warning, "zones", "the view is called "+z.view+", but its addresses excludes all names with private addresses",
			"remove addresses from this view, or set it to [public, private]")
	case z.hosting.Public && z.IsInternal():
		z.add(warning, "zones", "the view is internal, but the zone is public, so its names are visible on the Internet",
			fixWith("private")+intended)
	case z.hosting.Private && z.IsForInternet() && !z.AllowsPrivate():
		z.add(warning, "zones", "the view is public, but the zone is private, so its names are not on the Internet", fixWith("public")+intended)
	}
}
