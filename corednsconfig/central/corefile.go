package central

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/template"
	"time"

	"github.com/Masterminds/sprig/v3"

	"github.com/spokedns/spokedns/charts"
	"github.com/spokedns/spokedns/internal/dnsname"
)

// WildcardLabel is the label that replaces * in etcd: *.example.org has the key of _wildcard.example.org, because
// CoreDNS's etcd plugin interprets a star as a query for all names. The webhook's etcd backend needs the setting
// wildcardLabel: _wildcard.
const WildcardLabel = "_wildcard"

// Corefile returns the configuration of the central CoreDNS, which must be version 1.15.0 or later. It runs the template of
// the chart central-dns, so that the Corefile is the same with and without Helm.
func Corefile(l Landscape, s Server) (string, error) {
	if err := errors.Join(l.Validate(), s.Validate(), s.checkOverlap(l)); err != nil {
		return "", fmt.Errorf("central: %w", err)
	}
	file, err := template.New("").Option("missingkey=error").Funcs(sprig.HermeticTxtFuncMap()).Parse(charts.CentralCorefile)
	if err != nil {
		return "", fmt.Errorf("central: %w", err)
	}
	var text strings.Builder
	if err := file.ExecuteTemplate(&text, "central.corefile", templateInput(l, s.withDefaults())); err != nil {
		return "", fmt.Errorf("central: %w", err)
	}
	return text.String(), nil
}

// templateInput returns the entries that the template takes. Their names are those of central.yaml, which the chart passes to it.
func templateInput(l Landscape, s Server) map[string]any {
	type entries = map[string]any
	var zoneFiles []entries
	for _, z := range s.ZoneFiles {
		zoneFiles = append(zoneFiles, entries{"zone": z.Zone, "file": z.File})
	}
	return entries{
		"landscape": entries{"path": l.Path, "zones": l.Zones},
		"server": entries{
			"port": s.Port, "bind": s.Bind, "wildcards": s.Wildcards, "wildcardPort": s.WildcardPort,
			"upstreams": s.Upstreams, "resolvConf": s.ResolvConf, "acmeDomain": s.ACMEDomain, "zoneFiles": zoneFiles,
			"health": s.Health, "ready": s.Ready, "metrics": s.Metrics, "reload": s.Reload,
			"tls": entries{"certFile": s.TLS.CertFile, "keyFile": s.TLS.KeyFile, "port": s.TLS.Port, "httpsPort": s.TLS.HTTPSPort},
			"etcd": entries{
				"endpoints": s.Etcd.Endpoints, "user": s.Etcd.User, "passwordEnv": s.Etcd.PasswordEnv,
				"caFile": s.Etcd.CAFile, "certFile": s.Etcd.CertFile, "keyFile": s.Etcd.KeyFile,
			},
		},
		"maxTTLSeconds":   int(s.MaxTTL / time.Second),
		"staleForSeconds": int(s.StaleFor / time.Second),
		"allZones":        l.allZones(),
		"hostZones":       forwardZones(l.Zones),
		"commonParents":   l.commonParents(),
	}
}

// forwardZones returns the zones that are not for reverse lookups.
func forwardZones(zones []string) []string {
	return slices.DeleteFunc(slices.Clone(zones), dnsname.Reverse)
}
