package view

import (
	"fmt"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/zones"
)

// restrictAddresses removes the addresses that their views do not allow from changes, and refuses those that have no other. All changes
// pass it, also those that external-dns has planned with an earlier configuration.
func (p *Provider) restrictAddresses(entries []*entry) {
	for _, x := range entries {
		if x.new == nil || x.refused != nil {
			continue
		}
		if allowed := p.allowed(x.view, x.new); allowed != nil {
			x.new = allowed
		} else {
			x.refused = notAllowed(x.view, x.new)
		}
	}
}

// allowed returns an RRset without the addresses that the view does not allow, or nil if it has no others.
func (p *Provider) allowed(v *zones.View, r *backend.RRset) *backend.RRset {
	values := p.config.Policy.Allowed(v.Name, r.Type, r.Values)
	switch len(values) {
	case len(r.Values):
		return r
	case 0:
		return nil
	}
	rest := *r
	rest.Values = values
	return &rest
}

// allowedOf is allowed for the RRsets of a deletionCandidate.
func (p *Provider) allowedOf(d *deletionCandidate) (rrsets []*backend.RRset) {
	for _, r := range d.rrsets {
		if r = p.allowed(d.viewZone.View, r); r != nil {
			rrsets = append(rrsets, r)
		}
	}
	return rrsets
}

func notAllowed(v *zones.View, r *backend.RRset) error {
	return fmt.Errorf("addresses of view %s does not allow %s", v.Name, strings.Join(r.Values, ", "))
}
