package view

// restrictAddresses removes from each change the addresses that its view does not allow, and refuses the change if no address is left. It
// checks all changes, including changes that external-dns has planned with an earlier configuration.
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
