// Package azurednstest provides a fake of Azure's DNS services: their REST APIs behind HTTPS, with zones, record sets, ETags and the errors
// of the real services, and the endpoints that issue tokens.
//
// It rejects what the real services are documented, or were seen, to reject. refuse.go has the source of each error.
package azurednstest

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// Kind is the service that contains a zone.
type Kind string

// The kinds of zones.
const (
	Public  Kind = "public"
	Private Kind = "private"
)

// Options change the services. The zero value is the documented behavior of Azure's public cloud.
type Options struct {
	// PageSize limits the elements in a page. With 0, a page has 100 elements, or as many as $top requests.
	PageSize int
	// LargestPage is the highest $top. 0: 1,000.
	LargestPage int
	// MaxRecords is the largest number of records in a record set. 0: 20.
	MaxRecords int
	// MaxRecordSets is the largest number of record sets in a zone. 0: 10,000 in public zones, 25,000 in private ones; below 0: any number,
	// as for a customer with a higher limit.
	MaxRecordSets int
	// MaxText is the largest number of bytes in all TXT values of a record set. 0: 4,096; national clouds have 1,024.
	MaxText int
	// ListingsPerMinute limits the requests that list a zone. Azure allows 60, and 100 for private zones. 0: no limit.
	ListingsPerMinute int
	// ChangesPerMinute limits the writes and deletes in a zone. Azure allows 200, and 60 for private zones. 0: no limit.
	ChangesPerMinute int
	// Bucket limits the reads, the writes and the deletes of a subscription. The zero value is no limit.
	Bucket Bucket
	// TokenLife is how long an access token is valid. 0: an hour.
	TokenLife time.Duration
}

// WithQuota returns the options with the rate limits that Azure documents for a public zone, and for the writes of a subscription. It keeps
// the limits that are set.
func (o Options) WithQuota() Options {
	o.ListingsPerMinute = cmp.Or(o.ListingsPerMinute, 60)
	o.ChangesPerMinute = cmp.Or(o.ChangesPerMinute, 200)
	o.Bucket = cmp.Or(o.Bucket, Bucket{Size: 200, PerSecond: 10})
	return o
}

// Bucket is a token bucket: Size requests at once, refilled by PerSecond.
type Bucket struct{ Size, PerSecond int }

// The identities that the token endpoints know.
const (
	Tenant       = "11111111-1111-1111-1111-111111111111"
	ClientID     = "22222222-2222-2222-2222-222222222222"
	ClientSecret = "s3cret~of~the~service~principal"
	// FederatedToken is the valid content of a workload's token file.
	FederatedToken = "eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJzeXN0ZW06c2VydmljZWFjY291bnQ6ZG5zOnNwb2tlZG5zIn0.c2ln"
)

// Server contains zones. It is an http.Handler for Azure Resource Manager, the authority (Microsoft Entra ID) and managed identity.
type Server struct {
	requests // by operation: "RecordSets_CreateOrUpdate", "Zones_ListByResourceGroup", "Token"
	options  Options
	delay    atomic.Int64 // delay of every response, in nanoseconds
	http     http.Handler

	mu     sync.Mutex
	zones  apicalltest.Sorted[*zone] // by lower-case resource ID
	serial int                       // number of ETags issued
	limits map[string]*rate.Limiter
	tokens map[string]time.Time // when each access token expires
	denied []string             // lower-case scopes without permissions

	listening *listening
}

// New returns a server without zones that does not listen.
func New(o Options) *Server {
	o.MaxRecords = cmp.Or(o.MaxRecords, 20)
	o.LargestPage = cmp.Or(o.LargestPage, 1000)
	o.MaxText = cmp.Or(o.MaxText, 4096)
	o.TokenLife = cmp.Or(o.TokenLife, time.Hour)
	s := &Server{options: o, zones: apicalltest.NewSorted[*zone](), limits: map[string]*rate.Limiter{}, tokens: map[string]time.Time{}}
	s.http = s.handler()
	return s
}

