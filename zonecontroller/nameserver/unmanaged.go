package nameserver

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// unmanaged is a server on which zones are created by its administrator or by a catalog zone. This package only waits for
// them and checks them.
type unmanaged struct{ server *Server }

// ensure checks that the server has the zone, or waits until it has added the zone from its catalog. It never reports a change.
func (u *unmanaged) ensure(ctx context.Context, z ZoneConfig, _ Content, _ *KeyReport) (bool, error) {
	name := u.server.cfg.Name
	catalog := u.server.cfg.Control.Catalog
	if catalog != "" {
		if err := u.server.awaitZone(ctx, z.Zone, u.server.cfg.Timeout); err != nil {
			return false, &Unfetched{name, z.Zone, addresses(z.Primaries), fmt.Errorf("by catalog zone %s: %w", catalog, err)}
		}
		return false, nil
	}
	state, err := u.server.State(ctx, z.Zone)
	switch {
	case err != nil:
		return false, u.server.dnsError(err)
	case state.Is == Serving:
		return false, nil
	}

	remedy := "add the zone to the server's configuration as a primary that allows the TSIG key to update and transfer " +
		"it, or set spec.control of the DNSServer"
	if u.server.cfg.Role != v1alpha1.Primary && len(z.Primaries) > 0 { // z.Primaries is also set for a primary
		remedy = fmt.Sprintf(
			"add the zone to the server's configuration as a secondary of %v, or set spec.control of the DNSServer",
			addresses(z.Primaries),
		)
	}
	return false, &Unsupported{name, z.Zone, "the server does not serve it, and there is no control to create it", remedy}
}

func (u *unmanaged) refresh(context.Context, string) error { return nil }

func (u *unmanaged) retransfer(context.Context, string) error { return nil }

// remove returns an error until a server that uses a catalog zone has deleted the zone. A server without a catalog zone keeps the zone.
func (u *unmanaged) remove(ctx context.Context, zone string) error {
	if u.server.cfg.Control.Catalog == "" {
		return nil
	}
	state, err := u.server.State(ctx, zone)
	switch {
	case err != nil:
		return u.server.dnsError(err)
	case state.Is == Absent:
		return nil
	}
	return fmt.Errorf(
		"%s: zone %s still exists: the server deletes it after reading catalog zone %s without it", u.server.cfg.Name, zone,
		u.server.cfg.Control.Catalog,
	)
}

func (u *unmanaged) status(context.Context) (string, error) { return "", nil }

func addresses(all []Endpoint) []string {
	out := []string{}
	for _, e := range all {
		out = append(out, e.Addr)
	}
	return out
}

// awaitZone queries the server until it serves the zone.
func (s *Server) awaitZone(ctx context.Context, zone string, within time.Duration) (err error) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	isServed := func() bool {
		_, err = s.dns.SOA(ctx, zone)
		return err == nil
	}
	if !await(ctx, isServed) {
		return errors.Join(err, context.Cause(ctx))
	}
	return nil
}

// await calls done at growing intervals until it reports true, or ctx ends.
func await(ctx context.Context, done func() bool) bool {
	pauses := sleep.Doubling(firstPause, longestPause)
	for !done() {
		if sleep.For(ctx, pauses.Step()) != nil {
			return false
		}
	}
	return true
}

// Initial and maximum backoff between queries while waiting.
const (
	firstPause   = time.Millisecond
	longestPause = 50 * time.Millisecond
)
