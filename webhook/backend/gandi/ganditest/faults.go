package ganditest

import (
	"net/http"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// fault is what happens to a request. The request is executed even if its response is lost or delayed.
type fault struct {
	status     int
	retryAfter time.Duration
	html       bool
	loseReply  bool
	hang       time.Duration
}

type requests = apicalltest.Requests[fault]

// Values for the parameter writes of planFault.
const (
	allRequests = false
	onlyWrites  = true
)

// planFault plans a fault for n requests, after skipping the given number. If writes is set, only writes are counted.
func (s *Server) planFault(writes bool, after, n int, f fault) {
	s.Plan(apicalltest.When{After: after, Times: n, Hits: func(operation, _ string) bool {
		return !writes || !strings.HasPrefix(operation, http.MethodGet)
	}}, f)
}

// Throttle responds to the next n requests with 429, and with Retry-After unless after is 0.
func (s *Server) Throttle(n int, after time.Duration) {
	s.planFault(allRequests, 0, n, fault{status: http.StatusTooManyRequests, retryAfter: after})
}

// Fail responds to the next n requests with an error, without executing them.
func (s *Server) Fail(n, status int) { s.planFault(allRequests, 0, n, fault{status: status}) }

// FailWrites lets the given number of writes pass, then responds to the next n writes with an error, without executing them.
func (s *Server) FailWrites(after, n, status int) {
	s.planFault(onlyWrites, after, n, fault{status: status})
}

// Break responds to the next n requests with 502 and a web page, as a gateway does.
func (s *Server) Break(n int) { s.Page(n, http.StatusBadGateway) }

// Page responds to the next n requests with a status and a web page, as a proxy does.
func (s *Server) Page(n, status int) {
	s.planFault(allRequests, 0, n, fault{status: status, html: true})
}

// PageWrites is Page for the next n writes.
func (s *Server) PageWrites(n, status int) {
	s.planFault(onlyWrites, 0, n, fault{status: status, html: true})
}

// LoseReply executes the next n writes and closes the connection instead of responding.
func (s *Server) LoseReply(n int) { s.planFault(onlyWrites, 0, n, fault{loseReply: true}) }

// Hang executes the next n requests and delays their responses.
func (s *Server) Hang(n int, wait time.Duration) { s.planFault(allRequests, 0, n, fault{hang: wait}) }

// Expire makes personal access tokens expire, or valid again.
func (s *Server) Expire(expired bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expired = expired
}

// Requests returns the number of requests by operation, including throttled and failed ones: "GET records",
// "POST records", "GET name", "PUT name", "DELETE name", "PUT rrset", "DELETE rrset", "GET domain", ….
func (s *Server) Requests() map[string]int { return s.Counts() }

// Total returns the number of all requests.
func (s *Server) Total() int {
	n := 0
	for _, count := range s.Requests() {
		n += count
	}
	return n
}

// Sharing returns the sharing_id of the last request.
func (s *Server) Sharing() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sharing
}
