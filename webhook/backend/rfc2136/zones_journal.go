package rfc2136

import (
	"context"
	"errors"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// errNotIncremental ends a transfer for which only the differences are of use.
var errNotIncremental = errors.New("the server sends the whole zone")

// Journaled returns the RRsets that the server's journal shows as changed since a serial. It returns none if the server responds to the
// IXFR query with the whole zone.
func (z *Zones) Journaled(ctx context.Context, zone string, since uint32) (map[backend.Key]bool, error) {
	t := &transfer{zone: zone, scope: z.scope, base: &zoneCopy{version: SOA{Serial: since}}, journaled: map[backend.Key]bool{}}
	err := z.withSession(ctx, zone, func(s *session) error { return s.requestTransfer(ctx, t) })
	if err != nil && !errors.Is(err, errNotIncremental) {
		return nil, z.failed(opList, zone, err)
	}
	return t.journaled, nil
}

// noteJournaled processes a record other than the zone's SOA for Journaled.
func (t *transfer) noteJournaled(r *record.Record) error {
	switch t.phase {
	case opening:
		return errNoStart
	case choosing, filling:
		return errNotIncremental
	case removing, adding:
		t.journaled[backend.Key{Name: r.Name, Type: record.TypeName(r.Type)}] = true
		return nil
	}
	return errTrailing
}
