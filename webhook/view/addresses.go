package view

import "github.com/spokedns/spokedns/webhook/internal/publishing/write"

// restrictAddresses removes from each change the addresses that its view does not allow, and refuses the change if no address is left. It
// checks all changes, including changes that external-dns has planned with an earlier configuration.
func (p *Provider) restrictAddresses(entries []*write.Entry) {
	for _, x := range entries {
		if x.New == nil || x.Refused != nil {
			continue
		}
		if allowed := x.View.Allowed(p.config.Policy, x.New); allowed != nil {
			x.New = allowed
		} else {
			x.Refused = x.View.NotAllowed(x.New)
		}
	}
}
