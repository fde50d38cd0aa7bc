package dryrun

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/view"
)

// ContinueAfter simulates oldSettings with the configuration old in empty zones. The next dry run, which must have the configuration
// next, continues with these zones. Everything that it starts is stopped when ctx ends.
func (s *Settings) ContinueAfter(ctx context.Context, oldSettings *Settings, old, next *config.File) error {
	oldSettings.EmptyZones, s.EmptyZones = true, true
	earlier, err := oldSettings.Start(ctx, old)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, earlier.Stop)
	if err := earlier.Synchronize(ctx); err != nil {
		return err
	}
	// external-dns must look for the old kinds of objects, too, so that it deletes their names.
	s.Earlier = earlier
	s.sources = oldSettings.sources
	s.base = earlier
	if reflect.DeepEqual(old.Views, next.Views) {
		return nil
	}

	// This dry run never synchronizes. It only provides the old records in the views of the next configuration.
	if s.Earlier, err = oldSettings.Start(ctx, next); err != nil {
		return err
	}
	context.AfterFunc(ctx, s.Earlier.Stop)
	for i, v := range old.Views {
		for _, zone := range earlier.ZoneCopy(i).Names() {
			records, err := earlier.ZoneCopy(i).List(ctx, zone)
			if err != nil {
				return err
			}
			successor := slices.IndexFunc(next.Views, func(n config.View) bool { return continues(n, v, zone) })
			if successor < 0 {
				s.Notes = append(s.Notes,
					fmt.Sprintf("zone %s is no longer managed at the old backend of view %s: its records there are not deleted", zone, v.Name))
			} else if err := s.Earlier.ZoneCopy(successor).Put(ctx, zone, records); err != nil {
				return err
			}
		}
	}
	return nil
}

// PreviewOfBase returns the plan of the dry run that ContinueAfter has run, or nil if there is none.
func (s *Settings) PreviewOfBase(ctx context.Context) (*preview.Plan, error) {
	if s.base == nil {
		return nil, nil
	}
	return s.base.Preview(ctx, nil)
}

// continues reports whether a view writes a zone to the same place as an old view.
func continues(next, old config.View, zone string) bool {
	isSameView := next.Name == old.Name && next.Backend.Equal(old.Backend)
	samePlace := next.Backend.SharesZones(old.Backend) || isSameView
	mayHaveZone := slices.Contains(next.CanonicalZones(), zone) || next.ZonesFrom != nil || len(next.Zones) == 0
	return samePlace && mayHaveZone
}

// deletes reports whether the planned change deletes an object: the object is in the old manifests, but not in the new manifests.
func (s *Settings) deletes(ref manifest.Ref) bool {
	return s.base != nil && s.base.settings.Manifests().Find(ref) != nil && s.Manifests().Find(ref) == nil
}

// hiddenEffects returns a warning for each effect of the change since the base that the planned records do not show.
func (s *Session) hiddenEffects() (warnings []string) {
	base := s.settings.base
	if base == nil {
		return nil
	}

	var abandoned, shared []string
	oldOwner := base.ExternalDNS.OwnerID()
	for host := range claim.Hosts(s.Watcher().Snapshot()) {
		old := slices.DeleteFunc(base.Current().Provider().Explain(host), func(n view.Name) bool { return len(n.Records) == 0 })
		hasFewerViews := len(s.Current().Provider().Explain(host)) < len(old)
		if hasFewerViews {
			abandoned = append(abandoned, host)
		}
		if oldOwner != s.ExternalDNS.OwnerID() && slices.ContainsFunc(old, func(n view.Name) bool { return len(n.Parts) > 0 }) {
			shared = append(shared, host)
		}
	}

	if len(abandoned) > 0 {
		warnings = append(warnings, fmt.Sprintf("this change removes the zone or view of %s, such as %s: they are no longer updated there",
			preview.Counted(len(abandoned), "published name", "published names"), slices.Min(abandoned)))
	}
	if len(shared) > 0 {
		warnings = append(warnings, fmt.Sprintf("shared names such as %s keep the addresses of the old owner ID. To remove them, run: %s",
			slices.Min(shared), s.takeoverCommand(oldOwner)))
	}
	if s.deletesAnyRecord() && !base.deletesAnyRecord() {
		warnings = append(warnings, "with --registry=noop and --policy=sync, external-dns deletes the records that no object requests, also "+
			"those of other programs. To see them, plan with --no-empty-zones and without --diff")
	}
	return warnings
}

func (s *Session) deletesAnyRecord() bool {
	return s.Configuration().ExternalDNS.Registry == "noop" && s.ExternalDNS.Policy() == "sync"
}
