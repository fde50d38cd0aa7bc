package doctor

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

// checkCluster checks what the webhook reads from the API server. It returns the zones of DNSZones, by view.
func (d *doctor) checkCluster(ctx context.Context, r *report) (zones map[string][]zonesource.Zone) {
	if d.settings.Cluster == nil {
		r.add(skipped, "objects", "no cluster is configured, so permissions and targets are not checked", "")
		return nil
	}

	cluster, err := d.newWebhookInMemory(ctx)
	if err != nil {
		r.add(failed, "objects", err.Error(), "correct the configuration")
		return nil
	}
	d.cluster = cluster
	d.readEarlierRules(ctx, r)

	go func() { _ = cluster.Watcher().Run(ctx) }() // it returns no error when ctx ends
	cluster.Watcher().AwaitLists(ctx, d.Timeout)
	cluster.AwaitSites(ctx)
	// The readers of targets and DNSZones report a problem until they have read their objects.
	var targets *report
	var zonesErr error
	const maxReadTime = 5 * time.Second
	await(ctx, min(maxReadTime, d.Timeout), func() bool {
		targets = d.checkTargets()
		zones, zonesErr = cluster.FoundZones()
		return zonesErr == nil && !slices.ContainsFunc(targets.Checks, func(c result) bool { return c.Status != passed })
	})

	d.checkKinds(r)
	d.checkSources(ctx, r)
	d.checkPaused(r)
	d.checkObjects(r)
	d.checkRules(r)
	r.Checks = append(r.Checks, targets.Checks...)
	if zonesErr != nil {
		r.add(failed, "objects", zonesErr.Error(), "allow the webhook to list and watch DNSZones, whose CRD is in charts/zonecontroller/crds")
	}
	return zones
}

// newWebhookInMemory returns a webhook that reads the cluster as configured, but has empty zones in memory instead of its backends.
func (d *doctor) newWebhookInMemory(ctx context.Context) (*server.Server, error) {
	inMemory := *d.file
	inMemory.Views = slices.Clone(d.file.Views)
	for i := range inMemory.Views {
		inMemory.Views[i].Backend = config.Section{Kind: "memory", Settings: &backendkind.Memory{InsteadOf: d.file.Views[i].Backend.Settings}}
		// A backend in memory needs a zone, but a view has none if only its provider knows them. The domain "invalid" is reserved.
		inMemory.Views[i].Zones = append(slices.Clip(inMemory.Views[i].Zones), "invalid")
	}

	s := d.settings
	webhook, err := server.NewOnCopies(ctx, s.Invocation, &inMemory, s.Cluster, s.Log, server.Originals{Empty: true})
	if err != nil {
		return nil, err
	}
	const reopenBackends = false
	return webhook, webhook.Use(ctx, &inMemory, reopenBackends)
}

// readEarlierRules reads the rules in the webhook's Lease. In the webhook's pod, a missing permission is one that the webhook lacks, too.
func (d *doctor) readEarlierRules(ctx context.Context, r *report) {
	if err := d.cluster.ReadEdits(ctx); apierrors.IsForbidden(err) && d.isInPod() {
		r.add(failed, "objects", err.Error(), "allow the webhook to get and update its Lease. "+restoreRoles)
	} else if err != nil {
		r.add(skipped, "rules", "the rules are not compared with earlier ones, because the webhook's Lease cannot be read: "+err.Error(), "")
	}
}

const restoreRoles = "An upgrade of the release restores its roles and their bindings"

// checkKinds checks whether the watched kinds can be read. A missing CRD only matters for a source of external-dns.
func (d *doctor) checkKinds(r *report) {
	var read []string
	for _, s := range d.cluster.Watcher().Status() {
		source, sources := claim.Source(s.Kind), d.file.Filters.Sources
		switch {
		case s.State == watch.Synced:
			name, _, _ := strings.Cut(s.Resource, ".")
			read = append(read, name)
		case s.State == watch.Absent && slices.Contains(sources, source):
			r.add(failed, "objects", "the cluster has no CRD for "+s.Resource+", so external-dns exits",
				"install the CRD (docs/install.md#crds), or remove the source "+source)
		case s.State == watch.Forbidden:
			r.add(failed, "objects", s.Reason,
				"allow the webhook to get, list and watch "+s.Resource+", or limit kubernetes.kinds. "+restoreRoles)
		case s.State == watch.Unreachable || s.State == watch.Listing:
			r.add(failed, "objects", s.Resource+": "+cmp.Or(s.Reason, "no response"), "check the API server, and the credentials for it")
			return
		}
	}
	if len(read) > 0 {
		r.add(passed, "objects", "the webhook can read "+strings.Join(slices.Compact(read), ", "), "")
	}
}

func (d *doctor) checkTargets() *report {
	r := &report{}
	for _, name := range slices.Sorted(maps.Keys(d.file.Targets)) {
		fix := "check the object's name and status, and allow the webhook to get, list and watch it"
		if d.file.Targets[name].WANIP != nil {
			fix = "check that ipcontroller runs, and that the webhook may read its ConfigMap (docs/wan-ip.md)"
		}
		addresses, problem := d.cluster.TargetAddresses(name)
		switch site := d.targets[name].WANIP; {
		case problem == "" && len(addresses) > 0:
			r.add(passed, "target", name+" has "+strings.Join(addresses, ", "), "")
		case site != nil && site.Detect != nil: // the running webhook reports it if that fails
			r.add(skipped, "target", name+": the webhook detects the address itself, because "+cmp.Or(problem, "the ConfigMap has none"), "")
		default:
			r.add(failed, "target", name+": "+cmp.Or(problem, "it has no address"), fix)
		}
	}
	return r
}
