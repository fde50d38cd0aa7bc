package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/program/pattern"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
)

// grant is a compiled Grant.
type grant struct {
	Grant
	namespaces []pattern.Pattern
	labels     []pair
}

func compileGrants(all []Grant) []grant {
	if all == nil {
		return nil // every namespace may publish every name, unlike with an empty list
	}
	out := make([]grant, len(all))
	for i, g := range all {
		out[i] = grant{Grant: g, namespaces: pattern.ParseAll(g.Namespaces), labels: parsePairs(g.NamespaceLabels)}
	}
	return out
}

// permission is what a grant allows to one namespace.
type permission struct {
	grant       int // index in Policy.grants
	shared      bool
	certain     bool // the namespace's labels are known
	hosts       []pattern.Pattern
	underscored []pattern.Pattern // the patterns in hosts that have a label such as _acme-challenge
}

// permissionsOf returns what the namespace may publish. The result is cached for the run.
func (r *run) permissionsOf(namespace string) []permission {
	if permissions, known := r.permissions[namespace]; known {
		return permissions
	}
	var permissions []permission
	for i := range r.policy.grants {
		g := &r.policy.grants[i]
		if len(g.namespaces) > 0 && !pattern.Any(g.namespaces, namespace) {
			continue
		}
		matches := r.hasLabels(g, namespace)
		if matches == no {
			continue
		}
		p := permission{grant: i, shared: g.Shared, certain: matches == yes}
		p.hosts, p.underscored = g.hostPatternsFor(namespace)
		permissions = append(permissions, p)
	}

	r.permissions[namespace] = permissions
	return permissions
}

// hostPatternsFor returns the grant's hosts with {{namespace}} filled in, and those of them that have a label such as _acme-challenge.
func (g *grant) hostPatternsFor(namespace string) (all, underscored []pattern.Pattern) {
	for _, text := range g.Hosts {
		hosts, err := hostsOf(text, namespace)
		if err != nil {
			continue // the text has {{namespace}}, and the object has no namespace
		}
		all = append(all, hosts)
		if baseHost(text) != "" {
			underscored = append(underscored, hosts)
		}
	}
	return all, underscored
}

// hasLabels reports whether the namespace has the labels that the grant requires.
func (r *run) hasLabels(g *grant, namespace string) certainty {
	if len(g.labels) == 0 {
		return yes
	}
	if r.facts.NamespaceLabels == nil {
		return maybe
	}
	labels, known := r.facts.NamespaceLabels(namespace)
	if !known {
		return maybe
	}
	if hasPairs(g.labels, labels) {
		return yes
	}
	return no
}

// baseHost returns the host name to which a name with a label such as _acme-challenge, _dmarc or _tcp belongs: www.example.org for
// _443._tcp.www.example.org. It returns "" for a host name, and for reserved names, which objects cannot have.
func baseHost(name string) string {
	tail := name // begins at the last label with an underscore, if there is one
	if dot := strings.LastIndex(name, "._"); dot >= 0 {
		tail = name[dot+1:]
	}
	if !strings.HasPrefix(tail, "_") || backend.Reserved(name) {
		return ""
	}
	_, host, _ := strings.Cut(tail, ".")
	return host
}

// covers reports whether the grant includes the name, or the host name to which it belongs.
func (p *permission) covers(name string) bool {
	host := baseHost(name)
	if pattern.Any(p.hosts, name) {
		return true
	}
	return host != "" && pattern.Any(p.hosts, host)
}

// mayPublish reports whether the namespace may publish the host.
func (r *run) mayPublish(namespace, host string) certainty {
	if r.policy.grants == nil {
		return yes
	}
	result := no
	for _, p := range r.permissionsOf(namespace) {
		switch {
		case !p.covers(host):
			continue
		case p.certain:
			return yes
		default:
			result = maybe
		}
	}
	return result
}

// mayShare reports whether a grant allows both namespaces to publish the host together.
func (r *run) mayShare(a, b, host string) bool {
	for _, one := range r.permissionsOf(a) {
		for _, other := range r.permissionsOf(b) {
			haveSharedGrant := one.grant == other.grant && one.shared && one.certain && other.certain
			if haveSharedGrant && one.covers(host) && other.covers(host) {
				return true
			}
		}
	}
	return false
}

// competesWith reports whether a request is not refused yet, and is in a namespace that may not publish the host beside its owner.
func (r *run) competesWith(req, owner *request, host string) bool {
	if req.refused || req.claim.Namespace == owner.claim.Namespace {
		return false
	}
	return !r.mayShare(owner.claim.Namespace, req.claim.Namespace, host)
}

