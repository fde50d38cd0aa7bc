// Package clouddnstest provides a fake of Google Cloud DNS: an HTTP server on the loopback interface that stores zones and rejects what the
// service rejects. Paths, parameters and fields are those of the discovery document dns:v1 (revision 20260219, in the SDK's
// dns/v1/dns-api.json). Errors have their source.
//
// It also issues access tokens for key files, for workload identity and as a metadata server.
package clouddnstest

import (
	"bytes"
	"crypto/rsa"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// Limits are the quotas of a project, as projects.get names them, and the size of pages. The defaults are the documented ones
// (https://cloud.google.com/dns/quotas).
type Limits struct {
	Additions      int // rrsetAdditionsPerChange: 1,000
	Deletions      int // rrsetDeletionsPerChange: 1,000
	Bytes          int // totalRrdataSizePerChange: 100,000, counted in the text of rrdatas
	RecordsPerSet  int // resourceRecordsPerRrset: 100
	Delegation     int // nameserversPerDelegation: 8
	SetsPerZone    int // rrsetsPerManagedZone: 10,000; 0: no limit
	Page           int // RRsets in a page, at most; public reports say 1,000
	ZonesPage      int // managed zones in a page
	TokenLifetime  time.Duration
	IndexedMessage bool // messages contain entity.change.additions[3], as in the past, instead of [name][type]
	VagueMessage   bool // messages contain no RRset
}

type requests = apicalltest.Requests[Fault]

// Server is the service.
type Server struct {
	requests
	http *httptest.Server
	key  *rsa.PrivateKey

	mu         sync.Mutex
	limits     Limits
	zones      []*zone
	nextID     uint64
	tokens     map[string]time.Time   // when each access token expires
	subjects   map[string]bool        // valid subject tokens
	project    string                 // project that the metadata server reports
	denied     bool                   // no account has permissions
	isGranted  func(name string) bool // nil: all record sets may be changed
	tokenDelay time.Duration          // delay before a token is issued
}

// New starts a server without zones.
func New() (*Server, error) {
	key, err := accountKey()
	if err != nil {
		return nil, fmt.Errorf("clouddnstest: %w", err)
	}
	s := &Server{
		key: key,
		limits: Limits{
			Additions: 1000, Deletions: 1000, Bytes: 100_000, RecordsPerSet: 100, Delegation: 8, Page: 1000, ZonesPage: 100,
			SetsPerZone: 10_000, TokenLifetime: time.Hour,
		},
		nextID:   1_000_000_000_000_000_000, // as long as the service's IDs
		tokens:   map[string]time.Time{},
		subjects: map[string]bool{},
	}
	s.http = httptest.NewServer(s.handler())
	return s, nil
}

// Close stops the server and its connections.
func (s *Server) Close() error {
	s.http.CloseClientConnections()
	s.http.Close()
	return nil
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.http.Config.Handler.ServeHTTP(w, r)
}

// Host returns "127.0.0.1:port", for GCE_METADATA_HOST.
func (s *Server) Host() string { return s.http.Listener.Addr().String() }

// URL returns the endpoint of the API, without a slash at its end.
func (s *Server) URL() string { return "http://" + s.Host() }

// Transport returns a transport that sends all requests to this server, for clients with a fixed endpoint, such as external-dns's provider.
func (s *Server) Transport() http.RoundTripper { return &redirect{host: s.Host()} }

type redirect struct{ host string }

// RoundTrip implements http.RoundTripper.
func (r *redirect) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	req.URL.Scheme, req.URL.Host = "http", r.host
	return http.DefaultTransport.RoundTrip(req)
}

// Limit changes the limits.
func (s *Server) Limit(change func(*Limits)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.limits)
}

// Calls returns the number of requests since the start or ResetCalls, by operation: "changes.create", "managedZones.list",
// "resourceRecordSets.list". Rejected requests are included, token requests are not.
func (s *Server) Calls() map[string]int { return s.Counts() }

// ResetCalls sets all counts to zero.
func (s *Server) ResetCalls() { s.Reset() }

// handler returns a handler for the paths of the discovery document.
func (s *Server) handler() http.Handler {
	mux := http.NewServeMux()
	const base = "/dns/v1/projects/{project}/managedZones"
	mux.Handle("GET "+base, s.operation("managedZones.list", s.listZones))
	mux.Handle("GET "+base+"/{zone}", s.operation("managedZones.get", s.getZone))
	mux.Handle("GET "+base+"/{zone}/rrsets", s.operation("resourceRecordSets.list", s.listSets))
	mux.Handle("POST "+base+"/{zone}/changes", s.operation("changes.create", s.createChange))
	mux.HandleFunc("POST /token", s.tokenForKey)
	mux.HandleFunc("POST /v1/projects/-/serviceAccounts/{account}", s.impersonate)
	mux.HandleFunc("POST /v1/token", s.tokenForSubject)
	mux.HandleFunc("GET /computeMetadata/v1/", s.metadata)
	return mux
}

// operation returns a handler that counts requests, applies faults, checks tokens, and responds in JSON.
func (s *Server) operation(name string, do func(r *http.Request) (any, *refusal)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fault := s.Meet(name, "")
		body, err := io.ReadAll(r.Body) // net/http notices a disconnected client only after the body was read
		if err != nil {
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		if !apicalltest.Wait(r.Context(), fault.Delay) {
			return
		}
		if fault.Status != 0 {
			fault.answer(w)
			return
		}
		if why := s.authorize(r); why != nil {
			why.write(w)
			return
		}
		s.mu.Lock()
		answer, why := do(r)
		s.mu.Unlock()
		switch {
		case fault.LoseReply:
			panic(http.ErrAbortHandler) // closes the connection
		case why != nil:
			why.write(w)
		default:
			apicalltest.WriteJSON(w, http.StatusOK, answer)
		}
	})
}
