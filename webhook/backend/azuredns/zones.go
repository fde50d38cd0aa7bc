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
	var zones []zoneID
	for _, id := range b.service.config.Zones {
		if z, err := parseZoneID(id); err == nil {
			zones = append(zones, z)
		}
	}
	for _, k := range b.service.kinds() {
		listed, err := b.service.List(ctx, string(k))
		err = cmp.Or(err, listed.denied)
		if err != nil {
			return nil, fmt.Errorf("azuredns: find zones: %w", err)
		}
		zones = append(zones, listed.zones...)
	}

	for _, z := range zones {
		hasSameName := func(earlier backend.HostedZone) bool { return earlier.Name == z.name } // the first one wins, as in choose
		if selects(z.name) && !slices.ContainsFunc(found, hasSameName) {
			found = append(found, backend.HostedZone{Name: z.name, ID: b.service.config.Endpoint + strings.ToLower(z.id)})
		}
	}
	return found, nil
}

// kinds returns the kinds of zones that are searched, the preferred one first.
func (s *service) kinds() []kind {
	if s.config.Type != "" {
		return []kind{kind(s.config.Type)}
	}
	return []kind{public, private}
}

// choose returns the zone whose ID is in the settings, or the only one of this name. Public zones are preferred to private ones. Two zones
// of a kind are an error that names both.
func (s *service) choose(_ context.Context, name string, list func(id string) (zoneList, error)) (zoneID, error) {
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
		all, err := list(string(k))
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
	return zoneID{}, &hosted.NotListed{Err: cmp.Or(denied, s.notFound())}
}

// list reads the zones of a kind.
func (s *service) list(ctx context.Context, id string) (all zoneList, err error) {
	groups := s.config.ResourceGroups
	if len(groups) == 0 {
		const wholeSubscription = ""
		groups = []string{wholeSubscription}
	}
	hasSeveralPlaces := len(s.config.Subscriptions)*len(groups) > 1
	for _, subscription := range s.config.Subscriptions {
		for _, group := range groups {
			found, err := s.client.zonesIn(ctx, kind(id), subscription, group)
			switch {
			case notFoundCode(err) != "" && hasSeveralPlaces:
				// Not every subscription has every resource group.
			case err != nil:
				cause := hosted.Reword(err, explained(ctx, err).Error())
				withPlace := fmt.Errorf("look for %s zones in %s: %w", id, place(subscription, group), cause)
				failure := &backend.Error{Kind: kindOf(err), Err: withPlace}
				if !hasStatus(err, http.StatusForbidden) {
					return zoneList{}, failure
				}
				all.denied = failure
			}
			all.zones = append(all.zones, found...)
		}
	}
	return all, nil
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
