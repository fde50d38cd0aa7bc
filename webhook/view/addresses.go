package view

// restrictAddresses removes the addresses that their views do not allow from changes, and refuses those that have no other. All changes
// pass it, also those that external-dns has planned with an earlier configuration.
func (p *Provider) restrictAddresses(entries []*entry) {
	for _, x := range entries {
		if x.new == nil || x.refused != nil {
			continue
		}
		if allowed := x.view.Allowed(p.config.Policy, x.new); allowed != nil {
			x.new = allowed
		} else {
			x.refused = x.view.NotAllowed(x.new)
		}
	}
}
