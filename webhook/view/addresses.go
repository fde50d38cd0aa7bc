package view

// restrictAddresses removes the addresses that their views do not allow from changes, and refuses those that have no other. All changes
// pass it, also those that external-dns has planned with an earlier configuration.
func (p *Provider) restrictAddresses(entries []*entry) {
	for _, x := range entries {
		if x.new == nil || x.refused != nil {
			continue
		}
		switch values := p.config.Policy.Allowed(x.view.Name, x.new.Type, x.new.Values); len(values) {
		case len(x.new.Values):
		case 0:
			x.refused = x.view.NotAllowed(x.new)
		default:
			allowed := *x.new
			allowed.Values, x.new = values, &allowed
		}
	}
}
