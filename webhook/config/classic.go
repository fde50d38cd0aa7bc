package config

import (
	"errors"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/policy"
)

// Classic is the configuration by flags, without a file: one view with one backend, which publishes a custom address for all names except
// those of some ingress classes. The environment variables have the same names as in the operators that spokedns replaces, so that their
// deployments can be migrated without changes.
type Classic struct {
	Zones                 []string `name:"zone" env:"ZONE,AZURE_DNS_ZONE,GCP_DNS_ZONE,AWS_DNS_ZONE,TARGET_DOMAIN_FQDN" placeholder:"NAME" help:"Zone to publish into, like example.org; repeat the flag or separate several by commas."`
	RecordNameRoot        string   `name:"record-name-root" placeholder:"NAME" help:"Publish only at and below this name of each zone, for example home; @ is the whole zone. The service must find home.example.org in its zone example.org, as backend gandi does."`
	Backend               string   `env:"BACKEND,CLOUD_PROVIDER" placeholder:"KIND" help:"DNS service that has the zones: ${backends}."`
	CustomIP              []string `name:"custom-ip" placeholder:"ADDRESS" help:"What to publish instead of the cluster's own addresses: an IPv4 address, an IPv6 address, both with a comma between, a host name, or wan for the site's changing public IPv4 address. Without it nothing is rewritten."`
	Hosts                 []string `name:"custom-ip-host" placeholder:"NAME" help:"Name that gets the custom address although no object requests it; several with commas."`
	KeepAliases           bool     `name:"keep-aliases" help:"Keep the public addresses of a DNSEndpoint, and the CNAME of a DNSEndpoint or an ExternalName Service that points outside the zones, instead of publishing the custom address."`
	CustomTTL             TTL      `name:"custom-ttl" env:"CUSTOM_TTL,RECORD_TTL" default:"300" placeholder:"TTL" help:"TTL of the records, in seconds, or with a unit like 5m."`
	ExclusiveNames        *bool    `name:"exclusive-names" negatable:"" help:"A name belongs to the namespace that had it first (default true)."`
	ExcludeIngressClasses []string `name:"exclude-ingress-class" default:"nginx-internal" placeholder:"CLASS" help:"Ingress class whose names keep their own addresses; several with commas, none with an empty value."`
}

// TTL is a time to live, in seconds or as a Go duration.
type TTL time.Duration

// UnmarshalText parses, for example, "300" or "5m".
func (t *TTL) UnmarshalText(text []byte) error {
	s := strings.TrimSpace(string(text))
	const ttlBits = 31 // RFC 2181, section 8
	if n, err := strconv.ParseUint(s, 10, ttlBits); err == nil {
		*t = TTL(time.Duration(n) * time.Second)
		return nil
	}
	d, err := time.ParseDuration(s)
	if err != nil {
		return errors.New("must be seconds, like 300, or a duration, like 5m")
	}
	*t = TTL(d)
	return nil
}

// File returns the configuration. settings configures the selected backend. Errors contain the names of the flags.
func (c Classic) File(settings Settings) (*File, error) {
	selection := Selection{
		CustomIP: nonEmpty(c.CustomIP), Hosts: nonEmpty(c.Hosts), ExcludeIngressClasses: append([]string{}, nonEmpty(c.ExcludeIngressClasses)...),
	}
	f := &File{Options: Defaults(), Names: policy.Names{Exclusive: c.ExclusiveNames}, Views: []View{{
		View:      policy.View{Name: defaultView, Zones: c.zones(), TTL: time.Duration(c.CustomTTL)},
		Selection: selection,
		Backend:   Section{Kind: c.Backend, Settings: settings},
	}}}
	e := &expansion{file: f, isStated: func(string) bool { return false }, keepAliases: c.KeepAliases}
	e.run()
	f.restrictPublicViews()
	return f, flagErrors(errors.Join(append(e.errs, f.Validate())...), c.Backend, spellingBy(e.aliases))
}

// zones returns the configured zones, or RecordNameRoot in each of them.
func (c Classic) zones() []string {
	zones := nonEmpty(c.Zones)
	if root := strings.Trim(strings.TrimSpace(c.RecordNameRoot), "."); root != "" && root != "@" {
		for i := range zones {
			zones[i] = root + "." + zones[i]
		}
	}
	return zones
}

// flagErrors replaces the fields in errors by the names of the flags.
func flagErrors(err error, kind string, inFile setting.Spelling) error {
	prefixes := []struct{ field, flag string }{
		{"views[0].backend." + kind, "--" + kind},
		{"views[0].zones", "--zone"},
		{"views[0].ttl", "--custom-ttl"},
		{"views[0].excludeIngressClasses", "--exclude-ingress-class"},
		{"views[0].hosts", "--custom-ip-host"},
		{"views[0].customIP", "--custom-ip"},
	}
	var out []error
	for _, e := range settingErrors(err) {
		named := *e
		for _, p := range prefixes {
			if field := inFile.Of(e.Field); within(field, p.field) {
				named.Field = p.flag + FlagSuffix(field[len(p.field):])
				break
			}
		}
		out = append(out, &named)
	}
	return errors.Join(out...)
}

// FlagSuffix converts the end of a field's path to the end of a flag's name: ".tsig.secretFile" to "-tsig-secret-file", and ".zoneIDs" to
// "-zone-ids". It omits positions in lists, because errors contain the value.
func FlagSuffix(path string) string {
	var b strings.Builder
	inIndex := false
	for i := range len(path) {
		c := path[i]
		switch {
		case c == '[':
			inIndex = true
		case c == ']':
			inIndex = false
		case inIndex:
			continue
		case c == '.':
			b.WriteByte('-')
		case isUpper(c):
			if beginsWord(path, i) {
				b.WriteByte('-')
			}
			b.WriteRune(unicode.ToLower(rune(c)))
		default:
			b.WriteByte(c)
		}
	}
	return b.String()
}

// beginsWord reports whether the capital letter at i begins a word. It does after a lower-case letter, and as the last of several capitals
// before a lower-case letter, except for a plural s as in "IDs".
func beginsWord(path string, i int) bool {
	if i == 0 || !isUpper(path[i-1]) {
		return true
	}
	rest := path[i+1:]
	plural := rest == "s" || strings.HasPrefix(rest, "s.") || strings.HasPrefix(rest, "s[")
	return rest != "" && rest[0] >= 'a' && rest[0] <= 'z' && !plural
}

func isUpper(c byte) bool { return 'A' <= c && c <= 'Z' }

// nonEmpty removes empty entries, which an empty environment variable causes.
func nonEmpty(list []string) []string {
	var out []string
	for _, s := range list {
		s = strings.TrimSpace(s)
		if s != "" {
			out = append(out, s)
		}
	}
	return out
}
