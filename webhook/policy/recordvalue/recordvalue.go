// Package recordvalue parses the values of targets, and knows which values of a DNSEndpoint external-dns skips.
package recordvalue

import (
	"fmt"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"
)

// WhyInvalid returns why external-dns skips a record such as SRV that has this value, or "".
func WhyInvalid(typ, value string) string {
	switch targets := (endpoint.Targets{value}); {
	case typ == endpoint.RecordTypeSRV && !targets.ValidateSRVRecord():
		return fmt.Sprintf(`the SRV target %q must be like "1 50 5060 sip.example.org.", with the final dot`, value)
	case typ == endpoint.RecordTypeMX && !targets.ValidateMXRecord():
		return fmt.Sprintf(`the MX target %q must be like "10 mail.example.org"`, value)
	case typ == endpoint.RecordTypeNAPTR && !strings.HasSuffix(value, "."):
		return fmt.Sprintf("the NAPTR target %q must end with a dot", value)
	}
	return ""
}
