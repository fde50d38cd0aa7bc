package central

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/setting"
)

// Server configures the central CoreDNS. Comments have the default of each field.
type Server struct {
	Port int      `yaml:"port"` // of DNS over UDP and TCP. Default: 53
	Bind []string `yaml:"bind"` // addresses to listen on. Default: all
	TLS  TLS      `yaml:"tls"`
	Etcd Etcd     `yaml:"etcd"` // required

	// MaxTTL is the highest TTL of answers, and how long CoreDNS caches them, in whole seconds. Default: 1 s. An
	// outdated answer is returned no longer than this here, and as long again by resolvers that forward to this server.
	MaxTTL time.Duration `yaml:"maxTTL"`
	// StaleFor is how long CoreDNS continues to use cached answers while etcd is unreachable. Default: 1 h. They have a
	// TTL of 1 s, and the first response in each second is delayed by 200 ms.
	StaleFor time.Duration `yaml:"staleFor"`
	// Wildcards enables wildcards: *.apps.example.org answers queries for all missing names one label below
	// apps.example.org. This needs a second server block, which listens on WildcardPort of the loopback address.
	Wildcards    bool `yaml:"wildcards"`
	WildcardPort int  `yaml:"wildcardPort"` // default: 5301
	// Upstreams are resolvers ("address:port", or an address) for names outside the zones, to which an alias may point.
	// Then CoreDNS answers queries for any name.
	Upstreams []string `yaml:"upstreams"`
	// ResolvConf is a file such as /etc/resolv.conf. Without Upstreams, CoreDNS looks up the targets of aliases at its resolvers, and
	// still refuses queries for names outside the zones. Default: such aliases are answered without an address.
	ResolvConf string `yaml:"resolvConf"`
	// ACMEDomain is the domain with the ACME challenges for certificates: _acme-challenge.web.<zone> is an alias of web
	// in this domain.
	ACMEDomain string `yaml:"acmeDomain"`
	// ZoneFiles are zones outside the landscape's, or below its base domains but outside all clusters' zones.
	ZoneFiles []ZoneFile `yaml:"zoneFiles"`

	Health  string `yaml:"health"`  // address of /health, for example ":8080"
	Ready   string `yaml:"ready"`   // address of /ready, for example ":8181"
	Metrics string `yaml:"metrics"` // address of /metrics, for example ":9153"
	Reload  bool   `yaml:"reload"`  // reload the Corefile and the certificates when they change
}

// TLS enables DNS over TLS and DNS over HTTPS, if a certificate is set.
type TLS struct {
	CertFile  string `yaml:"certFile"`
	KeyFile   string `yaml:"keyFile"`
	Port      int    `yaml:"port"`      // of DNS over TLS. Default: 853
	HTTPSPort int    `yaml:"httpsPort"` // of DNS over HTTPS. Default: 443
}

// Etcd configures CoreDNS's connection to etcd.
type Etcd struct {
	Endpoints []string `yaml:"endpoints"` // URLs, all https:// or all http://; at least one
	// CAFile has the CA of etcd's certificates. Default: the system's CAs. CertFile and KeyFile are CoreDNS's client
	// certificate, and must be set together.
	CAFile      string `yaml:"caFile"`
	CertFile    string `yaml:"certFile"`
	KeyFile     string `yaml:"keyFile"`
	User        string `yaml:"user"`        // empty without authentication, or if the certificate's common name is the user
	PasswordEnv string `yaml:"passwordEnv"` // name of the environment variable with the user's password
}

func (s Server) withDefaults() Server {
	s.Port = cmp.Or(s.Port, 53)
	s.TLS.Port = cmp.Or(s.TLS.Port, 853)
	s.TLS.HTTPSPort = cmp.Or(s.TLS.HTTPSPort, 443)
	s.WildcardPort = cmp.Or(s.WildcardPort, 5301)
	s.MaxTTL = cmp.Or(s.MaxTTL, time.Second)
	s.StaleFor = cmp.Or(s.StaleFor, time.Hour)
	return s
}

