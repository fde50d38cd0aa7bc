package gandi

import (
	"errors"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
)

// The TTLs of LiveDNS (https://api.gandi.net/docs/livedns/, rrset_ttl).
const (
	minTTL = 300 * time.Second
	maxTTL = 2592000 * time.Second
)

// types returns the supported record types, sorted.
func types() []string {
	return []string{"A", "AAAA", "CNAME", "MX", "NAPTR", "NS", "PTR", "SRV", "TXT"}
}

// Limits returns what the service can store, as far as it is known without a connection.
func (c Config) Limits() backend.Limits { return limits(setting.WithDefaults(c).DefaultTTL) }

// limits returns what LiveDNS can store, from the enumeration of rrset_type in https://api.gandi.net/docs/livedns/. It documents no limits
// for the number of values or the length of a TXT value, so the limits of DNS apply.
func limits(defaultTTL time.Duration) backend.Limits {
	const unsupported = "this webhook does not support it; existing records of this type are kept unchanged"
	return backend.Limits{
		Types: types(),
		Missing: map[string]string{
			"ALIAS": unsupported, "CAA": unsupported, "DNAME": unsupported, "DS": unsupported, "SSHFP": unsupported, "TLSA": unsupported,
			"HTTPS": unsupported, "SVCB": unsupported,
		},
		Wildcard:   true,
		MinTTL:     minTTL,
		MaxTTL:     maxTTL,
		DefaultTTL: defaultTTL,
		Atomic:     backend.AtomicRRset,
		Unshared:   "LiveDNS does not detect simultaneous changes, so the records of a cluster could be lost",
		Refuse: func(_ string, r backend.RRset) error {
			if strings.Contains(r.Name, "/") {
				// The name is a part of the request's path. It is not documented whether an escaped slash works, and the request
				// must not change another name.
				return errors.New("LiveDNS does not support names with a slash")
			}
			return nil
		},
	}
}
