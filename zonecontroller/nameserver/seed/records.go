package seed

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

// Records returns the content of a zone as resource records, the SOA record first. Values must be canonical (see
// backend.Canonical); types without a canonical form are in presentation format (RFC 1035 §5.1).
func Records(zone string, content []backend.RRset) ([]dns.RR, error) {
	var out []dns.RR
	soaIndex := -1
	for _, set := range content {
		if !backend.InZone(set.Name, zone) {
			return nil, fmt.Errorf("%s is not in the zone", set.Key)
		}
		if set.Type == "SOA" {
			if soaIndex >= 0 || set.Name != zone || len(set.Values) != 1 {
				return nil, errors.New("a zone has one SOA record, at its own name")
			}
			soaIndex = len(out)
		}
		for _, v := range zoneFileValues(set) {
			rr, err := record(set, v)
			if err != nil {
				return nil, err
			}
			out = append(out, rr)
		}
	}
	if soaIndex < 0 {
		return nil, errors.New("there is no SOA record")
	}
	soa := out[soaIndex]
	others := slices.Delete(out, soaIndex, soaIndex+1)
	return slices.Insert(others, 0, soa), nil
}

// zoneFileValues returns the values of an RRset in the syntax of a zone file. If the values do not determine the records, as for TXT
// records with several short strings, the RRset has the data of each record in hex, which is used instead.
func zoneFileValues(set backend.RRset) (values []string) {
	switch hexRecords := set.Attrs[rfc2136.AttrData]; {
	case hexRecords != "":
		for data := range strings.FieldsSeq(hexRecords) {
			values = append(values, fmt.Sprintf(`\# %d %s`, hex.DecodedLen(len(data)), data)) // RFC 3597 §5
		}
	case set.Type == "TXT":
		for _, text := range set.Values {
			values = append(values, backend.ASCIIStrings(text))
		}
	default:
		values = set.Values
	}
	return values
}

func record(set backend.RRset, value string) (dns.RR, error) {
	if strings.ContainsAny(value, "\r\n") {
		return nil, fmt.Errorf("%s: %q is more than one line", set.Key, value)
	}
	rr, err := dns.NewRR(fmt.Sprintf(". %d IN %s %s", set.TTL/time.Second, set.Type, value))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: %q: %w", set.Key, value, err)
	case rr == nil || dns.Type(rr.Header().Rrtype).String() != set.Type:
		return nil, fmt.Errorf("%s: %q is not a value of this type", set.Key, value)
	}
	rr.Header().Name = dns.Fqdn(set.Name) // not parsed, because special characters have another meaning in zone files
	return rr, nil
}
