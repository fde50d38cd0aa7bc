package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/backendkind"
	"github.com/spokedns/spokedns/webhook/internal/delegation"
	"github.com/spokedns/spokedns/webhook/internal/owners"
	"github.com/spokedns/spokedns/webhook/internal/preview"
	"github.com/spokedns/spokedns/webhook/internal/share"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/policy"
)

// zone is a zone of a view during its checks.
type zone struct {
	*doctor
	*report
	backendkind.Opened

	records []backend.RRset
	hosting backend.Hosting
	servers []delegation.Server // the name servers that clients query
}

func (z *zone) check(ctx context.Context) {
	if !z.checkAccess(ctx) {
		return
	}
	z.checkDelegation(ctx)
	z.checkOwners()
	switch {
	case !z.Write:
		z.add(skipped, "write", "add --write to test the permission to change records", "")
	case z.file.DryRun:
		z.add(skipped, "write", "dryRun is set, so nothing is written", "")
	default:
		z.checkWrite(ctx)
	}
}

// checkAccess lists the zone, and reports whether that works.
func (z *zone) checkAccess(ctx context.Context) bool {
	err := z.retry(ctx, func(ctx context.Context) (err error) { z.records, err = z.List(ctx, z.zone); return err })
	ctx, cancel := context.WithTimeout(ctx, z.Timeout)
	defer cancel()
	kind, as := z.View.Backend.Kind, ""
	if inspector, ok := z.Backend.(backend.Inspector); ok {
		var unknown error
		if z.hosting, unknown = inspector.Inspect(ctx, z.zone); unknown != nil && err == nil {
			z.add(skipped, "access", "the zone's name servers are unknown: "+unknown.Error(), "")
		}
	}
	if z.hosting.Identity != "" {
		as = "as " + z.hosting.Identity + ": "
	}
	if err != nil {
		z.add(failed, "access", as+err.Error(), fixFor(err, kind))
		return false
	}
	z.add(passed, "access", as+kind+" lists "+preview.Counted(len(z.records), "record set", "record sets"), "")
	z.checkPrimaries("access")
	return true
}

// checkPrimaries reports a failure for each primary server that the backend has excluded.
func (z *zone) checkPrimaries(check string) {
	if several, ok := z.Backend.(backend.Degraded); ok {
		for _, away := range several.Away(z.zone) {
			z.add(failed, check, fmt.Sprintf("server %s: %v", away.Server, away.Err), fixFor(away.Err, z.View.Backend.Kind))
		}
	}
}

// checkOwners reports who owns the existing records.
func (z *zone) checkOwners() {
	registry := ownership.New(z.file.ExternalDNS)
	if !registry.Written() {
		z.add(skipped, "owners", "the registry "+z.file.ExternalDNS.Registry+" has no ownership records", "")
		return
	}
	own, all := registry.Owner(), owners.Of(z.records, registry)
	if doubt := ownership.DoubtfulID(own); doubt != "" {
		z.add(warning, "owners", doubt, "")
	}
	names, found, hidden := map[string][]string{}, map[*backend.RRset]bool{}, map[string][]string{} // names is by owner, hidden by prefix
	for _, o := range all {
		names[o.Owner], found[o.Record] = append(names[o.Owner], o.Record.Name), found[o.Record] || o.Owner == own && !o.OtherPrefix
	}
	for _, o := range all {
		if o.Owner == own && !found[o.Record] {
			hidden[o.Prefix] = append(hidden[o.Prefix], o.Record.Name)
		}
	}
	z.add(passed, "owners", fmt.Sprintf("this cluster (%q) has %s", own, describe(names[own])), "")
	for _, prefix := range slices.Sorted(maps.Keys(hidden)) {
		z.add(failed, "owners", fmt.Sprintf("external-dns does not find its ownership records with the prefix %q, for %s", prefix,
			describe(hidden[prefix])), "set that --txt-prefix (in the chart: externalDNS.txtPrefix), or run `webhook takeover`")
	}
	for _, owner := range slices.Sorted(maps.Keys(names)) {
		has, command := fmt.Sprintf("owner %q has %s", owner, describe(names[owner])), "webhook takeover --from-owner="+owner
		switch requested := z.requested(names[owner]); {
		case owner == own:
		case owner == share.Owner:
			z.add(passed, "owners", "several clusters share "+describe(names[owner]), "")
		case len(requested) > 0:
			z.add(warning, "owners", has+". Objects here request "+describe(requested)+", which this cluster will never update",
				"if that external-dns no longer runs, use `"+command+"`")
		default:
			z.add(passed, "owners", has+". If its cluster was removed, others can take over their addresses: delete them with `"+
				command+" --delete-unrequested`", "")
		}
	}
}

// requested returns the subset of hosts that objects request in this view.
func (z *zone) requested(hosts []string) []string {
	rules, err := policy.New(z.file.Policy())
	if z.cluster == nil || err != nil {
		return nil
	}
	objects, parts := z.cluster.Watcher().Snapshot(), rules.InParts(policy.Facts{})
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool {
		return !slices.ContainsFunc(objects.ByHost(host), func(c *claim.Claim) bool {
			return c.Names(host) && parts.Excludes(z.view, c, host) == policy.NotExcluded
		})
	})
}

// describe returns the number of different names, and an example.
func describe(names []string) string {
	if names = slices.Compact(slices.Sorted(slices.Values(names))); len(names) == 0 {
		return "no names"
	}
	return preview.Counted(len(names), "name", "names") + ", such as " + names[0]
}
