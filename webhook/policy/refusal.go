package policy

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// Refusal is a claim that is not allowed to use the name.
type Refusal struct {
	Claim     *claim.Claim
	Holder    *claim.Claim // the object that owns the name; nil: the claim's namespace is not allowed to publish it
	Host      string
	HasGrants bool // names.allow is set

	title   tenancy.Title // what the Holder owns
	through tenancy.Title // the title by which the owner has the name; "": the name itself
	beside  *claim.Claim  // without a Holder: the object that would own the name even if the claim's namespace were allowed to publish it
}

// String returns the reason, and the setting that would allow the name.
func (r Refusal) String() string {
	return r.text(func(holder *claim.Claim) string { return ", by " + refText(holder) })
}

// ForTeam is String for the users of the refused object. They learn whom to ask, but nothing about that namespace's objects.
func (r Refusal) ForTeam() string { return r.text(func(*claim.Claim) string { return "" }) }

func (r Refusal) text(describe func(holder *claim.Claim) string) string {
	denial := "namespace " + cmp.Or(r.Claim.Namespace, "(none)") + " is not allowed to publish " + r.Host
	holder := cmp.Or(r.Holder, r.beside)
	if holder == nil {
		return denial + ". To allow it, " + adviceToGrant(r.HasGrants, r.Host, r.Claim.Namespace)
	}
	owner := "namespace " + holder.Namespace
	if r.through != "" && !holder.Requests(r.Host) {
		owner = "the owner of " + r.through.String() + ", " + owner
	}
	subject := r.title.String()
	if r.Holder == nil {
		subject = denial + ", which"
	}
	advice := adviceToGrant(r.HasGrants, r.Host, holder.Namespace, r.Claim.Namespace)
	return fmt.Sprintf("%s belongs to %s%s. Choose another host. To share it, %s", subject, owner, describe(holder), advice)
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

// explainRefusals decides what the objects that do not own the name are told. Teams can split a host by paths, or share one certificate,
// and that needs no warning. The owner still decides alone.
func (h *host) explainRefusals() {
	for i := range h.standings {
		h.holdIfOrderMatters(h.standings[i])
	}
	isOwner := func(other *request) bool { return !other.refused && !other.isGuest }
	for i := range h.requests {
		req := &h.requests[i]
		isItsRefusal := func(r Refusal) bool { return r.Claim == req.claim }
		if req.refused && h.isSatisfied(req, func(other *request) bool { return !other.refused }) {
			h.refused = slices.DeleteFunc(h.refused, func(r Refusal) bool { return isItsRefusal(r) && r.Holder != nil })
		}
		if req.isGuest && req.overrides.whyViewsUnknown != "" { // its records stay as they are, but the addresses are not its to hold
			req.refused = true
			req.ignored = append(req.ignored, refText(req.claim)+": its records stay as they are: "+req.overrides.whyViewsUnknown)
			continue
		}
		if !isOwner(req) && !req.claim.IsTerminating && !slices.ContainsFunc(h.refused, isItsRefusal) {
			h.ignoreSettings(req, isOwner)
		}
	}
	for i := range h.refused { // a grant alone would not give the name to a namespace
		if r := &h.refused[i]; r.Holder == nil && h.standings != nil && h.standings[0].holder != nil {
			r.beside, r.through = h.standings[0].holder.claim, h.standings[0].through
		}
	}
}

// holdIfOrderMatters holds a name whose objects are not created yet, if their order decides about its answer.
func (h *host) holdIfOrderMatters(s standing) {
	if s.tied == nil {
		return
	}
	namespaces := sortedSet(append(slices.Clone(s.tied), s.tenure.Owner))
	mayLose := func(req request) bool {
		return slices.Contains(namespaces, tenantOf(req.claim)) && slices.ContainsFunc(namespaces, func(winner string) bool {
			return winner != tenantOf(req.claim) && !h.isSatisfied(&req, func(other *request) bool { return tenantOf(other.claim) == winner })
		})
	}
	if !slices.ContainsFunc(h.requests, mayLose) {
		return
	}
	why := "the namespaces " + strings.Join(namespaces, " and ") + " contest the name, and the object that is created first gets it. " +
		"To share it, " + adviceToGrant(h.run.policy.HasGrants(), h.name, namespaces...)
	for i := range h.requests {
		if req := &h.requests[i]; slices.Contains(namespaces, tenantOf(req.claim)) {
			req.refused, req.whyUncertain = false, why
			h.refused = slices.DeleteFunc(h.refused, func(r Refusal) bool { return r.Claim == req.claim })
		}
	}
}

// ignoreSettings reports the annotations of an object that only have an effect on the name's owner, unless that has them, too.
func (h *host) ignoreSettings(req *request, isOwner func(*request) bool) {
	settings := publishingAnnotations(req.claim, h.name)
	if req.isGuest { // it chooses the views of its own records
		delete(settings, "webhook-view")
	}
	for i := range h.requests {
		if owner := &h.requests[i]; isOwner(owner) {
			ofOwner := publishingAnnotations(owner.claim, h.name)
			maps.DeleteFunc(settings, func(name, value string) bool { return ofOwner[name] == value })
		}
	}
	if len(settings) == 0 || h.isSatisfied(req, func(*request) bool { return false }) { // no view would publish the object anyway
		return
	}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		req.ignore(name, settings[name], "it has no effect, because another namespace owns "+h.name)
	}
	if req.isGuest {
		req.texts.pause, req.overrides.ttl, req.overrides.share, req.overrides.order = "", 0, nil, nil
	}
}

// publishingAnnotations returns the annotations of an object that change how a host is published, by their names without the prefix.
// It omits webhook-target, whose effect isSatisfied compares.
func publishingAnnotations(c *claim.Claim, host string) map[string]string {
	settings := map[string]string{}
	for key, value := range c.Annotations {
		name := key[strings.Index(key, "/")+1:]
		if (key == newerPrefix+name || key == olderPrefix+name) && (name == "ttl" || propertyName(key, name, value) != "") {
			settings[name] = lesser(settings[name], value)
		}
	}
	for name, value := range c.HostProperties[host] {
		settings[strings.Replace(name, "/", "-", 1)] = value
	}
	maps.DeleteFunc(settings, func(name, value string) bool {
		return name == "webhook-target" || name == "webhook-pause" && !pauses(value)
	})
	return settings
}

// isSatisfied reports whether each view either excludes a request, or publishes for one of some others what it would publish for this one.
func (h *host) isSatisfied(req *request, isPublished func(*request) bool) bool {
	for inView := range h.viewsOf(req) {
		if inView.ruling(addressTypes).Result == retention.Excluded && len(req.claim.Others[h.name]) == 0 {
			continue
		}
		if !slices.ContainsFunc(h.requests, func(other request) bool { return isPublished(&other) && inView.isAnsweredBy(&other) }) {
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
