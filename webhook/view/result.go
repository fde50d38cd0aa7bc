package view

// result contains the decisions of the last synchronization that are needed between synchronizations. It is never modified.
type result struct {
	siteTargets siteTargets
	shares      policiesByView
	// unpublished are the host names that external-dns requests and that are not published, if the webhook does not watch objects.
	unpublished []string
	contested   map[hostKey]string // a warning for each published name that another cluster has, too
	occupied    map[rrsetKey]bool  // the records of other clusters that keep requested ones from being published
	inherited   bool               // the result was decided with an earlier configuration
}

// setResult stores the result of an Adjust. After a reload during that Adjust, external-dns sends its changes to the next Provider, which
// therefore needs the result, too.
func (p *Provider) setResult(r *result) {
	p.resultMu.Lock()
	defer p.resultMu.Unlock()
	p.result.Store(r)
	current := p
	for {
		next := current.successor.Load()
		if next == nil || !next.result.Load().inherited {
			return
		}
		r = r.afterReload(&current.config, &next.config)
		next.result.Store(r)
		current = next
	}
}

// passResultTo gives the next Provider the last result, and registers it for the result of an Adjust that is still running.
func (p *Provider) passResultTo(next *Provider) {
	p.resultMu.Lock()
	defer p.resultMu.Unlock()
	p.successor.Store(next)
	next.result.Store(p.result.Load().afterReload(&p.config, &next.config))
}

// afterReload returns the part of a result that applies until the first synchronization with a new configuration. Until then, the existing
// records still come from this result, so they must continue to follow their targets and the health of their clusters.
func (r *result) afterReload(before, after *Config) *result {
	next := &result{siteTargets: siteTargets{}, shares: policiesByView{}, inherited: true}
	for _, v := range after.Views {
		if before.Places[v.Name] != after.Places[v.Name] || before.Registry.Owner() != after.Registry.Owner() {
			continue
		}
		for at, target := range r.siteTargets {
			if at.view == v.Name {
				next.siteTargets[at] = target
			}
		}
		losesReadiness := before.Ready != nil && after.Ready == nil
		if after.Policy.Shares() && !losesReadiness {
			next.shares[v.Name] = r.shares[v.Name]
		}
	}
	return next
}
