package rfc2136

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/tsig"
)

// Config defines the primary servers of the zones and how to connect to them.
type Config struct {
	Servers    []string      `yaml:"servers"    name:"servers"     help:"Primary servers, each as host:port. With several, all are written, and what they do not all hold is written again." placeholder:"HOST:PORT"`
	TSIG       TSIG          `yaml:"tsig"       embed:""           prefix:"tsig-"`
	GSSTSIG    GSSTSIG       `yaml:"gssTSIG"    embed:""           prefix:"gss-tsig-"`
	TLS        TLS           `yaml:"tls"        embed:""           prefix:"tls-"`
	Timeout    time.Duration `yaml:"timeout"    name:"timeout"     help:"Longest wait for one answer of a server." default:"5s"`
	MinTTL     time.Duration `yaml:"minTTL"     name:"min-ttl"     help:"Lowest TTL; lower ones are raised."`
	DefaultTTL time.Duration `yaml:"defaultTTL" name:"default-ttl" help:"TTL of records that specify none." default:"5m"`

	ActiveDirectory string `yaml:"activeDirectory" name:"active-directory" help:"Whose domain controllers the servers are, windows or samba: they replicate the zones, so one is used at a time, and allow transfers by address." placeholder:"KIND"`
}

// TSIG is the key that signs messages (RFC 8945). Without a Name, messages are not signed.
type TSIG struct {
	Name       string `yaml:"name"       name:"name"        help:"Name of the TSIG key." placeholder:"KEY"`
	Algorithm  string `yaml:"algorithm"  name:"algorithm"   help:"hmac-sha256, hmac-sha384 or hmac-sha512." default:"hmac-sha256"`
	Secret     string `yaml:"secret"     name:"secret"      help:"Secret of the TSIG key, in base64." placeholder:"BASE64"`
	SecretFile string `yaml:"secretFile" name:"secret-file" help:"File that holds the secret of the TSIG key, in base64, or the whole key as tsig-keygen prints it. A changed one is used from the next connection on." placeholder:"FILE"`
}

// TLS configures DNS over TLS (RFC 7858, RFC 9103).
type TLS struct {
	Enabled         bool `yaml:"enabled" name:"enabled" help:"Speak DNS over TLS to the servers."`
	clienttls.Files `yaml:",inline" embed:""`
}

const (
	defaultTimeout   = 5 * time.Second
	defaultTTL       = 5 * time.Minute
	defaultAlgorithm = "hmac-sha256"
)

// Places identifies where the zones are stored. Views with a common place publish into the same zones. A place includes the TSIG key,
// because a server with views of its own can have a separate version of a zone for each key.
func (c Config) Places() []string {
	places := make([]string, len(c.Servers))
	for i, server := range c.Servers {
		places[i] = strings.ToLower(server + " " + strings.TrimSuffix(c.TSIG.Name, "."))
	}
	return places
}

// Validate reports every wrong setting as a *setting.Error. It does not read the files.
func (c Config) Validate() error {
	var errs []error
	if len(c.Servers) == 0 {
		errs = append(errs, &setting.Error{Field: "servers", Want: "must contain at least one server as host:port, for example 192.0.2.53:53"})
	}
	for i, s := range c.Servers {
		field := fmt.Sprintf("servers[%d]", i)
		switch {
		case !isHostPort(s):
			errs = append(errs, &setting.Error{Field: field, Value: s, Want: "must be host:port, for example 192.0.2.53:53 or [2001:db8::53]:53"})
		case slices.Contains(c.Servers[:i], s):
			errs = append(errs, &setting.Error{Field: field, Value: s, Want: "is named twice"})
		}
	}

	durations := []struct {
		field string
		value time.Duration
		limit time.Duration
	}{
		{"timeout", c.Timeout, time.Hour},
		{"minTTL", c.MinTTL, backend.MaxTTL},
		{"defaultTTL", c.DefaultTTL, backend.MaxTTL},
	}
	for _, d := range durations {
		if d.value < 0 || d.value > d.limit {
			want := fmt.Sprintf("must be a duration from 0s to %s", d.limit)
			errs = append(errs, &setting.Error{Field: d.field, Value: d.value.String(), Want: want})
		}
	}
	return errors.Join(append(errs,
		validateDirectory(c.ActiveDirectory),
		setting.Under("tsig", c.TSIG.Validate()),
		setting.Under("gssTSIG", c.validateGSSTSIG()),
		setting.Under("tls", c.TLS.Validate()),
	)...)
}

