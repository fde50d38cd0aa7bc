package policy

import (
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// keepsAnswers reports whether the host has addresses, and each view would keep them if it only had this request.
func (h *host) keepsAnswers(candidate *request) (isPublished bool) {
	if h.run.facts.Published == nil {
		return false
	}
	req := h.completeInactive(*candidate)
	for i := range h.run.policy.views {
		v := h.run.viewFor(&h.run.policy.views[i], h.name)
		if !h.run.covers(v, h.name) {
			continue
		}
		var published []string
		for _, ep := range h.run.facts.Published(v.name, h.name) {
			if ep != nil && isAddressType(ep.RecordType) {
				published = append(published, ep.Targets...)
			}
		}
		inView := requestInView{request: req, host: h, view: v, recs: h.recs}
		requested := inView.rewrittenValues()
		if requested == nil {
			requested = req.targets
		}
		isExcluded := inView.ruling(addressTypes).Result == retention.Excluded
		if isExcluded != (published == nil) || !includes(requested, published) {
			return false
		}
		isPublished = isPublished || published != nil
	}
	return isPublished
}
