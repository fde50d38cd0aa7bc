package central

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/dnsname"
)

// WildcardLabel is the label that replaces * in etcd: *.example.org has the key of _wildcard.example.org, because
// CoreDNS's etcd plugin interprets a star as a query for all names. The webhook's etcd backend needs the setting
// wildcardLabel: _wildcard.
const WildcardLabel = "_wildcard"

// Corefile returns the configuration of the central CoreDNS, which must be version 1.15.0 or later.
func Corefile(l Landscape, s Server) (string, error) {
	if err := errors.Join(l.Validate(), s.Validate(), s.checkOverlap(l)); err != nil {
		return "", fmt.Errorf("central: %w", err)
	}
	s = s.withDefaults()
	f := &corefileWriter{}
	f.line("# The central DNS of %s, written by spokedns.", strings.Join(l.Zones, ", "))
	f.aliasesBetweenZones(l, s) // CoreDNS uses the first block whose view matches
	f.zones(l, s)
	if zones := forwardZones(l.Zones); s.Wildcards && len(zones) > 0 {
		f.wildcardAliases(s, zones)
		f.wildcards(l, s, zones)
	}
	for _, z := range s.ZoneFiles {
		f.zoneFileBlock(s, z)
	}
	if len(s.Upstreams) > 0 {
		f.upstreams(s)
	} else if s.ResolvConf != "" {
		f.outsideAliases(s)
	}
	return f.String(), nil
}

// zones writes the server block for the landscape's zones.
func (f *corefileWriter) zones(l Landscape, s Server) {
	hostZones := forwardZones(l.Zones) // without reverse zones
	var wildcardZones []string         // zones in which queries for missing names continue at the block for wildcards
	if s.Wildcards {
		wildcardZones = hostZones
	}

	f.line("")
	f.open("%s", s.origins(l.Zones))
	f.common(s)
	if s.Health != "" {
		f.open("health %s", s.Health)
		f.line("lameduck 5s") // a terminating replica responds until clients stop using it
		f.close()
	}
	f.lineIf(s.Ready != "", "ready %s", s.Ready)
	f.reload(s)
	f.markLookups()
	f.line("loadbalance")
	f.line("# Lookups of the type DS would bypass the blocks for aliases. The etcd plugin has records of neither type.")
	f.line("rewrite continue type DS CAA") // CoreDNS restores the type only after a rule with stop, which answerFromCopies writes
	if len(wildcardZones) > 0 {
		f.line("# The etcd plugin treats these labels as a query for all names; they can only mean the wildcard.")
		f.line(`rewrite name regex ^(?:\*|any|\$|[^.]*/[^.]*)\.(.+)\.$ %s.{1} answer auto`, WildcardLabel)
	}
	f.answerFromCopies(l)
	f.cache(s, s.MaxTTL)

	// A query with the label * or "any" must not reach the etcd plugin, which would answer with the records of all matching names.
	// Neither must the label $, whose key is a placeholder and so an alias of its parent, nor a slash, with which a name can have the key
	// of another name. The plugin ignores the class of a query.
	f.line("# At other places in a name, the name does not exist.")
	f.open("template ANY ANY %s", strings.Join(l.Zones, " "))
	f.line(`match (^|\.)(any|\*|\$)\.|/`)
	f.line("rcode NXDOMAIN")
	f.line(negativeSOA)
	f.line("fallthrough")
	f.close()

	f.acme(hostZones, s.ACMEDomain)
	// Queries for these two types are kept from the etcd plugin, too, because it would answer NXDOMAIN for names that exist.
	f.line("# For these types it only finds keys, and would answer that existing names do not exist.")
	f.noData("CNAME", l.Zones)
	f.noData("PTR", hostZones)

	f.etcd(l, s, wildcardZones)
	if len(wildcardZones) > 0 {
		f.open("forward . 127.0.0.1:%d", s.WildcardPort)
		f.line("max_fails 0") // the block for wildcards is never considered down
		f.close()
	}
	f.close()
}

// negativeSOA is the SOA record of negative answers from other plugins. It equals that of the etcd plugin.
const negativeSOA = `authority "{{ .Zone }} 30 IN SOA ns.dns.{{ .Zone }} hostmaster.{{ .Zone }} 1 7200 1800 86400 30"`

// noData writes a template that answers queries for this type with NODATA.
func (f *corefileWriter) noData(typ string, zones []string) {
	if len(zones) == 0 {
		return
	}
	f.open("template IN %s %s", typ, strings.Join(zones, " "))
	f.line("rcode NOERROR")
	f.line(negativeSOA)
	f.close()
}

// wildcards writes the server block for missing names. It answers with the records of the wildcard at the same level.
func (f *corefileWriter) wildcards(l Landscape, s Server, zones []string) {
	f.line("")
	f.open("%s", origins("", zones, s.WildcardPort))
	f.line("bind 127.0.0.1")
	f.line("errors")
	f.markLookups()
	for _, zone := range zones {
		f.line(`rewrite name regex ^[^.]+\.((?:.+\.)?%s)\.$ %s.{1} answer auto`, regexp.QuoteMeta(zone), WildcardLabel)
	}
	f.etcd(l, s, nil)
	f.close()
}

