package controller

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// A zone with names stays while anybody requests it, and otherwise until a confirmation. Helm and GitOps tools also delete the DNSZone
// of a zone whose name was misspelled. So their objects need spec.deletionPolicy as a confirmation, and are served as before until then.
// The controller sets that field itself if no name can be lost, so that all other steps only need content.HasEnded.

// decideDeletion handles a deleted DNSZone that has not ended.
func (r *reconciliation) decideDeletion(ctx context.Context) (result, error) {
	if err := r.noteEnding(ctx); err != nil {
		return result{}, err
	}
	policy, err := r.harmlessPolicy(ctx)
	if err != nil {
		return result{}, err
	}
	if policy != "" { // the changed object causes the next reconciliation
		return result{incomplete: true}, r.setDeletionPolicy(ctx, policy)
	}
	r.unconfirmed = []readiness{{reason: ReasonHeld, message: unconfirmedText(r.zone)}}
	r.Events.zone(r.zone, EventUnconfirmed, "%s", r.unconfirmed[0].message)
	outcome, err := r.serve(ctx)
	outcome.incomplete = true // the zone can become empty at any time
	return outcome, err
}

// harmlessPolicy returns a policy that ends the deletion without the loss of a name, or "" if a user must decide.
func (r *reconciliation) harmlessPolicy(ctx context.Context) (v1alpha1.DeletionPolicy, error) {
	servers := r.serversWithZone(ctx)
	canWait := controllerutil.ContainsFinalizer(r.zone, v1alpha1.Finalizer)
	wasLeftOnServer := len(r.state.owners.saved().LastPrimaries) > 0
	switch {
	case len(servers) == 0 && !wasLeftOnServer:
		return v1alpha1.Delete, nil
	case len(servers) == 0 || !canWait:
		return v1alpha1.Retain, nil
	}
	if isContinued, err := r.isContinued(ctx, servers); err != nil || isContinued {
		return v1alpha1.Delete, err
	}
	if r.blocksNamespace(ctx) {
		r.Log.Warn("the zone stays on its servers, because its namespace was deleted with its DNSRecords", "zone", r.state.key)
		r.Metrics.orphans.Inc()
		return v1alpha1.Retain, nil
	}

	hasNames, isKnown := r.hasNames(ctx, servers)
	switch {
	case isKnown && !hasNames:
		return v1alpha1.Delete, nil
	case !isKnown && r.now.Sub(r.zone.DeletionTimestamp.Time) >= orphanAfterOf(r.zone):
		r.Events.zone(r.zone, EventOrphaned, "no server can be read; if one comes back, it still has the zone")
		r.Metrics.orphans.Inc()
		return v1alpha1.Retain, nil
	}
	return "", nil
}

// serversWithZone returns the servers that have served the zone, and still have a DNSServer.
func (r *reconciliation) serversWithZone(ctx context.Context) (servers []*zoneServer) {
	for i := range r.servers {
		if s := r.state.servers[keyOf(&r.servers[i])]; s != nil && s.hasServed() {
			servers = append(servers, new(r.server(ctx, s, &r.servers[i])))
		}
	}
	return servers
}

// isContinued reports whether another DNSZone requests the zone on one of its primaries, with the names of the DNSRecords that are left
// or recalled.
func (r *reconciliation) isContinued(ctx context.Context, servers []*zoneServer) (bool, error) {
	for _, s := range servers {
		next, err := r.successor(ctx, s.object)
		if err != nil {
			return false, err
		}
		if next == nil || s.role != v1alpha1.Primary {
			continue
		}
		losesName := func(record v1alpha1.DNSRecord) bool {
			set, isPublished := r.state.owners.versions[keyOf(&record)]
			return isPublished && !next.requested.has(set.Key)
		}
		losesRecalled := slices.ContainsFunc(slices.Collect(maps.Values(r.recalled)), func(set backend.RRset) bool {
			return !next.requested.has(set.Key)
		})
		if !slices.ContainsFunc(r.records, losesName) && !losesRecalled && !r.state.owners.losesManyTo(next) {
			return true, nil
		}
	}
	return false, nil
}

// hasNames reports whether a removal would take any RRset from the servers, besides the SOA, NS records and glue. Secondaries are only
// read if no primary has the zone.
func (r *reconciliation) hasNames(ctx context.Context, servers []*zoneServer) (hasNames, isKnown bool) {
	hasNames, isKnown = len(r.state.owners.versions) > 0, true
	for _, role := range []v1alpha1.Role{v1alpha1.Primary, v1alpha1.Secondary} {
		wasRead := false
		for _, s := range servers {
			if s.role != role {
				continue
			}
			live, _, err := s.readZone(ctx)
			wasRead, isKnown = wasRead || err == nil, isKnown && (err == nil || classify(err) == notServed)
			keepsForeign := role == v1alpha1.Primary && !s.controlled() // the zone itself cannot be removed there
			hasNames = hasNames || slices.ContainsFunc(namesIn(r.state.name, live), func(key backend.Key) bool {
				return !keepsForeign || r.state.owners.has(key)
			})
		}
		if wasRead {
			return hasNames, true
		}
	}
	return hasNames, isKnown
}

// namesIn returns the RRsets of a zone, except for those that an empty zone has, too.
func namesIn(zone string, live []backend.RRset) (keys []backend.Key) {
	isGlue := glue(zone, live)
	for _, set := range live {
		if isApexNS := set.Type == "NS" && set.Name == zone; !isApexNS && set.Type != "SOA" && !isGlue[set.Key] {
			keys = append(keys, set.Key)
		}
	}
	return keys
}

// setDeletionPolicy fails if the spec has changed, because a user may have chosen a policy meanwhile.
func (r *reconciliation) setDeletionPolicy(ctx context.Context, policy v1alpha1.DeletionPolicy) error {
	err := r.client.Patch(ctx, r.zone.DeepCopy(), patch{
		{"test", "/metadata/uid", r.zone.UID}, {"test", "/metadata/generation", r.zone.Generation}, {"add", "/spec/deletionPolicy", policy},
	})
	if err != nil {
		return fmt.Errorf("deletionPolicy of %s: %w", r.state.key, err)
	}
	return nil
}

func unconfirmedText(z *v1alpha1.DNSZone) string {
	command := func(policy v1alpha1.DeletionPolicy) string {
		return fmt.Sprintf(`kubectl -n %s patch dnszone %s --type=merge --patch='{"spec":{"deletionPolicy":%q}}'`,
			shell.Quote(z.Namespace), shell.Quote(z.Name), policy)
	}
	return fmt.Sprintf("the DNSZone was deleted, but %s stays on its servers, because it may still have names. To remove it, run `%s`. "+
		"To keep it, run `%s`, and apply the DNSZone again", z.Spec.ZoneName, command(v1alpha1.Delete), command(v1alpha1.Retain))
}
