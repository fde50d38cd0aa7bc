package backendkind

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/claim/privateip"
)

// IsForInternet reports whether the view is for clients on the Internet, according to its addresses, or otherwise its name.
func (o Opened) IsForInternet() bool {
	if o.View.Addresses == nil {
		return o.View.Name == "public"
	}
	return o.View.Addresses.Public()
}

// IsInternal reports whether the view is only for internal clients, according to its addresses, or otherwise its name.
func (o Opened) IsInternal() bool {
	if o.View.Addresses == nil {
		return o.View.HasInternalName()
	}
	return !slices.ContainsFunc(o.View.Addresses, func(text string) bool { return !isPrivateRange(text) })
}

// AllowsPrivate reports whether the addresses of the view explicitly include private ones.
func (o Opened) AllowsPrivate() bool { return slices.ContainsFunc(o.View.Addresses, isPrivateRange) }

func isPrivateRange(text string) bool {
	if prefix, err := netip.ParsePrefix(text); err == nil {
		return prefix.Bits() > 0 && privateip.Is(prefix.Addr())
	}
	return strings.EqualFold(text, "private")
}

// ZoneKindSetting returns the setting that selects public or private zones, or "".
func (o Opened) ZoneKindSetting() string {
	switch o.View.Backend.Kind {
	case "azuredns":
		return "type"
	case "clouddns":
		return "visibility"
	case "route53":
		return "zoneType"
	}
	return ""
}

// PropagationTime returns how long the name servers of the service may need for a change. It is less than the timeout of helm test.
func (o Opened) PropagationTime() time.Duration {
	switch o.View.Backend.Kind {
	case "azuredns", "route53", "file":
		return 2 * time.Minute
	case "clouddns", "gandi", "chain":
		return 4 * time.Minute
	}
	return time.Minute
}
