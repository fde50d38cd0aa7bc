package azurednstest

import (
	"fmt"
	"math"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// The limits of DNS, in bytes.
const (
	maxLabelLength  = 63
	maxNameLength   = 253
	maxStringLength = 255 // of one string in a TXT record
)

// refusal is an error response.
type refusal struct {
	status        int
	code, message string
	retryAfter    time.Duration
	page          string // a web page instead of code and message
	bare          bool   // {"code":…} as from the DNS services, not {"error":{"code":…}} as from Resource Manager
}

func (r *refusal) Error() string { return fmt.Sprintf("%d %s: %s", r.status, r.code, r.message) }

func refused(status int, code, format string, a ...any) *refusal {
	return &refusal{status: status, code: code, message: fmt.Sprintf(format, a...), bare: true}
}

func badRequest(format string, a ...any) *refusal {
	return refused(http.StatusBadRequest, "BadRequest", format, a...)
}

func seconds(n int64) time.Duration { return time.Duration(n) * time.Second }

// refuse returns why the service does not store a record set, or nil. Each check quotes the source of its rule. mu is locked.
func (s *Server) refuse(z *zone, set *recordSet) error {
	checks := []func(*zone, *recordSet) *refusal{
		s.refuseType, s.refuseName, s.refuseTTL, s.refuseRecords, s.refuseText, s.refuseNeighbours, s.refuseFullZone,
	}
	for _, check := range checks {
		if r := check(z, set); r != nil {
			return r
		}
	}
	return nil
}

// refuseType: the types are those of RecordType in the REST APIs (2018-05-01, 2024-06-01). SOA "can be updated but not created"
// (RecordSets_CreateOrUpdate).
func (s *Server) refuseType(z *zone, set *recordSet) *refusal {
	unsupported := []string{"SOA"}
	if z.kind == Private {
		unsupported = []string{"SOA", "CAA", "NS"}
	}
	if recordTypes()[set.typ] == nil || slices.Contains(unsupported, set.typ) {
		return badRequest("The record type '%s' is not supported or cannot be created in zone '%s'.", set.typ, z.name)
	}
	for typ := range recordTypes() {
		if set.properties[recordKey(typ)] != nil && typ != set.typ {
			return badRequest("The record set of type '%s' holds records of type '%s'.", set.typ, typ)
		}
	}
	return nil
}

// refuseName: "Each label must only contain letters, numbers, underscores, and/or dashes. … A wildcard ('*' character) is permitted either
// as the single character in the name, or as the first label in the name" (the portal, quoted in MicrosoftDocs/azure-docs#30476). The API's
// message is from kubernetes-sigs/external-dns#2922. Wildcards exist "for all record types except NS and SOA" (dns-zones-records, "Wildcard
// records").
func (s *Server) refuseName(z *zone, set *recordSet) *refusal {
	if set.name == "@" {
		return nil
	}
	rest, wildcard := strings.CutPrefix(set.name, "*.")
	if (wildcard || set.name == "*") && set.typ == "NS" {
		return badRequest("Wildcard record sets of type 'NS' are not supported.")
	}
	hasValidLabels := isPlainName(rest) || set.name == "*"
	if !hasValidLabels || len(z.absolute(set.name)) > maxNameLength {
		return badRequest("The domain name '%s' is invalid. The provided record set relative name '%s' is invalid.", z.absolute(set.name),
			set.name)
	}
	return nil
}

func isPlainName(name string) bool {
	for label := range strings.SplitSeq(name, ".") {
		if label == "" || len(label) > maxLabelLength {
			return false
		}
		for _, c := range label {
			if !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_", c) {
				return false
			}
		}
	}
	return true
}

// refuseTTL: "any TTL value between 1 and 2,147,483,647 seconds" (dns-zones-records, "Time-to-live").
func (s *Server) refuseTTL(_ *zone, set *recordSet) *refusal {
	if ttl := set.ttl(); ttl < 1 || ttl > math.MaxInt32 {
		return badRequest("The TTL of record set '%s' is invalid. It must be between 1 and 2147483647.", set.name)
	}
	return nil
}