// Refusal is a claim that is not allowed to use the name.
type Refusal struct {
	Claim  *claim.Claim
	Holder *claim.Claim // the object that owns the name; nil: the claim's namespace is not allowed to publish it
	Host   string
}

// String returns the reason.
func (r Refusal) String() string {
	host := baseHost(r.Host)
	ownsOnlyBaseHost := r.Holder != nil && host != "" && !r.Holder.Names(r.Host)
	if ownsOnlyBaseHost {
		return fmt.Sprintf("%s belongs to the owner of %s, namespace %s, by %s", r.Host, host, r.Holder.Namespace, refText(r.Holder))
	}
	if r.Holder != nil {
		return fmt.Sprintf("%s belongs to namespace %s, by %s", r.Host, r.Holder.Namespace, refText(r.Holder))
	}
	return fmt.Sprintf("namespace %s is not allowed to publish %s", cmp.Or(r.Claim.Namespace, "(none)"), r.Host)
}

// enforceAccess refuses the requests that are not allowed to use the host, and marks those for which this is uncertain. covering are all
// claims that request the host, by its name or by a wildcard.
func (r *run) enforceAccess(host string, covering []*claim.Claim) {
	for i := range r.requests {
		req := &r.requests[i]
		switch r.mayPublish(req.claim.Namespace, host) {
		case no:
			r.refuse(req, nil, host)
		case maybe:
			req.whyUncertain = "the labels of namespace " + req.claim.Namespace + ", which decide whether it may publish the name, are unknown"
		}
	}
	if r.policy.exclusive { // each name belongs to one namespace
		r.reserveForBaseHostOwner(host)
		r.reserveForUnservedOwner(host, covering)
		r.reserveForOwner(host)
	}
}

// reserveForBaseHostOwner refuses a name such as _acme-challenge.www.example.org to all namespaces except the owner of www.example.org,
// because other namespaces could use the name to get a certificate for that host. If no object requests the host, the owner of
// *.www.example.org is used. A namespace with an explicit grant, such as _acme-challenge.*, is not refused.
func (r *run) reserveForBaseHostOwner(name string) {
	host := baseHost(name)
	if host == "" || r.facts.Claims == nil {
		return
	}
	owner := r.ownerOf(host)
	if owner == nil {
		owner = r.ownerOf("*." + host)
	}
	if owner == nil {
		return
	}

	for i := range r.requests {
		req := &r.requests[i]
		if !r.competesWith(req, owner, name) || r.hasOwnGrant(req.claim.Namespace, name) {
			continue
		}
		if owner.whyUncertain != "" {
			req.whyUncertain = cmp.Or(req.whyUncertain, owner.whyUncertain)
		} else {
			r.refuse(req, owner.claim, name)
		}
	}
}

// ownerOf returns the oldest object in the namespace that owns a host, or nil if no object may use the host. The host can differ from
// r.name.
func (r *run) ownerOf(host string) *request {
	// A separate run leaves the requests and refusals of the current host untouched.
	separate := run{policy: r.policy, facts: r.facts, permissions: r.permissions}
	covering := r.facts.Claims.ByHost(host)
	for _, c := range withoutWildcards(covering, host) {
		if req := r.knownRequest(c, host); req.selection == selected {
			separate.requests = append(separate.requests, req)
		}
	}
	separate.enforceAccess(host, covering)
	return oldestAllowed(separate.requests, anyRequest)
}

// refuse denies the host to a request. owner is the object that owns the host, or nil if no grant allows the host to the namespace.
func (r *run) refuse(req *request, owner *claim.Claim, host string) {
	req.refused = true
	r.refused = append(r.refused, Refusal{Claim: req.claim, Holder: owner, Host: host})
}

// reserveForUnservedOwner refuses the host to other namespaces while it is still published for a route that has lost its Gateway.
func (r *run) reserveForUnservedOwner(host string, covering []*claim.Claim) {
	unserved := r.unservedRequests(host, covering)
	if len(unserved) == 0 {
		return
	}

	owner := r.currentOwner(host, slices.Concat(r.requests, unserved))
	isOwnerUnserved := owner != nil && !owner.claim.Names(host) // Names only includes the hosts that a Gateway accepts
	if !isOwnerUnserved {
		return
	}
	for i := range r.requests {
		req := &r.requests[i]
		if r.competesWith(req, owner, host) {
			r.refuse(req, owner.claim, host)
		}
	}
}

