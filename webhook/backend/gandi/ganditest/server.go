// Package ganditest provides a fake of Gandi's API that stores records and rejects what LiveDNS rejects.
//
// Sources, as they are quoted beside each refusal:
//
//   - "reference": https://api.gandi.net/docs/reference/ (rate limit, sharing id)
//   - "authentication": https://api.gandi.net/docs/authentication/
//   - "livedns": https://api.gandi.net/docs/livedns/ (paths, bodies, the 401 and 403 answers)
//   - "octodns": error bodies in the tests and issues of octodns-gandi
//
// Responses without a source are marked as a guess. The backend must not depend on them.
package ganditest

import (
	"cmp"
	"maps"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// The default credentials.
const (
	Token  = "pat-of-the-organization"
	APIKey = "key-of-the-user"
)

// Options configure the service. The zero value has no domain.
type Options struct {
	Domains     []string      // domains that use LiveDNS
	Token       string        // personal access token with all permissions; the default is the constant Token
	APIKey      string        // the default is the constant APIKey
	ReadToken   string        // personal access token that can only read; "": none
	SharingID   string        // organization that owns the domains; it filters only lists of domains
	PerPage     int           // records in a page by default; 0: 100
	MaxPerPage  int           // the largest number in a page; 0: 500, the largest value known to be in use
	PerMinute   int           // requests in a minute, more are throttled (reference: 1000); 0: no limit
	MaxRecords  int           // RRsets in a domain; 0: no limit, because none is documented
	Latency     time.Duration // delay of every response
	MissingName bool          // a name without records is 404 instead of an empty list; the service's response is not known
}

// WithQuota returns the options with the rate limit that Gandi documents, unless they have another one.
func (o Options) WithQuota() Options {
	o.PerMinute = cmp.Or(o.PerMinute, 1000)
	return o
}

// Server is the service. It is also an http.Handler for api.gandi.net behind a proxy.
type Server struct {
	requests
	options Options
	handle  http.Handler
	http    *httptest.Server
	// reference: "a maximum of 1000 requests per minute from the same IP address".
	quota apicalltest.Quota

	mu      sync.Mutex
	domains apicalltest.Sorted[*domain]
	sharing string // sharing_id of the last request
	expired bool   // personal access tokens have expired
}

// New starts a service on the loopback interface.
func New(o Options) (*Server, error) {
	o.Token = cmp.Or(o.Token, Token)
	o.APIKey = cmp.Or(o.APIKey, APIKey)
	o.PerPage = cmp.Or(o.PerPage, 100)
	o.MaxPerPage = cmp.Or(o.MaxPerPage, 500)
	s := &Server{
		options: o, quota: apicalltest.Quota{Requests: o.PerMinute, Per: time.Minute}, domains: apicalltest.NewSorted[*domain](),
	}
	for _, name := range o.Domains {
		s.AddDomain(name)
	}
	s.handle = s.handler()
	s.http = httptest.NewServer(s)
	return s, nil
}

// URL returns the URL that replaces https://api.gandi.net.
func (s *Server) URL() string { return s.http.URL }

// Close stops the service and its connections.
func (s *Server) Close() error {
	s.http.CloseClientConnections()
	s.http.Close()
	return nil
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.handle.ServeHTTP(w, r) }

func (s *Server) serve(w http.ResponseWriter, r *http.Request, operation string, handle handler) {
	apicalltest.Wait(r.Context(), s.options.Latency)
	fault := s.Meet(operation, "")
	s.mu.Lock()
	s.sharing = r.URL.Query().Get("sharing_id")
	resp := s.respond(r, fault, handle)
	s.mu.Unlock()
	if fault.loseReply || !apicalltest.Wait(r.Context(), fault.hang) {
		panic(http.ErrAbortHandler) // closes the connection
	}
	maps.Copy(w.Header(), resp.header)
	w.WriteHeader(resp.status)
	_, _ = w.Write(resp.body)
}

// respond returns the response to a request. mu is locked.
func (s *Server) respond(r *http.Request, fault fault, handle handler) response {
	writes := r.Method != http.MethodGet
	switch {
	case fault.status == http.StatusTooManyRequests || s.quota.Exceeded():
		resp := failure(http.StatusTooManyRequests, "HTTPTooManyRequests", "Too Many Requests", "Rate limit exceeded.")
		if fault.retryAfter > 0 {
			resp.header.Set("Retry-After", strconv.Itoa(int(fault.retryAfter/time.Second)))
		}
		return resp
	case fault.html:
		return response{status: fault.status, header: http.Header{"Content-Type": {"text/html"}},
			body: []byte("<html><h1>" + http.StatusText(fault.status) + "</h1></html>")}
	case fault.status != 0:
		return failure(fault.status, "HTTPInternalServerError", "Internal Server Error", "Something went wrong.")
	}
	if refused := s.authorize(r, writes); refused != nil {
		return *refused
	}
	if writes && r.Method != http.MethodDelete && r.Header.Get("Content-Type") != "application/json" {
		// reference: "POST, PUT and PATCH requests you perform must contain … Content-Type: application/json".
		return failure(http.StatusUnsupportedMediaType, "HTTPUnsupportedMediaType", "Unsupported Media Type",
			"Content-Type must be application/json.")
	}
	return handle(r)
}

// authorize checks the credentials. authentication: "Authorization: Bearer abc" for personal access tokens, "Authorization: Apikey 0123456"
// for API keys. livedns: 401 is a "bad authentication attempt because of a wrong API Key", 403 a token that has expired or lacks a
// permission.
func (s *Server) authorize(r *http.Request, writes bool) *response {
	scheme, secret, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	denied := failure(http.StatusForbidden, "HTTPForbidden", "Forbidden", "Access was denied to this resource.")
	switch {
	case s.expired && scheme == "Bearer":
		return &denied
	case scheme == "Bearer" && secret == s.options.Token, scheme == "Apikey" && secret == s.options.APIKey:
		return nil
	case scheme == "Bearer" && s.options.ReadToken != "" && secret == s.options.ReadToken:
		if writes {
			return &denied
		}
		return nil
	}
	// octodns: the text of a 401.
	resp := failure(http.StatusUnauthorized, "HTTPUnauthorized", "Unauthorized", "The server could not verify that you authorized to access "+
		"the document you requested. Either you supplied the wrong credentials (e.g., bad api key), or your access token has expired")
	return &resp
}

type response struct {
	status int
	header http.Header
	body   []byte
}

// reply returns a response in JSON.
func reply(status int, v any) response {
	return response{status: status, header: http.Header{"Content-Type": {"application/json"}}, body: apicalltest.JSON(v)}
}

// failure is an error about the whole request. octodns: {"code":403,"message":"Access was denied to this resource.",
// "object":"HTTPForbidden","cause":"Forbidden"}.
func failure(status int, object, cause, message string) response {
	return reply(status, map[string]any{"code": status, "message": message, "object": object, "cause": cause})
}

// notFound is octodns's {"code": 404, "message": "The resource could not be found.", …}.
func notFound() response {
	return failure(http.StatusNotFound, "HTTPNotFound", "Not Found", "The resource could not be found.")
}

// invalid is an error about a field of the body. octodns: {"status": "error", "errors": [{"location": "body", "name": "rrset_ttl",
// "description": "60 is less than minimum value 300"}]}.
func invalid(field, description string) response { return invalidIn("body", field, description) }

func invalidIn(location, name, description string) response {
	return reply(http.StatusBadRequest, map[string]any{"status": "error", "errors": []map[string]string{
		{"location": location, "name": name, "description": description},
	}})
}
