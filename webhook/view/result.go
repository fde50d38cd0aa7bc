package view

// result is what the last synchronization has decided for the work until the next one. It is never modified.
type result struct {
	siteTargets siteTargets
	shares      policiesByView
	// unpublished are the host names that external-dns requests and that are not published, if the webhook does not watch objects.
	unpublished []string
}

// afterReload returns the part of a result that applies until the first synchronization with a new configuration. Until then, the records
// are still those of this result, so they must continue to follow their targets and the health of their clusters.
func (r *result) afterReload(before, after *Config) *result {
	next := &result{siteTargets: siteTargets{}, shares: policiesByView{}}
	for _, v := range after.Views {
		if before.Places[v.Name] != after.Places[v.Name] || before.Registry.Owner() != after.Registry.Owner() {
			continue
		}
		for at, target := range r.siteTargets {
			if at.view == v.Name {
				next.siteTargets[at] = target
			}
		}
		if after.Policy.Shares() && (before.Ready == nil || after.Ready != nil) {
			next.shares[v.Name] = r.shares[v.Name]
		}
	}
	return next
}
