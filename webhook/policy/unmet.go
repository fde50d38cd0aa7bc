package policy

import (
	"iter"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// Annotations that leave a name in no view cannot be met, and must not cost the working name. So a view that already has an internal answer
// ignores them, and so does a local view that would have one. The others obey, because the user may want to end a public name.

// withoutUnmetPlacements returns the host as it is without its annotations, if these leave it in no view. Otherwise it returns nil.
func (h *host) withoutUnmetPlacements(entries []entry) *host {
	names := h.placementNames()
	if len(names) == 0 || h.disregarded != nil || h.mayBeInAnyView() {
		return nil
	}
	without := func(names ...string) *host {
		return (&host{disregarded: names}).init(h.run, h.name, entries, h.noticed)
	}
	if i := slices.IndexFunc(names, func(name string) bool { return without(name).mayBeInAnyView() }); i >= 0 {
		names = names[i : i+1]
	}
	var decisions []Decision
	for inView := range h.inViews() {
		if decided, isDecided, err := inView.publish(&part{}); isDecided && err == nil {
			decisions = append(decisions, inView.decision(&decided))
		}
	}
	plain := without(names...)
	plain.inNoView = h.inNoViewWarning(names, decisions)
	return plain
}

// inViews returns the host in each view whose zones contain it.
func (h *host) inViews() iter.Seq[*hostInView] {
	return func(yield func(*hostInView) bool) {
		var inView hostInView
		for i := range h.run.policy.views {
			if v := &h.run.policy.views[i]; h.run.covers(v, h.name) && !yield(inView.init(h, v)) {
				return
			}
		}
	}
}

func (h *host) mayBeInAnyView() bool {
	for inView := range h.inViews() {
		if slices.ContainsFunc(inView.requests, (*requestInView).mayBePublished) {
			return true
		}
	}
	return false
}

func (req *requestInView) mayBePublished() bool {
	typ := addressTypes
	if req.claim.OnlyBeside(req.host.name) {
		typ = endpoint.RecordTypeTXT
	}
	return !req.refused && req.ruling(typ).Result != retention.Excluded
}

// staysInternal reports whether the view may continue to publish the object, and then gives it an internal answer.
func (req *requestInView) staysInternal() bool {
	mayExist := req.host.run.isLocal(req.view.name) || req.hasInternalAnswer()
	return mayExist && req.mayBePublished() && req.isInternal(&req.ruleOutcomes(maybe, nil)[0])
}

// hasInternalAnswer reports whether the view already has an internal answer to keep. Any other one would be replaced by an address that
// the annotations have kept out of the view so far.
func (req *requestInView) hasInternalAnswer() bool {
	if req.claim.OnlyBeside(req.host.name) { // records such as TXT do not show for whom they are meant
		return len(req.host.published(req.view)) > 0
	}
	return req.hasInternalAddress()
}

// hasInternalAddress reports whether the host has a record in the view whose value is evidently not meant for the Internet.
func (req *requestInView) hasInternalAddress() bool {
	return slices.ContainsFunc(req.host.publishedAddresses(req.view), func(published *endpoint.Endpoint) bool {
		return slices.ContainsFunc(published.Targets, req.view.addresses.allowsAsInternal)
	})
}

// isInternal reports whether the answer of an outcome is evidently not meant for the Internet.
func (req *requestInView) isInternal(o *outcome) bool {
	if req.view.addresses.isPrivate() {
		return true
	}
	values := req.knownTargets()
	if o.action == Rewrite {
		values = req.host.run.valuesOf(o.answer)
	} else if values == nil { // the object has lost its address
		return req.hasInternalAddress()
	}
	return slices.ContainsFunc(values, req.view.addresses.allowsAsInternal)
}

// hasUnknownViews reports whether the name is held in the view, because the views of the object are unknown. A local view cannot hold a
// name for a misspelt annotation, so it keeps an internal answer.
func (req *requestInView) hasUnknownViews(o *outcome) bool {
	if req.overrides.whyViewsUnknown == "" {
		return false
	}
	return req.selection == justExcluded || !req.host.run.isLocal(req.view.name) || !req.isInternal(o)
}
