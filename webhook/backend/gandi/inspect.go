package gandi

import (
	"context"
	"net/http"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Inspect implements backend.Inspector.
func (b *Backend) Inspect(ctx context.Context, zone string) (h backend.Hosting, err error) {
	c := b.account.client
	h.Public = true
	h.Identity = "the owner of the token or key"
	if c.sharingID != "" {
		h.Identity += ", for organization " + c.sharingID
	}
	h.Apex, err = b.account.Find(ctx, zone)
	if err != nil {
		return h, err
	}
	_, err = c.do(ctx, http.MethodGet, path(h.Apex, "nameservers"), nil, nil, &h.NameServers)
	return h, err
}
