package policy

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// access decides which requests may use one name.
type access struct {
	run      *run
	name     string
	requests []request // enforce marks them as refused or uncertain
	refused  []Refusal

	keepsAnswers func(*request) bool // whether the name would stay as it is published with a request; nil: that is unknown
}

// mayOwnName reports whether the request is an object's, and is not refused yet. The configuration needs no grant, and owns no name.
func (req *request) mayOwnName() bool { return !req.refused && !req.yields && !req.isOfConfiguration() }

// competesWith reports whether a request may own the name, and is in a namespace that may not publish it beside its owner.
func (a *access) competesWith(req, owner *request) bool {
	if !req.mayOwnName() || req.claim.Namespace == owner.claim.Namespace {
		return false
	}
	return !a.run.grants.mayShare(owner.claim.Namespace, req.claim.Namespace, a.name)
}

// enforce refuses the requests that are not allowed to use the host, and marks those for which this is uncertain. covering are all
// claims that request the host, by its name or by a wildcard.
func (a *access) enforce(covering []*claim.Claim) {
	for i := range a.requests {
		req := &a.requests[i]
		if !req.mayOwnName() {
			continue
		}
		switch a.run.grants.mayPublish(req.claim.Namespace, a.name) {
		case no:
			a.refuse(req, nil)
		case maybe:
			req.whyUncertain = "the labels of namespace " + req.claim.Namespace + ", which decide whether it may publish the name, are unknown"
		}
	}
	if a.run.reservesNames() {
		a.reserveForBaseHostOwner()
		a.reserveForUnservedOwner(covering)
		a.reserveForAwaitedOwner()
		a.reserveForOwner()
	}
}

// reservesNames reports whether each name belongs to one namespace. That needs the objects, because external-dns only reports one of those
// that request a name.
func (r *run) reservesNames() bool { return r.policy.exclusive && r.facts.Claims != nil }

// ownerOf returns the oldest object in the namespace that owns a host, or nil if no object may use the host.
func (r *run) ownerOf(host string) *request {
	a := access{run: r, name: host}
	covering := r.facts.Claims.ByHost(host)
	for _, c := range withoutWildcards(covering, host) {
		if req := r.knownRequest(c, host); req.selection == selected {
			a.requests = append(a.requests, req)
		}
	}
	a.enforce(covering)
	return oldestAllowed(a.requests, anyRequest)
}

// refuse denies the host to a request. owner is the object that owns the host, or nil if no grant allows the host to the namespace.
func (a *access) refuse(req *request, owner *claim.Claim) {
	req.refused = true
	a.refused = append(a.refused, Refusal{Claim: req.claim, Holder: owner, Host: a.name, HasGrants: a.run.policy.HasGrants()})
}

// reserveForUnservedOwner refuses the host to other namespaces while it is still published for a route that has lost its Gateway.
func (a *access) reserveForUnservedOwner(covering []*claim.Claim) {
	unserved := a.unservedRequests(covering)
	if len(unserved) == 0 {
		return
	}

	owner := a.currentOwner(slices.Concat(a.requests, unserved))
	isOwnerUnserved := owner != nil && !owner.claim.Names(a.name) // Names only includes the hosts that a Gateway accepts
	if !isOwnerUnserved {
		return
	}
	for i := range a.requests {
		req := &a.requests[i]
		if a.competesWith(req, owner) {
			a.refuse(req, owner.claim)
		}
	}
}

// unservedRequests returns the routes that request the host and may be allowed to publish it, but that no Gateway accepts now.
func (a *access) unservedRequests(covering []*claim.Claim) (unserved []request) {
	for _, c := range covering {
		lacksGateway := !c.Names(a.name) && c.Wants(a.name)
		if !lacksGateway || a.run.yields(c, a.name) {
			continue
		}
		passesFilters := a.run.policy.FilteredBy(c, a.name) == ""
		if passesFilters && a.run.grants.mayPublish(c.Namespace, a.name) != no {
			unserved = append(unserved, request{claim: c})
		}
	}
	return unserved
}

// reserveForOwner refuses the host to all namespaces except its current owner. If the host has no owner yet, the namespace of the oldest
// allowed object becomes the owner, but an object that only implies the host yields to all others. An object whose age or permission is
// unknown may be that oldest object, so the decision is then uncertain.
func (a *access) reserveForOwner() {
	if i := slices.IndexFunc(a.requests, a.mayHideRival); i >= 0 {
		a.markUncertain("other objects may request the name, too: " + a.requests[i].missingReason)
		return
	}
	oldest := cmp.Or(oldestAllowed(a.requests, a.isExplicit), oldestAllowed(a.requests, anyRequest))
	if oldest == nil {
		return
	}
	isOfOtherNamespace := func(req request) bool { return req.mayOwnName() && req.claim.Namespace != oldest.claim.Namespace }
	if !slices.ContainsFunc(a.requests, isOfOtherNamespace) {
		return
	}

	current := a.currentOwner(a.requests)
	isDecidedByAge := current == nil
	if why := a.whyOwnerIsUnknown(); why != "" && isDecidedByAge {
		a.markUncertain(why)
		return
	}
	owner := current
	if owner == nil {
		owner = cmp.Or(a.successor(), oldest)
	}
	for i := range a.requests {
		req := &a.requests[i]
		if !a.competesWith(req, owner) {
			continue
		}
		switch {
		case isDecidedByAge && req.claim.Created.IsZero():
			a.markUncertain(refText(req.claim) + " may be the oldest object that requests the name: its age is unknown")
			return
		case owner.whyUncertain != "":
			req.whyUncertain = owner.whyUncertain
		default:
			a.refuse(req, owner.claim)
		}
	}
}

