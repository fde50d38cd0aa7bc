package zones

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// degradedServers tracks the servers that backends have excluded while the others continue. It logs each server when it is excluded, and
// when it is in use again.
type degradedServers struct {
	mu       sync.Mutex
	reported map[viewServer]excludedServer // by view and server
}

// viewServer is a server of a view.
type viewServer struct{ view, server string }

// excludedServer is a server that is excluded from zones of a view.
type excludedServer struct {
	backend.Absence     // the earliest of all zones
	zones           int // from which it is excluded
}

func (s excludedServer) String() string {
	zones := "a zone"
	if s.zones > 1 {
		zones = fmt.Sprintf("%d zones", s.zones)
	}
	return fmt.Sprintf("degraded since %s: primary server %s is excluded from %s until it responds and has received the missed changes: %v",
		Stamp(s.Since), s.Server, zones, s.Err)
}

// excludedServers returns the servers that are excluded from a zone.
func (zone ViewZone) excludedServers() []backend.Absence {
	if b, ok := zone.View.Backend.(backend.Degraded); ok {
		return b.Away(zone.Zone)
	}
	return nil
}

// allExcludedServers returns the excluded servers of all views, by view and server.
func (z *Lister) allExcludedServers() map[viewServer]excludedServer {
	excluded := map[viewServer]excludedServer{}
	zonesOfAllViews := z.zoning.Load().Of
	for zone := range zonesOfAllViews {
		for _, a := range zone.excludedServers() {
			key := viewServer{zone.View.Name, a.Server}
			server, known := excluded[key]
			if !known || a.Since.Before(server.Since) {
				server.Absence = a
			}
			server.zones++
			excluded[key] = server
		}
	}
	return excluded
}

// report logs the servers that were excluded since the last call, and those that are in use again.
func (d *degradedServers) report(ctx context.Context, log *slog.Logger, m *Metrics, current func() map[viewServer]excludedServer) {
	d.mu.Lock()
	defer d.mu.Unlock()
	excluded := current()
	counts := map[[2]string]int{}
	for key, server := range excluded {
		counts[[2]string{key.view, key.server}] = server.zones
		if wasExcluded := d.reported[key].zones > 0; !wasExcluded {
			log.WarnContext(ctx, "degraded: a primary server is excluded until it responds and has received the missed changes",
				"view", key.view, "server", key.server, "zones", server.zones, "error", server.Err)
		}
	}
	for key, server := range d.reported {
		if isExcluded := excluded[key].zones > 0; !isExcluded {
			log.InfoContext(ctx, "a primary server has received the missed changes and is in use again",
				"view", key.view, "server", key.server, "after", time.Since(server.Since).Round(time.Second))
		}
	}
	d.reported = excluded
	Replace(m.Degraded, counts) // sets all series of the metric
}
