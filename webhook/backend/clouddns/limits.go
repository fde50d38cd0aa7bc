package clouddns

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
)

// The limits of https://cloud.google.com/dns/quotas. A change has limits for its additions, its deletions, and the data of both.
const (
	maxData       = 100_000 // bytes of rrdatas in one change
	maxValues     = 100     // records in one RRset
	maxDelegation = 8       // name servers of one delegation
	// maxSet is the largest data of an RRset that one change can replace.
	maxSet = maxData / 2
	// maxText leaves room in maxSet for the quotes around every 255 bytes.
	maxText = 49_000
)

// types returns the supported record types, sorted.
func types() []string {
	return []string{"A", "AAAA", "CNAME", "MX", "NAPTR", "NS", "PTR", "SRV", "TXT"}
}

// limits returns what Cloud DNS can store (https://cloud.google.com/dns/docs/records-overview). isPrivate reports whether a zone is known
// to be private.
func limits(batch int, defaultTTL time.Duration, isPrivate func(zone string) bool) backend.Limits {
	return backend.Limits{
		Types: types(),
		Missing: map[string]string{
			"ALIAS": "Cloud DNS supports it only at the zone's own name in public zones; use addresses",
			"CAA":   "this webhook does not support it; existing records of this type are kept unchanged",
			"DNAME": "Cloud DNS has no DNAME records",
			"TLSA":  "this webhook does not support it; existing records of this type are kept unchanged",
		},
		Wildcard:     true,
		MaxTTL:       backend.MaxTTL, // dns-api.json, ResourceRecordSet.ttl: int32
		DefaultTTL:   defaultTTL,
		OwnershipTTL: 5 * time.Minute,
		MaxValues:    maxValues,
		MaxText:      maxText,
		Atomic:       backend.AtomicUnit,
		MaxBatch:     batch,
		Refuse: func(zone string, r backend.RRset) error {
			if r.Type == "NS" && isPrivate(zone) {
				return errors.New("a private zone has no delegations in Cloud DNS")
			}
			return refuse(r)
		},
	}
}

// Limits returns what the service can store, as far as it is known without a connection.
func (c Config) Limits() backend.Limits {
	c = setting.WithDefaults(c)
	neverPrivate := func(string) bool { return false }
	return limits(c.BatchSize, c.DefaultTTL, neverPrivate)
}

// refuse returns why an RRset cannot be stored, for reasons that the fields of backend.Limits cannot express.
func refuse(r backend.RRset) error {
	switch {
	case r.Type == "NS" && strings.HasPrefix(r.Name, "*."):
		return errors.New("a wildcard cannot be of type NS")
	case r.Type == "NS" && len(r.Values) > maxDelegation:
		return fmt.Errorf("%d name servers, at most %d can be stored", len(r.Values), maxDelegation)
	}
	if n := dataSize(encode(&r).Rrdatas); n > maxSet {
		return fmt.Errorf("values of %d bytes in all, with quotes and escapes; at most %d can be stored", n, maxSet)
	}
	return nil
}

// dataSize returns the size of rrdatas in bytes, which counts towards maxData.
func dataSize(rrdatas []string) int {
	n := 0
	for _, v := range rrdatas {
		n += len(v)
	}
	return n
}
