package watch

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
)

type dnsEndpointSpec struct {
	Endpoints []*struct {
		DNSName    string   `json:"dnsName"`
		RecordType string   `json:"recordType"`
		Targets    []string `json:"targets"`
		SetID      string   `json:"setIdentifier"`
		Properties []struct {
			Name  string `json:"name"`
			Value string `json:"value"`
		} `json:"providerSpecific"`
	} `json:"endpoints"`
}

// readDNSEndpoint reads a DNSEndpoint. The names of its endpoints are the hosts, and the values of addresses and CNAMEs are the targets. A
// host that only has other types, such as MX, is also in Claim.Beside: its records can exist beside the address of another object.
func readDNSEndpoint(r *reader, m *meta, spec *dnsEndpointSpec, _ *ignoredPart) object {
	c := r.baseClaim("crd", m)
	targetsByHost := map[string][]string{}
	hasAddressOrCNAME := map[string]bool{}
	setIDsByHost := map[string][]string{}
	for _, e := range spec.Endpoints {
		if e == nil {
			continue
		}
		host, ok := canonicalHost(e.DNSName)
		if !ok {
			continue
		}

		var published []string
		if slices.Contains([]string{"A", "AAAA", "CNAME"}, e.RecordType) {
			published = targetsOf(e.RecordType, e.Targets)
			hasAddressOrCNAME[host] = true
		} else {
			addOtherValues(c, host, e.RecordType, e.Targets)
		}
		targetsByHost[host] = union(targetsByHost[host], published) // also adds a host without targets

		setIDsByHost[host] = union(setIDsByHost[host], []string{e.SetID})
		if e.SetID != "" && !slices.Contains(c.SetIDs, e.SetID) {
			c.SetIDs = append(c.SetIDs, e.SetID)
		}
		for _, p := range e.Properties {
			addProperty(c, host, claim.Property{Type: e.RecordType, SetID: e.SetID, Name: p.Name, Value: p.Value})
		}
	}

	if len(c.SetIDs) > 0 {
		c.HostSetIDs = setIDsByHost
	}
	setTargets(c, targetsByHost)
	for _, host := range c.Hosts {
		if !hasAddressOrCNAME[host] {
			c.Beside = append(c.Beside, host)
		}
	}
	return standalone{c}
}

// addOtherValues adds the values of a record such as TXT to Claim.Others.
func addOtherValues(c *claim.Claim, host, typ string, values []string) {
	others := c.Others[host]
	for _, value := range values {
		others = append(others, typ+" "+value)
	}
	if c.Others == nil {
		c.Others = map[string][]string{}
	}
	c.Others[host] = others
}

// targetsOf returns the targets of a record, or nil if any target is invalid, because external-dns then skips the valid targets, too.
func targetsOf(typ string, values []string) []string {
	for _, t := range values {
		if !fitsType(typ, t) {
			return nil
		}
	}
	return targets(values...)
}

// fitsType reports whether a target has the form that an A, AAAA or CNAME record needs.
func fitsType(typ, target string) bool {
	addr, err := netip.ParseAddr(target)
	isAddress := err == nil
	switch typ {
	case "CNAME":
		return !isAddress
	case "A":
		return isAddress && addr.Is4()
	}
	return isAddress && !addr.Is4()
}

// addProperty stores a setting for the webhook, such as webhook/view, or for another provider, such as aws/weight. It ignores all others.
func addProperty(c *claim.Claim, host string, p claim.Property) {
	switch {
	case strings.HasPrefix(p.Name, "webhook/"):
		setWebhookProperty(c, host, p.Name, p.Value)
	case strings.Contains(p.Name, "/") || p.Name == "alias":
		p.Type, p.Name = intern(p.Type), intern(p.Name)
		addProviderProperty(c, host, p)
	}
}

// setWebhookProperty sets a property of a host. If the A and AAAA records have different values, it uses the lesser string, so that the
// result does not depend on their order.
func setWebhookProperty(c *claim.Claim, host, name, value string) {
	if c.HostProperties == nil {
		c.HostProperties = map[string]map[string]string{}
	}
	properties := c.HostProperties[host]
	if properties == nil {
		properties = map[string]string{}
		c.HostProperties[host] = properties
	}
	if before, ok := properties[name]; !ok || value < before {
		properties[intern(name)] = value
	}
}

func addProviderProperty(c *claim.Claim, host string, p claim.Property) {
	if c.ProviderProperties == nil {
		c.ProviderProperties = map[string][]claim.Property{}
	}
	c.ProviderProperties[host] = append(c.ProviderProperties[host], p)
}
