// Package central configures the central DNS of a landscape: the Corefile of its CoreDNS, the users and permissions of
// its etcd, and the keys in etcd that belong to the zones themselves.
//
// All of these are computed from a Landscape. Apply and Seed write them to etcd.
package central

import (
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/dnsname"
)

// Landscape is a fleet of clusters that resolve each other's names with one central DNS.
type Landscape struct {
	// Path is the start of all keys of the landscape in etcd, for example "/skydns". Each landscape that shares an etcd
	// needs its own. It must be a single segment, because CoreDNS removes exactly one to get a name from a key.
	Path string `yaml:"path"`
	// Zones are the base domains, for example "openmcp.cluster", and the zones for reverse lookups, for example
	// "18.172.in-addr.arpa", in lower case and without a trailing dot.
	Zones []string `yaml:"zones"`
	// Clusters are the clusters that publish names, each in its own zones.
	Clusters []Cluster `yaml:"clusters"`
	// SharedZones are zones below the base domains in which all clusters publish names. Each cluster's webhook defines
	// which names it shares.
	SharedZones []string `yaml:"sharedZones"`
	// NameServers are the addresses of the central DNS. They become the NS records of every zone. Without them, CoreDNS
	// answers NS queries with NXDOMAIN.
	NameServers []netip.Addr `yaml:"nameServers"`
}

// Cluster is a cluster that publishes names.
type Cluster struct {
	// Name is a DNS label, and a part of the name of the cluster's user in etcd.
	Name string `yaml:"name"`
	// Zones are the zones that the cluster's webhook serves. Empty: <name>.<zone> for each of the landscape's zones
	// that is not for reverse lookups. They must not overlap with the zones of another cluster.
	Zones []string `yaml:"zones"`
}

// ZonesOf returns the zones of a cluster of the landscape.
func (l Landscape) ZonesOf(c Cluster) []string {
	if len(c.Zones) > 0 {
		return c.Zones
	}
	var zones []string
	for _, zone := range forwardZones(l.Zones) {
		zones = append(zones, c.Name+"."+zone)
	}
	return zones
}

// allZones returns the base domains, the shared zones and the clusters' zones, without duplicates.
func (l Landscape) allZones() []string {
	zones := slices.Concat(l.Zones, l.SharedZones)
	for _, c := range l.Clusters {
		for _, zone := range l.ZonesOf(c) {
			if !slices.Contains(zones, zone) {
				zones = append(zones, zone)
			}
		}
	}
	return zones
}

// Validate returns one error for each invalid field, with its value and what would be valid.
func (l Landscape) Validate() error {
	var errs fieldErrors
	if !pathPattern().MatchString(l.Path) {
		errs.add(
			"path", l.Path,
			"one segment of lower-case letters, digits, - and _, for example /skydns: because CoreDNS removes exactly one segment to get a name",
		)
	}

	if len(l.Zones) == 0 {
		errs.add("zones", "", "at least one base domain, for example openmcp.cluster")
	}
	for i, zone := range l.Zones {
		field := fmt.Sprintf("zones[%d]", i)
		if !isZone(zone) {
			errs.add(field, zone, validZone)
		}
		for _, other := range l.Zones[:i] {
			if dnsname.InZone(zone, other) || dnsname.InZone(other, zone) {
				errs.add(field, zone, fmt.Sprintf("a zone that neither contains %s nor is in it; a zone in it belongs to a cluster", other))
			}
		}
	}

	for i, a := range l.NameServers {
		if !a.IsValid() || a.IsUnspecified() || a.Zone() != "" {
			errs.add(fmt.Sprintf("nameServers[%d]", i), a.String(), "an address at which the clusters reach the central DNS")
		}
	}
	return errors.Join(append(errs, l.validateClusters()...)...)
}

func (l Landscape) validateClusters() (errs fieldErrors) {
	type clusterZone struct{ zone, owner string }
	var existing []clusterZone
	addZone := func(field, zone, owner string) {
		switch {
		case !isZone(zone):
			errs.add(field, zone, validZone)
			return
		case !l.isBelowBaseDomain(zone):
			errs.add(field, zone, "a zone below one of "+strings.Join(l.Zones, ", "))
			return
		}
		for _, o := range existing {
			if dnsname.InZone(zone, o.zone) || dnsname.InZone(o.zone, zone) {
				errs.add(
					field, zone,
					fmt.Sprintf(
						"a zone that neither contains %s of %s nor is in it, because permission to write a zone includes all zones below it",
						o.zone, o.owner,
					),
				)
			}
		}
		existing = append(existing, clusterZone{zone, owner})
	}

	for i, zone := range l.SharedZones {
		addZone(fmt.Sprintf("sharedZones[%d]", i), zone, "all clusters")
	}
	for i, c := range l.Clusters {
		field := fmt.Sprintf("clusters[%d]", i)
		if !labelPattern().MatchString(c.Name) {
			errs.add(field+".name", c.Name, "a DNS label: at most 63 lower-case letters, digits and -, for example workload01")
			continue
		}
		if slices.ContainsFunc(l.Clusters[:i], func(o Cluster) bool { return o.Name == c.Name }) {
			errs.add(field+".name", c.Name, "a name that no other cluster has")
			continue
		}
		for j, zone := range l.ZonesOf(c) {
			addZone(fmt.Sprintf("%s.zones[%d]", field, j), zone, "cluster "+c.Name)
		}
	}
	return errs
}

func (l Landscape) isBelowBaseDomain(zone string) bool {
	return slices.ContainsFunc(l.Zones, func(base string) bool { return zone != base && dnsname.InZone(zone, base) })
}

const validZone = "a domain name in lower case without a dot at its end, of letters, digits, - and _, and no label " +
	"any, for example openmcp.cluster"

func pathPattern() *regexp.Regexp  { return regexp.MustCompile(`^/[a-z0-9_-]+$`) }
func labelPattern() *regexp.Regexp { return regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`) }

// isZone reports whether the name is a valid zone. The label any is not, because CoreDNS interprets it as a wildcard.
func isZone(name string) bool {
	const maxNameLength, maxLabelLength = 253, 63
	if len(name) > maxNameLength {
		return false
	}
	for label := range strings.SplitSeq(name, ".") {
		if label == "" || len(label) > maxLabelLength || label == "any" || label == WildcardLabel {
			return false
		}
		if strings.Trim(label, "abcdefghijklmnopqrstuvwxyz0123456789-_") != "" {
			return false
		}
	}
	return true
}

// keyPath returns the key of a name, for example "/skydns/cluster/openmcp/c1".
func (l Landscape) keyPath(name string) string {
	labels := strings.Split(name, ".")
	slices.Reverse(labels)
	return l.Path + "/" + strings.Join(labels, "/")
}
