package clouddnstest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

type change struct {
	Kind      string   `json:"kind,omitempty"`
	ID        string   `json:"id,omitempty"`
	Status    string   `json:"status,omitempty"`
	StartTime string   `json:"startTime,omitempty"`
	Additions []Record `json:"additions,omitempty"`
	Deletions []Record `json:"deletions,omitempty"`
}

func (c change) applyTo(z *zone) {
	for _, d := range c.Deletions {
		z.sets.Delete(d.key())
	}
	for _, a := range c.Additions {
		z.sets.Put(a.key(), &a)
	}
}

// createChange is changes.create: "atomically updates the ResourceRecordSet collection".
func (s *Server) createChange(r *http.Request) (any, *refusal) {
	z, why := s.zoneOf(r)
	if why != nil {
		return nil, why
	}
	if z.Config != "" {
		return nil, refuse(http.StatusBadRequest, "invalid", "The zone '%s' has a %s; records cannot be changed in it.", z.Name, z.Config)
	}

	var c change
	if err := json.NewDecoder(r.Body).Decode(&c); err != nil {
		return nil, refuse(http.StatusBadRequest, "parseError", "Parse Error")
	}
	if len(c.Additions)+len(c.Deletions) == 0 {
		return nil, refuse(http.StatusBadRequest, "required", "Required parameter is missing: 'entity.change'")
	}
	for i, a := range c.Additions {
		c.Additions[i] = normalized(a)
	}
	for i, d := range c.Deletions {
		c.Deletions[i] = normalized(d)
	}

	isDenied := func(r Record) bool { return s.isGranted != nil && !s.isGranted(r.Name) }
	if slices.ContainsFunc(slices.Concat(c.Additions, c.Deletions), isDenied) {
		return nil, refuse(http.StatusForbidden, "forbidden", "Forbidden")
	}
	for _, check := range []func(*zone, change) *refusal{s.checkSize, s.checkAdditions, s.checkDeletions, s.checkExisting, s.checkResult} {
		if why := check(z, c); why != nil {
			return nil, why
		}
	}

	c.applyTo(z)
	s.nextID++
	return change{
		Kind: "dns#change", ID: fmt.Sprint(s.nextID), Status: "pending", StartTime: time.Now().UTC().Format(time.RFC3339),
		Additions: c.Additions, Deletions: c.Deletions,
	}, nil
}

// checkSize checks the quotas of a change. The message is from kubernetes-sigs/external-dns#1028.
func (s *Server) checkSize(_ *zone, c change) (why *refusal) {
	exceeded := func(what string) {
		why = why.and(refuse(http.StatusForbidden, "quotaExceeded", "The change would exceed quota for %s per change.", what))
	}
	if len(c.Additions) > s.limits.Additions {
		exceeded("additions")
	}
	if len(c.Deletions) > s.limits.Deletions {
		exceeded("deletions")
	}
	bytes := 0
	for _, r := range slices.Concat(c.Additions, c.Deletions) {
		for _, v := range r.Rrdatas {
			bytes += len(v)
		}
	}
	if bytes > s.limits.Bytes {
		exceeded("total rrdata size")
	}
	return why
}

func (s *Server) checkAdditions(z *zone, c change) (why *refusal) {
	seen := map[string]bool{}
	for i, a := range c.Additions {
		at := s.entityPath("additions", i, a)
		switch {
		case seen[a.key()]:
			why = why.and(refuse(http.StatusConflict, "alreadyExists", "The resource '%s' named '%s (%s)' already exists", at, a.Name, a.Type))
		case len(a.Rrdatas) > s.limits.RecordsPerSet: // resourceRecordsPerRrset
			why = why.and(refuse(http.StatusForbidden, "quotaExceeded", "The change would exceed quota for resource records per rrset in '%s'.", at))
		case a.Type == "NS" && len(a.Rrdatas) > s.limits.Delegation: // nameserversPerDelegation
			why = why.and(refuse(http.StatusForbidden, "quotaExceeded", "The change would exceed quota for name servers per delegation in '%s'.",
				at))
		default:
			if field, value := invalidField(z, a); field != "" {
				why = why.and(refuse(http.StatusBadRequest, "invalid", "Invalid value for '%s%s': '%s'", at, field, value))
			}
		}
		seen[a.key()] = true
	}
	return why
}

