package azuredns

import (
	"cmp"
	"context"

	"github.com/spokedns/spokedns/webhook/backend"
)

// IsPublic implements backend.Audience.
func (b *Backend) IsPublic(zone string) bool { return b.service.Found(zone).kind == public }

// Inspect implements backend.Inspector.
func (b *Backend) Inspect(ctx context.Context, zone string) (backend.Hosting, error) {
	h := backend.Hosting{Identity: b.service.config.Auth.describe()}
	z, err := b.service.Find(ctx, zone)
	h.Public = z.kind == public
	h.Private = z.kind == private
	if err != nil || h.Private {
		return h, err
	}
	set, err := b.service.client.recordSet(ctx, z, backend.Key{Name: zone, Type: "NS"})
	if err != nil {
		return h, explained(ctx, err)
	}
	h.NameServers = set.values()
	return h, nil
}

// describe returns the identity for messages.
func (a Auth) describe() string {
	if a.method() != managedIdentity {
		return "client " + a.ClientID + " of tenant " + a.TenantID + " (" + a.method() + ")"
	}
	return "the managed identity " + cmp.Or(a.ManagedIdentityClientID, a.ClientID, "of the node")
}