// unservedRequests returns the routes that request the host and may be allowed to publish it, but that no Gateway accepts now.
func (r *run) unservedRequests(host string, covering []*claim.Claim) (unserved []request) {
	for _, c := range covering {
		lacksGateway := !c.Names(host) && c.Wants(host)
		if !lacksGateway {
			continue
		}
		passesFilters := r.policy.FilteredBy(c, host) == ""
		if passesFilters && r.mayPublish(c.Namespace, host) != no {
			unserved = append(unserved, request{claim: c})
		}
	}
	return unserved
}

// reserveForOwner refuses the host to all namespaces except its current owner. If the host has no owner yet, the namespace of the oldest
// allowed object becomes the owner. An object whose age or permission is unknown may be that oldest object, so the decision is then
// uncertain.
func (r *run) reserveForOwner(host string) {
	if i := slices.IndexFunc(r.requests, func(req request) bool { return req.missing == objectMissing }); i >= 0 {
		r.markUncertain("other objects may request the name, too: " + r.requests[i].missingReason)
		return
	}
	oldest := oldestAllowed(r.requests, anyRequest)
	if oldest == nil {
		return
	}
	isOfOtherNamespace := func(req request) bool { return !req.refused && req.claim.Namespace != oldest.claim.Namespace }
	isContested := slices.ContainsFunc(r.requests, isOfOtherNamespace)
	if !isContested {
		return
	}

	current := r.currentOwner(host, r.requests)
	isDecidedByAge := current == nil
	if why := r.whyOwnerIsUnknown(host); why != "" && isDecidedByAge {
		r.markUncertain(why)
		return
	}
	owner := cmp.Or(current, oldest)
	for i := range r.requests {
		req := &r.requests[i]
		if !r.competesWith(req, owner, host) {
			continue
		}
		switch {
		case isDecidedByAge && req.claim.Created.IsZero():
			r.markUncertain(refText(req.claim) + " may be the oldest object that requests the name: its age is unknown")
			return
		case owner.whyUncertain != "":
			req.whyUncertain = owner.whyUncertain
		default:
			r.refuse(req, owner.claim, host)
		}
	}
}

// whyOwnerIsUnknown returns why a host may be published for a namespace that currentOwner does not find, or "".
func (r *run) whyOwnerIsUnknown(host string) string {
	for i := range r.policy.views {
		v := &r.policy.views[i]
		switch {
		case !r.covers(v, host):
			continue
		case r.isUnreadable(v, host):
			return "its owner may be in the zone of view " + v.name + ", which cannot be read"
		case r.facts.Encrypted != nil && r.facts.Encrypted(v.name, host):
			return "several namespaces request the name, and the webhook has no key for its encrypted ownership record: run `spokedns doctor`"
		}
	}
	return ""
}

func anyRequest(*request) bool { return true }

// oldestAllowed returns the oldest request that is not refused and for which isCandidate returns true.
func oldestAllowed(requests []request, isCandidate func(*request) bool) (first *request) {
	for i := range requests {
		req := &requests[i]
		if req.refused || !isCandidate(req) {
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
func (r *run) currentOwner(host string, requests []request) *request {
	oldestIn := func(namespaces []string) *request {
		return oldestAllowed(requests, func(req *request) bool { return slices.Contains(namespaces, req.claim.Namespace) })
	}
	ofAddresses, ofOthers := r.publishedNamespaces(host)
	return cmp.Or(oldestIn(ofAddresses), oldestIn(ofOthers))
}

// publishedNamespaces returns the namespaces in the ownership records of a host's addresses, and of its other records.
func (r *run) publishedNamespaces(host string) (ofAddresses, ofOthers []string) {
	if r.facts.Published == nil {
		return nil, nil
	}
	for i := range r.policy.views {
		v := &r.policy.views[i]
		if !r.covers(v, host) {
			continue
		}
		for _, ep := range r.facts.Published(v.name, host) {
			if ep == nil {
				continue
			}
			object, known := r.facts.objectOf(v.name, host, ep.RecordType, r.policy.ownSetID(ep))
			ref, isValid := claim.ParseRef(object)
			switch {
			case !known || !isValid:
				continue
			case isAddressType(ep.RecordType):
				ofAddresses = append(ofAddresses, ref.Namespace)
			default:
				ofOthers = append(ofOthers, ref.Namespace)
			}
		}
	}
	return ofAddresses, ofOthers
}

func (r *run) markUncertain(why string) {
	for i := range r.requests {
		r.requests[i].whyUncertain = cmp.Or(r.requests[i].whyUncertain, why)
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
