package policy

import (
	"cmp"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// contest applies the laws of package tenancy to one title of a host. It adds what only the webhook has: grants, and missing information.
type contest struct {
	host  *host
	title tenancy.Title

	requests  []*request          // those of the host that need the title, and may own it
	unserved  []*request          // routes that request the host, but that no Gateway accepts now
	records   []*retention.Record // the title's published records whose ownership records name an object
	guardians []standing          // of the titles whose owners also own this one
	prevails  bool                // see tenancy.Guard
	hasAlias  bool                // the title is the challenge of a wildcard that is published as a CNAME
}

// standing is the result of a contest.
type standing struct {
	title   tenancy.Title
	tenure  tenancy.Tenure
	holder  *request      // the object by which the owner has the title; nil if there is none
	through tenancy.Title // the holder's own title, if it is a guardian
	tied    []string      // the namespaces that may get the title instead, because the objects are not created yet

	isEstablished bool   // the owner had the title before this decision, or one may return
	isAwaited     bool   // the owner's objects have just been deleted, and another namespace waits
	whyUnread     string // why an owner without a holder may still have an object

	// The next decision needs the tenure if isKept is set, and those of keptGuardians.
	isKept        bool
	isOnlyGuarded bool // the owner is that of a guardian, and is not remembered
	keptGuardians []standing
}

// noNamespace stands for the namespace of objects that have none.
const noNamespace = "(none)"

// tenantOf returns the namespace for which an object owns names.
func tenantOf(c *claim.Claim) string { return cmp.Or(c.Namespace, noNamespace) }

func claimantOf(c *claim.Claim) tenancy.Claimant {
	return tenancy.Claimant{Namespace: tenantOf(c), Name: c.Name + " " + c.Kind, Created: c.Created}
}

// newContest collects what is known about a title. covering are all claims that request the host, by its name or by a wildcard.
func newContest(h *host, title tenancy.Title, covering []*claim.Claim) *contest {
	c := &contest{host: h, title: title}
	for i := range h.requests {
		if req := &h.requests[i]; req.mayOwnName() && h.needs(req, title) {
			c.requests = append(c.requests, req)
		}
	}
	c.findRecords()
	for _, route := range covering {
		// A wildcard only stands for the host if the host was published for that very route.
		isItsRecord := func(r *retention.Record) bool { return r.Object == route.Ref }
		requestsHost := slices.Contains(route.Unserved, h.name) || route.Wants(h.name) && slices.ContainsFunc(c.records, isItsRecord)
		if requestsHost && !route.Names(h.name) && c.mayOwn(route) {
			c.unserved = append(c.unserved, &request{claim: route})
		}
	}
	c.findGuardians()
	return c
}

// mayOwn reports whether an object that is not among the host's requests would count for the title.
func (c *contest) mayOwn(object *claim.Claim) bool {
	h := c.host
	req := h.run.knownRequest(object, h.name)
	return req.selection == selected && !req.yields && h.run.grants.mayPublish(object.Namespace, h.name) != no && h.needs(&req, c.title)
}

func (c *contest) findRecords() {
	h := c.host
	for i := range h.run.policy.views {
		v := &h.run.policy.views[i]
		if !h.run.covers(v, h.name) {
			continue
		}
		for _, e := range h.recordsOf(c.title, v.name) {
			c.hasAlias = c.hasAlias || e.RecordType == endpoint.RecordTypeCNAME && c.title != tenancy.Title(h.name)
			if record := h.run.retentionRecordOf(v.name, h.name, e); record.HasOwnership && c.showsOwner(record, e.RecordType) {
				c.records = append(c.records, record)
			}
		}
	}
}

// showsOwner reports whether a published record gives the title to the namespace of its object.
func (c *contest) showsOwner(record *retention.Record, typ string) bool {
	h, isOfOtherCluster := c.host, c.host.run.facts.IsOfOtherCluster
	isWatched, whyUnreadable := h.run.facts.Claims.Watched(record.Object.Kind)
	hasYielded := func(req request) bool { return req.yields && req.claim.Ref == record.Object }
	switch {
	case record.Object == claim.Ref{}, record.Object == configurationRef(), slices.ContainsFunc(h.requests, hasYielded):
		return false
	case isOfOtherCluster != nil && isOfOtherCluster(record.View, record.Name, typ, record.SetID): // its object has never been here
		return c.requestsOf(record.Object.Namespace) != nil
	case h.isUnreported && !isWatched && whyUnreadable == "": // nothing would show that its object still exists
		return false
	case record.Type == addressTypes && c.title != tenancy.Title(h.name): // the CNAME of a load balancer answers no challenge
		return slices.ContainsFunc(c.requests, func(req *request) bool { return includes(h.chosenAliases(req), record.Values) })
	}
	return true
}

func (c *contest) findGuardians() {
	h := c.host
	// Of external-dns's sources without namespaces, only pod has requests that a team can make.
	mayBeOfTeam := func(req *request) bool {
		return req.claim.Namespace != "" || slices.Contains(h.run.policy.filters.Sources, "pod")
	}
	guard := c.title.Guard(h.run.isApex)
	if guard.Titles == nil || backend.Reserved(h.name) || h.refused == nil && !slices.ContainsFunc(c.requests, mayBeOfTeam) {
		return
	}
	c.prevails = guard.Prevails
	for _, title := range guard.Titles {
		c.guardians = append(c.guardians, h.run.standingOf(title))
	}
	if first := c.guardians[0].tenure; !guard.Prevails && (first.Owner != "" || c.guardians[0].whyUnread != "") {
		c.guardians = c.guardians[:1]
	}
	// A namespace that only has the wildcard by a grant has no better right than the owner of its host.
	if first, last := c.guardians[0], c.guardians[len(c.guardians)-1]; first.tenure.Owner != last.tenure.Owner {
		if first.title.Name() != last.title.Name() && h.run.grants.mayShare(last.tenure.Owner, first.tenure.Owner, "*."+last.title.Name()) {
			c.guardians = c.guardians[1:]
		}
	}
}

// decide refuses the requests that do not get the title, or marks them as uncertain.
func (c *contest) decide() standing {
	facts := &c.host.run.facts
	own, isProven := c.ownTenure()
	unchanged := standing{title: c.title, tenure: own, isEstablished: isProven, isKept: isProven && (len(c.requests) > 0 || c.isRemembered())}
	last, follows := c.lastTenure(own, isProven)
	if c.isUndecidable(last, &unchanged) {
		return unchanged
	}

	requests, claimants := c.claimants(last)
	out := tenancy.Contest{
		Tenure: last, Claimants: claimants, Prevails: c.prevails || c.hasOwnGrant(), HasAddress: c.hadAddress(last.Owner),
		Now: facts.Now, Delay: facts.DeleteAfter,
	}.Decide()
	isContested := slices.ContainsFunc(claimants, func(x tenancy.Claimant) bool { return x.Namespace != out.Tenure.Owner })
	if why := c.whyUnknown(out, claimants, isContested && !isProven && !c.prevails); why != "" {
		c.markUncertain(why, func(*request) bool { return true })
		return unchanged
	}

	s := standing{title: c.title, tenure: out.Tenure, isEstablished: last.Owner != "" || last.HasHistory()}
	if out.Holder >= 0 {
		s.holder = requests[out.Holder]
		if i := slices.IndexFunc(c.guardians, func(g standing) bool { return g.holder == s.holder }); i >= 0 {
			s.through = cmp.Or(c.guardians[i].through, c.guardians[i].title)
		}
	}
	if s.holder != nil && s.holder.whyUncertain != "" {
		c.markUncertain(s.holder.whyUncertain, c.rivalsOf(s.tenure.Owner))
		unchanged.holder, unchanged.through = s.holder, s.through
		return unchanged
	}
	c.enforce(&s, claimants)
	if facts.AssumesAges && len(out.Tied) > 0 {
		s.tied = out.Tied
	} else {
		c.chooseWhatIsKept(&s, follows, isContested)
	}
	return s
}

func (c *contest) isRemembered() bool {
	_, isRemembered := c.host.run.facts.Owners.Tenures[c.title]
	return isRemembered
}

// ownTenure returns the title's tenure as it is remembered, or as its records show. By age alone, a namespace could take a host by adding
// it to an old object.
func (c *contest) ownTenure() (t tenancy.Tenure, isProven bool) {
	h := c.host
	t, isProven = h.run.facts.Owners.Tenures[c.title]
	servesName := func(req *request) bool { return !req.claim.ImpliesWildcard(h.name) }
	ofOwner := c.requestsOf(t.Owner)
	onlyImpliesName := ofOwner != nil && !slices.ContainsFunc(ofOwner, servesName) // a local view never publishes such a wildcard
	if !isProven || onlyImpliesName {
		t.Owner = c.publishedOwner()
		isProven = t.Owner != "" || t.HasHistory()
	}
	if t.Owner != "" && h.run.grants.mayPublish(t.Owner, h.name) == no && t.Owner != noNamespace {
		t.Owner, t.Left = "", time.Time{}
	}
	return t, isProven
}

// publishedOwner returns the namespace for which the title is published, or "". There can be several, for example while one view keeps a
// former record. Then those that still request it come first, then those of addresses, and then the oldest object.
func (c *contest) publishedOwner() string {
	oldestOf := func(r *retention.Record) (oldest tenancy.Claimant) {
		for _, req := range c.requestsOf(cmp.Or(r.Object.Namespace, noNamespace)) {
			if x := claimantOf(req.claim); oldest.Namespace == "" || tenancy.CompareAges(x, oldest) < 0 {
				oldest = x
			}
		}
		return oldest
	}
	if c.records == nil {
		return ""
	}
	first := slices.MinFunc(c.records, func(a, b *retention.Record) int {
		x, y := oldestOf(a), oldestOf(b)
		return cmp.Or(min(len(y.Namespace), 1)-min(len(x.Namespace), 1), min(len(a.Type), 1)-min(len(b.Type), 1), tenancy.CompareAges(x, y))
	})
	return cmp.Or(first.Object.Namespace, noNamespace)
}

// requestsOf returns the requests of a namespace, including its routes without a Gateway.
func (c *contest) requestsOf(namespace string) (all []*request) {
	for _, req := range slices.Concat(c.requests, c.unserved) {
		if tenantOf(req.claim) == namespace {
			all = append(all, req)
		}
	}
	return all
}

// lastTenure completes the title's own tenure. A title without an owner follows its guardian. Otherwise, it belongs to the only namespace
// that requested it in the last synchronization, even if no view has published it.
func (c *contest) lastTenure(own tenancy.Tenure, isProven bool) (_ tenancy.Tenure, follows bool) {
	facts := &c.host.run.facts
	isEstablished := func(g standing) bool {
		mayComeFirst := func(req *request) bool { return g.holder != nil && req.claim.Created.Equal(g.holder.claim.Created) }
		return g.isEstablished && g.tenure.Owner != "" && (!facts.AssumesAges || !slices.ContainsFunc(c.requests, mayComeFirst))
	}
	i := slices.IndexFunc(c.guardians, isEstablished)
	if i < 0 {
		i = slices.IndexFunc(c.guardians, func(g standing) bool { return g.tenure.HasHistory() })
	}
	if own.Owner == "" && i >= 0 && !c.hasOwnGrant() {
		return own.Following(c.guardians[i].tenure), true
	}
	earlier := facts.Owners.Objects
	if isProven || earlier == nil || facts.AssumesAges {
		return own, false
	}
	for _, object := range withoutWildcards(earlier.ByHost(c.host.name), c.host.name) {
		switch {
		case object.Implies(c.host.name) || !c.mayOwn(object):
		case own.Owner != "" && own.Owner != tenantOf(object):
			return tenancy.Tenure{}, false
		default:
			own.Owner = tenantOf(object)
		}
	}
	return own, false
}

// hasOwnGrant reports whether names.allow gives the name to a namespace explicitly, so that it needs no guardian.
func (c *contest) hasOwnGrant() bool {
	return c.guardians != nil && slices.ContainsFunc(c.requests, c.isGranted)
}

func (c *contest) isGranted(req *request) bool {
	return c.host.run.grants.hasOwnGrant(req.claim.Namespace, c.host.name)
}

// claimants returns the objects that take part in the contest, and their descriptions.
func (c *contest) claimants(last tenancy.Tenure) (requests []*request, claimants []tenancy.Claimant) {
	h := c.host
	requests = slices.Clone(c.requests)
	for _, route := range c.unserved {
		if tenantOf(route.claim) == last.Owner {
			requests = append(requests, route)
		}
	}
	remaining := c.otherRecordsOf(last.Owner)
	hasOwnGrant, hasGuardian := c.hasOwnGrant(), slices.ContainsFunc(c.guardians, func(g standing) bool { return g.holder != nil })
	for _, req := range requests {
		x := claimantOf(req.claim)
		x.IsLeaving, x.IsImplied, x.IsBeside = req.claim.IsTerminating, req.claim.Implies(h.name), req.claim.OnlyBeside(h.name)
		x.LacksAnswer, x.Match = h.lacksAnswer(req), c.matchOf(req, last.Owner)
		x.Repeats = remaining != nil && includes(c.otherRecordsOf(x.Namespace), remaining)
		for _, other := range c.requests {
			if other.claim.Namespace != req.claim.Namespace && !other.claim.IsTerminating && h.carries(req, other) {
				x.Carries = append(x.Carries, tenantOf(other.claim))
			}
		}
		isOfGuardian := func(g standing) bool { return g.tenure.Owner == x.Namespace }
		if hasOwnGrant && hasGuardian && (c.isGranted(req) || slices.ContainsFunc(c.guardians, isOfGuardian)) {
			x.Guards = 1
		}
		claimants = append(claimants, x)
	}
	for i, g := range c.guardians {
		if g.holder != nil && !hasOwnGrant {
			x := claimantOf(g.holder.claim)
			x.Guards = i + 1
			requests, claimants = append(requests, g.holder), append(claimants, x)
		}
	}
	return requests, claimants
}

// otherRecordsOf returns the records besides addresses that a namespace requests.
func (c *contest) otherRecordsOf(namespace string) (records []string) {
	for _, req := range c.requests {
		if tenantOf(req.claim) == namespace {
			records = append(records, req.claim.Others[c.host.name]...)
		}
	}
	return records
}

// hadAddress reports whether a namespace has published addresses of the title, or requested some in the last synchronization.
func (c *contest) hadAddress(namespace string) bool {
	isItsRecord := func(r *retention.Record) bool { return r.Type == addressTypes && r.Object.Namespace == namespace }
	wasItsRequest := func(object *claim.Claim) bool {
		return object.Namespace == namespace && object.Names(c.host.name) && !object.OnlyBeside(c.host.name) && c.mayOwn(object)
	}
	earlier := c.host.run.facts.Owners.Objects
	return slices.ContainsFunc(c.records, isItsRecord) || earlier != nil && slices.ContainsFunc(earlier.ByHost(c.host.name), wasItsRequest)
}

// matchOf returns how the answer of a request's namespace compares with the published one.
func (c *contest) matchOf(req *request, owner string) tenancy.Match {
	namespace := tenantOf(req.claim)
	switch {
	case namespace == owner || owner == "" && len(c.requests) == 1: // nothing depends on it
		return tenancy.Differs
	case owner != "" && !c.host.competesWith(req, owner): // a grant has let it change the answer all along
		return tenancy.Identical
	}
	match := c.host.match(c.title, slices.DeleteFunc(c.requestsOf(namespace), func(r *request) bool { return r.claim.IsTerminating }))
	if owner == "" && match == tenancy.SameViews { // records without an owner may be anybody's, so only their values count
		return tenancy.Differs
	}
	return match
}

// isUndecidable reports whether the owner may have objects that the webhook does not know. It then marks the requests that depend on it.
func (c *contest) isUndecidable(last tenancy.Tenure, unchanged *standing) bool {
	h := c.host
	if i := slices.IndexFunc(c.requests, func(req *request) bool { return c.mayHideRival(req, last) }); i >= 0 {
		c.markUncertain("other objects may request the name, too: "+c.requests[i].missingReason, func(*request) bool { return true })
		return true
	}
	for _, g := range c.guardians {
		isRival := func(req *request) bool {
			return c.rivalsOf(g.tenure.Owner)(req) && tenantOf(req.claim) != unchanged.tenure.Owner
		}
		if g.whyUnread != "" && slices.ContainsFunc(c.requests, isRival) {
			c.markUncertain(g.whyUnread, isRival)
			unchanged.whyUnread = g.whyUnread
			return true
		}
	}
	if awaited := c.awaitedNamespace(); awaited != "" {
		unchanged.whyUnread = "the name belongs to namespace " + awaited + ", whose objects may be restored until " +
			h.run.facts.RestoreEnds.UTC().Format(time.RFC3339)
		c.markUncertain(unchanged.whyUnread, c.rivalsOf(awaited))
		return true
	}
	owner := unchanged.tenure.Owner
	if h.isUnreported && owner != "" && c.requestsOf(owner) == nil && len(whyUnreadable(h.run.facts.Claims)) > 0 {
		unchanged.whyUnread = h.name + " is published for namespace " + owner + ", whose object cannot be read"
		return true
	}
	return false
}

// mayHideRival reports whether a request is only known from a label, and another namespace has or requests the name. hiddenRivals
// considers the objects that nothing shows.
func (c *contest) mayHideRival(req *request, last tenancy.Tenure) bool {
	if !req.isOfUnreadableKind() {
		return false
	}
	isOtherRequest := func(other *request) bool { return other.claim.Namespace != req.claim.Namespace }
	isOtherRecord := func(r *retention.Record) bool { return r.Object.Namespace != req.claim.Namespace }
	hasOtherRecord := !c.isRemembered() && slices.ContainsFunc(c.records, isOtherRecord)
	hasOtherOwner := hasOtherRecord || last.Owner != "" && last.Owner != tenantOf(req.claim)
	return hasOtherOwner || slices.ContainsFunc(c.requests, isOtherRequest) || c.whyRecordsAreUnknown() != ""
}

// awaitedNamespace returns an owner without objects, if these may still be restored. Otherwise it returns "".
func (c *contest) awaitedNamespace() string {
	r := c.host.run
	if r.facts.RestoreEnds.IsZero() {
		return ""
	}
	if t, isRemembered := r.facts.Owners.Tenures[c.title]; isRemembered {
		hasLeft := !t.Left.IsZero() || claim.WasServed(r.facts.Claims, c.host.name)
		if hasLeft || c.requestsOf(t.Owner) != nil {
			return ""
		}
		return t.Owner
	}
	for _, record := range c.records {
		if namespace := cmp.Or(record.Object.Namespace, noNamespace); !r.awaitedUntil(record).IsZero() && c.requestsOf(namespace) == nil {
			return namespace
		}
	}
	return ""
}

// whyUnknown returns why an outcome may be wrong, or "". lacksProof means that no record or memory shows who has a contested title.
func (c *contest) whyUnknown(out tenancy.Outcome, claimants []tenancy.Claimant, lacksProof bool) string {
	if why := c.whyRecordsAreUnknown(); why != "" && (out.IsOpen || lacksProof) {
		return why
	}
	for i, req := range c.requests {
		if req.claim.Created.IsZero() && slices.Contains(out.Tied, claimants[i].Namespace) && c.host.competesWith(req, out.Tenure.Owner) {
			return refText(req.claim) + " may be the oldest object that requests the name: its age is unknown"
		}
	}
	return ""
}

// whyRecordsAreUnknown returns why the host may be published for a namespace that c.records do not show, or "".
func (c *contest) whyRecordsAreUnknown() string {
	r, name := c.host.run, c.host.name
	for i := range r.policy.views {
		v := &r.policy.views[i]
		switch {
		case !r.covers(v, name):
			continue
		case r.isUnreadable(v, name):
			return "its owner may be in the zone of view " + v.name + ", which cannot be read"
		case r.facts.Encrypted != nil && r.facts.Encrypted(v.name, name):
			return "several namespaces request the name, and the webhook has no key for its encrypted ownership record: run `spokedns doctor`"
		}
	}
	return ""
}

// rivalsOf returns a function that reports whether a request may not publish the name beside an owner.
func (c *contest) rivalsOf(owner string) func(*request) bool {
	return func(req *request) bool { return tenantOf(req.claim) != owner && c.host.competesWith(req, owner) }
}

func (c *contest) markUncertain(why string, isAffected func(*request) bool) {
	for _, req := range c.requests {
		if isAffected(req) {
			req.whyUncertain = cmp.Or(req.whyUncertain, why)
		}
	}
}

// enforce refuses the rivals of the owner. While the owner is awaited, it holds them instead, so that the answer stays.
func (c *contest) enforce(s *standing, claimants []tenancy.Claimant) {
	h, owner := c.host, s.tenure.Owner
	for i, req := range c.requests {
		switch {
		case owner == "" || !c.rivalsOf(owner)(req):
		case s.holder == nil, !s.tenure.Left.IsZero() && !s.holder.claim.IsTerminating:
			s.isAwaited = true
			req.whyUncertain = cmp.Or(req.whyUncertain, "namespace "+owner+" has just given up the name, which stays as it is until "+
				s.tenure.Due(h.run.facts.DeleteAfter).UTC().Format(time.RFC3339))
		case claimants[i].IsLeaving || slices.Contains(claimants[i].Carries, owner): // it has no use for the name, so it is not told
			req.refused, req.losesRecords = true, true
		default:
			req.refused, req.losesRecords = true, tenantOf(req.claim) == s.tenure.Evicted
			h.refused = append(h.refused, Refusal{
				Claim: req.claim, Holder: s.holder.claim, Host: h.name, HasGrants: h.run.policy.HasGrants(), title: c.title, through: s.through,
			})
		}
	}
}

// chooseWhatIsKept decides what the next decision must remember. A title that only a guardian has follows that guardian's title.
func (c *contest) chooseWhatIsKept(s *standing, follows, isContested bool) {
	isOnlyGuarded := c.requestsOf(s.tenure.Owner) == nil && (s.through != "" || follows)
	hasOwnHistory := s.tenure.HasHistory() && (!isOnlyGuarded || !follows || c.isRemembered())
	// The CNAME of a load balancer would look like the team's own choice, as soon as an annotation repeats it.
	mayMislead := c.hasAlias && c.requestsOf(s.tenure.Owner) == nil
	s.isKept, s.isOnlyGuarded = hasOwnHistory || mayMislead || isContested && !isOnlyGuarded, isOnlyGuarded
	if isContested {
		s.keptGuardians = c.guardians
	}
}
