package etcd

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
)

// Config defines the etcd servers, the path of the records and the login.
type Config struct {
	Endpoints     []string        `yaml:"endpoints"    name:"endpoints"     help:"URLs of the etcd servers, http:// or https://." placeholder:"URL"`
	Prefix        string          `yaml:"prefix"       name:"prefix"        help:"Path of the records, as in CoreDNS's etcd plugin; one segment." default:"/skydns"`
	Username      string          `yaml:"username"     name:"username"      help:"User of etcd, where its authentication is on." placeholder:"USER"`
	Password      string          `yaml:"password"     name:"password"      help:"Password of the user." placeholder:"PASSWORD"`
	PasswordFile  string          `yaml:"passwordFile" name:"password-file" help:"File with the password." placeholder:"FILE"`
	TLS           clienttls.Files `yaml:"tls"          embed:""             prefix:"tls-"`
	WildcardLabel string          `yaml:"wildcardLabel" name:"wildcard-label" help:"Label that represents * in etcd, for a CoreDNS that reads it; without it, wildcards are not supported." placeholder:"_wildcard"`
	Timeout       time.Duration   `yaml:"timeout"      name:"timeout"       help:"Longest wait for one answer." default:"5s"`
	DefaultTTL    time.Duration   `yaml:"defaultTTL"   name:"default-ttl"   help:"TTL of records that specify none." default:"5m"`
}

// Places identifies where the zones are stored. Views with a common place publish into the same zones.
func (c Config) Places() []string {
	places := make([]string, len(c.Endpoints))
	for i, endpoint := range c.Endpoints {
		places[i] = strings.TrimSuffix(endpoint, "/") + c.Prefix
	}
	return places
}

// Validate reports every invalid setting as a *setting.Error. It does not read files or connect.
func (c Config) Validate() error {
	var errs setting.Errors
	c.validateEndpoints(&errs)
	if c.Prefix != "" && !isOneSegment(c.Prefix) {
		errs.Add("prefix", c.Prefix,
			"must be one segment, for example /skydns, because CoreDNS removes one segment from the keys to get the names")
	}
	errs.CheckLogin(c.Username, c.Password, c.PasswordFile)
	errs = append(errs, setting.Under("tls", c.TLS.Validate()))
	if c.TLS != (clienttls.Files{}) && len(c.Endpoints) > 0 && strings.HasPrefix(c.Endpoints[0], "http://") {
		errs.Add("tls", "", "has no effect without https:// endpoints")
	}
	if c.WildcardLabel != "" && !isUnderscoreLabel(c.WildcardLabel) {
		errs.Add("wildcardLabel", c.WildcardLabel, "must be a label that no host can have: it begins with an underscore, for example _wildcard")
	}
	errs.CheckDurations(map[string]time.Duration{"timeout": c.Timeout})
	errs.CheckTTL("defaultTTL", c.DefaultTTL)
	return errors.Join(errs...)
}

func (c Config) validateEndpoints(errs *setting.Errors) {
	if len(c.Endpoints) == 0 {
		errs.Add("endpoints", "", "must contain at least one URL, for example http://127.0.0.1:2379")
	}
	for i, e := range c.Endpoints {
		u, err := url.Parse(e)
		if err != nil || !isEndpoint(u) {
			errs.Add(fmt.Sprintf("endpoints[%d]", i), e, "must be http://host:port or https://host:port, for example https://etcd.internal:2379")
			continue
		}
		if first, _ := url.Parse(c.Endpoints[0]); first != nil && u.Scheme != first.Scheme {
			errs.Add(fmt.Sprintf("endpoints[%d]", i), e, "must have the same scheme as all other endpoints: http or https")
		}
	}
}

// isEndpoint reports whether a URL has the form http://host:port or https://host:port.
func isEndpoint(u *url.URL) bool {
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	hasHostAndPort := u.Hostname() != "" && u.Port() != ""
	hasPath := strings.Trim(u.Path, "/") != ""
	return isHTTP && hasHostAndPort && !hasPath && u.User == nil
}

// isOneSegment reports whether a path has the form /segment.
func isOneSegment(path string) bool {
	segment, absolute := strings.CutPrefix(path, "/")
	return absolute && segment != "" && !strings.Contains(segment, "/")
}

// isUnderscoreLabel reports whether a label is valid and has the form _name.
func isUnderscoreLabel(label string) bool {
	const labelCharacters = "abcdefghijklmnopqrstuvwxyz0123456789-_"
	const maxLabelLength = 63
	if len(label) <= len("_") || len(label) > maxLabelLength {
		return false
	}
	hasOnlyLabelCharacters := strings.Trim(label, labelCharacters) == ""
	return label[0] == '_' && hasOnlyLabelCharacters
}

// tls returns the TLS configuration of a connection, or nil for http endpoints.
func (c Config) tls() (*tls.Config, error) {
	if !strings.HasPrefix(c.Endpoints[0], "https://") {
		return nil, nil
	}
	config, err := c.TLS.Config()
	return config, setting.Under("tls", err)
}
