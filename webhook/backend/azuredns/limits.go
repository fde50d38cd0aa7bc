package azuredns

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
)

// types returns the supported record types, sorted.
func types() []string { return []string{"A", "AAAA", "CNAME", "MX", "NS", "PTR", "SRV", "TXT"} }

// limits returns what the services can store, see "Overview of DNS zones and records", "Overview of private DNS records" and "Azure
// subscription and service limits, quotas, and constraints". isPrivate reports whether a zone is known to be private.
func (c Config) limits(isPrivate func(zone string) bool) backend.Limits {
	l := backend.Limits{
		Types: types(),
		Missing: map[string]string{
			"CAA":   "this webhook does not support it; existing records of this type are kept unchanged",
			"DNAME": "Azure has no DNAME records",
			"NAPTR": "Azure has no NAPTR records",
			"TLSA":  "this webhook does not support it; existing records of this type are kept unchanged",
		},
		Wildcard:   true,
		MinTTL:     seconds(1),
		MaxTTL:     backend.MaxTTL,
		DefaultTTL: c.DefaultTTL,
		MaxValues:  c.MaxRecords,
		MaxText:    c.maxText(),
		Atomic:     backend.AtomicRRset,
	}
	if c.Tags {
		l.Attrs = []string{attrTags}
	}
	if c.Type == string(private) {
		l.Types = slices.DeleteFunc(l.Types, func(t string) bool { return t == "NS" })
		l.Missing["NS"] = "Azure Private DNS has no NS records"
		l.Missing["CAA"] = "Azure Private DNS has no CAA records"
		l.Missing["TLSA"] = "Azure Private DNS has no TLSA records"
	}
	l.Refuse = func(zone string, r backend.RRset) error {
		if r.Type == "NS" && isPrivate(zone) {
			return errors.New("a private zone has no NS records")
		}
		return cmp.Or(checkTags(r), refuse(zone, r, l.MaxText))
	}
	return l
}

// Limits returns what the service can store, as far as it is known without a connection.
func (c Config) Limits() backend.Limits {
	neverPrivate := func(string) bool { return false }
	return setting.WithDefaults(c).limits(neverPrivate)
}

// maxText: "Azure DNS supports a total string length of up to 4096 characters in each TXT record set […]
// National clouds are limited to 1024 characters".
func (c Config) maxText() int {
	if cloud, err := c.cloudSettings(); err == nil && cloud.name != publicCloud {
		return 1024
	}
	return 4096
}

// refuse returns why a record set cannot be stored for reasons that the fields of backend.Limits cannot express.
func refuse(zone string, r backend.RRset, maxText int) error {
	name := r.Name
	if parent, ok := strings.CutPrefix(name, "*."); ok {
		if r.Type == "NS" {
			return errors.New("a wildcard cannot be of type NS")
		}
		name = parent
	}
	if i := strings.IndexFunc(strings.TrimSuffix(name, zone), isForbiddenInName); i >= 0 {
		why := fmt.Errorf("the name has %q; only letters, digits, hyphens and underscores can be stored, and * as the first label", name[i])
		if name[i] == '*' && r.Type == "TXT" {
			return fmt.Errorf("%w; start external-dns with --txt-wildcard-replacement", why)
		}
		return why
	}
	if r.Type != "TXT" {
		return nil
	}
	return refuseTexts(r.Values, maxText)
}

// refuseTexts returns why the values of a TXT record set cannot be stored.
func refuseTexts(values []string, maxText int) error {
	total := 0
	for _, v := range values {
		switch {
		case v == "":
			return errors.New("an empty TXT value cannot be stored")
		case !utf8.ValidString(v):
			return errors.New("a TXT value that is not UTF-8 cannot be stored")
		}
		total += len(v)
	}
	if total > maxText {
		return fmt.Errorf("TXT values of %d bytes together, at most %d can be stored", total, maxText)
	}
	return nil
}

// isForbiddenInName reports whether Azure rejects a character of a name: "Each label must only contain letters,
// numbers, underscores, and/or dashes."
func isForbiddenInName(c rune) bool {
	isLetter := 'a' <= c && c <= 'z'
	isDigit := '0' <= c && c <= '9'
	return !isLetter && !isDigit && c != '-' && c != '_' && c != '.'
}
