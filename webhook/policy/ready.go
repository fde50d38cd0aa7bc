package policy

import (
	"maps"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/health"
)

// NeedsReadyEndpoints reports whether a rule depends on ready endpoints.
func (c Config) NeedsReadyEndpoints() bool {
	requiresReady := func(r Rule) bool { return r.Ready }
	return slices.ContainsFunc(c.Views, func(v View) bool { return slices.ContainsFunc(v.Rules, requiresReady) })
}

// readiness contains the health of requests, by the endpoints of their Services.
type readiness map[*requestInView]health.State

// readiness returns the health of the requests with an address for the host; nil: no rule requires ready endpoints.
func (hv *hostInView) readiness() readiness {
	if hv.host.run.facts.Ready == nil {
		return nil
	}
	states := readiness{}
	anyRequiresReady := false
	for _, req := range hv.requests {
		if !req.affectsAddress() || req.isDropped() || req.lacksUsableTarget() {
			continue // it contributes no address, so its health does not matter
		}
		if !req.foundByExternalDNS(hv.host.name, hv.recs) && !req.isIncludedWithoutAddress() {
			continue
		}
		states[req] = health.Up // unless its rule requires ready endpoints
		o := &req.outcomes[0]   // the outcome of a request that affects the address is certain
		if o.ready {
			anyRequiresReady = true
			states[req] = hv.host.run.facts.Ready(req.claim, hv.host.name, hv.view.cacheTime(o, hv.recs))
		}
	}

	if !anyRequiresReady {
		return nil
	}
	hv.markUnpublishedAsRecovering(states)
	return states
}

func (s readiness) best() health.State { return health.Best(slices.Collect(maps.Values(s))) }

// isHealthyEnough reports whether a request in this state is published: no other request is healthier, or its health is not checked. best
// is the state of the healthiest request.
func isHealthyEnough(state, best health.State) bool {
	switch {
	case state == best, state == health.Unchecked:
		return true
	case best == health.Down: // no other request could replace it
		return true
	}
	return best == health.Up && state == health.Unknown
}

// excludeUnready excludes requests without ready endpoints, if another request has ready endpoints. It only compares requests with the
// action of the winner, which is the outcome that decides for the host. So a rewritten address is never replaced by another object's own
// address.
//
// needReady are the remaining claims, of which at least one must be ready. message names the claims without ready endpoints.
func (hv *hostInView) excludeUnready(all readiness) (needReady []claim.Ref, message string) {
	winner, _ := hv.winner()
	if all == nil || winner == nil {
		return nil, ""
	}
	states := readiness{} // of the requests with the winner's action
	for _, req := range hv.requests {
		if state, isReported := all[req]; isReported && req.hasActionOf(winner) {
			states[req] = state
		}
	}

	var unhealthy, unreported []*requestInView
	best := states.best()
	for _, req := range hv.requests {
		if !req.hasActionOf(winner) {
			continue
		}
		state, isReported := states[req]
		switch {
		case !isReported:
			unreported = append(unreported, req)
		case !isHealthyEnough(state, best):
			unhealthy = append(unhealthy, req)
		case state != health.Unchecked:
			needReady = append(needReady, req.claim.Ref)
		}
	}
	if len(unhealthy) > 0 {
		// Objects that external-dns omits are excluded, too, because they must not replace an unready object.
		hv.reevaluateAs(standby, append(unhealthy, unreported...))
	}
	return needReady, hv.unreadyMessage(states)
}

// hasActionOf reports whether the request affects the address and has the winner's action. Rewrites to public and to private addresses
// count as different actions.
func (req *requestInView) hasActionOf(winner *outcome) bool {
	if !req.affectsAddress() {
		return false
	}
	o := &req.outcomes[0]
	return o.action == winner.action && o.rewritesToPublic() == winner.rewritesToPublic()
}

// unreadyMessage names the claims without ready endpoints. If there is none, it returns why readiness is unknown, or "".
func (hv *hostInView) unreadyMessage(states readiness) string {
	var failing []string
	for _, req := range hv.requests {
		if state, found := states[req]; found && state == health.Down {
			failing = append(failing, refText(req.claim))
		}
	}
	if len(failing) == 0 {
		return hv.host.run.facts.ReadyUnknown
	}
	return "no ready endpoints: " + strings.Join(failing, ", ") + ". The address is used only if no other object or cluster serves the name"
}

// markUnpublishedAsRecovering keeps a request of unknown health out of the answer, if another request's address is published and its own
// address is not. Such a request is new, or was excluded before, so it has to wait like one that recovers.
func (hv *hostInView) markUnpublishedAsRecovering(states readiness) {
	if len(states) < 2 {
		return
	}
	published := hv.host.published(hv.view)
	isPublished := func(req *requestInView) bool {
		return slices.ContainsFunc(hv.host.run.policy.withTranslations(req.targets), func(target string) bool {
			return slices.ContainsFunc(published, func(e *endpoint.Endpoint) bool { return slices.Contains(e.Targets, target) })
		})
	}
	requests := slices.Collect(maps.Keys(states))
	if !slices.ContainsFunc(requests, isPublished) {
		return
	}

	// A CNAME is never published beside the address of another object of its kind, so its absence says nothing about its health.
	isDisplacedCNAME := func(req *requestInView) bool {
		if slices.ContainsFunc(req.targets, isAddress) {
			return false
		}
		return slices.ContainsFunc(requests, func(other *requestInView) bool {
			return other.claim.Kind == req.claim.Kind && slices.ContainsFunc(other.targets, isAddress) && isPublished(other)
		})
	}
	for req, state := range states {
		if state != health.Unknown {
			continue
		}
		if len(req.targets) == 0 || req.isResolvedIn(hv.recs) {
			continue // its targets are unknown, or external-dns replaces them by their addresses, so isPublished cannot find them
		}
		if !isPublished(req) && !isDisplacedCNAME(req) {
			states[req] = health.Recovering
		}
	}
}

// foundByExternalDNS reports whether external-dns may have found the claim's address for the host. An object that it omits, or that has no
// address yet, must not replace another one.
func (req *request) foundByExternalDNS(host string, recs []rec) bool {
	if req.claim.Awaits(host) {
		return false
	}
	// The records cannot show targets that are unknown, that come from an override, or that external-dns has resolved to addresses.
	isUnverifiable := len(req.targets) == 0 || req.overrides.replacesStatus || req.isResolvedIn(recs)
	return isUnverifiable || slices.ContainsFunc(recs, req.appearsIn)
}

// cacheTime returns how long resolvers cache the records, as far as this is known before they are published; 0: the default.
func (v *view) cacheTime(o *outcome, recs []rec) time.Duration {
	ttl := max(v.ttl, o.ttl)
	for i := range recs {
		ttl = max(ttl, recs[i].ttl)
	}
	return time.Duration(ttl) * time.Second
}
