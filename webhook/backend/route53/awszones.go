package route53

import (
	_ "embed"
	"strings"
)

// The hosted zones of AWS services that can contain the target of an alias. Each line has a domain suffix and the ID of the zone, from the
// page "endpoints and quotas" of the service in the AWS General Reference.
var (
	//go:embed awszones.txt
	serviceZones string
	//go:embed awsbuckets.txt
	bucketZones string // for the endpoints of websites in S3, which are whole names
)

// zoneIn returns the ID for a name in one of these tables, or "".
func zoneIn(table, name string) string {
	_, found, _ := strings.Cut(table, "\n"+name+" ")
	id, _, _ := strings.Cut(found, "\n")
	return id
}
