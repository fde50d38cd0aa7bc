package route53

import (
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
)

// The limits of the service (Developer Guide, Quotas; API reference, ResourceRecord and ResourceRecordSet).
const (
	maxValues        = 400   // values in one record set
	maxValueLength   = 4000  // characters in one value
	maxText          = 3953  // bytes of plain text that fit into one value, in strings of 255 with quotes and spaces
	maxSetID         = 128   // bytes of a set identifier
	batchRecords     = 1000  // ResourceRecord elements in one request
	batchCharacters  = 32000 // characters of all Value elements in one request
	replaceableChars = 16000 // characters of one record set, so that its old and new values fit into one request
	pageSize         = 300   // record sets in one page of a listing
	tagsPage         = 10    // zones whose tags are listed in one request
)

// Limits returns what the service can store, as far as it is known without a connection.
func (c Config) Limits() backend.Limits {
	neverPrivate := func(string) bool { return false }
	return limits(forms{Config: setting.WithDefaults(c), isPrivate: neverPrivate})
}

// limits returns what Route 53 can store (Developer Guide, Supported DNS Record Types).
func limits(f forms) backend.Limits {
	const reason = "this webhook does not support it; existing records of this type are kept unchanged"
	return backend.Limits{
		Types: listedTypes(),
		Missing: map[string]string{
			"CAA": reason, "DS": reason, "HTTPS": reason, "SSHFP": reason, "SVCB": reason, "TLSA": reason,
			"DNAME": "Route 53 does not support it",
		},
		Wildcard:     true,
		SetIDs:       true,
		Attrs:        append(attributes(), providerAttributes()...),
		DefaultTTL:   f.DefaultTTL,
		OwnershipTTL: 5 * time.Minute,
		MaxValues:    maxValues,
		MaxText:      maxText,
		Atomic:       backend.AtomicBatch,
		MaxBatch:     batchRecords,
		Refuse: func(zone string, r backend.RRset) error {
			_, err := f.form(zone, r)
			return err
		},
	}
}

// refuse returns why a record set cannot be stored.
func refuse(r backend.RRset) error {
	switch {
	case len(r.SetID) > maxSetID:
		return fmt.Errorf("a set identifier of %d bytes, at most %d can be stored", len(r.SetID), maxSetID)
	case r.Type == "NS" && strings.HasPrefix(r.Name, "*."):
		return fmt.Errorf("a wildcard name cannot have NS records")
	}
	total := 0
	for _, v := range r.Values {
		n := utf8.RuneCountInString(wireValue(r.Type, v))
		if n > maxValueLength {
			return fmt.Errorf("a value of %d characters with quotes and escapes, at most %d can be stored", n, maxValueLength)
		}
		total += n
	}
	if total > replaceableChars {
		return fmt.Errorf("values of %d characters together, at most %d can be replaced in one step", total, replaceableChars)
	}
	return nil
}
