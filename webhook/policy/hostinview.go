package policy

import (
	"slices"
	"strconv"

	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
)

// hostInView is a host with what the rules of one view say about its requests.
type hostInView struct {
	host     *host
	view     *view
	recs     []rec            // the records that the view can publish
	requests []*requestInView // one for each of host.requests

	recMemory     []rec
	requestMemory []*requestInView
}

// requestInView is a request with what depends on the view. It applies the rules to its own object, and does not know their outcomes for
// other objects.
type requestInView struct {
	*request
	host *host
	view *view
	recs []rec // the records that the view can publish

	role           role
	outcomes       []outcome     // the possible outcomes; several if information is missing
	danglingEdit   *danglingEdit // an edit through which the object has lost its rule
	hasLostAddress bool          // the object awaits an address, and the view still publishes the host
	published      []string      // the values that are then published for the object
}

// role is how a request takes part in the records of a view.
type role int8

const (
	regular     role = iota
	placeholder      // the object has no address, so recsWithPlaceholders gives it a record
	standby          // another claim is preferred, or healthier
)

// init builds a host in a view, and returns hv. Of the former one, it only keeps the memory.
func (hv *hostInView) init(h *host, v *view) *hostInView {
	if h.plain != nil && slices.ContainsFunc(hv.init(h.plain, v).requests, (*requestInView).staysInternal) {
		return hv
	}
	v = h.run.viewFor(v, h.name)
	*hv = hostInView{host: h, view: v, recs: h.recs, recMemory: hv.recMemory[:0], requestMemory: hv.requestMemory}
	if slices.ContainsFunc(h.recs, func(rc rec) bool { return rc.view != allViews }) {
		for _, rc := range h.recs {
			if rc.isIn(v.name) {
				rc.view = v.name // so that a record for all views is merged with one for this view
				hv.recMemory = append(hv.recMemory, rc)
			}
		}
		hv.recs = mergeRecs(hv.recMemory)
	}

	for len(hv.requestMemory) < len(h.requests) {
		hv.requestMemory = append(hv.requestMemory, &requestInView{})
	}
	hv.requests = hv.requestMemory[:len(h.requests)]
	for i, req := range hv.requests {
		*req = requestInView{request: &h.requests[i], host: h, view: v, recs: hv.recs, outcomes: req.outcomes[:0]}
		if req.hasLostClass && h.run.isLocal(v.name) {
			req.request = h.run.withoutLostClass(h.requests[i])
		}
		req.findPublishedValues()
	}
	return hv
}

// inactiveRequest completes a request that is not among those of the host, so that the view's rules can be applied to it.
func (hv *hostInView) inactiveRequest(req request) *requestInView {
	return &requestInView{request: hv.host.completeInactive(req), host: hv.host, view: hv.view, recs: hv.recs}
}

// publish decides about the host, and adds its endpoints to the result of a part. isDecided is false if there is nothing to say about
// the host in this view. With an error, the verdict is as far as it has got.
func (hv *hostInView) publish(into *part) (decided verdict, isDecided bool, err error) {
	// An object without an address has no records. It still needs a decision if a rule may publish it, or if its name is still published.
	isReported := len(hv.host.recs) > 0 // for any view
	if !isReported && !slices.ContainsFunc(hv.requests, (*requestInView).mayHavePlaceholder) {
		return verdict{}, false, nil
	}
	p := publisher{inView: hv, host: hv.host, view: hv.view, part: into, verdict: hv.decide()}
	recs := hv.recsWithPlaceholders(&p.verdict)
	isDecided, err = p.publish(recs)
	hv.noteFormerRule(&p.verdict)
	return p.verdict, isDecided, err
}

// decide returns the verdict of the rules, or a hold if the host is paused, its name is invalid, or its objects are in doubt.
func (hv *hostInView) decide() verdict {
	byRules := hv.applyRules()
	mayBePublished := func(req *requestInView) bool {
		return slices.ContainsFunc(req.outcomes, func(o outcome) bool { return o.action != Drop })
	}
	isDropped := len(hv.requests) > 0 && !slices.ContainsFunc(hv.requests, mayBePublished)
	switch paused := hv.pausedBy(); {
	case paused != nil:
		return verdict{action: Hold, reason: paused.pauseReason(), isPaused: true}
	case !recordvalue.CanHaveAddress(hv.host.name) && slices.ContainsFunc(hv.recs, func(rc rec) bool { return rc.isAddressOrCNAME() }):
		return verdict{action: Hold, reason: strconv.Quote(hv.host.name) + ": must be a host name, without scheme, port or path"}
	case hv.host.holdReason != "" && !isDropped:
		return verdict{action: Hold, reason: hv.host.holdReason}
	}
	return byRules
}