// refuseRecords: 20 records in one record set (includes/dns-limits.md). A CNAME set "can only contain a single record", and cannot be at
// the zone apex (dns-zones-records, "CNAME records"). `The domain name '"x"' is invalid.` (kubernetes-sigs/external-dns#4855)
func (s *Server) refuseRecords(_ *zone, set *recordSet) *refusal {
	values := set.values()
	if len(values) > s.options.MaxRecords {
		return badRequest("The number of records in record set '%s' exceeds the maximum of %d.", set.name, s.options.MaxRecords)
	}
	if set.typ == "CNAME" && set.name == "@" {
		return badRequest("A CNAME record set cannot be created at the zone apex.")
	}
	if set.typ == "CNAME" && len(values) == 0 && set.properties["targetResource"] == nil {
		return badRequest("The CNAME record set '%s' has no record.", set.name)
	}
	for _, v := range values {
		switch set.typ {
		case "A", "AAAA":
			if !isAddress(set.typ, v) {
				return badRequest("The value '%s' is not a valid address of an %s record.", v, set.typ)
			}
		case "CNAME", "NS", "PTR", "MX", "SRV":
			fields := strings.Fields(v)
			name := strings.TrimSuffix(fields[len(fields)-1], ".")
			isMalformed := strings.ContainsAny(v, `"\`) || len(name) > maxNameLength
			if name != "" && isMalformed {
				return badRequest("The domain name '%s' is invalid.", name)
			}
		}
	}
	return nil
}

// isAddress reports whether v is a value of the type, which is A or AAAA.
func isAddress(typ, v string) bool {
	a, err := netip.ParseAddr(v)
	if err != nil || a.Is4In6() || a.Zone() != "" {
		return false
	}
	if typ == "A" {
		return a.Is4()
	}
	return a.Is6()
}

// refuseText: strings of up to 255 characters, 4,096 in all records of the set and 1,024 in national clouds (dns-zones-records, "TXT
// records"). The shortest TXT value of terraform-provider-azurerm has one character.
func (s *Server) refuseText(_ *zone, set *recordSet) *refusal {
	total := 0
	texts, err := set.records("TXT")
	if err != nil {
		return badRequest("%v", err)
	}
	for _, r := range texts {
		size := 0
		for _, part := range stringsOf(r["value"]) {
			if len(part) > maxStringLength {
				return badRequest("The text string of record set '%s' is longer than 255 characters.", set.name)
			}
			size += len(part)
		}
		if size == 0 {
			return badRequest("The text of record set '%s' is empty.", set.name)
		}
		total += size
	}
	if total > s.options.MaxText {
		return badRequest("The texts of record set '%s' have %d characters together, the maximum is %d.", set.name, total, s.options.MaxText)
	}
	return nil
}

// refuseNeighbours: "CNAME record sets can't coexist with other record sets with the same name" (dns-zones-records, "CNAME records"). The
// messages are from kubernetes-sigs/external-dns#5358 and rcl-letsencrypt-auto-ssl/Lets-Encrypt-Auto#26.
func (s *Server) refuseNeighbours(z *zone, set *recordSet) *refusal {
	if set.typ != "CNAME" {
		if z.get(set.name, "CNAME") != nil {
			return refused(http.StatusConflict, "Conflict",
				"The record could not be created because a CNAME record with the same name already exists in this zone.")
		}
		return nil
	}
	for typ := range recordTypes() {
		if typ != "CNAME" && z.get(set.name, typ) != nil {
			return refused(http.StatusConflict, "Conflict",
				"The CNAME record could not be created because another record with the same name already exists in this zone.")
		}
	}
	return nil
}

// refuseFullZone: 10,000 record sets in a public zone, 25,000 in a private one (includes/dns-limits.md). The message is from
// openshift/console-operator#927.
func (s *Server) refuseFullZone(z *zone, set *recordSet) *refusal {
	limit := s.options.MaxRecordSets
	if limit == 0 {
		limit = map[Kind]int{Public: 10000, Private: 25000}[z.kind]
	}
	if limit > 0 && z.get(set.name, set.typ) == nil && z.sets.Len() >= limit {
		return refused(http.StatusConflict, "Conflict",
			"You have reached or exceeded the maximum number of record resources in zone '%s'. You have %d record resources of %d allowed.",
			z.name, z.sets.Len(), limit)
	}
	return nil
}

// refusePrecondition: the table of headers in dns-zones-records, "Etags". A mismatch is 412 (HTTP).
func refusePrecondition(existing *recordSet, c call) error {
	match := c.Header.Get("If-Match")
	switch {
	case c.Header.Get("If-None-Match") == "*" && existing != nil:
		return refused(http.StatusPreconditionFailed, "PreconditionFailed",
			"The Record set %s exists already and hence cannot be created again.", c.relativeName)
	case match == "":
		return nil
	case existing == nil, match != "*" && match != existing.etag:
		return refused(http.StatusPreconditionFailed, "PreconditionFailed",
			"The Record set %s has been modified (etag mismatch).", c.relativeName)
	}
	return nil
}
