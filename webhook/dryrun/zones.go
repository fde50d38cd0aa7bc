package dryrun

import (
	"context"
	"fmt"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Zones are the RRsets of all zones of a view before and after the simulated changes.
type Zones struct{ Before, After []backend.RRset }

// Zones returns the zones by view.
func (s *Session) Zones(ctx context.Context) (map[string]Zones, error) {
	all := map[string]Zones{}
	for i, v := range s.Configuration().Views {
		before, after, err := s.ZoneCopy(i).Zones(ctx)
		if err != nil {
			return nil, fmt.Errorf("view %s: %w", v.Name, err)
		}
		all[v.Name] = Zones{before, after}
	}
	return all, nil
}
