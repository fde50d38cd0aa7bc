package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// Refusal is a claim that is not allowed to use the name.
type Refusal struct {
	Claim     *claim.Claim
	Holder    *claim.Claim // the object that owns the name; nil: the claim's namespace is not allowed to publish it
	Host      string
	HasGrants bool // names.allow is set

	beside *claim.Claim // without a Holder: the object that would own the name even if the claim's namespace were allowed to publish it
}

// String returns the reason, and the setting that would allow the name.
func (r Refusal) String() string {
	denial := "namespace " + cmp.Or(r.Claim.Namespace, "(none)") + " is not allowed to publish " + r.Host
	holder := cmp.Or(r.Holder, r.beside)
	if holder == nil {
		return denial + ". To allow it, " + adviceToGrant(r.HasGrants, r.Host, r.Claim.Namespace)
	}
	owner := "namespace " + holder.Namespace
	if bases := BaseHosts(r.Host); bases != nil && !holder.Requests(r.Host) {
		owner = "the owner of " + bases[0] + ", " + owner
	}
	subject := r.Host
	if r.Holder == nil {
		subject = denial + ", which"
	}
	advice := adviceToGrant(r.HasGrants, r.Host, holder.Namespace, r.Claim.Namespace)
	return fmt.Sprintf("%s belongs to %s, by %s. To share it, %s", subject, owner, refText(holder), advice)
}

// nameOwners tells the namespaces without a grant who has the name, because a grant alone would not give it to them.
func (h *host) nameOwners() {
	for i := range h.refused {
		if r := &h.refused[i]; r.Holder == nil && h.run.reservesNames() {
			owner := oldestAllowed(h.requests, anyRequest)
			for _, base := range BaseHosts(h.name) {
				owner = cmp.Or(owner, h.run.ownerOf(base))
			}
			if owner != nil {
				r.beside = owner.claim
			}
		}
	}
}

// adviceToGrant returns how to allow a host to one namespace, or to several together.
func adviceToGrant(hasGrants bool, host string, namespaces ...string) string {
	entry := fmt.Sprintf("hosts: [%q]", strings.Replace(host, "*", literalStar, 1))
	if len(namespaces) > 1 {
		entry += ", shared: true"
	}
	if !slices.Contains(namespaces, "") { // an object without a namespace only matches a grant for all
		entry = `namespaces: ["` + strings.Join(slices.Compact(namespaces), `", "`) + `"], ` + entry
	}
	const inChart = " (in the chart: below webhook.config)"
	if hasGrants {
		return "add {" + entry + "} to names.allow" + inChart
	}
	return `set names: {allow: [{hosts: ["*"]}, {` + entry + `}]}` + inChart
}

// omitNeedlessRefusals does not report the refusals by which an object loses nothing. Teams can split a host by paths, or share one
// certificate, and that needs no warning. The owner still decides alone.
func (h *host) omitNeedlessRefusals() {
	for i := range h.requests {
		if req := &h.requests[i]; req.refused && h.isSatisfied(req) {
			h.refused = slices.DeleteFunc(h.refused, func(r Refusal) bool { return r.Claim == req.claim && r.Holder != nil })
		}
	}
}

// isSatisfied reports whether each view either excludes a request, or publishes for another one what it would publish for this one.
func (h *host) isSatisfied(req *request) bool {
	for i := range h.run.policy.views {
		v := h.run.viewFor(&h.run.policy.views[i], h.name)
		refused := requestInView{request: req, host: h, view: v, recs: h.recs}
		if !h.run.covers(v, h.name) || refused.ruling(addressTypes).Result == retention.Excluded && len(req.claim.Others[h.name]) == 0 {
			continue
		}
		if !slices.ContainsFunc(h.requests, func(other request) bool { return !other.refused && refused.isAnsweredBy(&other) }) {
			return false
		}
	}
	return true
}

// isAnsweredBy reports whether the view's answer for another request includes all that this one requests.
func (req *requestInView) isAnsweredBy(other *request) bool {
	name := req.host.name
	haveSameSetIDs := slices.Equal(req.claim.SetIDsOf(name), other.claim.SetIDsOf(name))
	if req.isLabelOnly() || !haveSameSetIDs || !includes(other.claim.Others[name], req.claim.Others[name]) {
		return false
	}
	own := req.possibleOutcomes(nil)
	theirs := (&requestInView{request: other, host: req.host, view: req.view, recs: req.recs}).possibleOutcomes(nil)
	switch {
	case len(own) > 1 || len(theirs) > 1 || theirs[0].action == Drop:
		return len(own) == 1 && own[0].action == Drop
	case own[0].action == Drop, req.hasOnlyOtherRecords():
		return true
	case other.hasOnlyOtherRecords(), own[0].contradicts(&theirs[0]):
		return false
	case other.isAbsent() && !req.isAbsent() && !theirs[0].evenWithoutAddress: // the name waits for the owner's address
		return false
	case !own[0].usesOwnAddresses() && !own[0].keepIPv6:
		return true
	}
	return !req.host.hasUnknownAddresses(req.request) && includes(other.targets, req.targets)
}

func includes(all, some []string) bool {
	return !slices.ContainsFunc(some, func(value string) bool { return !slices.Contains(all, value) })
}
