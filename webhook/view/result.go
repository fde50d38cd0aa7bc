package view

// result contains the decisions of the last synchronization that are needed between synchronizations. It is never modified.
type result struct {
	siteTargets siteTargets    // the target that each name follows in a failover
	shares      policiesByView // how each name is shared with other clusters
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
			return // there was no further reload, or the next Provider has a result of its own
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
		hasOtherService := before.Places[v.Name] != after.Places[v.Name]
		if hasOtherService || before.Registry.Owner() != after.Registry.Owner() {
			continue // the result is about records that the view no longer manages
		}
		for host, target := range r.siteTargets {
			if host.view == v.Name {
				next.siteTargets[host] = target
			}
		}
		// The former policies may require ready endpoints, so they only remain while the webhook can still check that.
		stopsCheckingReadiness := before.Ready != nil && after.Ready == nil
		if after.Policy.Shares() && !stopsCheckingReadiness {
			next.shares[v.Name] = r.shares[v.Name]
		}
	}
	return next
}
