package controller

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// frozenTimeout is short, because the check only improves a message.
const frozenTimeout = 3 * time.Second

// frozenError returns a *nameserver.Frozen if an update has failed because the zone is frozen, and otherwise nil. Only the control channel
// shows that: BIND responds as to a key without permission, and Knot does not respond.
func (p *primary) frozenError(ctx context.Context, updateErr error) error {
	mayBeFrozen := slices.ContainsFunc(backend.Errors(updateErr), func(e *backend.Error) bool { return e.Kind != backend.Conflict })
	server, canCheck := p.conn.Nameserver.(interface {
		CheckFrozen(ctx context.Context, zone string) error
	})
	if !mayBeFrozen || !canCheck || !p.conn.controlDue(p.now) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, frozenTimeout)
	defer cancel()
	if err := server.CheckFrozen(ctx, p.zone.Spec.ZoneName); isFrozen(err) {
		return err
	}
	return nil
}

func isFrozen(err error) bool { return errors.As(err, new(*nameserver.Frozen)) }
