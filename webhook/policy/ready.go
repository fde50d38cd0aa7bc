package policy

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/decision/health"
)

// Readies reports whether a rule depends on ready endpoints.
func (c Config) Readies() bool {
	return slices.ContainsFunc(c.Views, func(v View) bool { return slices.ContainsFunc(v.Rules, func(r Rule) bool { return r.Ready }) })
}

// readiness contains the health of requests, by the endpoints of their Services.
type readiness map[*request]health.State

// readiness returns the health of the requests with an address for the host; nil: no rule requires ready endpoints.
func (r *run) readiness(v *view, host string, recs []rec) readiness {
	if r.facts.Ready == nil {
		return nil
	}
	states, required := readiness{}, false
	for i := range r.requests {
		req := &r.requests[i]
		if !r.affectsAddress(i) || r.dropped(i) || r.lacksUsableTarget(v, i) || !req.foundByExternalDNS(host, recs) && !r.included(i) {
			continue
		}
		if states[req] = health.Up; r.outcomesOf(i)[0].ready {
			required, states[req] = true, r.facts.Ready(req.claim, host, v.cacheTime(&r.outcomesOf(i)[0], recs))
		}
	}
	if !required {
		return nil
	}
	r.delayUnseen(v, host, recs, states)
	return states
}

func (s readiness) best() health.State { return health.Best(slices.Collect(maps.Values(s))) }

// passes reports whether a request in this state is published: no other request is healthier, or its health is not checked. best is the
// state of the healthiest request.
func passes(state, best health.State) bool {
	return state == best || state == health.Unchecked || best == health.Down || best == health.Up && state == health.Unknown
}

// excludeUnready excludes requests without ready endpoints if another request with the same action has ready endpoints. So a rewritten
// address is never replaced by another object's own address. needReady are the remaining claims, of which at least one must be ready.
// message names the claims without ready endpoints.
func (r *run) excludeUnready(v *view, all readiness) (needReady []claim.Ref, message string) {
	winner, _ := r.winner()
	if all == nil || winner == nil {
		return nil, ""
	}
	action, public := winner.action, winner.toPublic()
	alike := func(i int) bool {
		return r.affectsAddress(i) && r.outcomesOf(i)[0].action == action && r.outcomesOf(i)[0].toPublic() == public
	}
	states := readiness{}
	for i := range r.requests {
		if state, found := all[&r.requests[i]]; found && alike(i) {
			states[&r.requests[i]] = state
		}
	}
	var failing []string
	var others []*request // the requests to exclude; also objects that external-dns omits, which must not replace an unready object
	// leaves means that at least one request is excluded because of its health.
	leaves, best := false, states.best()
	for i := range r.requests {
		req := &r.requests[i]
		state, found := states[req]
		if state == health.Down && found {
			failing = append(failing, refText(req.claim))
		}
		switch {
		case !alike(i):
		case !found || !passes(state, best):
			others, leaves = append(others, req), leaves || found
		case state != health.Unchecked:
			needReady = append(needReady, req.claim.Ref)
		}
	}
	if leaves {
		for _, req := range others {
			req.role = standby
		}
		r.evaluate(v)
	}
	if len(failing) == 0 {
		return needReady, r.facts.ReadyUnknown
	}
	return needReady, "no ready endpoints: " + strings.Join(failing, ", ") +
		". The address is used only if no other object or cluster serves the name"
}

// delayUnseen delays a request of unknown health, by marking it as recovering, if another request's address is published and its own
// address is not. Such a request is new, or was excluded before.
func (r *run) delayUnseen(v *view, host string, recs []rec, states readiness) {
	if r.facts.Published == nil || len(states) < 2 {
		return
	}
	published := r.facts.Published(v.name, host)
	isPublished := func(req *request) bool {
		return slices.ContainsFunc(req.targets, func(target string) bool {
			return slices.ContainsFunc(published, func(e *endpoint.Endpoint) bool { return slices.Contains(e.Targets, target) })
		})
	}
	if !slices.ContainsFunc(slices.Collect(maps.Keys(states)), isPublished) {
		return
	}
	// A CNAME is never published beside the address of another object of its kind.
	besidePublished := func(req *request) bool {
		return !slices.ContainsFunc(req.targets, isAddress) && slices.ContainsFunc(slices.Collect(maps.Keys(states)), func(other *request) bool {
			return other.claim.Kind == req.claim.Kind && slices.ContainsFunc(other.targets, isAddress) && isPublished(other)
		})
	}
	for req, state := range states {
		if state == health.Unknown && len(req.targets) > 0 && !req.resolved(recs) && !isPublished(req) && !besidePublished(req) {
			states[req] = health.Recovering
		}
	}
}

