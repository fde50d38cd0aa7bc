package policy

import (
	"iter"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// This file decides which requests may use a host, and describes them for the laws of package tenancy.

// reservesNames reports whether each name belongs to one namespace. That needs the objects, because external-dns only reports one of those
// that request a name.
func (r *run) reservesNames() bool { return r.policy.exclusive && r.facts.Claims != nil }

// enforceAccess refuses the requests that are not allowed to use the host, and marks those for which this is uncertain. covering are all
// claims that request the host, by its name or by a wildcard.
func (h *host) enforceAccess(covering []*claim.Claim) {
	h.enforceGrants()
	if !h.run.reservesNames() || h.isUncontested(covering) {
		return
	}
	for _, title := range tenancy.TitlesAt(h.name, h.run.isApex) {
		h.standings = append(h.standings, newContest(h, title, covering).decide())
	}
	if holder := h.standings[0].holder; holder != nil {
		for i := range h.requests {
			req := &h.requests[i]
			req.isGuest = h.competesWith(req, holder.claim.Namespace) && !h.needs(req, h.standings[0].title)
		}
	}
}

// enforceGrants applies names.allow.
func (h *host) enforceGrants() {
	for i := range h.requests {
		req := &h.requests[i]
		if !req.mayOwnName() {
			continue
		}
		switch h.run.grants.mayPublish(req.claim.Namespace, h.name) {
		case no:
			req.refused = true
			h.refused = append(h.refused, Refusal{Claim: req.claim, Host: h.name, HasGrants: h.run.policy.HasGrants()})
		case maybe:
			req.whyUncertain = "the labels of namespace " + req.claim.Namespace + ", which decide whether it may publish the name, are unknown"
		}
	}
}

// standingOf returns who has a title, as far as the watched objects show.
func (r *run) standingOf(title tenancy.Title) standing {
	h := &host{run: r, name: title.Name(), noticed: nothingNoticed, isUnreported: true}
	covering := r.facts.Claims.ByHost(h.name)
	for _, c := range withoutWildcards(covering, h.name) {
		if req := r.knownRequest(c, h.name); req.selection == selected {
			h.requests = append(h.requests, req)
		}
	}
	h.enforceGrants()
	return newContest(h, title, covering).decide()
}

// isUncontested reports whether the host needs no contest, as nearly all do not: it has had one namespace since the last synchronization.
func (h *host) isUncontested(covering []*claim.Claim) bool {
	facts := &h.run.facts
	_, isRemembered := facts.Owners.Tenures[tenancy.Title(h.name)]
	isUnchanged := facts.DeleteAfter == 0 || facts.Owners.Objects != nil && slices.Equal(facts.Owners.Objects.ByHost(h.name), covering)
	if isRemembered || !isUnchanged || !facts.RestoreEnds.IsZero() || h.refused != nil || len(h.requests) == 0 {
		return false
	}
	namespace := h.requests[0].claim.Namespace
	mayCompete := func(req request) bool { return req.claim.Namespace != namespace || req.isOfUnreadableKind() }
	return !slices.ContainsFunc(h.requests, mayCompete) && isPlainHostOf(namespace, h.name, covering)
}

// isPlainHostOf reports whether a name has one title without a guardian, and only the claims of one namespace request it.
func isPlainHostOf(namespace, name string, covering []*claim.Claim) bool {
	isGuarded := strings.HasPrefix(name, "*.") || tenancy.HostAbove(name) != ""
	return !isGuarded && !slices.ContainsFunc(covering, func(c *claim.Claim) bool {
		return c.Namespace != namespace && c.Requests(name) || c.Others[name] != nil
	})
}

// competesWith reports whether a request may own the name, and is in a namespace that may not publish it beside that of its owner.
func (h *host) competesWith(req *request, owner string) bool {
	return req.mayOwnName() && req.claim.Namespace != owner && !h.run.grants.mayShare(owner, req.claim.Namespace, h.name)
}

// awaitsOwner reports whether the host stays as it is for a moment, because the objects of its owner have just been deleted.
func (h *host) awaitsOwner() bool {
	return slices.ContainsFunc(h.standings, func(s standing) bool { return s.isAwaited })
}

func (h *host) hasGuests() bool {
	return slices.ContainsFunc(h.requests, func(req request) bool { return req.isGuest })
}

// needs reports whether a request has records of a title.
func (h *host) needs(req *request, title tenancy.Title) bool {
	isOfTitle := func(typ string) bool { return slices.Contains(tenancy.TitlesOf(h.name, typ, h.run.isApex), title) }
	for _, record := range req.claim.Others[h.name] {
		if typ, _, _ := strings.Cut(record, " "); isOfTitle(typ) {
			return true
		}
	}
	switch {
	case req.isLabelOnly() && slices.ContainsFunc(h.reported, req.isInLabelOf):
		return slices.ContainsFunc(h.reported, func(rc rec) bool { return req.isInLabelOf(rc) && isOfTitle(rc.typ) })
	case req.claim.OnlyBeside(h.name):
		return false
	}
	return isOfTitle(endpoint.RecordTypeA) || isOfTitle(endpoint.RecordTypeCNAME) && h.chosenAliases(req) != nil
}

// chosenAliases returns the CNAME targets that views would publish for a request, and that its team has chosen. Neither the name of a
// load balancer nor a target of the configuration answers a challenge for the team.
func (h *host) chosenAliases(req *request) (aliases []string) {
	for inView := range h.viewsOf(h.alone(req)) {
		isOwnChoice := inView.mayBeAlias() != no || inView.texts.routeTarget != "" && !strings.HasPrefix(claim.Source(req.claim.Kind), "gateway-")
		for _, o := range inView.possibleOutcomes(nil) {
			switch {
			case o.action == Rewrite && o.rank == Override && h.run.policy.targets[o.answer.name] == nil:
				aliases = append(aliases, strings.Fields(o.answer.Host)...)
			case o.action != Drop && o.usesOwnAddresses() && isOwnChoice:
				aliases = append(aliases, hostNamesIn(inView.targets)...)
			}
		}
	}
	return aliases
}

// alone returns a complete copy of a request, as if external-dns reported it, and no other namespace requested the host.
func (h *host) alone(req *request) *request {
	complete := h.completeInactive(*req)
	complete.whyUncertain = ""
	if complete.targets != nil {
		complete.state, complete.unreported = retention.Reported, nil
	}
	return complete
}

// viewsOf returns a complete request in each view whose zones contain the host.
func (h *host) viewsOf(req *request) iter.Seq[*requestInView] {
	return func(yield func(*requestInView) bool) {
		for i := range h.run.policy.views {
			v := h.run.viewFor(&h.run.policy.views[i], h.name)
			if h.run.covers(v, h.name) && !yield(&requestInView{request: req, host: h, view: v, recs: h.recs}) {
				return
			}
		}
	}
}

// lacksAnswer reports whether a request waits for an address or a Gateway, without which no rule publishes it.
func (h *host) lacksAnswer(req *request) bool {
	if !req.claim.Awaits(h.name) && !req.claim.LacksAddress(h.name) {
		return isUnserved(req.claim, h.name)
	}
	for inView := range h.viewsOf(h.alone(req)) {
		if inView.mayInclude() && inView.possibleOutcomes(nil)[0].evenWithoutAddress {
			return false
		}
	}
	return true
}

// carries reports whether the object of a request only passes on the traffic of another one: a redirect for the listener of a route, or
// the unpublished Service of an ingress controller.
func (h *host) carries(req, other *request) bool {
	c, o := req.claim, other.claim
	served := other.targets
	if o.InStatus != nil { // anybody can write an annotation
		served = o.InStatus
	}
	hasSameAddress := slices.ContainsFunc(req.targets, func(target string) bool { return slices.Contains(served, target) })
	switch {
	case c.Kind == "service":
		return o.Kind == "ingress" && hasSameAddress && h.isSatisfied(h.alone(req), func(*request) bool { return false })
	case !isRedirect(c) || isRedirect(o) || !strings.HasPrefix(claim.Source(o.Kind), "gateway-"):
		return false
	case c.GatewaysOf(h.name) == nil: // Gateways are only kept if the configuration needs them
		return hasSameAddress
	}
	return slices.ContainsFunc(c.GatewaysOf(h.name), func(g claim.Gateway) bool { return isAmong(g, o.GatewaysOf(h.name)) })
}

// isRedirect reports whether an object is a route without a backend that has its hosts from listeners.
func isRedirect(c *claim.Claim) bool { return c.InheritsHosts && !c.IsCatchAll }

// match compares the published records of a title with what the requests of one namespace would publish alone.
func (h *host) match(title tenancy.Title, requests []*request) tenancy.Match {
	requested := map[string]*answerSummary{} // by view
	for _, req := range requests {
		for inView := range h.viewsOf(h.alone(req)) {
			if requested[inView.view.name] == nil {
				requested[inView.view.name] = &answerSummary{}
			}
			requested[inView.view.name].addRequest(inView)
		}
	}
	result, isPublished := tenancy.Identical, false
	for view, own := range requested {
		var published answerSummary
		for _, e := range h.recordsOf(title, view) {
			published.addRecord(e, h.run.policy.ownSetID(e))
			isPublished = true
		}
		result = min(result, own.match(&published))
	}
	if !isPublished {
		return tenancy.Differs
	}
	return result
}

// recordsOf returns the existing records of a title in a view.
func (h *host) recordsOf(title tenancy.Title, view string) []*endpoint.Endpoint {
	if h.run.facts.Published == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(h.run.facts.Published(view, h.name)), func(e *endpoint.Endpoint) bool {
		return e == nil || !slices.Contains(tenancy.TitlesOf(h.name, e.RecordType, h.run.isApex), title)
	})
}
