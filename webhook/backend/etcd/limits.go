package etcd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
)

// Limits returns what the service can store, as far as it is known without a connection.
func (c Config) Limits() backend.Limits { return limitsOf(setting.WithDefaults(c)) }

// limitsOf returns the limits of CoreDNS's etcd plugin, determined with CoreDNS 1.15.
func limitsOf(cfg Config) backend.Limits {
	return backend.Limits{
		Types:     []string{"A", "AAAA", "CNAME", "MX", "PTR", "SRV", "TXT"},
		ApexTypes: []string{"A", "AAAA", "MX", "TXT"},
		Missing: map[string]string{
			"NS":    "CoreDNS's etcd plugin has no delegations; the zone's own name servers are the addresses of ns.dns.<zone>",
			"CAA":   "CoreDNS's etcd plugin does not answer for it",
			"NAPTR": "CoreDNS's etcd plugin does not answer for it",
			"DNAME": "CoreDNS's etcd plugin does not answer for it",
			"DS":    "CoreDNS's etcd plugin does not answer for it",
			"HTTPS": "CoreDNS's etcd plugin does not answer for it",
			"SVCB":  "CoreDNS's etcd plugin does not answer for it",
			"TLSA":  "CoreDNS's etcd plugin does not answer for it",
		},
		MinTTL:     time.Second,
		DefaultTTL: cfg.DefaultTTL,
		MaxText:    maxText,
		// Changes that belong together are one transaction for up to 128 keys. More keys need several transactions, with the deletions last.
		Atomic:   backend.AtomicUnit,
		Wildcard: cfg.WildcardLabel != "",
		Refuse:   cfg.validateRRset,
	}
}

// maxText is less than the maximum size of a response, 64 KiB, which also contains other data.
const maxText = 60_000

// validateRRset returns an error if CoreDNS could not return the RRset, or would return something else.
func (c Config) validateRRset(zone string, r backend.RRset) error {
	if err := c.validateName(zone, r); err != nil {
		return err
	}
	textBytes := 0
	for _, v := range r.Values {
		textBytes += len(v)
		if r.Type == "TXT" && textBytes > maxText {
			return fmt.Errorf("TXT values of %d bytes and more, at most %d fit into a response", textBytes, maxText)
		}
		if err := validateValue(zone, r.Name, typeOf(r.Type), v); err != nil {
			return err
		}
	}
	if r.Type == "PTR" && !isReverse(r.Name) {
		return fmt.Errorf("CoreDNS would return it for queries of the name above, except in in-addr.arpa and ip6.arpa")
	}
	if r.Type == "PTR" && len(r.Values) > 1 {
		return fmt.Errorf("CoreDNS finds PTR records at one key only, so there must be one, not %d", len(r.Values))
	}
	return nil
}

func (c Config) validateName(zone string, r backend.RRset) error {
	labels := strings.Split(r.Name, ".")
	wild := c.WildcardLabel != "" && labels[0] == "*"
	if wild {
		labels = labels[1:]
	}
	switch {
	case wild && isReverse(r.Name):
		return fmt.Errorf("in-addr.arpa and ip6.arpa have no wildcards, because CoreDNS finds PTR records only at their exact name")
	case c.WildcardLabel != "" && slices.Contains(labels, c.WildcardLabel):
		return fmt.Errorf("the label %s represents the * of a wildcard in etcd", c.WildcardLabel)
	case slices.Contains(labels, "any"), slices.Contains(labels, "*"):
		return fmt.Errorf("CoreDNS treats the label any, like *, as a query for all names below")
	case strings.Contains(r.Name, "/"):
		return fmt.Errorf("the labels of a name are the segments of a key, which cannot hold a slash")
	case backend.InZone(r.Name, "apex.dns."+zone):
		return fmt.Errorf("CoreDNS keeps the zone's own addresses at apex.dns.%s", zone)
	}
	return nil
}

func validateValue(zone, name string, t rrType, v string) error {
	host := v[lastPartStart(v, ' '):]
	switch t {
	case typeCNAME:
		if backend.InZone(host, name) {
			return fmt.Errorf("CoreDNS treats an alias to %s, at or below the name itself, as a loop", host)
		}
	case typeMX:
		if !backend.InZone(host, zone) {
			return fmt.Errorf("the mail host %s is not in zone %s: CoreDNS would also return it as an alias of the name", host, zone)
		}
	case typeSRV:
		if !backend.InZone(host, zone) && !strings.HasPrefix(name, "_") {
			return fmt.Errorf("the host %s is not in zone %s: CoreDNS would also return it as an alias of the name, "+
				"unless the name begins with an underscore", host, zone)
		}
	case typeTXT:
		_, err := escapeText(v)
		return err
	}
	return nil
}
