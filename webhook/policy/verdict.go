package policy

import (
	"cmp"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// outcome is what a view decides about one request, which is one object (its claim) that requests one host.
// While information is missing, a request has several possible outcomes.
type outcome struct {
	action Action
	rank   int // a lower rank wins: NoAddress, Refused, Override, a rule's index, or the number of rules if none matches
	rule   *rule
	answer *answer // the values for Rewrite
	ttl    endpoint.TTL
	share  *Share
	ready  bool // the rule requires ready endpoints

	evenWithoutAddress, keepIPv6 bool  // copied from the rule
	byGateway                    *rule // the rule, if it matches by Gateway; an annotation does not replace it
}

// hasSameEffect reports whether both outcomes publish the same records.
func (o *outcome) hasSameEffect(b *outcome) bool {
	if o.action != b.action || o.ttl != b.ttl || o.evenWithoutAddress != b.evenWithoutAddress || o.keepIPv6 != b.keepIPv6 {
		return false
	}
	if o.action == Rewrite && !o.answer.equal(b.answer) {
		return false
	}
	keepsOwnAddresses := o.usesOwnAddresses() || o.keepIPv6
	return !keepsOwnAddresses || o.byGateway == b.byGateway
}

// contradicts reports whether both publish a name in different ways. A drop contradicts nothing: with split-horizon DNS, each view can
// have its own object for a name.
func (o *outcome) contradicts(b *outcome) bool {
	if o.action != b.action {
		return o.action != Drop && b.action != Drop
	}
	return o.action == Rewrite && !o.answer.equal(b.answer)
}

// outranks orders rewrites: an override comes before rules, an earlier rule before a later one, then the name of the target decides. A
// private address in the override of one object does not replace the public one of another object.
func (o *outcome) outranks(b *outcome) bool {
	areBothPrivate := o.answer.private && b.answer.private // possible even if one is assumed to be public
	isOnlyOnePublic := o.rewritesToPublic() != b.rewritesToPublic()
	if isOnlyOnePublic && !areBothPrivate {
		return o.rewritesToPublic()
	}
	if o.rank != b.rank {
		return o.rank < b.rank
	}
	return o.answer.name < b.answer.name
}

// rewritesToPublic reports whether the host is rewritten to a public address. This is assumed of all rewrites, except to a private address
// in an annotation.
func (o *outcome) rewritesToPublic() bool {
	if o.action != Rewrite {
		return false
	}
	isPrivateByAnnotation := o.rank == Override && o.answer.private
	return !isPrivateByAnnotation
}

// verdict is what a view decides about a host.
type verdict struct {
	action    Action
	winner    outcome      // the outcome that decided
	ttl       endpoint.TTL // 0: the records keep their TTL
	reason    string       // why the host is held
	conflict  string       // a message about claims that contradict each other
	chosen    string       // a message that names the object of the preferred kind
	failing   string       // a message about failed health checks, or objects without ready endpoints
	members   string       // see Detail.Members
	note      string       // any other message
	needReady []claim.Ref  // the objects of which at least one must have ready endpoints
	dropped   []claim.Ref  // the objects that the view drops, although it publishes the host for another one
	isPaused  bool         // the host is held by the annotation webhook-pause
	holds     holding

	isSuspicious bool     // the host is held by a dangling edit
	isPending    bool     // a hold is only for an address that has just been asked for
	own          []string // see Decision.Own
}

// holding is whether existing records are left unchanged.
type holding int8

const (
	holdsNothing holding = iota
	holdsRecords         // at least one existing record is in the result
	awaitsObject         // the result has no address, because an object is incomplete. The caller decides how long existing records stay
)

func (v *verdict) addConflict(text string) {
	v.conflict = appendMessage(v.conflict, text)
}

// addNote adds a message to Detail.Note.
func (v *verdict) addNote(text string) {
	v.note = appendMessage(v.note, text)
}

// addHealthNote adds a message about health to the decision.
func (v *verdict) addHealthNote(text string) {
	v.failing = appendMessage(v.failing, text)
}

// appendMessage adds a message to a list that is separated by semicolons.
func appendMessage(list, message string) string {
	if list == "" {
		return message
	}
	return list + "; " + message
}

// outcome returns the outcome for a request that the rule matches.
func (r *rule) outcome() outcome {
	o := outcome{
		action: r.action, rank: r.index, rule: r, answer: r.answer, ttl: r.ttl, share: r.share, ready: r.ready,
		evenWithoutAddress: r.evenWithoutAddress, keepIPv6: r.keepIPv6,
	}
	if r.selectsGateways() {
		o.byGateway = r
	}
	return o
}

// withOverrides applies the claim's overrides. They never publish what a rule drops.
func (req *requestInView) withOverrides(o outcome) outcome {
	switch {
	case o.action == Drop:
		return o
	case req.overrides.views != nil && !slices.Contains(req.overrides.views, req.view.name):
		return outcome{action: Drop, rank: Override}
	case req.overrides.keep:
		return outcome{action: Keep, rank: Override, ttl: o.ttl, share: o.share, ready: o.ready, byGateway: o.byGateway}
	case req.overrides.answer != nil && req.overrides.answer.usesOwn(): // like keep, it needs an address, and one of a matching Gateway
		return outcome{
			action: Rewrite, rank: Override, answer: req.overrides.answer, ttl: o.ttl, share: o.share, ready: o.ready, byGateway: o.byGateway,
		}
	case req.overrides.answer != nil:
		return outcome{
			action: Rewrite, rank: Override, answer: req.overrides.answer, ttl: o.ttl, share: o.share, ready: o.ready,
			evenWithoutAddress: o.evenWithoutAddress,
		}
	}
	return o
}

// applyRules returns the verdict for all requests together: rewrite has priority over keep, and drop only removes the request itself.
// Afterwards, each request has its outcomes.
func (hv *hostInView) applyRules() verdict {
	hv.evaluate()
	dropped := hv.droppedBesideOthers()

	// Requests that are being deleted, of a less preferred kind, or without ready endpoints, give way to the others.
	hv.excludeLeaving()
	ready := hv.readiness()
	chosen := hv.applyPreference(ready)
	needReady, failing := hv.excludeUnready(ready)

	winner, differ := hv.winner()
	if req := hv.undecidedRequest(winner); req != nil {
		return verdict{action: Hold, reason: req.unknownReason(), isSuspicious: req.danglingEdit != nil}
	}
	if winner == nil {
		return verdict{action: Drop, winner: outcome{action: Drop, rank: Refused}}
	}

	out := verdict{action: winner.action, winner: *winner, chosen: chosen, needReady: needReady, failing: failing, dropped: dropped}
	if differ {
		out.conflict = hv.disagreement()
	}
	out.ttl = cmp.Or(hv.requestedTTL(), winner.ttl)
	if share := hv.requestedShare(); share != nil {
		out.winner.share = share.orNil() // nil if the annotation turns sharing off
	}
	return out
}

// evaluate finds the possible outcomes of every request. A request is dropped if it is superseded by a preferred or healthier request.
func (hv *hostInView) evaluate() {
	for _, req := range hv.requests {
		switch {
		case req.role == standby:
			req.outcomes = append(req.outcomes[:0], outcome{action: Drop, rank: superseded})
		case req.refused: // the claim is not allowed to use the name
			req.outcomes = append(req.outcomes[:0], outcome{action: Drop, rank: Refused})
		default:
			req.outcomes = req.possibleOutcomes(req.outcomes)
			if req.published != nil && req.isCertain() && req.overrides.whyViewsUnknown == "" {
				req.outcomes[0] = req.outcomeBeforeAddressLoss(req.outcomes[0])
			}
		}
	}
}

// isCertain reports whether the request has only one possible outcome.
func (req *requestInView) isCertain() bool { return len(req.outcomes) == 1 }

// isDropped reports whether the request is certainly dropped.
func (req *requestInView) isDropped() bool { return req.isCertain() && req.outcomes[0].action == Drop }

// affectsAddress reports whether the request certainly affects the address of the host. It does not if it only adds other records, such as
// TXT, beside the address of another object.
func (req *requestInView) affectsAddress() bool {
	return req.isCertain() && !req.refused && req.role != standby && !req.host.isBesideAddress(req.request)
}

// droppedBesideOthers returns the claims that the view drops, if it publishes the host for another one.
func (hv *hostInView) droppedBesideOthers() (dropped []claim.Ref) {
	if len(hv.requests) < 2 {
		return nil
	}
	if winner, _ := hv.winner(); winner == nil || winner.action == Drop {
		return nil
	}
	for _, req := range hv.requests {
		isExcludedAnyway := req.refused && req.ruling(addressTypes).Result == retention.Excluded
		if (req.affectsAddress() && req.isDropped() || isExcludedAnyway) && !req.yields {
			dropped = append(dropped, req.claim.Ref)
		}
	}
	return dropped
}

// winner returns the outcome that decides for the host. It only considers requests that certainly affect the address, and returns nil if
// there is no such request. differ reports whether their outcomes contradict each other.
func (hv *hostInView) winner() (best *outcome, differ bool) {
	for _, req := range hv.requests {
		if !req.affectsAddress() {
			continue
		}
		o := &req.outcomes[0]
		if best != nil && o.contradicts(best) {
			differ = true
		}
		if best == nil || o.precedes(best) {
			best = o
		}
	}
	return best, differ
}

// precedes orders outcomes of different requests: rewrite, keep, drop, and then the earlier rule.
func (o *outcome) precedes(b *outcome) bool {
	switch {
	case o.action != b.action:
		return strength(o.action) > strength(b.action)
	case o.action == Rewrite:
		return o.outranks(b)
	case (o.rank == Implied) != (b.rank == Implied): // the rule of the real object is the better explanation
		return b.rank == Implied
	}
	return o.rank < b.rank
}

// strength ranks the actions. The strongest action among the requests decides for the host.
func strength(action Action) int {
	switch action {
	case Rewrite:
		return 2
	case Keep:
		return 1
	}
	return 0
}

// undecidedRequest returns a request for which the host must be held, or nil: its outcome is uncertain, and could change the decision.
func (hv *hostInView) undecidedRequest(winner *outcome) *requestInView {
	for _, req := range hv.requests {
		if !req.isCertain() && hv.mayChangeDecision(req, winner) {
			return req
		}
	}
	return nil
}

// mayChangeDecision reports whether it matters which of its possible outcomes the request has. winner is nil if no request has won.
func (hv *hostInView) mayChangeDecision(req *requestInView, winner *outcome) bool {
	if winner == nil || winner.action != Rewrite || winner.translates() {
		return true
	}
	// A rewrite can only be replaced by a rewrite that outranks it, or by an object of a preferred kind.
	replacesWinner := func(o outcome) bool {
		return o.action == Rewrite && o.outranks(winner) && !o.hasSameEffect(winner)
	}
	if slices.ContainsFunc(req.outcomes, replacesWinner) || hv.mayBePreferred(req) {
		return true
	}
	// The address is certain, but a claim with unknown views may have other records, such as TXT, that are not meant for this view.
	return req.overrides.whyViewsUnknown != ""
}

// requestedTTL returns the lowest TTL in the overrides of published claims; 0 if there is none.
func (hv *hostInView) requestedTTL() (ttl endpoint.TTL) {
	for _, req := range hv.requests {
		if !req.isDropped() {
			ttl = lowerTTL(ttl, req.overrides.ttl)
		}
	}
	return ttl
}

// requestedShare returns the sharing in the override of a published claim; nil if there is none.
func (hv *hostInView) requestedShare() *Share {
	for _, req := range hv.requests {
		if share := req.overrides.share; share != nil && !req.isDropped() {
			return share
		}
	}
	return nil
}

// recordTTL returns the lowest TTL in the annotations of published claims, or else the TTL that external-dns reports for these claims.
// ofAllClaims is the TTL that it reports for the merged record.
func (hv *hostInView) recordTTL(ofAllClaims endpoint.TTL) (ttl endpoint.TTL) {
	anyDropped := false
	for _, req := range hv.requests {
		if req.isDropped() {
			anyDropped = true
		} else {
			ttl = lowerTTL(ttl, req.ttl)
		}
	}
	if ttl > 0 {
		return ttl
	}
	if !anyDropped {
		return ofAllClaims
	}
	// If objects have the same addresses, external-dns reports the TTL of an arbitrary object, which can be the dropped one.
	return hv.reportedTTL()
}

// reportedTTL returns the lowest TTL that external-dns reports for the addresses of published claims. If a claim of the host is annotated
// with a TTL, only the claims count whose TTL the webhook cannot read from annotations.
func (hv *hostInView) reportedTTL() (ttl endpoint.TTL) {
	anyHasTTLAnnotation := slices.ContainsFunc(hv.requests, func(req *requestInView) bool { return req.ttl > 0 })
	for _, rc := range hv.host.reported {
		if !rc.isAddressOrCNAME() || !rc.isIn(hv.view.name) || hv.hasDroppedTTL(&rc) {
			continue
		}
		for _, req := range hv.requests {
			mayHaveSetTTL := req.usesProperties() || !anyHasTTLAnnotation // a DNSEndpoint has its TTL in the spec
			if !req.isDropped() && mayHaveSetTTL && req.appearsIn(rc) {
				ttl = lowerTTL(ttl, rc.ttl)
			}
		}
	}
	return ttl
}

// hasDroppedTTL reports whether a record has the label and the TTL of a dropped claim.
func (hv *hostInView) hasDroppedTTL(rc *rec) bool {
	return slices.ContainsFunc(hv.requests, func(req *requestInView) bool {
		return req.isDropped() && req.ttl == rc.ttl && req.isInLabelOf(*rc)
	})
}

// lowerTTL returns the lower of two TTLs, ignoring those that are not set.
func lowerTTL(a, b endpoint.TTL) endpoint.TTL {
	switch {
	case a <= 0:
		return max(b, 0)
	case b <= 0:
		return a
	}
	return min(a, b)
}

// disagreement describes the decision about each request.
func (hv *hostInView) disagreement() string {
	var b strings.Builder
	for _, req := range hv.requests {
		if !req.affectsAddress() {
			continue
		}
		if b.Len() > 0 {
			b.WriteString(", ")
		}
		o := &req.outcomes[0]
		b.WriteString(refText(req.claim) + " is for " + string(o.action))
		if o.action == Rewrite {
			b.WriteString(" to " + o.answer.name)
		}
	}
	return b.String()
}
