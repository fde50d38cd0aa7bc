// Package route53test provides a fake of Amazon Route 53, and of the part of AWS STS that issues its credentials: an HTTP server on the
// loopback interface with their APIs of 2013-04-01 and 2011-06-15. It stores hosted zones in memory and rejects what the services reject.
//
// Requests and responses follow the service model in github.com/aws/aws-sdk-go-v2/service/route53, which contains the API reference, and
// the Developer Guide. Each error has its source.
package route53test

import (
	"net/http"
	"net/http/httptest"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// The credentials of the account's administrator.
const (
	AccessKeyID     = "AKIDADMINISTRATOR"
	SecretAccessKey = "not/a+real+secret"
	Account         = "111122223333"
)

// Options configure a Server. The zero value is the documented behavior.
type Options struct {
	// PageSize is the largest size of a page; 0: 300 record sets and 100 zones, as in the service.
	PageSize int
	// PerSecond is the largest number of requests in a second before others are throttled; 0: no limit.
	PerSecond int
	// Burst is the size of a token bucket that is refilled with PerSecond requests a second; 0: unused requests are not saved.
	// AWS documents 50 and 10 for an account.
	Burst int
	// ChangeBurst is the size of a token bucket for changes of record sets, which is refilled with 100 a second; 0: no limit.
	// AWS documents 1,500 for an account.
	ChangeBurst int
	// MaxRecordSets is the largest number of record sets in a zone. 0: 10,000; below 0: any number, as for a customer with a higher quota.
	MaxRecordSets int
	// Terse omits the records from InvalidChangeBatch.
	Terse bool
	// SyncAfter is how long a change stays PENDING.
	SyncAfter time.Duration
	// CredentialLife is how long credentials from STS are valid; 0: an hour.
	CredentialLife time.Duration
}

// WithQuota returns the options with the rate limits that AWS documents for an account, unless they have others.
func (o Options) WithQuota() Options {
	if o.PerSecond == 0 {
		o.PerSecond, o.Burst, o.ChangeBurst = 10, 50, 1500
	}
	return o
}

func (o Options) newLimit() (isExceeded func() bool) {
	if o.Burst == 0 {
		quota := &apicalltest.Quota{Requests: o.PerSecond, Per: time.Second}
		return quota.Exceeded
	}
	bucket := rate.NewLimiter(rate.Limit(o.PerSecond), o.Burst)
	return func() bool { return !bucket.Allow() }
}

type requests = apicalltest.Requests[Fault]

// Server is the service.
type Server struct {
	URL string // endpoint of both APIs, for AWS_ENDPOINT_URL

	requests
	options         Options
	handler         http.Handler
	http            *httptest.Server
	isLimitExceeded func() bool // counts a request
	changeBucket    *rate.Limiter

	mu           sync.Mutex
	zones        apicalltest.Sorted[*zone] // by ID
	lastID       int                       // number of IDs issued
	healthChecks map[string]bool           // IDs of health checks
	changes      map[string]time.Time
	denied       map[string]bool // operations, and names of records
	keys         map[string]*key
	roles        map[string]role
	tokens       map[string]string // role for each web identity token
}

// New starts a Server without zones.
func New(o Options) *Server {
	s := &Server{
		options: o, isLimitExceeded: o.newLimit(), changeBucket: rate.NewLimiter(100, o.ChangeBurst),
		zones: apicalltest.NewSorted[*zone](), healthChecks: map[string]bool{}, changes: map[string]time.Time{},
		denied: map[string]bool{},
		keys:   map[string]*key{AccessKeyID: {secret: SecretAccessKey, principal: "arn:aws:iam::" + Account + ":user/administrator"}},
		roles:  map[string]role{}, tokens: map[string]string{},
	}
	s.handler = s.routes()
	s.http = httptest.NewServer(s)
	s.URL = s.http.URL
	return s
}

// Close stops the server and its connections.
func (s *Server) Close() {
	s.http.CloseClientConnections()
	s.http.Close()
}

// Deny rejects an operation, for example "ChangeResourceRecordSets", with AccessDenied, or every change of a name, as with a condition on
// ChangeResourceRecordSetsNormalizedRecordNames.
func (s *Server) Deny(what string) { s.deny(what, true) }

// Allow reverts Deny.
func (s *Server) Allow(what string) { s.deny(what, false) }

func (s *Server) deny(what string, isDenied bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.denied[what] = isDenied
}

// AddHealthCheck adds the ID of a health check.
func (s *Server) AddHealthCheck(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.healthChecks[id] = true
}

// Fault is what happens to requests.
type Fault struct {
	Operation string // "ListResourceRecordSets"; "": any
	After     int    // number of requests before the first fault
	Times     int    // number of faults; the default is 1

	Delay  time.Duration // wait before the request is handled
	Status int           // HTTP status of an error that replaces the response; 0 means no error
	Code   string        // AWS error code
	Done   bool          // the request takes effect despite Status or Cut
	Cut    bool          // the connection is closed without a response
}

// Throttled returns the error for too many requests (API reference, Common Errors, Throttling).
func Throttled(operation string, times int) Fault {
	return Fault{Operation: operation, Times: times, Status: http.StatusBadRequest, Code: "Throttling"}
}

// Busy returns the error for a change while another one of the same zone is in progress (API reference, ChangeResourceRecordSets,
// PriorRequestNotComplete).
func Busy(times int) Fault {
	return Fault{Operation: "ChangeResourceRecordSets", Times: times, Status: http.StatusBadRequest, Code: "PriorRequestNotComplete"}
}

// Lost returns a fault with which a request takes effect, but its response is lost.
func Lost(operation string) Fault {
	return Fault{Operation: operation, Done: true, Cut: true}
}

// Inject adds a fault. Faults happen in the order in which they were added.
func (s *Server) Inject(f Fault) { s.Plan(apicalltest.ForOperation(f.Operation, f.After, f.Times), f) }
