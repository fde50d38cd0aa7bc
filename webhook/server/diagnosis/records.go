package diagnosis

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/status/finding"
)

// zoneIndex has what the records of a zone say about the targets of other records.
type zoneIndex struct {
	zone    string
	exists  map[string]bool   // the names with records; a delegation counts as a wildcard
	aliases map[string]string // the target of each CNAME, by name
}

// brokenRecords returns the records that a server accepts, but that clients cannot use. It omits the CNAMEs of the names in isReported.
func brokenRecords(zone string, records []backend.RRset, isReported map[string]bool) finding.Summary {
	index := zoneIndex{zone: zone, exists: map[string]bool{}, aliases: map[string]string{}}
	for _, r := range records {
		index.exists[r.Name] = true
		isDelegation := r.Type == "NS" && r.Name != zone
		if r.Type == "DNAME" || isDelegation {
			index.exists["*."+r.Name] = true
		}
		if r.Type == "CNAME" && len(r.Values) == 1 {
			index.aliases[r.Name] = targetIn(r.Values[0])
		}
	}

	found := finding.Summary{}
	for _, r := range records {
		switch {
		case r.Type == "CNAME" && isReported[r.Name]:
		case r.Type == "TXT":
			found.Add(r.Name, checkPolicies(r.Values))
		case strings.Contains(r.Name, "."+zone+"."+zone):
			found.Add(r.Name, "the name has its zone twice")
		case slices.Contains([]string{"CNAME", "MX", "SRV", "NS"}, r.Type):
			for _, value := range r.Values {
				if why := index.checkTarget(r.Key, targetIn(value)); why != "" {
					found.Add(r.Name, "its "+r.Type+" record points to "+targetIn(value)+", which "+why)
				}
			}
		}
	}
	return found
}

// targetIn returns the host name at the end of a value, or "" for the root.
func targetIn(value string) string {
	words := strings.Split(value, " ")
	return strings.TrimSuffix(words[len(words)-1], ".")
}

// checkTarget returns why a record cannot have a target, or "".
func (index zoneIndex) checkTarget(record backend.Key, target string) string {
	isInCluster := !strings.Contains(target, ".") || strings.HasSuffix(target, ".svc") || strings.HasSuffix(target, ".cluster.local")
	isInZone := backend.InZone(target, index.zone)
	switch {
	case target == "" || strings.HasPrefix(record.Name, "_acme-challenge."): // the target of a challenge only exists for minutes
		return ""
	case record.Type != "CNAME" && index.aliases[target] != "":
		return "is a CNAME, and must have addresses instead (RFC 2181 §10.3)"
	case index.aliases[target] == record.Name:
		return "leads back to it"
	case isInZone && !index.answers(target):
		return "this zone of the view does not have"
	case !isInZone && isInCluster:
		return "clients outside the cluster cannot resolve"
	}
	return ""
}

// answers reports whether a name, or a wildcard above it, exists.
func (index zoneIndex) answers(name string) bool {
	_, parent, hasParent := strings.Cut(name, ".")
	for hasParent {
		if index.exists["*."+parent] {
			return true
		}
		_, parent, hasParent = strings.Cut(parent, ".")
	}
	return index.exists[name]
}

// checkPolicies returns why mail servers ignore the SPF or DMARC policy in some TXT values, or "".
func checkPolicies(values []string) string {
	for _, version := range []string{"v=spf1", "v=DMARC1"} {
		policies := 0
		for _, value := range values {
			if strings.HasPrefix(value, version) {
				policies++
			}
		}
		if policies > 1 {
			return "it has several TXT values with " + version + ", so mail servers use none: merge them"
		}
	}
	return ""
}