// AddZone creates a zone and returns its resource ID.
func (s *Server) AddZone(subscription, resourceGroup, name string, kind Kind) string {
	z := &zone{subscription: subscription, group: resourceGroup, name: name, kind: kind, sets: apicalltest.NewSorted[*recordSet]()}
	s.mu.Lock()
	defer s.mu.Unlock()
	if kind == Public {
		z.add(newRecordSet("@", "SOA", 3600, "ns1-01.azure-dns.com. azuredns-hostmaster.microsoft.com 1"), s.newETag())
		z.add(newRecordSet("@", "NS", 172800, "ns1-01.azure-dns.com.", "ns2-01.azure-dns.net."), s.newETag())
	} else {
		z.add(newRecordSet("@", "SOA", 3600, "azureprivatedns.net azuredns-hostmaster.microsoft.com 1"), s.newETag())
	}
	s.zones.Put(strings.ToLower(z.id()), z)
	return z.id()
}

// RemoveZone deletes a zone.
func (s *Server) RemoveZone(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.zones.Delete(strings.ToLower(id))
}

// Put adds or replaces a record set, as another client would. It panics if the service would reject it.
func (s *Server) Put(id string, r backend.RRset) {
	s.mu.Lock()
	defer s.mu.Unlock()
	z := s.mustZone(id)
	set := newRecordSet(z.relative(r.Name), r.Type, int64(r.TTL.Seconds()), r.Values...)
	if err := s.refuse(z, set); err != nil {
		panic(fmt.Sprintf("azurednstest: put %s: %v", r.Key, err))
	}
	z.add(set, s.newETag())
}

// PutRaw adds or replaces a record set with these properties of the REST API, for example with metadata, an alias or a CAA record.
func (s *Server) PutRaw(id, relativeName, typ, properties string) {
	set, err := parseRecordSet(relativeName, typ, []byte(properties))
	if err != nil {
		panic("azurednstest: " + err.Error())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mustZone(id).add(set, s.newETag())
}

// Raw returns the properties of a record set in JSON, or "" if it does not exist.
func (s *Server) Raw(id, relativeName, typ string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	set := s.mustZone(id).get(relativeName, typ)
	if set == nil {
		return ""
	}
	return string(apicalltest.JSON(set.properties))
}

// Remove deletes a record set, as another client would.
func (s *Server) Remove(id string, key backend.Key) {
	s.mu.Lock()
	defer s.mu.Unlock()
	z := s.mustZone(id)
	z.sets.Delete(apicalltest.Key(z.relative(key.Name), key.Type))
}

// Records returns the record sets of a zone in canonical form, except its SOA and NS records.
func (s *Server) Records(id string) (records []backend.RRset) {
	s.mu.Lock()
	defer s.mu.Unlock()
	z := s.mustZone(id)
	for _, set := range z.sets.From("") {
		if !set.isApexSOAOrNS() {
			records = append(records, set.rrset(z))
		}
	}
	return records
}

// Forget sets the counts of requests to zero.
func (s *Server) Forget() { s.Reset() }

// Deny removes all permissions for a resource and everything below it: a zone, a resource group, a subscription, or the lists of one
// service ("/subscriptions/…/providers/Microsoft.Network/privateDnsZones").
func (s *Server) Deny(scope string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.denied = append(s.denied, strings.ToLower(scope))
}

// Allow restores all permissions.
func (s *Server) Allow() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.denied = nil
}

func (s *Server) mustZone(id string) *zone {
	z := s.zones.Get(strings.ToLower(id))
	if z == nil {
		panic("azurednstest: no zone " + id)
	}
	return z
}

// newETag returns a new ETag. Each write gets its own (dns-zones-records, "Etags"). mu is locked.
func (s *Server) newETag() string {
	s.serial++
	return fmt.Sprintf("%08x-0000-4000-8000-%012x", s.serial, s.serial)
}

var _ http.Handler = (*Server)(nil)