// Validate returns one error for each invalid field, with its value and what would be valid. No valid value can add a
// directive to the Corefile.
func (s Server) Validate() error {
	s = s.withDefaults()
	errs := s.validatePorts()
	if setting.IsOnlyOneSet(s.TLS.CertFile, s.TLS.KeyFile) {
		errs.add("tls.keyFile", s.TLS.KeyFile, "set together with its certificate")
	}
	if s.ACMEDomain != "" && !isZone(s.ACMEDomain) {
		errs.add("acmeDomain", s.ACMEDomain, validZone)
	}
	bound := map[netip.Addr]bool{}
	for i, text := range s.Bind {
		a, err := netip.ParseAddr(text)
		if err != nil || bound[a.Unmap()] {
			errs.add(fmt.Sprintf("bind[%d]", i), text, "an address of this host that is listed only once")
		}
		bound[a.Unmap()] = true
	}
	for field, d := range map[string]time.Duration{"maxTTL": s.MaxTTL, "staleFor": s.StaleFor} {
		if d < time.Second || d > 24*time.Hour || d%time.Second != 0 {
			errs.add(field, d.String(), "whole seconds, from 1s to 24h")
		}
	}
	errs = append(errs, s.validateUpstreams()...)
	for field, a := range map[string]string{"health": s.Health, "ready": s.Ready, "metrics": s.Metrics} {
		if !isListenAddress(a) {
			errs.add(field, a, "an address to listen on, for example :8080")
		}
	}
	return errors.Join(slices.Concat(errs, s.validatePaths(), s.validateZoneFiles(), s.Etcd.validate())...)
}

func (s Server) validatePorts() (errs fieldErrors) {
	for field, port := range map[string]int{
		"port": s.Port, "wildcardPort": s.WildcardPort, "tls.port": s.TLS.Port, "tls.httpsPort": s.TLS.HTTPSPort,
	} {
		if port < 1 || port > 65535 {
			errs.add(field, strconv.Itoa(port), "a port from 1 to 65535")
		}
	}
	listeners := s.listeners()
	for i, l := range listeners {
		if earlier := slices.IndexFunc(listeners[:i], l.conflictsWith); earlier >= 0 {
			errs.add(l.field, l.value, fmt.Sprintf("a port of its own, but the setting %q also has %d", listeners[earlier].field, l.port))
		}
	}
	return errs
}

// listener is a port that CoreDNS opens, and the setting that specifies it.
type listener struct {
	field, value string
	port         int
	hosts        []string // empty for all addresses
}

// listeners returns the ports of the features that are enabled.
func (s Server) listeners() (all []listener) {
	addPort := func(field string, port int, hosts ...string) {
		all = append(all, listener{field: field, value: strconv.Itoa(port), port: port, hosts: hosts})
	}
	addAddress := func(field, address string) {
		host, portText, _ := net.SplitHostPort(address)
		if port, err := strconv.Atoi(portText); err == nil { // otherwise the address is empty, or Validate reports it
			all = append(all, listener{field: field, value: address, port: port, hosts: strings.Fields(host)})
		}
	}

	addPort("port", s.Port, s.Bind...)
	if s.TLS.CertFile != "" {
		addPort("tls.port", s.TLS.Port, s.Bind...)
		addPort("tls.httpsPort", s.TLS.HTTPSPort, s.Bind...)
	}
	if s.Wildcards {
		addPort("wildcardPort", s.WildcardPort, "127.0.0.1")
	}
	addAddress("health", s.Health)
	addAddress("ready", s.Ready)
	addAddress("metrics", s.Metrics)
	return all
}

// conflictsWith reports whether both listeners have the same port on at least one address.
func (l listener) conflictsWith(other listener) bool {
	if l.port != other.port {
		return false
	}
	own, others := l.addresses(), other.addresses()
	return own == nil || others == nil || slices.ContainsFunc(own, func(a netip.Addr) bool { return slices.Contains(others, a) })
}

// addresses returns nil if the listener uses all addresses, or if one of them is invalid.
func (l listener) addresses() (all []netip.Addr) {
	for _, host := range l.hosts {
		a, err := netip.ParseAddr(host)
		if err != nil || a.Unmap().IsUnspecified() {
			return nil
		}
		all = append(all, a.Unmap())
	}
	return all
}

func (s Server) validateUpstreams() (errs fieldErrors) {
	const maxUpstreams = 15 // of CoreDNS's plugin forward
	if len(s.Upstreams) > maxUpstreams {
		errs.add("upstreams", strings.Join(s.Upstreams, " "), fmt.Sprintf("at most %d addresses", maxUpstreams))
	}
	for i, u := range s.Upstreams {
		_, err := netip.ParseAddr(u)
		_, portErr := netip.ParseAddrPort(u)
		if err != nil && portErr != nil {
			errs.add(fmt.Sprintf("upstreams[%d]", i), u, "an address, or address:port")
		}
	}
	return errs
}

