package gandi

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
)

// Config contains the credentials, and limits for requests.
type Config struct {
	PersonalAccessToken     string          `yaml:"personalAccessToken"     name:"personal-access-token"      env:"GANDI_PERSONAL_ACCESS_TOKEN,GANDI_PAT" help:"Personal access token of the organization that owns the domains." placeholder:"TOKEN"`
	PersonalAccessTokenFile string          `yaml:"personalAccessTokenFile" name:"personal-access-token-file" help:"File with the personal access token, read for every request: a renewed token needs no restart." placeholder:"FILE"`
	APIKey                  string          `yaml:"apiKey"                  name:"api-key"                    env:"GANDI_API_KEY,GANDI_KEY,API_KEY" help:"API key of a user, where there is no personal access token. Gandi deprecates API keys." placeholder:"KEY"`
	APIKeyFile              string          `yaml:"apiKeyFile"              name:"api-key-file"               help:"File with the API key, read for every request." placeholder:"FILE"`
	SharingID               string          `yaml:"sharingID"               name:"sharing-id"                 help:"Id of the organization that owns the domains, for an API key whose user belongs to several." placeholder:"ID"`
	Endpoint                string          `yaml:"endpoint"                name:"endpoint"                   help:"URL of Gandi's API; that of the sandbox is https://api.sandbox.gandi.net." default:"https://api.gandi.net"`
	TLS                     clienttls.Files `yaml:"tls"                     embed:""                          prefix:"tls-"`
	RequestsPerMinute       int             `yaml:"requestsPerMinute"       name:"requests-per-minute"        help:"Most requests in a minute. Gandi allows 1000 from one IP address, for all who share it." default:"900"`
	Timeout                 time.Duration   `yaml:"timeout"                 name:"timeout"                    help:"Longest wait for one answer." default:"10s"`
	DefaultTTL              time.Duration   `yaml:"defaultTTL"              name:"default-ttl"                help:"TTL of records that specify none, from 5m to 720h." default:"5m"`
	Cache                   time.Duration   `yaml:"cache"                   name:"cache"                      help:"How long a listing of a zone is used again; 0s: not at all. By default, from 75s for one small zone to 19m for large or many ones." placeholder:"TIME" automatic:""`
	ZoneCache               time.Duration   `yaml:"zoneCache"               name:"zone-cache"                 help:"How long it is remembered which domain holds a zone." default:"5m"`
}

// HasOnlyPublicZones is always true, because LiveDNS has no private zones.
func (Config) HasOnlyPublicZones() bool { return true }

// Places identifies where the zones are. Views whose settings share a place publish into the same zones.
func (c Config) Places() []string {
	return []string{c.Endpoint}
}

// Validate reports every wrong setting as a *setting.Error. It reads no files and does no network I/O.
func (c Config) Validate() error {
	var errs setting.Errors
	c.validateCredentials(&errs)
	c.validateEndpoint(&errs)
	errs = append(errs, setting.Under("tls", c.TLS.Validate()))
	if c.RequestsPerMinute < 0 {
		errs.Add("requestsPerMinute", c.RequestsPerMinute, "must be a positive number; Gandi allows 1000")
	}
	isValidTTL := c.DefaultTTL >= minTTL && c.DefaultTTL <= maxTTL && c.DefaultTTL%time.Second == 0
	if c.DefaultTTL != 0 && !isValidTTL {
		errs.Add("defaultTTL", c.DefaultTTL, "must be whole seconds from 300s to 2592000s, for example 5m")
	}
	errs.CheckDurations(map[string]time.Duration{"timeout": c.Timeout, "cache": c.Cache, "zoneCache": c.ZoneCache})
	return errors.Join(errs...)
}

func (c Config) validateCredentials(errs *setting.Errors) {
	var given []string
	for _, s := range []struct{ field, value string }{
		{"personalAccessToken", c.PersonalAccessToken}, {"personalAccessTokenFile", c.PersonalAccessTokenFile},
		{"apiKey", c.APIKey}, {"apiKeyFile", c.APIKeyFile},
	} {
		if s.value != "" {
			given = append(given, s.field)
		}
	}
	switch {
	case len(given) == 0:
		errs.Add("personalAccessToken", "", "must be set, or personalAccessTokenFile, apiKey or apiKeyFile")
	case len(given) > 1:
		errs.Add(given[1], "", "must be the only credential; these are set: "+strings.Join(given, " and "))
	}
	if c.PersonalAccessToken != "" && !isSendable(c.PersonalAccessToken) {
		errs.Add("personalAccessToken", "", "must be a token without spaces and line breaks")
	}
	if c.APIKey != "" && !isSendable(c.APIKey) {
		errs.Add("apiKey", "", "must be a key without spaces and line breaks")
	}
}

func (c Config) validateEndpoint(errs *setting.Errors) {
	if c.Endpoint == "" {
		return
	}
	u, err := url.Parse(c.Endpoint)
	switch {
	case err != nil || !isOrigin(u):
		errs.Add("endpoint", c.Endpoint, "must be a URL without a path, for example https://api.gandi.net")
	case u.Scheme == "http" && !isLoopback(u.Hostname()):
		errs.Add("endpoint", c.Endpoint, "must be https://, because it receives the credentials; http:// is only allowed for this machine")
	case u.Scheme == "http" && c.TLS != (clienttls.Files{}):
		errs.Add("tls", "", "has no effect without an https:// endpoint")
	}
}

// isOrigin reports whether u is an HTTP or HTTPS URL with only a host and a port.
func isOrigin(u *url.URL) bool {
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	endsAfterHost := strings.Trim(u.Path, "/") == "" && u.RawQuery == "" && u.Fragment == ""
	return isHTTP && u.Hostname() != "" && u.User == nil && endsAfterHost
}

func isLoopback(host string) bool {
	if host == "localhost" {
		return true
	}
	a, err := netip.ParseAddr(host)
	return err == nil && a.IsLoopback()
}

// isSendable reports whether a header can contain a secret.
func isSendable(secret string) bool {
	return !strings.ContainsFunc(secret, func(r rune) bool { return r <= ' ' || r > '~' })
}

// authorization returns the Authorization header (https://api.gandi.net/docs/authentication/). Errors are *secretError.
func (c Config) authorization() (string, error) {
	read := func(scheme, what, file string) (string, error) {
		b, err := secret.ReadFile(file)
		if err != nil {
			return "", &secretError{fmt.Errorf("read the %s: %w", what, err)}
		}
		value := strings.TrimSpace(string(b))
		if value == "" || !isSendable(value) {
			return "", &secretError{fmt.Errorf("the file %s holds no %s: it must be on one line, without spaces", file, what)}
		}
		return scheme + value, nil
	}
	switch {
	case c.PersonalAccessToken != "":
		return "Bearer " + c.PersonalAccessToken, nil
	case c.PersonalAccessTokenFile != "":
		return read("Bearer ", "personal access token", c.PersonalAccessTokenFile)
	case c.APIKeyFile != "":
		return read("Apikey ", "API key", c.APIKeyFile)
	}
	return "Apikey " + c.APIKey, nil
}
