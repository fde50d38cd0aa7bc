package simulation

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"github.com/spokedns/spokedns/webhook/config"
)

// ContinueAfter simulates other settings with the configuration old in empty zones. The next simulation, which must have the configuration
// next, continues with these zones. Everything that it starts is stopped when ctx ends.
func (s *Settings) ContinueAfter(ctx context.Context, settings *Settings, old, next *config.File) error {
	settings.EmptyZones, s.EmptyZones = true, true
	earlier, err := settings.Start(ctx, old)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, earlier.Stop)
	if err := earlier.Synchronize(ctx); err != nil {
		return err
	}
	// external-dns must look for the old kinds of objects, too, so that it deletes their names.
	s.Earlier, s.sources, s.oldObjects = earlier, settings.sources, earlier.Watcher().Snapshot()
	if reflect.DeepEqual(old.Views, next.Views) {
		return nil
	}
	// This simulation never synchronizes. It only provides the old records in the views of the next configuration.
	if s.Earlier, err = settings.Start(ctx, next); err != nil {
		return err
	}
	context.AfterFunc(ctx, s.Earlier.Stop)
	for i, v := range old.Views {
		for _, zone := range earlier.ZoneCopy(i).Names() {
			records, err := earlier.ZoneCopy(i).List(ctx, zone)
			if err != nil {
				return err
			}
			j := slices.IndexFunc(next.Views, func(n config.View) bool { return continues(n, v, zone) })
			if j < 0 {
				s.Notes = append(s.Notes,
					fmt.Sprintf("zone %s is no longer managed at the old backend of view %s: its records there are not deleted", zone, v.Name))
			} else if err := s.Earlier.ZoneCopy(j).Put(ctx, zone, records); err != nil {
				return err
			}
		}
	}
	return nil
}

// continues reports whether a view writes a zone to the same place as an old view.
func continues(next, old config.View, zone string) bool {
	samePlace := next.Backend.SharesZones(old.Backend) || next.Name == old.Name && next.Backend.Equal(old.Backend)
	return samePlace && (slices.Contains(next.CanonicalZones(), zone) || next.ZonesFrom != nil || len(next.Zones) == 0)
}
