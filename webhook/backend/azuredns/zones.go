package azuredns

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// zoneList contains every zone of a kind that the credentials can read.
type zoneList struct {
	zones  []zoneID
	denied error // set if a list request was forbidden, so that zones can be missing
}

// FindZones implements backend.ZoneFinder.
func (b *Backend) FindZones(ctx context.Context, selects func(name string) bool) (found []backend.HostedZone, _ error) {
	zones := b.service.configuredZones()
	for _, k := range b.service.kinds() {
		listed, err := b.service.List(ctx, string(k))
		err = cmp.Or(err, listed.denied) // the result must never be a partial list
		if err != nil {
			return nil, fmt.Errorf("azuredns: find zones: %w", err)
		}
		zones = append(zones, listed.zones...)
	}

	for _, z := range zones {
		hasSameName := func(earlier backend.HostedZone) bool { return earlier.Name == z.name } // the first one wins, as in chooseZone
		if selects(z.name) && !slices.ContainsFunc(found, hasSameName) {
			found = append(found, backend.HostedZone{Name: z.name, ID: b.service.config.Endpoint + strings.ToLower(z.id)})
		}
	}
	return found, nil
}

// configuredZones returns the zones whose IDs are in the settings. Validate ensures that the IDs are valid, and that the names differ.
func (s *service) configuredZones() []zoneID {
	var zones []zoneID
	for _, id := range s.config.Zones {
		if z, err := parseZoneID(id); err == nil {
			zones = append(zones, z)
		}
	}
	return zones
}

// kinds returns the kinds of zones that are searched, the preferred one first.
func (s *service) kinds() []kind {
	if s.config.Type != "" {
		return []kind{kind(s.config.Type)}
	}
	return []kind{public, private}
}

// chooseZone returns the zone whose ID is in the settings, or the only one of this name. Public zones are preferred to private ones. Two
// zones of a kind are an error that names both. cachedList is listZones behind a cache.
func (s *service) chooseZone(_ context.Context, name string, cachedList func(zoneKind string) (zoneList, error)) (zoneID, error) {
	for _, id := range s.config.Zones { // Validate ensures that their names differ
		if z, err := parseZoneID(id); err == nil && z.name == name {
			return z, nil
		}
	}
	if len(s.config.Subscriptions) == 0 {
		return zoneID{}, &backend.Error{Kind: backend.Rejected, Err: errors.New(
			"it is not in the setting zones; add its resource ID there, or specify the subscriptions to search")}
	}

	var denied error
	for _, k := range s.kinds() {
		all, err := cachedList(string(k))
		if err != nil {
			return zoneID{}, err
		}
		denied = cmp.Or(denied, all.denied)
		found := slices.DeleteFunc(slices.Clone(all.zones), func(z zoneID) bool { return z.name != name })
		switch len(found) {
		case 0:
			continue
		case 1:
			return found[0], nil
		default:
			return zoneID{}, ambiguous(found)
		}
	}
	// If a list was forbidden, the zone may exist, so that error is reported instead.
	return zoneID{}, &hosted.NotListed{Err: cmp.Or(denied, s.notFound())}
}

// listZones reads the zones of a kind in all configured subscriptions and resource groups.
func (s *service) listZones(ctx context.Context, zoneKind string) (all zoneList, err error) {
	groups := s.config.ResourceGroups
	if len(groups) == 0 {
		const wholeSubscription = ""
		groups = []string{wholeSubscription}
	}
	hasSeveralPlaces := len(s.config.Subscriptions)*len(groups) > 1
	for _, subscription := range s.config.Subscriptions {
		for _, group := range groups {
			found, err := s.client.zonesIn(ctx, kind(zoneKind), subscription, group)
			switch {
			case notFoundCode(err) != "" && hasSeveralPlaces:
				// Not every subscription has every resource group.
			case hasStatus(err, http.StatusForbidden): // the other places may be allowed
				all.denied = searchError(ctx, zoneKind, place(subscription, group), err)
			case err != nil:
				return zoneList{}, searchError(ctx, zoneKind, place(subscription, group), err)
			}
			all.zones = append(all.zones, found...)
		}
	}
	return all, nil
}

// searchError shortens an error of the SDK, and adds what was searched where.
func searchError(ctx context.Context, zoneKind, where string, err error) error {
	cause := hosted.Reword(err, explained(ctx, err).Error())
	return &backend.Error{Kind: kindOf(err), Err: fmt.Errorf("look for %s zones in %s: %w", zoneKind, where, cause)}
}

func place(subscription, group string) string {
	if group == "" {
		return "subscription " + subscription
	}
	return "resource group " + group + " of subscription " + subscription
}

func ambiguous(found []zoneID) error {
	ids := make([]string, len(found))
	for i, z := range found {
		ids[i] = z.id
	}
	return &backend.Error{Kind: backend.Rejected, Err: fmt.Errorf(
		"these credentials find %d %s zones of this name: %s; "+
			"put the ID of the intended one into zones, or narrow subscriptions or resourceGroups",
		len(found), found[0].kind, strings.Join(ids, " and "))}
}

// notFound returns the error for a zone that does not exist, with the places that were searched.
func (s *service) notFound() error {
	kinds := cmp.Or(s.config.Type, "public or private")
	in := "subscription " + strings.Join(s.config.Subscriptions, ", ")
	if len(s.config.ResourceGroups) > 0 {
		in = "resource group " + strings.Join(s.config.ResourceGroups, ", ") + " of " + in
	}
	return &backend.Error{Kind: backend.Rejected, Err: fmt.Errorf("no %s zone of this name that these credentials can read in %s", kinds, in)}
}