func (s Server) validatePaths() (errs fieldErrors) {
	for field, path := range map[string]string{
		"tls.certFile": s.TLS.CertFile, "tls.keyFile": s.TLS.KeyFile, "etcd.caFile": s.Etcd.CAFile,
		"etcd.certFile": s.Etcd.CertFile, "etcd.keyFile": s.Etcd.KeyFile, "resolvConf": s.ResolvConf,
	} {
		if path != "" && !filePattern().MatchString(path) {
			errs.add(field, path, validFile)
		}
	}
	return errs
}

const validFile = "an absolute path of letters, digits and ._/@+-"

func filePattern() *regexp.Regexp { return regexp.MustCompile(`^/[A-Za-z0-9._/@+-]+$`) }

func isListenAddress(address string) bool {
	if address == "" {
		return true
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return false
	}
	if _, err := netip.ParseAddr(host); host != "" && err != nil {
		return false
	}
	portNumber, err := strconv.Atoi(port)
	return err == nil && portNumber > 0 && portNumber < 65536
}

func (e Etcd) validate() fieldErrors {
	return slices.Concat(e.validateEndpoints(), e.validateCertificates(), e.validateCredentials())
}

func (e Etcd) validateEndpoints() (errs fieldErrors) {
	if len(e.Endpoints) == 0 {
		errs.add("etcd.endpoints", "", "at least one URL, for example https://etcd-0.etcd:2379")
	}
	firstScheme := "http"
	if len(e.Endpoints) > 0 && strings.HasPrefix(e.Endpoints[0], "https://") {
		firstScheme = "https"
	}
	for i, endpoint := range e.Endpoints {
		field := fmt.Sprintf("endpoints[%d]", i)
		u, err := url.Parse(endpoint)
		switch {
		case err != nil || !isEndpoint(u, endpoint):
			errs.add("etcd."+field, endpoint, "http://host:port or https://host:port")
		case u.Scheme != firstScheme:
			errs.add("etcd."+field, endpoint, "the same scheme as the first endpoint's")
		}
	}
	return errs
}

func (e Etcd) validateCertificates() (errs fieldErrors) {
	if setting.IsOnlyOneSet(e.CertFile, e.KeyFile) {
		errs.add("etcd.keyFile", e.KeyFile, "set together with its certificate")
	}
	if e.CertFile != "" && e.CAFile == "" {
		errs.add(
			"etcd.caFile", "",
			"the authority of etcd's certificate, because CoreDNS does not use the system's authorities together with a client certificate",
		)
	}
	if e.CAFile != "" && len(e.Endpoints) > 0 && !strings.HasPrefix(e.Endpoints[0], "https://") {
		errs.add("etcd.caFile", e.CAFile, "used with https:// endpoints")
	}
	return errs
}

func (e Etcd) validateCredentials() (errs fieldErrors) {
	password := secret.Shown("password", e.PasswordEnv) // the field may contain a password by mistake
	if setting.IsOnlyOneSet(e.User, e.PasswordEnv) {
		errs.add("etcd.passwordEnv", password, "set together with user")
	}
	if e.User != "" && !regexp.MustCompile(`^[A-Za-z0-9._@-]+$`).MatchString(e.User) {
		errs.add("etcd.user", e.User, "letters, digits and ._@-, for example skydns.coredns")
	}
	if e.PasswordEnv != "" && !regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`).MatchString(e.PasswordEnv) {
		errs.add("etcd.passwordEnv", password, "the name of an environment variable, for example ETCD_PASSWORD")
	}
	return errs
}

// isEndpoint reports whether text, which was parsed as u, consists only of http:// or https://, a host and a port.
func isEndpoint(u *url.URL, text string) bool {
	if u.Scheme != "http" && u.Scheme != "https" {
		return false
	}
	hasOnlyHostAndPort := u.Port() != "" && u.Host == strings.TrimPrefix(text, u.Scheme+"://")
	return hasOnlyHostAndPort && isHost(u.Hostname())
}

func isHost(host string) bool {
	if _, err := netip.ParseAddr(host); err == nil {
		return true
	}
	return host != "" && strings.Trim(strings.ToLower(host), "abcdefghijklmnopqrstuvwxyz0123456789.-_") == ""
}
