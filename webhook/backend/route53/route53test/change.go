package route53test

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// The limits of a request (Developer Guide, Quotas, Maximums on ChangeResourceRecordSets requests).
const (
	maxRecords    = 1000
	maxCharacters = 32000
)

// size returns the number of ResourceRecord elements in a change batch, and of the characters in their values. An UPSERT counts twice.
func (c changeRequest) size() (records, characters int) {
	for _, change := range c.ChangeBatch.Changes {
		times := 1
		if change.Action == "UPSERT" {
			times = 2
		}
		if change.ResourceRecordSet == nil {
			continue
		}
		records += times * len(change.ResourceRecordSet.Values)
		for _, v := range change.ResourceRecordSet.Values {
			characters += times * utf8.RuneCountInString(v)
		}
	}
	return records, characters
}

// change makes all changes of a batch, or none if one of them is rejected. mu is locked.
func (s *Server) change(z *zone, c changeRequest) (changeInfo, *refusal) {
	if len(c.ChangeBatch.Changes) == 0 { // ChangeBatch, Changes: required
		return changeInfo{}, refused(http.StatusBadRequest, "InvalidInput", "ChangeBatch has no changes")
	}
	records, characters := c.size()
	if records > maxRecords {
		return changeInfo{}, s.invalid([]string{"Number of records limit of 1000 exceeded."})
	}
	if characters > maxCharacters {
		return changeInfo{}, s.invalid([]string{"Number of characters limit of 32000 exceeded."})
	}

	if s.options.ChangeBurst > 0 && !s.changeBucket.AllowN(time.Now(), len(c.ChangeBatch.Changes)) {
		return changeInfo{}, refused(http.StatusBadRequest, "Throttling", "Rate exceeded")
	}

	draft := *z
	draft.sets = z.sets.Clone()
	if failure := s.changeDraft(&draft, c); failure != nil {
		return changeInfo{}, failure
	}

	// Developer Guide, Quotas: records per hosted zone. The message is a guess.
	if limit := cmp.Or(s.options.MaxRecordSets, 10_000); limit > 0 && draft.sets.Len() > max(limit, z.sets.Len()) {
		return changeInfo{}, s.invalid([]string{fmt.Sprintf("The limit of %d resource record sets in the hosted zone is exceeded.", limit)})
	}

	z.sets = draft.sets
	s.lastID++
	id := fmt.Sprintf("C%013d", s.lastID)
	s.changes[id] = time.Now()
	return s.info(id), nil
}

// changeDraft makes the changes in a copy of the zone. Errors with a code of their own end it at once. All others are collected for one
// InvalidChangeBatch.
func (s *Server) changeDraft(draft *zone, c changeRequest) *refusal {
	var messages []string
	touched := map[string]bool{}
	for _, change := range c.ChangeBatch.Changes {
		r := change.ResourceRecordSet
		if r == nil {
			return refused(http.StatusBadRequest, "InvalidInput", "a change has no ResourceRecordSet")
		}
		name, err := canonicalName(r.Name)
		if err != nil {
			messages = append(messages, fmt.Sprintf("FATAL problem: InvalidDomainName (%v) encountered with '%s'", err, r.Name))
			continue
		}
		r.Name = name
		if s.denied[name] || s.denied[strings.TrimSuffix(name, ".")] {
			return refused(http.StatusForbidden, "AccessDenied",
				"User is not authorized to perform: route53:ChangeResourceRecordSets on resource: arn:aws:route53:::hostedzone/"+draft.id+
					" because no identity-based policy allows the action")
		}
		touched[name] = true
		switch err := s.changeOne(draft, change.Action, *r); {
		case errors.Is(err, errNoHealthCheck):
			return refused(http.StatusNotFound, "NoSuchHealthCheck", "No health check exists with the specified ID: "+r.HealthCheckID)
		case errors.Is(err, errAction):
			return refused(http.StatusBadRequest, "InvalidInput", err.Error())
		case err != nil:
			messages = append(messages, err.Error())
		}
	}
	if len(messages) > 0 {
		return s.invalid(messages)
	}

	// Each change is valid by itself. The resulting record sets of each name must also fit together.
	for _, name := range slices.Sorted(maps.Keys(touched)) {
		messages = append(messages, draft.refuseGroup(name)...)
	}
	if len(messages) > 0 {
		return s.invalid(messages)
	}
	return nil
}

var errAction = errf("Action is CREATE, DELETE or UPSERT")

// changeOne makes one change in a copy of the zone (ChangeResourceRecordSets, Create, Delete, and Upsert).
func (s *Server) changeOne(draft *zone, action string, r RecordSet) error {
	existing := draft.sets.Get(r.sortKey())
	which := fmt.Sprintf("[name='%s', type='%s']", r.Name, r.Type)
	if r.SetIdentifier != "" {
		which = fmt.Sprintf("[name='%s', type='%s', set-identifier='%s']", r.Name, r.Type, r.SetIdentifier)
	}

	switch action {
	case "DELETE":
		if r.AliasTarget != nil {
			r.AliasTarget = normalized(*r.AliasTarget)
		}
		switch {
		case r.Name == draft.name && (r.Type == "SOA" || r.Type == "NS"): // Developer Guide, SOA and NS records
			return errf("A HostedZone must contain at least one NS record for the zone itself.")
		case existing == nil:
			return errf("Tried to delete resource record set %s but it was not found", which)
		case !existing.same(r):
			return errf("Tried to delete resource record set %s but the values provided do not match the current values", which)
		}
		draft.sets.Delete(r.sortKey())
		return nil
	case "CREATE":
		if existing != nil {
			return errf("Tried to create resource record set %s but it already exists", which)
		}
		return s.putIfValid(draft, r)
	case "UPSERT":
		return s.putIfValid(draft, r)
	}
	return errAction
}

// putIfValid adds or replaces a record set, or returns why it is invalid.
func (s *Server) putIfValid(draft *zone, r RecordSet) error {
	if err := errors.Join(s.refuse(draft, r), s.refuseRouting(r)); err != nil {
		return err
	}
	if r.AliasTarget != nil {
		r.AliasTarget = normalized(*r.AliasTarget)
	}
	draft.put(r)
	return nil
}

// normalized returns an alias as the service stores it: with a canonical name.
func normalized(a Alias) *Alias {
	if name, err := canonicalName(a.DNSName); err == nil {
		a.DNSName = name
	}
	return &a
}

// refusal is an error response.
type refusal struct {
	status        int
	code, message string
}

func refused(status int, code, message string) *refusal {
	return &refusal{status: status, code: code, message: message}
}

// invalid returns InvalidChangeBatch with all reasons in one message, as the service sends them. Only the API reference shows a list.
func (s *Server) invalid(messages []string) *refusal {
	r := refused(http.StatusBadRequest, "InvalidChangeBatch", "The change batch is not valid")
	if !s.options.Terse {
		r.message = "[" + strings.Join(messages, ", ") + "]"
	}
	return r
}
