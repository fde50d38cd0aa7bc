package gandi

import (
	"context"
	"net/http"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Inspect implements backend.Inspector.
func (b *Backend) Inspect(ctx context.Context, zone string) (h backend.Hosting, err error) {
	c := b.account.client
	if h.Public, h.Identity = true, "the owner of the token or key"; c.sharingID != "" {
		h.Identity += ", for organization " + c.sharingID
	}
	if h.Apex, err = b.account.Find(ctx, zone); err == nil {
		_, err = c.do(ctx, http.MethodGet, path(h.Apex, "nameservers"), nil, nil, &h.NameServers)
	}
	return h, err
}
