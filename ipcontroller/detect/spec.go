package detect

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"strings"

	"github.com/miekg/dns"
)

// A source is configured as PROVIDER[/NAME]=URL. The scheme selects its type, and the fragment has additional parameters:
//
//	ipify=https://api.ipify.org/                                     the body is the address
//	acme=json+https://ip.example/v1#client.ip                        a member of the body is the address
//	cloudflare=trace+https://www.cloudflare.com/cdn-cgi/trace        Cloudflare's trace
//	cisco=dns+tls://dns.opendns.com#myip.opendns.com                 A or AAAA over TLS
//	google=dns+udp://ns1.google.com#o-o.myaddr.l.google.com/TXT      TXT over UDP
//	cloudflare/whoami=dns+https://cloudflare-dns.com/dns-query#whoami.cloudflare/TXT/CH
//	google=stun://stun.l.google.com:19302

// parseSource parses the configuration of a source.
func parseSource(text string, trust Trust) (Source, error) {
	provider, name, rawURL, err := splitSourceSetting(text)
	if err != nil {
		return nil, err
	}
	u, err := url.Parse(rawURL)
	if err != nil || u.Hostname() == "" || u.User != nil {
		return nil, errors.New("must have a URL after the =, for example https://api.ipify.org/")
	}
	if known := providerOf(u.Hostname()); known != "" && known != provider {
		return nil, fmt.Errorf("must have %s as its provider, who runs %s: a provider has one vote", known, u.Hostname())
	}
	return sourceAt(u, Identity{Name: name, Operator: provider, Via: ViaHTTPS}, trust)
}

// splitSourceSetting splits PROVIDER[/NAME]=URL, and validates both names. The default name is that of the provider.
func splitSourceSetting(text string) (provider, name, rawURL string, err error) {
	const wantFormat = "must be PROVIDER=URL or PROVIDER/NAME=URL, for example ipify=https://api.ipify.org/"
	fullName, rawURL, hasURL := strings.Cut(text, "=")
	if !hasURL {
		return "", "", "", errors.New(wantFormat)
	}

	lower := strings.ToLower(fullName)
	hasOnlyWrongCase := lower != fullName && validName.MatchString(strings.ReplaceAll(lower, "/", ""))
	if hasOnlyWrongCase {
		return "", "", "", errors.New("must have the name in lower case: " + lower)
	}

	provider, name, hasName := strings.Cut(fullName, "/")
	if !hasName {
		name = provider
	}
	if !validName.MatchString(provider) || !validName.MatchString(name) {
		return "", "", "", errors.New(wantFormat)
	}
	return provider, name, rawURL, nil
}

// sourceAt returns the type of source that the scheme of a URL selects. It modifies the URL.
func sourceAt(u *url.URL, id Identity, trust Trust) (Source, error) {
	fragment := u.Fragment
	u.Fragment, u.RawFragment = "", ""
	kind, carrier, _ := strings.Cut(u.Scheme, "+") // for example "dns" and "tls"
	switch u.Scheme {
	case "https", "json+https", "trace+https", "dns+https":
		u.Scheme = "https" // u is now the URL to request
	}

	switch kind {
	case "https":
		return &Text{ID: id, URL: u.String(), Trust: trust}, nil
	case "json":
		if u.Scheme != "https" || fragment == "" {
			return nil, errors.New("must be json+https://HOST/PATH#MEMBER, for example json+https://ip.example/#client.ip")
		}
		return &JSON{ID: id, URL: u.String(), Path: fragment, Trust: trust}, nil
	case "trace":
		if u.Scheme != "https" {
			return nil, unsupportedURLError(u)
		}
		return &Trace{ID: id, URL: u.String(), Trust: trust}, nil
	case "dns":
		id.Via = ViaDNS
		s := &DNS{ID: id, Carrier: Carrier(carrier), Trust: trust}
		return s, s.configure(u, fragment)
	case "stun":
		id.Via = ViaSTUN
		if carrier != "" || u.Path != "" {
			return nil, unsupportedURLError(u)
		}
		return &STUN{ID: id, Server: withPort(u, "3478")}, nil
	}
	return nil, unsupportedURLError(u)
}

// unsupportedURLError returns the error for a URL that fits no type of source.
func unsupportedURLError(u *url.URL) error {
	if u.Scheme == "http" || strings.HasSuffix(u.Scheme, "+http") {
		return errors.New("must be https: with http, any machine on the way could change the answer")
	}
	return errors.New("must be a URL of https, json+https, trace+https, dns+https, dns+tls, dns+udp or stun")
}

