package clouddns

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/api/dns/v1"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
)

type (
	recordSet = dns.ResourceRecordSet

	content = batchwrite.Content[*recordSet]
	record  = batchwrite.Record[*recordSet] // Raw is as Cloud DNS returned it, because a deletion must contain exactly that
	edit    = batchwrite.Edit[*recordSet]
)

// Read implements hosted.Service.
func (s *service) Read(ctx context.Context, zone string, last *content) (managedZone, *content, error) {
	managed, err := s.Find(ctx, zone)
	if err != nil {
		return managed, nil, err
	}

	size := 0
	if last != nil {
		size = last.Count
	}
	c := batchwrite.NewContent[*recordSet](size)
	hasSOA := false
	const allNames = ""
	err = s.client.records(ctx, managed, allNames, func(page []*recordSet) {
		for _, raw := range page {
			if raw.Type == "SOA" && nameOf(raw) == zone {
				hasSOA = true
			}
			c.Add(toRecord(zone, raw))
		}
	})
	switch {
	case err != nil:
		return managed, nil, err
	case !hasSOA: // every managed zone has a SOA record
		return managed, nil, fmt.Errorf("the listing of %s has no SOA record, so it is incomplete", managed)
	}
	return managed, c.Or(last), nil // last itself if the records are the same, so that callers recognize an unchanged zone
}

// nameOf returns the canonical name of a record set, or its name without the last dot if it has no canonical form.
func nameOf(raw *recordSet) string {
	if name, err := backend.Name(raw.Name); err == nil {
		return name
	}
	return strings.TrimSuffix(raw.Name, ".")
}

// toRecord converts a record set. One that cannot be decoded is marked as foreign, so that it is neither listed nor changed.
func toRecord(zone string, raw *recordSet) record {
	r := record{Key: backend.Key{Name: nameOf(raw), Type: raw.Type}, Raw: raw}
	set, err := decode(zone, raw)
	if err != nil {
		r.Foreign = errForeign
		return r
	}
	r.Set = &set
	return r
}

var errForeign = errors.New("the existing record has a routing policy, or values in an unknown form; it is not changed")

// decode is the opposite of encode. It returns an error for record sets that spokedns does not manage: other types, routing policies, the
// NS records of the apex, and invalid values.
func decode(zone string, raw *recordSet) (backend.RRset, error) {
	set := backend.RRset{Key: backend.Key{Name: raw.Name, Type: raw.Type}, TTL: time.Duration(raw.Ttl) * time.Second}
	switch {
	case raw.RoutingPolicy != nil || len(raw.Rrdatas) == 0:
		return set, errForeign
	case !slices.Contains(types(), raw.Type):
		return set, errForeign
	case raw.Type == "NS" && nameOf(raw) == zone:
		return set, errForeign
	}

	set.Values = raw.Rrdatas
	if raw.Type == "TXT" {
		set.Values = make([]string, len(raw.Rrdatas))
		for i, v := range raw.Rrdatas {
			text, err := unquote(v)
			if err != nil {
				return set, err
			}
			set.Values[i] = text
		}
	}
	return backend.Canonical(set)
}
