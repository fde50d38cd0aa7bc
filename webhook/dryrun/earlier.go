package dryrun

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/status"
)

// ContinueAfter simulates the base, which is the state before the planned change, in empty zones. The next dry run, which must be
// started with s and nextConfig, continues with the resulting records.
// Everything that ContinueAfter starts is stopped when ctx ends.
func (s *Settings) ContinueAfter(ctx context.Context, baseSettings *Settings, baseConfig, nextConfig *config.File) error {
	baseSettings.EmptyZones, s.EmptyZones = true, true
	base, err := baseSettings.Start(ctx, baseConfig)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, base.Stop)
	if err := base.Synchronize(ctx); err != nil {
		return err
	}
	s.base = base
	s.sources = baseSettings.sources // external-dns must look for the base's kinds of objects, too, so that it deletes their names

	// The next dry run takes its zones from s.Earlier, which must have the same views.
	if reflect.DeepEqual(baseConfig.Views, nextConfig.Views) {
		s.Earlier = base
		return nil
	}
	// The views differ, so another dry run holds the base's records in the next views. It never synchronizes.
	if s.Earlier, err = baseSettings.Start(ctx, nextConfig); err != nil {
		return err
	}
	context.AfterFunc(ctx, s.Earlier.Stop)
	return s.copyBaseZones(ctx, s.Earlier, baseConfig.Views, nextConfig.Views)
}

// copyBaseZones copies each zone of the base into the view that continues it. It adds a note for each zone without such a view.
func (s *Settings) copyBaseZones(ctx context.Context, to *Session, baseViews, nextViews []config.View) error {
	for i, v := range baseViews {
		for _, zone := range s.base.ZoneCopy(i).Names() {
			records, err := s.base.ZoneCopy(i).List(ctx, zone)
			if err != nil {
				return err
			}
			successor := slices.IndexFunc(nextViews, func(next config.View) bool { return continues(next, v, zone) })
			if successor < 0 {
				s.Notes = append(s.Notes,
					fmt.Sprintf("zone %s is no longer managed at the old backend of view %s: its records there are not deleted", zone, v.Name))
				continue
			}
			if err := to.ZoneCopy(successor).Put(ctx, zone, records); err != nil {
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

// continues reports whether a view writes a zone to the same place as a view of the base.
func continues(next, base config.View, zone string) bool {
	isSameView := next.Name == base.Name && next.Backend.Equal(base.Backend)
	samePlace := next.Backend.SharesZones(base.Backend) || isSameView
	discoversZones := next.ZonesFrom != nil || len(next.Zones) == 0
	mayHaveZone := slices.Contains(next.CanonicalZones(), zone) || discoversZones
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

	hasNoRecords := func(n status.Name) bool { return len(n.Records) == 0 }
	isSharedByClusters := func(n status.Name) bool { return len(n.Parts) > 0 }
	var abandoned, shared []string
	baseOwner := base.ExternalDNS.OwnerID()
	if unknown := s.changedWhileHeldIn(base); len(unknown) > 0 {
		warnings = append(warnings, fmt.Sprintf("the former state does not show the records of %s, such as %s, so the plan cannot tell how "+
			"they change. To see that, plan in the cluster", preview.Counted(len(unknown), "held name", "held names"), slices.Min(unknown)))
	}
	for host := range s.rules.RequestedHosts(s.Watcher().Snapshot()) {
		// Explain returns one entry for each view with a zone for the host.
		publishedInBase := slices.DeleteFunc(base.Judge().Explain(host), hasNoRecords)
		hasFewerViews := len(s.Judge().Explain(host)) < len(publishedInBase)
		if hasFewerViews {
			abandoned = append(abandoned, host)
		}
		if baseOwner != s.ExternalDNS.OwnerID() && slices.ContainsFunc(publishedInBase, isSharedByClusters) {
			shared = append(shared, host)
		}
	}

	if len(abandoned) > 0 {
		warnings = append(warnings, fmt.Sprintf("this change removes the zone or view of %s, such as %s: they are no longer updated there",
			preview.Counted(len(abandoned), "published name", "published names"), slices.Min(abandoned)))
	}
	if len(shared) > 0 {
		warnings = append(warnings, fmt.Sprintf("shared names such as %s keep the addresses of the old owner ID. To remove them, run: %s",
			slices.Min(shared), s.takeoverCommand(baseOwner)))
	}
	if s.deletesRegardlessOfOwner() && !base.deletesRegardlessOfOwner() {
		warnings = append(warnings, "with --registry=noop and --policy=sync, external-dns deletes the records that no object requests, also "+
			"those of other programs. To see them, plan with --no-empty-zones and without --diff")
	}
	return warnings
}

// changedWhileHeldIn returns the hosts that the base holds, for example because they are contested, and whose objects have changed since.
func (s *Session) changedWhileHeldIn(base *Session) (hosts []string) {
	before, now := base.Watcher().Snapshot(), s.Watcher().Snapshot()
	isHeld := func(n status.Name) bool { return n.State == status.Held }
	for host := range base.rules.RequestedHosts(before) {
		if !reflect.DeepEqual(before.ByHost(host), now.ByHost(host)) && slices.ContainsFunc(base.Judge().Explain(host), isHeld) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

func (s *Session) deletesRegardlessOfOwner() bool {
	return s.Configuration().ExternalDNS.Registry == "noop" && s.ExternalDNS.Policy() == "sync"
}