// successor returns the oldest object that already has the published answers, or nil. When the owner leaves, a namespace that has served
// the name with it comes before an older object with another answer.
func (a *access) successor() *request {
	if a.keepsAnswers == nil {
		return nil
	}
	return oldestAllowed(a.requests, a.keepsAnswers)
}

// mayHideRival reports whether a request is only known from a label, and another namespace has or requests the name. hiddenRivals
// considers the objects that nothing shows.
func (a *access) mayHideRival(req request) bool {
	if !req.isOfUnreadableKind() {
		return false
	}
	isOfOtherNamespace := func(other request) bool { return other.mayOwnName() && other.claim.Namespace != req.claim.Namespace }
	return slices.ContainsFunc(a.requests, isOfOtherNamespace) || a.mayBeOfOtherThan(req.claim.Namespace)
}

// mayBeOfOtherThan reports whether the name is published for another namespace, or may be.
func (a *access) mayBeOfOtherThan(namespace string) bool {
	return slices.ContainsFunc(a.holdingNamespaces(), func(other string) bool { return other != namespace }) || a.whyOwnerIsUnknown() != ""
}

// holdingNamespaces returns the namespaces for which the name is published in any view.
func (a *access) holdingNamespaces() []string {
	if holder, isKnown := a.run.facts.Holders[a.name]; isKnown {
		return []string{holder}
	}
	return slices.Concat(a.publishedNamespaces())
}

// whyOwnerIsUnknown returns why a host may be published for a namespace that currentOwner does not find, or "".
func (a *access) whyOwnerIsUnknown() string {
	for i := range a.run.policy.views {
		v := &a.run.policy.views[i]
		switch {
		case !a.run.covers(v, a.name):
			continue
		case a.run.isUnreadable(v, a.name):
			return "its owner may be in the zone of view " + v.name + ", which cannot be read"
		case a.run.facts.Encrypted != nil && a.run.facts.Encrypted(v.name, a.name):
			return "several namespaces request the name, and the webhook has no key for its encrypted ownership record: run `spokedns doctor`"
		}
	}
	return ""
}

func anyRequest(*request) bool { return true }

// isExplicit reports whether the name is more to a request than a host of a certificate or a listener.
func (a *access) isExplicit(req *request) bool { return !req.claim.Implies(a.name) }

// oldestAllowed returns the oldest request that may own the name and for which isCandidate returns true.
func oldestAllowed(requests []request, isCandidate func(*request) bool) (first *request) {
	for i := range requests {
		req := &requests[i]
		if !req.mayOwnName() || !isCandidate(req) {
			continue
		}
		if first == nil || older(req.claim, first.claim) {
			first = req
		}
	}
	return first
}

// currentOwner returns the oldest object in the namespace for which the host is published now, if that namespace still requests it.
// The existing records decide, because by age alone, a namespace could take the host by adding it to an old object.
//
// The host can be published for several namespaces, for example while one view keeps a former record. Then the namespaces of its addresses
// take precedence over those of other records, and among them, the oldest object wins.
func (a *access) currentOwner(requests []request) *request {
	oldestIn := func(namespaces []string) *request {
		return oldestAllowed(requests, func(req *request) bool { return slices.Contains(namespaces, req.claim.Namespace) })
	}
	if holder, isKnown := a.run.facts.Holders[a.name]; isKnown {
		// A holder stands in for the records of a local view, which never has an implied wildcard.
		isOfHolder := func(req *request) bool { return req.claim.Namespace == holder && !req.claim.ImpliesWildcard(a.name) }
		if owner := oldestAllowed(requests, isOfHolder); owner != nil {
			return owner
		}
	}
	ofAddresses, ofOthers := a.publishedNamespaces()
	return cmp.Or(oldestIn(ofAddresses), oldestIn(ofOthers))
}

// publishedNamespaces returns the namespaces in the ownership records of a host's addresses, and of its other records.
func (a *access) publishedNamespaces() (ofAddresses, ofOthers []string) {
	for record := range a.publishedRecords() {
		if record.Type == addressTypes {
			ofAddresses = append(ofAddresses, record.Object.Namespace)
		} else {
			ofOthers = append(ofOthers, record.Object.Namespace)
		}
	}
	return ofAddresses, ofOthers
}

// publishedRecords returns the records of the name in all views whose ownership record names an object.
func (a *access) publishedRecords() iter.Seq[*retention.Record] {
	return func(yield func(*retention.Record) bool) {
		for i := range a.run.policy.views {
			v := &a.run.policy.views[i]
			if a.run.facts.Published == nil || !a.run.covers(v, a.name) {
				continue
			}
			for _, ep := range a.run.facts.Published(v.name, a.name) {
				if ep == nil {
					continue
				}
				record := a.run.retentionRecordOf(v.name, a.name, ep)
				if record.HasOwnership && record.Object != (claim.Ref{}) && !yield(record) {
					return
				}
			}
		}
	}
}

func (a *access) markUncertain(why string) {
	for i := range a.requests {
		if req := &a.requests[i]; !req.isOfConfiguration() {
			req.whyUncertain = cmp.Or(req.whyUncertain, why)
		}
	}
}

// older orders claims by age, then by namespace and name. Claims of unknown age come last.
func older(a, b *claim.Claim) bool {
	switch {
	case a.Created.IsZero() && !b.Created.IsZero():
		return false
	case !a.Created.IsZero() && b.Created.IsZero():
		return true
	}
	order := cmp.Or(
		a.Created.Compare(b.Created),
		strings.Compare(a.Namespace, b.Namespace),
		strings.Compare(a.Name, b.Name),
		a.Compare(b.Ref),
	)
	return order < 0
}