// foundByExternalDNS reports whether external-dns may have found the claim's address for the host. An object that it omits, or that has no
// address yet, must not replace another one.
func (req *request) foundByExternalDNS(host string, recs []rec) bool {
	return !req.claim.Awaits(host) &&
		(len(req.targets) == 0 || req.overrides.replacesStatus || req.resolved(recs) || slices.ContainsFunc(recs, req.appearsIn))
}

// cacheTime returns how long resolvers cache the records, as far as this is known before they are published; 0: the default.
func (v *view) cacheTime(o *outcome, recs []rec) time.Duration {
	ttl := max(v.ttl, o.ttl)
	for i := range recs {
		ttl = max(ttl, recs[i].ttl)
	}
	return time.Duration(ttl) * time.Second
}

// healthyAddresses returns an answer without the addresses that fail their health check. At least one of each family is kept.
func (p *publisher) healthyAddresses(rc *rec, a *answer) (*answer, error) {
	if !a.checked || p.run.facts.Check == nil {
		return a, nil
	}
	healthy := *a
	for _, family := range []struct {
		typ       string
		addresses *[]string
	}{{endpoint.RecordTypeA, &healthy.v4}, {endpoint.RecordTypeAAAA, &healthy.v6}} {
		// An address that the view does not allow must not replace the last allowed address.
		addresses, all := family.addresses, p.view.addresses.filter(family.typ, *family.addresses)
		if len(all) < 2 {
			continue
		}
		existing, err := p.existing(rc, onlyType(family.typ))
		if err != nil {
			return nil, err
		}
		var published []string
		var ttl time.Duration
		for _, ep := range existing {
			published, ttl = append(published, ep.Targets...), max(ttl, time.Duration(ep.RecordTTL)*time.Second)
		}
		failing := map[string]string{}
		*addresses = health.Choose(all, published, func(address string) health.State {
			state, err := p.run.facts.Check(a.name, address, ttl)
			switch {
			case err == nil && state != health.Down:
			case state == health.Unknown:
				failing[address] = fmt.Sprintf("%s (%v; the check has never succeeded, so it changes nothing)", address, err)
			default:
				failing[address] = fmt.Sprintf("%s (%v)", address, err)
			}
			return state
		})
		p.reportFailing(a.name, failing, len(failing) == len(all))
		for _, address := range all {
			if failing[address] == "" && !slices.Contains(*addresses, address) {
				p.addHealthNote(address + " of target " + a.name + " passes its health check again. " +
					"It is published when it has done so for as long as resolvers cache answers")
			}
		}
	}
	return &healthy, nil
}

// reportFailing adds a message about the addresses of a target that fail their check.
func (p *publisher) reportFailing(target string, failing map[string]string, all bool) {
	if len(failing) == 0 {
		return
	}
	message := "the health check of target " + target + " fails for " + strings.Join(slices.Sorted(maps.Values(failing)), ", ")
	if all {
		message += ": no address responds, so the published addresses are kept"
	} else {
		message += ". Such an address is published only if no other address passes"
	}
	p.addHealthNote(message)
}

// addHealthNote adds a message about health to the decision.
func (p *publisher) addHealthNote(text string) {
	p.verdict.failing = strings.TrimPrefix(p.verdict.failing+"; "+text, "; ")
}

// Health is the result of Facts.Check and Facts.Ready.
type Health = health.State

// The values of Health.
const (
	HealthUnknown    = health.Unknown    // there is no result, so the published records are kept
	HealthUp         = health.Up         // the address is in the answer
	HealthDown       = health.Down       // it is only in the answer if no other one can be
	HealthRecovering = health.Recovering // it works again, but returns to the answer later, unless no other one works
	HealthUnchecked  = health.Unchecked  // the object needs no endpoints, such as a redirect
)
