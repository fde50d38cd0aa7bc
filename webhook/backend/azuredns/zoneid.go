package azuredns

import (
	"errors"
	"net/url"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/arm"

	"github.com/spokedns/spokedns/webhook/backend"
)

// kind is the service that contains a zone.
type kind string

const (
	public  kind = "public"
	private kind = "private"
)

// path returns the path of the zones in a resource group, or in the subscription if group is "".
func (k kind) path(subscription, group string) string {
	path := "/subscriptions/" + url.PathEscape(subscription)
	if group != "" {
		path += "/resourceGroups/" + url.PathEscape(group)
	}
	if k == private {
		return path + "/providers/Microsoft.Network/privateDnsZones"
	}
	return path + "/providers/Microsoft.Network/dnsZones"
}

// version returns the version of the API.
func (k kind) version() string {
	if k == private {
		return "2024-06-01"
	}
	return "2018-05-01"
}

// zoneID identifies a zone.
type zoneID struct {
	kind         kind
	subscription string
	group        string
	name         string // canonical
	id           string // the resource ID in Azure's spelling
}

// parseZoneID parses a resource ID. The error describes a valid one.
func parseZoneID(id string) (zoneID, error) {
	errInvalid := errors.New("must be the resource ID of a zone: " +
		"/subscriptions/…/resourceGroups/…/providers/Microsoft.Network/dnsZones/example.org, or privateDnsZones")
	r, err := arm.ParseResourceID(id)
	if err != nil || r.ResourceGroupName == "" || !strings.EqualFold(r.ResourceType.Namespace, "Microsoft.Network") {
		return zoneID{}, errInvalid
	}
	z := zoneID{subscription: r.SubscriptionID, group: r.ResourceGroupName, id: id}
	switch {
	case strings.EqualFold(r.ResourceType.Type, "dnsZones"):
		z.kind = public
	case strings.EqualFold(r.ResourceType.Type, "privateDnsZones"):
		z.kind = private
	default:
		return zoneID{}, errInvalid
	}
	if z.name, err = backend.Name(r.Name); err != nil {
		return zoneID{}, errInvalid
	}
	return z, nil
}

// service returns the service that contains the zone.
func (z zoneID) service() apiService { return apiService{z.kind, z.subscription} }

// relative returns a name without the zone, or "@" for the apex.
func (z zoneID) relative(name string) string {
	if name == z.name {
		return "@"
	}
	return strings.TrimSuffix(name, "."+z.name)
}

// absolute is the opposite of relative.
func (z zoneID) absolute(relative string) string {
	if relative == "@" {
		return z.name
	}
	return relative + "." + z.name
}
