// Package zonetext recognizes common mistakes in zone files, for the programs that read them.
package zonetext

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/miekg/dns"
	"sigs.k8s.io/yaml"
)

// CheckYAML returns an error if a file is a YAML mapping, like the zones of octoDNS.
func CheckYAML(name, text string) error {
	var fields map[string]any
	isYAML := yaml.Unmarshal([]byte(text), &fields) == nil && len(fields) > 0
	if !isYAML {
		return nil
	}
	return fmt.Errorf("%s is YAML, not a zone file: must have the format of BIND's zone files. Tools such as octoDNS can write it", name)
}

// HostAsAddress describes the mistake if the invalid value of an A or AAAA record is a host name. It returns "" otherwise.
func HostAsAddress(recordType uint16, value string) string {
	isHost := strings.ContainsFunc(value, unicode.IsLetter) && !strings.ContainsAny(value, ": /")
	needsAddress := recordType == dns.TypeA || recordType == dns.TypeAAAA
	if !isHost || !needsAddress {
		return ""
	}
	return fmt.Sprintf("is a host name: an %s record has an address, and a CNAME record a host name", dns.Type(recordType))
}

// LacksDot reports whether a name is relative, but would be in the zone if it had a trailing dot.
func LacksDot(name, zone string) bool {
	return !dns.IsFqdn(name) && dns.IsSubDomain(dns.Fqdn(zone), dns.CanonicalName(name))
}

// EndsWithAt reports whether the last label of a name is @. In exports of Azure and GoDaddy, this label means the origin, but DNS servers
// read it as a literal @.
func EndsWithAt(name string) bool { return strings.HasSuffix(name, ".@") }
