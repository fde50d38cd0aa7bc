// Package factory replaces the package of external-dns when external-dns-small is built: the demo needs no other provider than the
// webhook, and the SDKs of the others take minutes to compile.
package factory

import (
	"context"
	"fmt"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/provider"
	"sigs.k8s.io/external-dns/provider/webhook"
)

// Select returns the provider that the flags specify.
func Select(ctx context.Context, c *externaldns.Config, zones *endpoint.DomainFilter) (provider.Provider, error) {
	if c.Provider != externaldns.ProviderWebhook {
		return nil, fmt.Errorf("--provider=%s is not in external-dns-small: want webhook, or external-dns-v0.24", c.Provider)
	}
	return webhook.New(ctx, c, zones)
}
