// Package dnsname compares DNS names, which must be in lower case and without a dot at the end.
package dnsname

import "strings"

// InZone reports whether a name is the zone's apex, or below the apex.
func InZone(name, zone string) bool { return name == zone || strings.HasSuffix(name, "."+zone) }

// Reverse reports whether a name is for reverse lookups, which return PTR records.
func Reverse(name string) bool { return InZone(name, "in-addr.arpa") || InZone(name, "ip6.arpa") }

// Parent returns the name without its first label, or "" for a name of one label.
func Parent(name string) string {
	_, parent, _ := strings.Cut(name, ".")
	return parent
}
