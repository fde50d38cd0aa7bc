package policy

import "sigs.k8s.io/external-dns/endpoint"

// Parts decides about the endpoints of one synchronization in parts, which reuse its memory. It is not safe for concurrent use.
type Parts struct {
	run *run

	// The others are only memory, which each method initializes before it uses it.
	part   *part
	spare  *part // takes turns with part
	host   *host
	inView *hostInView
}

// InParts returns Parts that decide with these facts. Facts.WithoutAddress is ignored.
func (p *Policy) InParts(f Facts) Parts {
	return Parts{run: newRun(p, f), part: &part{}, spare: &part{}, host: &host{}, inView: &hostInView{}}
}

// Adjust is Policy.Adjust for all endpoints of some hosts. withoutAddress are those of the hosts that belong in Facts.WithoutAddress. The
// slices and endpoints of the result are valid until the call after the next one; a copy of a Decision stays valid.
func (p Parts) Adjust(in []*endpoint.Endpoint, withoutAddress []string) (Result, error) {
	*p.part, *p.spare = *p.spare, *p.part
	p.part.reset((len(in) + len(withoutAddress)) * len(p.run.policy.views))
	entries := p.part.sortedEntries(in)
	unreported := withoutAddress
	for len(entries)+len(unreported) > 0 {
		var name string
		name, unreported = nextHost(entries, unreported)
		n := 0
		for n < len(entries) && entries[n].name == name {
			n++
		}
		if err := p.decideHost(name, entries[:n]); err != nil {
			return Result{}, err
		}
		entries = entries[n:]
	}
	return p.part.result, nil
}

// decideHost decides about one name in all views.
func (p Parts) decideHost(name string, entries []entry) error {
	result := &p.part.result
	start, firstDecision := len(result.Endpoints), len(result.Decisions)
	var h *host
	coveringViews := 0
	for i := range p.run.policy.views {
		v := &p.run.policy.views[i]
		if !p.run.covers(v, name) {
			continue
		}
		coveringViews++
		if p.run.isUnreadable(v, name) {
			continue
		}
		if h == nil { // once for all views, and only if a view needs it
			h = p.host.init(p.run, name, entries, nothingNoticed)
			p.run.standings.add(h.standings, p.run.facts.Owners)
		}
		inView := p.inView.init(h, v)
		decided, isDecided, err := inView.publish(p.part)
		if err != nil {
			return err
		}
		if isDecided {
			result.Decisions = append(result.Decisions, inView.decision(&decided))
		}
	}

	if decisions := result.Decisions[firstDecision:]; h != nil && len(decisions) == coveringViews { // no view is unreadable or undecided
		h.warnIfInNoView(entries, decisions)
	}
	if coveringViews == 0 && len(entries) > 0 {
		p.part.passOnOutside(name, entries)
	}
	sortEndpoints(result.Endpoints[start:])
	return nil
}

// nextHost returns the first name of two sorted lists, which are not both empty. rest is unreported without that name.
func nextHost(entries []entry, unreported []string) (name string, rest []string) {
	isEntryFirst := len(entries) > 0 && len(unreported) > 0 && entries[0].name < unreported[0]
	if len(unreported) == 0 || isEntryFirst {
		return entries[0].name, unreported
	}
	return unreported[0], unreported[1:]
}
