package rfc2136

import (
	"context"
	"errors"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Inspect implements backend.Inspector.
func (b *Backend) Inspect(ctx context.Context, zone string) (h backend.Hosting, err error) {
	for _, answer := range b.Ask(ctx, zone, zone, []string{"NS"}) {
		if err = errors.Join(err, answer.Err); len(answer.RRsets) > 0 {
			return backend.Hosting{NameServers: answer.RRsets[0].Values}, nil
		}
	}
	return h, err
}
