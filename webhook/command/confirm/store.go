package confirm

import (
	"context"
	"fmt"
	"time"

	"github.com/spokedns/spokedns/webhook/command/internal/pages"
	"github.com/spokedns/spokedns/webhook/command/internal/pod"
	"github.com/spokedns/spokedns/webhook/server/confirmation"
	"github.com/spokedns/spokedns/webhook/status"
)

// store is where a webhook reads confirmations.
type store interface {
	fmt.Stringer
	// addAsManyAsFit confirms the first names, and returns them.
	addAsManyAsFit(ctx context.Context, names []status.Name, seenAt time.Time) (added []status.Name, _ error)
}

func (c *command) openStore(ctx context.Context, listed listing) (store, error) {
	if listed.TakesConfirmations {
		return demo{&c.Connection}, nil
	}
	return c.openLease(ctx, listed.Lease)
}

// demo is the store of `spokedns demo`.
type demo struct{ *pod.Connection }

func (demo) String() string { return "the demo" }

func (d demo) addAsManyAsFit(ctx context.Context, names []status.Name, seenAt time.Time) ([]status.Name, error) {
	if len(names) == 0 {
		return nil, nil
	}
	_, err := d.Ask(ctx, pod.Query{Run: func(client *pages.Client) ([]byte, error) {
		return nil, client.Post(ctx, confirmation.Of(names, seenAt), "confirmations")
	}})
	return names, err
}
