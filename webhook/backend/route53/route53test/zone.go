package route53test

import (
	"fmt"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

type zone struct {
	id, name string // name is canonical, with a trailing dot
	spec     Zone
	sets     apicalltest.Sorted[*RecordSet] // keyed by RecordSet.sortKey; a record set is not changed after it was added
	busy     bool                           // a change is in progress
}

// Zone describes a hosted zone.
type Zone struct {
	Name    string
	ID      string // if it is empty, the server chooses an ID
	Private bool
	Comment string
	VPCs    []VPC
	Tags    map[string]string
}

// VPC is a network that a private zone is associated with.
type VPC struct{ Region, ID string }

// AddZone creates a hosted zone with its SOA and NS records and returns its ID. It panics if the name is invalid.
func (s *Server) AddZone(z Zone) string {
	name := mustCanonical("zone", z.Name)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastID++
	if z.ID == "" {
		z.ID = fmt.Sprintf("Z%013dTEST", s.lastID)
	}
	added := &zone{id: z.ID, name: name, spec: z, sets: apicalltest.NewSorted[*RecordSet]()}
	for _, r := range []RecordSet{
		{Name: name, Type: "NS", TTL: new(int64(172800)), Values: []string{"ns-1.awsdns-01.org.", "ns-2.awsdns-02.net."}},
		{Name: name, Type: "SOA", TTL: new(int64(900)),
			Values: []string{"ns-1.awsdns-01.org. awsdns-hostmaster.amazon.com. 1 7200 900 1209600 86400"}},
	} {
		added.put(r)
	}
	s.zones.Put(z.ID, added)
	return z.ID
}

// RemoveZone deletes a hosted zone.
func (s *Server) RemoveZone(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.zones.Delete(id)
}

// Put adds or replaces a record set without checking it, as another client would.
func (s *Server) Put(id string, r RecordSet) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r.Name = mustCanonical("record", r.Name)
	s.zones.Get(id).put(r)
}

// Remove deletes a record set, as another client would.
func (s *Server) Remove(id, name, typ, setID string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.zones.Get(id).sets.Delete(sortKey(mustCanonical("record", name), typ, setID))
}

// Records returns all record sets of a zone, including its SOA and NS records, in the order of the service.
func (s *Server) Records(id string) (all []RecordSet) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.zones.Get(id).sets.From("") {
		all = append(all, *r)
	}
	return all
}

func (r *RecordSet) sortKey() string { return sortKey(r.Name, r.Type, r.SetIdentifier) }

func (z *zone) put(r RecordSet) { z.sets.Put(r.sortKey(), &r) }

// named returns the record sets of a name.
func (z *zone) named(name string) (all []RecordSet) {
	for _, r := range z.sets.From(sortKey(name, "", "")) {
		if r.Name != name {
			break
		}
		all = append(all, *r)
	}
	return all
}

func (s *Server) info(id string) changeInfo {
	at := s.changes[id]
	status := "INSYNC"
	if time.Since(at) < s.options.SyncAfter {
		status = "PENDING"
	}
	return changeInfo{ID: "/change/" + id, Status: status, SubmittedAt: at.UTC().Format(time.RFC3339)}
}

func mustCanonical(kind, name string) string {
	canonical, err := canonicalName(name)
	if err != nil {
		panic(fmt.Sprintf("%s %q: %v", kind, name, err))
	}
	return canonical
}