// checkDeletions: deletions "must match existing data exactly" (dns-api.json, Change.deletions), or preconditionFailed
// (https://cloud.google.com/dns/docs/error-messages).
func (s *Server) checkDeletions(z *zone, c change) (why *refusal) {
	for i, d := range c.Deletions {
		at := s.entityPath("deletions", i, d)
		existing := z.sets.Get(d.key())
		switch {
		case existing == nil:
			why = why.and(refuse(http.StatusNotFound, "notFound", "The '%s' resource named '%s (%s)' does not exist.", at, d.Name, d.Type))
		case !matchesDeletion(*existing, d):
			why = why.and(refuse(http.StatusPreconditionFailed, "conditionNotMet", "Precondition not met for '%s'", at))
		}
	}
	return why
}

func matchesDeletion(existing, deletion Record) bool {
	lacksPolicy := existing.RoutingPolicy != nil && deletion.RoutingPolicy == nil
	return existing.TTL == deletion.TTL && sameValues(existing.Rrdatas, deletion.Rrdatas) && !lacksPolicy
}

// checkExisting: an addition of what exists is alreadyExists (https://cloud.google.com/dns/docs/error-messages).
func (s *Server) checkExisting(z *zone, c change) (why *refusal) {
	for i, a := range c.Additions {
		hasSameKey := func(d Record) bool { return d.key() == a.key() }
		if z.sets.Get(a.key()) != nil && !slices.ContainsFunc(c.Deletions, hasSameKey) {
			why = why.and(refuse(http.StatusConflict, "alreadyExists", "The resource '%s' named '%s (%s)' already exists",
				s.entityPath("additions", i, a), a.Name, a.Type))
		}
	}
	return why
}

// checkResult checks the zone after the change.
func (s *Server) checkResult(z *zone, c change) (why *refusal) {
	after := &zone{sets: z.sets.Clone()}
	c.applyTo(after)
	// A zone always has its SOA and NS (https://cloud.google.com/dns/docs/error-messages, invalidZoneApex).
	if after.sets.Get(apicalltest.Key(z.DNSName, "SOA")) == nil || after.sets.Get(apicalltest.Key(z.DNSName, "NS")) == nil {
		why = why.and(refuse(http.StatusBadRequest, "invalidZoneApex",
			"The resource record set of type SOA or NS at the zone apex cannot be deleted."))
	}
	for i, a := range c.Additions {
		hasCNAME := after.sets.Get(apicalltest.Key(a.Name, "CNAME")) != nil
		if !hasCNAME || len(after.at(a.Name)) == 1 {
			continue
		}
		// The message is from kubernetes-sigs/external-dns#3885.
		at := s.entityPath("additions", i, a)
		why = why.and(refuse(http.StatusBadRequest, "cnameResourceRecordSetConflict",
			"The resource record set '%s' is invalid because the DNS name '%s' "+
				"may have either one CNAME resource record set or resource record sets of other types, but not both.", at, a.Name))
	}
	grows := after.sets.Len() > z.sets.Len()
	exceedsQuota := s.limits.SetsPerZone > 0 && after.sets.Len() > s.limits.SetsPerZone
	if grows && exceedsQuota {
		why = why.and(refuse(http.StatusForbidden, "quotaExceeded", "The change would exceed quota for resource record sets per managed zone."))
	}
	return why
}

// entityPath returns a part of the change as messages name it.
func (s *Server) entityPath(list string, i int, r Record) string {
	switch {
	case s.limits.VagueMessage:
		return "entity.change"
	case s.limits.IndexedMessage:
		return fmt.Sprintf("entity.change.%s[%d]", list, i)
	}
	return fmt.Sprintf("entity.change.%s[%s][%s]", list, r.Name, r.Type)
}

// normalized returns an RRset as the service stores it: with a name in lower case and TXT values in quotes.
func normalized(r Record) Record {
	r.Name = strings.ToLower(r.Name)
	if r.Type != "TXT" {
		return r
	}
	r.Rrdatas = slices.Clone(r.Rrdatas)
	for i, v := range r.Rrdatas {
		if v != "" && !strings.Contains(v, `"`) {
			r.Rrdatas[i] = `"` + strings.Join(strings.Fields(v), `" "`) + `"`
		}
	}
	return r
}

func sameValues(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}
