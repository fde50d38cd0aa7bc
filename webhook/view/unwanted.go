package view

import (
	"context"
	"slices"
	"sync"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
	"github.com/spokedns/spokedns/webhook/internal/publishing/deletion"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/policy"
)

// unwantedIn returns a function for share.HeartbeatMonitor.IsUnwanted. Records are unwanted if the last synchronization has found no object
// for them, or if the watched objects show this: after an outage, the webhook writes before external-dns has synchronized.
func (p *Provider) unwantedIn(
	ctx context.Context, zone *zones.Content, snapshot *zones.Snapshot, wasJustSilent bool,
) func(host string, records []backend.RRset) bool {
	v := zone.View
	registry := p.config.Registry
	if !wasJustSilent && p.whyOwnerIDIsInUse(ctx, zone) != "" {
		return nil // the records may be those of a running cluster with the same owner ID
	}
	withoutObject := sync.OnceValue(p.recordsWithoutObject)
	hasLostObject := sync.OnceValue(func() lostObject { return p.lostObjectIn(v, snapshot) })

	return func(host string, records []backend.RRset) bool {
		var objects []claim.Ref
		isUnrequested := true
		for i := range records {
			r := &records[i]
			switch {
			case r.Name != host: // an ownership record
				labels := ownership.Labels(registry.Decrypt(r.Values[0]))
				object, _ := claim.ParseRef(labels[endpoint.ResourceLabelKey])
				objects = append(objects, object)
			case p.deletions.IsForeign(deletion.KeyOf(v, r.Key)):
				return false
			default:
				key := deletion.GroupOf(v, r.Key)
				isUnrequested = isUnrequested && !p.deletions.IsRequested(key) && withoutObject()[key]
			}
		}
		if isUnrequested {
			return true
		}
		for _, object := range objects {
			if !hasLostObject()(host, object) {
				return false
			}
		}
		return len(objects) > 0
	}
}

// recordsWithoutObject returns the records for which the last synchronization has found no object.
func (p *Provider) recordsWithoutObject() map[deletion.Key]bool {
	keys := map[deletion.Key]bool{}
	for _, verdict := range p.deletions.Pending(time.Now()) {
		keys[verdict.Key] = verdict.Cause == retention.NoObjectLeft
	}
	return keys
}

// awaitsObjects reports whether the webhook watches objects, and has not read them yet.
func (p *Provider) awaitsObjects() bool {
	return p.config.Claims != nil && p.config.Claims.Synced() != nil
}

// lostObject reports whether the object for which a host was published is certainly deleted or dropped, and no other one replaces it.
type lostObject func(host string, object claim.Ref) bool

func (p *Provider) lostObjectIn(v *zones.View, snapshot *zones.Snapshot) lostObject {
	if p.config.Claims == nil || p.awaitsObjects() {
		return func(string, claim.Ref) bool { return false }
	}
	facts := p.facts(p.config.Claims.Snapshot(), snapshot)
	rules := p.config.Policy.InParts(facts)
	return func(host string, object claim.Ref) bool {
		isWatched, _ := facts.Claims.Watched(object.Kind)
		if !isWatched || facts.Interrupted != "" || p.config.Registry.Elsewhere(object.String()) {
			return false
		}
		if own := facts.Claims.ByRef(object); own != nil && !own.Names(host) {
			return false // the host may come from a template, which only external-dns knows
		}
		isStillWanted := slices.ContainsFunc(facts.Claims.ByHost(host), func(c *claim.Claim) bool {
			requestsHost := c.Names(host) || c.Wants(host)
			return requestsHost && rules.Excludes(v.Name, c, host) != policy.ExcludedByRule
		})
		return !isStillWanted
	}
}
