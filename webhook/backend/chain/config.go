package chain

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
)

// Config defines how to connect to the other webhook.
type Config struct {
	URL          string          `yaml:"url"          name:"url"           help:"URL of the other webhook, with its base path: http://host:port, https://host:port or unix:///path/of.sock." placeholder:"URL"`
	Provider     string          `yaml:"provider"     name:"provider"      help:"Name of the provider. Without url, external-dns itself serves it as a webhook on this machine, which it always does at 127.0.0.1:8888. The chart starts the one of this name in its providers." placeholder:"NAME"`
	Timeout      time.Duration   `yaml:"timeout"      name:"timeout"       help:"Longest wait for one answer." default:"10s"`
	Username     string          `yaml:"username"     name:"username"      help:"User, if the other webhook requires one (HTTP Basic)." placeholder:"USER"`
	Password     string          `yaml:"password"     name:"password"      help:"Password of the user." placeholder:"PASSWORD"`
	PasswordFile string          `yaml:"passwordFile" name:"password-file" help:"File with the password, read for every request." placeholder:"FILE"`
	TLS          clienttls.Files `yaml:"tls"          embed:""             prefix:"tls-"`
	Cache        time.Duration   `yaml:"cache"        name:"cache"         help:"How long a listing of a zone is used again; 0s: not at all. By default, from 75s for one small zone to 19m for large or many ones." placeholder:"TIME" automatic:""`
	Types        []string        `yaml:"types"        name:"types"         help:"Record types that the other webhook stores and lists, if not all of A, AAAA, CNAME, MX, NAPTR, NS, PTR, SRV, TXT. Without TXT, the ownership records are stored in a ConfigMap. For the provider pihole, the default is A, AAAA, CNAME." placeholder:"TYPE"`
}

// providerURL is the URL of external-dns's own webhook server. It cannot be configured.
const providerURL = "http://127.0.0.1:8888"

const example = "for example http://127.0.0.1:8888 or unix:///run/webhook/provider.sock"

// allTypes are the record types of external-dns, sorted.
func allTypes() []string {
	return []string{"A", "AAAA", "CNAME", "MX", "NAPTR", "NS", "PTR", "SRV", "TXT"}
}

// Places identifies where the zones are stored. Views with a common place publish into the same zones.
func (c Config) Places() []string {
	return []string{cmp.Or(c.URL, c.Provider)}
}

// Title returns the DNS service in the words of the user.
func (c Config) Title() string {
	return cmp.Or(map[string]string{"pihole": "Pi-hole", "cloudflare": "Cloudflare"}[c.Provider], c.Provider, "chain")
}

// service returns the subject of a sentence about the DNS service.
func (c Config) service() string {
	if c.Provider == "" {
		return "the provider"
	}
	return c.Title()
}

// Validate reports every invalid setting as a *setting.Error. It does not read files or connect.
func (c Config) Validate() error {
	var errs setting.Errors
	if want := wantURL(c.URL); want != "" && (c.Provider == "" || c.URL != "") {
		errs.Add("url", c.URL, want)
	}
	errs.CheckDurations(map[string]time.Duration{"timeout": c.Timeout, "cache": c.Cache})
	errs.CheckLogin(c.Username, c.Password, c.PasswordFile)
	c.validateTLS(&errs)
	c.validateTypes(&errs)
	return errors.Join(errs...)
}

func (c Config) validateTLS(errs *setting.Errors) {
	*errs = append(*errs, setting.Under("tls", c.TLS.Validate()))
	hasServer := c.URL != "" || c.Provider != ""
	if c.TLS != (clienttls.Files{}) && hasServer && !strings.HasPrefix(c.URL, "https://") {
		errs.Add("tls", "", "has no effect without an https:// url")
	}
}

func (c Config) validateTypes(errs *setting.Errors) {
	for i, typ := range c.Types {
		if !slices.Contains(allTypes(), typ) {
			errs.Add(fmt.Sprintf("types[%d]", i), typ, "must be one of "+strings.Join(allTypes(), ", "))
		}
	}
	if len(c.Types) > 0 && !slices.Contains(c.Types, "A") {
		errs.Add("types", strings.Join(c.Types, ", "), "must include A")
	}
}

// wantURL returns what the URL must be, or "" if s is valid.
func wantURL(s string) string {
	u, err := url.Parse(s)
	switch {
	case s == "" || err != nil:
		return "must be the URL of the provider, " + example + ", or a provider"
	case u.User != nil:
		return "must not contain a user or password; set username and passwordFile instead"
	case u.RawQuery != "" || u.Fragment != "":
		return "must be a URL without ? and #, " + example
	case u.Scheme == "unix" && (u.Host != "" || len(u.Path) <= len("/")):
		return "must be unix:// and the absolute path of the socket, for example unix:///run/webhook/provider.sock"
	case u.Scheme == "unix":
		return ""
	case !isHTTP(u) || u.Hostname() == "":
		return "must be http://host:port, https://host:port or unix:///path/of.sock, " + example
	}
	return ""
}

func isHTTP(u *url.URL) bool { return u.Scheme == "http" || u.Scheme == "https" }

func (c Config) withDefaults() Config {
	c = setting.WithDefaults(c)
	switch {
	case len(c.Types) > 0:
	case c.Provider == "pihole":
		c.Types = []string{"A", "AAAA", "CNAME"}
	default:
		c.Types = allTypes()
	}
	c.Types = slices.Sorted(slices.Values(c.Types))
	c.URL = strings.TrimRight(cmp.Or(c.URL, providerURL), "/")
	return c
}

// LearnsZones marks that the zones of a view are optional: by default, they are those of the other webhook's domain filter.
func (Config) LearnsZones() {}

// HasOnlyPublicZones reports whether the provider is known to have no private zones.
func (c Config) HasOnlyPublicZones() bool {
	const services = "akamai azure azure-dns civo cloudflare desec digitalocean dnsimple exoscale gandi godaddy hetzner ionos linode ovh " +
		"porkbun scaleway transip"
	return slices.Contains(strings.Fields(services), c.Provider)
}
