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
		if x.new == nil || x.refused != nil || p.allowsAll(x.view, x.new) {
			continue
		}
		allowed := *x.new
		if allowed.Values = p.config.Policy.Allowed(x.view.Name, allowed.Type, allowed.Values); len(allowed.Values) == 0 {
			x.refused = fmt.Errorf("addresses of view %s does not allow %s", x.view.Name, strings.Join(x.new.Values, ", "))
			continue
		}
		x.new = &allowed
	}
}

// allowsAll reports whether a view allows all addresses of an RRset.
func (p *Provider) allowsAll(v *zones.View, r *backend.RRset) bool {
	return len(p.config.Policy.Allowed(v.Name, r.Type, r.Values)) == len(r.Values)
}