func isHostPort(s string) bool {
	host, port, err := net.SplitHostPort(s)
	n, numErr := strconv.ParseUint(port, 10, 16)
	return err == nil && numErr == nil && host != "" && n > 0
}

// Validate reports every wrong setting as a *setting.Error. It does not read the secret file.
func (t TSIG) Validate() error {
	var errs setting.Errors
	if t.Name == "" {
		if t.Secret != "" || t.SecretFile != "" {
			errs.Add("name", "", "must be the name of the key on the server, for example externaldns")
		}
		return errors.Join(errs...)
	}
	if _, err := backend.Name(t.Name); err != nil {
		errs.Add("name", t.Name, "must be a domain name, the same as in the server's configuration")
	}
	const anyName = "x" // only the algorithm is checked
	if _, err := tsig.NewKey(anyName, t.algorithm(), nil); err != nil {
		errs.Add("algorithm", t.Algorithm, "must be hmac-sha256, hmac-sha384 or hmac-sha512")
	}
	switch {
	case t.Secret != "" && t.SecretFile != "":
		errs.Add("secretFile", t.SecretFile, "set either secret or secretFile, not both")
	case t.Secret == "" && t.SecretFile == "":
		errs.Add("secret", "", "must be the key's secret in base64, or set secretFile")
	case t.Secret != "":
		if _, err := t.secretOf(t.Secret); err != nil {
			errs.Add("secret", "(hidden)", err.Error())
		}
	}
	return errors.Join(errs...)
}

func (t TSIG) algorithm() string {
	return strings.TrimSuffix(strings.ToLower(cmp.Or(t.Algorithm, defaultAlgorithm)), ".")
}

// key reads the secret and returns the key, or nil if none is configured.
func (t TSIG) key() (*tsig.Key, error) {
	if t.Name == "" {
		return nil, nil
	}
	encoded := t.Secret
	if t.SecretFile != "" {
		b, err := secret.ReadFile(t.SecretFile)
		if err != nil {
			return nil, &setting.Error{Field: "secretFile", Value: t.SecretFile, Want: err.Error()}
		}
		encoded = string(b)
	}
	decoded, err := t.secretOf(encoded)
	if err != nil {
		return nil, &setting.Error{Field: "secretFile", Value: t.SecretFile, Want: err.Error()}
	}
	name, err := backend.Name(t.Name)
	if err != nil {
		return nil, err
	}
	return tsig.NewKey(name, t.algorithm(), decoded)
}

// Validate reports every wrong setting as a *setting.Error. It does not read the files.
func (t TLS) Validate() error {
	errs := []error{t.Files.Validate()}
	if !t.Enabled && t.Files != (clienttls.Files{}) {
		errs = append(errs, &setting.Error{Field: "enabled", Value: "false", Want: "must be true when other TLS settings are set"})
	}
	return errors.Join(errs...)
}

// config reads the files and returns the TLS configuration, or nil if TLS is disabled.
func (t TLS) config() (*tls.Config, error) {
	if !t.Enabled {
		return nil, nil
	}
	c, err := t.Files.Config()
	if err != nil {
		return nil, err
	}
	c.MinVersion = tls.VersionTLS13 // RFC 9103 §7.2
	c.NextProtos = []string{"dot"}
	return c, nil
}