// configure sets the server from the URL, and the DNS question from its fragment, which has the form NAME[/TXT[/CH]].
func (s *DNS) configure(u *url.URL, question string) error {
	switch s.Carrier {
	case HTTPS:
		s.Server = u.String()
	case TLS:
		s.Server = withPort(u, "853")
	case UDP:
		s.Server = withPort(u, "53")
	default:
		return errors.New("must be dns+https, dns+tls or dns+udp")
	}

	name, typeAndClass, hasType := strings.Cut(question, "/")
	s.Name = name
	if hasType {
		recordType, class, hasClass := strings.Cut(typeAndClass, "/")
		s.Text = true
		s.Chaos = hasClass
		isUnknownClass := hasClass && class != "CH"
		if recordType != "TXT" || isUnknownClass {
			return errors.New("must have the question as NAME, NAME/TXT or NAME/TXT/CH")
		}
	}
	if _, ok := dns.IsDomainName(name); !ok || name == "" {
		return errors.New("must have the question after a #, for example #myip.opendns.com or #whoami.cloudflare/TXT/CH")
	}
	return nil
}

// parseRouter parses the URL of the router: natpmp://192.168.1.1 for NAT-PMP and PCP, upnp+http://192.168.1.1:5000/rootDesc.xml for UPnP,
// or ssdp://239.255.255.250:1900 to find the URL for UPnP.
func parseRouter(text string) (Source, error) {
	const wantFormat = "must be natpmp://ADDRESS, upnp+http://ADDRESS:PORT/PATH or ssdp://ADDRESS:1900, for example natpmp://192.168.1.1"
	u, err := url.Parse(text)
	switch {
	case err != nil:
		return nil, errors.New(wantFormat)
	case u.Scheme == "stun":
		return nil, errors.New("must be a router; a STUN server is a source: --ipv4-sources=NAME=" + text)
	case u.Hostname() == "" || u.User != nil || u.Fragment != "":
		return nil, errors.New(wantFormat)
	}

	id := Identity{Name: "router", Operator: "router", Via: ViaRouter}
	hasOnlyHost := u.Path == "" && u.RawQuery == ""
	switch {
	case u.Scheme == "natpmp" && hasOnlyHost:
		return &PortMap{ID: id, Server: withPort(u, "5351")}, nil
	case u.Scheme == "ssdp" && hasOnlyHost:
		return &IGD{ID: id, Search: withPort(u, "1900")}, nil
	case u.Scheme == "upnp+http":
		u.Scheme = "http"
		return &IGD{ID: id, Description: u.String()}, nil
	}
	return nil, errors.New(wantFormat)
}

// withPort returns host:port of a URL, with a default port.
func withPort(u *url.URL, port string) string {
	return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port))
}

// validName matches the names that can be used in metrics and logs without quoting.
var validName = regexp.MustCompile(`^[a-z0-9._-]{1,63}$`)

// providerOf returns the provider of a well-known host, or "", so that no provider votes twice under different names. icanhazip.com
// belongs to Cloudflare.
func providerOf(host string) string {
	known := map[string]string{
		"cloudflare.com": "cloudflare", "cloudflare-dns.com": "cloudflare", "one.one.one.one": "cloudflare", "icanhazip.com": "cloudflare",
		"1.1.1.1": "cloudflare", "1.0.0.1": "cloudflare",
		"amazonaws.com": "amazon", "api.aws": "amazon",
		"google.com": "google", "dns.google": "google", "8.8.8.8": "google", "8.8.4.4": "google",
		"opendns.com": "cisco", "umbrella.com": "cisco", "208.67.222.222": "cisco", "208.67.220.220": "cisco",
		"ipify.org": "ipify",
	}
	domain := strings.ToLower(strings.TrimSuffix(host, "."))
	for domain != "" {
		if provider := known[domain]; provider != "" {
			return provider
		}
		_, domain, _ = strings.Cut(domain, ".")
	}
	return ""
}

// defaultSources returns one source of each of five providers. Three use HTTPS, one DNS over TLS and one STUN, so that a proxy can be
// detected.
func defaultSources(family Family) []string {
	both := []string{
		"cloudflare=trace+https://www.cloudflare.com/cdn-cgi/trace",
		"google=stun://stun.l.google.com:19302",
		"cisco=dns+tls://dns.opendns.com#myip.opendns.com",
	}
	if family == IPv6 {
		return append(both, "amazon=https://checkip.global.api.aws/", "ipify=https://api6.ipify.org/")
	}
	return append(both, "amazon=https://checkip.amazonaws.com/", "ipify=https://api.ipify.org/")
}
