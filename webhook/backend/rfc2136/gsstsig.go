package rfc2136

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/keytab"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/internal/textfile"
	"github.com/spokedns/spokedns/webhook/backend"
)

// GSSTSIG is a Kerberos user who signs messages (RFC 3645), as Active Directory requires. The aliases and environment variables are
// those of external-dns.
type GSSTSIG struct {
	Enabled      bool     `yaml:"enabled"      name:"enabled"       aliases:"rfc2136-gss-tsig"          env:"EXTERNAL_DNS_RFC2136_GSS_TSIG"          help:"Sign messages as a Kerberos user (GSS-TSIG), as Active Directory wants it, instead of with a TSIG key."`
	Realm        string   `yaml:"realm"        name:"realm"         aliases:"rfc2136-kerberos-realm"    env:"EXTERNAL_DNS_RFC2136_KERBEROS_REALM"    help:"Realm of the user; default: that of krb5.conf." placeholder:"REALM"`
	Username     string   `yaml:"username"     name:"username"      aliases:"rfc2136-kerberos-username" env:"EXTERNAL_DNS_RFC2136_KERBEROS_USERNAME" help:"Name of the user, without the realm." placeholder:"USER"`
	Password     string   `yaml:"password"     name:"password"      aliases:"rfc2136-kerberos-password" env:"EXTERNAL_DNS_RFC2136_KERBEROS_PASSWORD" help:"Password of the user." placeholder:"PASSWORD"`
	PasswordFile string   `yaml:"passwordFile" name:"password-file" help:"File that holds the password of the user. A changed one is used from the next ticket on." placeholder:"FILE"`
	KeytabFile   string   `yaml:"keytabFile"   name:"keytab-file"   help:"Keytab with the key of the user, instead of a password. A changed one is used from the next ticket on." placeholder:"FILE"`
	KDCs         []string `yaml:"kdcs"         name:"kdcs"          help:"Domain controllers or KDCs of the realm, each as host or host:port; default: those of krb5.conf, else found by DNS." placeholder:"HOST"`
	ConfigFile   string   `yaml:"configFile"   name:"config-file"   help:"Where krb5.conf is; default: KRB5_CONFIG, else /etc/krb5.conf, which may be missing." placeholder:"FILE"`
	ServerName   string   `yaml:"serverName"   name:"server-name"   help:"Name of the server in its service principal, DNS/name, when it is not the host it is reached by." placeholder:"NAME"`
}

// validateGSSTSIG reports every wrong setting as a *setting.Error. It does not read the files.
func (c Config) validateGSSTSIG() error {
	g := c.GSSTSIG
	var errs setting.Errors
	if !g.Enabled {
		hasTextSetting := cmp.Or(g.Realm, g.Username, g.Password, g.PasswordFile, g.KeytabFile, g.ConfigFile, g.ServerName) != ""
		if hasTextSetting || len(g.KDCs) > 0 {
			errs.Add("enabled", "false", "must be true when other settings of GSS-TSIG are set")
		}
		return errors.Join(errs...)
	}

	if c.TSIG.Name != "" {
		errs.Add("enabled", "true", "use either GSS-TSIG or a TSIG key, not both")
	}
	if g.Username == "" || strings.Contains(g.Username, "@") {
		errs.Add("username", g.Username, "must be the name of a user without the realm, for example svc-dns")
	}
	given := slices.DeleteFunc([]string{g.Password, g.PasswordFile, g.KeytabFile}, func(s string) bool { return s == "" })
	switch {
	case len(given) == 0:
		errs.Add("passwordFile", "", "must be set, or password or keytabFile")
	case len(given) > 1:
		errs.Add("passwordFile", g.PasswordFile, "set only one of password, passwordFile and keytabFile")
	}
	for i, k := range g.KDCs {
		if !isHostPort(withPort(k)) {
			errs.Add(fmt.Sprintf("kdcs[%d]", i), k, "must be host or host:port, for example dc1.example.org")
		}
	}
	g.validateServerName(&errs, c.Servers)
	return errors.Join(errs...)
}

// validateServerName checks that each server has a host name for its service principal.
func (g GSSTSIG) validateServerName(errs *setting.Errors, servers []string) {
	if g.ServerName != "" {
		if _, err := backend.Name(g.ServerName); err != nil || len(servers) > 1 {
			errs.Add("serverName", g.ServerName, "must be the host name of the only server; if there are several, use their host names in servers")
		}
		return
	}
	for _, s := range servers {
		if host, _, err := net.SplitHostPort(s); err == nil && net.ParseIP(host) != nil {
			errs.Add("serverName", "", fmt.Sprintf("must be the host name of %s, because Kerberos tickets are for names, "+
				"not for addresses; or use the host name in servers", host))
		}
	}
}

const kerberosPort = "88"

func withPort(kdc string) string {
	if _, _, err := net.SplitHostPort(kdc); err != nil {
		return net.JoinHostPort(strings.Trim(kdc, "[]"), kerberosPort)
	}
	return kdc
}

// user reads the configured files and returns the Kerberos client of the user.
func (g GSSTSIG) user() (*client.Client, error) {
	conf, err := g.conf()
	if err != nil {
		return nil, err
	}
	realm := cmp.Or(strings.ToUpper(g.Realm), conf.LibDefaults.DefaultRealm)
	if realm == "" {
		return nil, &setting.Error{Field: "realm", Want: "must be the user's realm, for example EXAMPLE.ORG, or set default_realm in krb5.conf"}
	}
	if len(g.KDCs) > 0 {
		given := config.Realm{Realm: realm}
		for _, k := range g.KDCs {
			given.KDC = append(given.KDC, withPort(k))
		}
		conf.Realms = append(conf.Realms, given) // the last entry of a realm is used
	}

	withoutFAST := client.DisablePAFXFAST(true) // Active Directory does not accept this library's FAST pre-authentication
	if g.KeytabFile != "" {
		keys, err := g.keytab(realm)
		if err != nil {
			return nil, err
		}
		return client.NewWithKeytab(g.Username, realm, keys, conf, withoutFAST), nil
	}

	password := g.Password
	if g.PasswordFile != "" {
		b, err := secret.ReadFile(g.PasswordFile)
		if err != nil {
			return nil, &setting.Error{Field: "passwordFile", Value: g.PasswordFile, Want: err.Error()}
		}
		password = strings.TrimRight(string(b), "\r\n")
		if password == "" {
			return nil, &setting.Error{Field: "passwordFile", Value: g.PasswordFile, Want: "must contain the user's password"}
		}
	}
	return client.NewWithPassword(g.Username, realm, password, conf, withoutFAST), nil
}

func (g GSSTSIG) keytab(realm string) (*keytab.Keytab, error) {
	wrong := func(want string) error {
		return &setting.Error{Field: "keytabFile", Value: g.KeytabFile, Want: want}
	}
	b, err := textfile.Raw(g.KeytabFile)
	if err != nil {
		return nil, wrong("must be a readable keytab: " + err.Error())
	}
	keys := keytab.New()
	if keys.Unmarshal(b) != nil { // the error is not reported, because it contains the keys
		return nil, wrong("must be a keytab: this file is not one, or is incomplete")
	}

	var principals []string
	for _, e := range keys.Entries {
		principals = append(principals, e.Principal.String())
	}
	if who := g.Username + "@" + realm; !slices.Contains(principals, who) {
		slices.Sort(principals)
		others := cmp.Or(strings.Join(slices.Compact(principals), ", "), "nobody")
		return nil, wrong(fmt.Sprintf("must have a key of %s: it has those of %s", who, others))
	}
	return keys, nil
}