// upstreams writes the server block for names outside the zones.
func (f *corefileWriter) upstreams(s Server) {
	f.line("")
	f.open("%s", s.origins([]string{"."}))
	f.common(s)
	f.cache(s, max(s.MaxTTL, 30*time.Second)) // upstreams get no more queries than from other resolvers
	f.open("forward . %s", strings.Join(s.Upstreams, " "))
	f.line("failover SERVFAIL REFUSED")
	f.close()
	f.close()
}

func (f *corefileWriter) common(s Server) {
	f.lineIf(len(s.Bind) > 0, "bind %s", strings.Join(s.Bind, " "))
	f.line("errors")
	f.lineIf(s.Metrics != "", "prometheus %s", s.Metrics)
	f.lineIf(s.TLS.CertFile != "", "tls %s %s", s.TLS.CertFile, s.TLS.KeyFile)
}

// reload makes CoreDNS reload the Corefile after changes, and the certificates, which it otherwise reads only at
// startup.
func (f *corefileWriter) reload(s Server) {
	f.lineIf(s.Reload, "reload")
	hasCertificate := s.TLS.CertFile != "" || s.Etcd.CertFile != ""
	if !s.Reload || !hasCertificate {
		return
	}
	// The certificates are imported only so that their renewal counts as a change of the Corefile. A dummy block of the hosts plugin, for a
	// zone that does not exist, takes their lines.
	f.line("# The plugin reload also compares imported files, so a renewed certificate is used. This block answers no queries.")
	f.open("hosts /dev/null renewed.invalid")
	f.lineIf(s.TLS.CertFile != "", "import %s", s.TLS.CertFile)
	f.lineIf(s.Etcd.CertFile != "", "import %s", s.Etcd.CertFile)
	f.close()
}

// acme writes a template that redirects queries for ACME challenges to the domain that answers them.
func (f *corefileWriter) acme(zones []string, domain string) {
	if domain == "" || len(zones) == 0 {
		return
	}
	f.open("template IN ANY %s", strings.Join(zones, " "))
	for _, zone := range zones {
		f.line(`match ^_acme-challenge\.(?:(.+)\.)?%s\.$`, regexp.QuoteMeta(zone))
	}
	f.line(`answer "{{ .Name }} 30 IN CNAME {{ with index .Match 1 }}{{ . }}.{{ end }}%s."`, domain)
	f.line("fallthrough")
	f.close()
}

// cache writes a larger cache than CoreDNS's default, because only cached names can be answered while etcd is down.
func (f *corefileWriter) cache(s Server, maxTTL time.Duration) {
	const maxDenialSeconds = 5
	f.open("cache")
	f.line("success 65536 %d", maxTTL/time.Second) // capacity and maximum TTL
	f.line("denial 9984 %d", min(maxTTL/time.Second, maxDenialSeconds))
	f.line("servfail 1s")
	f.line("serve_stale %s verify 200ms 1s 1s", formatDuration(s.StaleFor)) // while etcd is down, only one query per second waits for it
	f.close()
}

func (f *corefileWriter) etcd(l Landscape, s Server, fallthroughZones []string) {
	f.open("etcd %s", strings.Join(l.allZones(), " "))
	f.line("path %s", l.Path)
	f.line("endpoint %s", strings.Join(s.Etcd.Endpoints, " "))
	e := s.Etcd
	switch {
	case e.CertFile != "":
		f.line("tls %s %s %s", e.CertFile, e.KeyFile, e.CAFile)
	case e.CAFile != "":
		f.line("tls %s", e.CAFile)
	case strings.HasPrefix(e.Endpoints[0], "https://"):
		f.line("tls")
	}
	f.lineIf(s.Etcd.User != "", "credentials %s {$%s}", s.Etcd.User, s.Etcd.PasswordEnv)
	f.lineIf(len(fallthroughZones) > 0, "fallthrough %s", strings.Join(fallthroughZones, " "))
	f.close()
}

// origins returns the zones with all protocols and ports at which clients can query them.
func (s Server) origins(zones []string) string {
	out := origins("", zones, s.Port)
	if s.TLS.CertFile != "" {
		out += " " + origins("tls://", zones, s.TLS.Port) + " " + origins("https://", zones, s.TLS.HTTPSPort)
	}
	return out
}

func origins(scheme string, zones []string, port int) string {
	var out []string
	for _, zone := range zones {
		out = append(out, fmt.Sprintf("%s%s:%d", scheme, zone, port))
	}
	return strings.Join(out, " ")
}

// forwardZones returns the zones that are not for reverse lookups.
func forwardZones(zones []string) []string {
	return slices.DeleteFunc(slices.Clone(zones), dnsname.Reverse)
}

// formatDuration formats a duration without trailing zeros: 1h, not 1h0m0s.
func formatDuration(d time.Duration) string {
	text := strings.Replace(d.String(), "m0s", "m", 1)
	return strings.Replace(text, "h0m", "h", 1)
}

// corefileWriter writes an indented Corefile.
type corefileWriter struct {
	strings.Builder
	depth int
}

func (f *corefileWriter) line(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if text != "" {
		text = strings.Repeat("    ", f.depth) + text
	}
	f.WriteString(text + "\n")
}

func (f *corefileWriter) lineIf(wanted bool, format string, args ...any) {
	if wanted {
		f.line(format, args...)
	}
}

func (f *corefileWriter) open(format string, args ...any) {
	f.line("%s {", fmt.Sprintf(format, args...))
	f.depth++
}

func (f *corefileWriter) close() {
	f.depth--
	f.line("}")
}
