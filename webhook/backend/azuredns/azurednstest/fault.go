package azurednstest

import (
	"context"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// fault is what happens to a request.
type fault struct {
	refusal   error
	loseReply bool
}

// requests counts the requests. Its method Plan adds a fault, and Meet returns the fault for a request.
type requests = apicalltest.Requests[fault]

const anyRecordSet = ""

// writesOf selects the writes of a record set, for example "CNAME/www", or of anyRecordSet.
func writesOf(recordSet string) func(operation, subject string) bool {
	return func(operation, subject string) bool {
		writes := operation == "RecordSets_CreateOrUpdate" || operation == "RecordSets_Delete"
		isSelected := recordSet == anyRecordSet || recordSet == subject
		return writes && isSelected
	}
}

// Throttle responds to the next n requests with 429 and Retry-After, in whole seconds (request-limits-and-throttling, "Error code").
func (s *Server) Throttle(n int, retryAfter time.Duration) {
	s.Plan(apicalltest.When{Name: "throttled", Times: n}, fault{refusal: throttled(retryAfter)})
}

// Fail responds to the next n requests with an error of the service, for example 500 or 503.
func (s *Server) Fail(n, status int) {
	s.Plan(apicalltest.When{Name: "failed", Times: n},
		fault{refusal: &refusal{status: status, code: "InternalServerError", message: "The service was unable to process the request."}})
}

// LoseReplies makes the next n writes and closes their connections instead of responding.
func (s *Server) LoseReplies(n int) {
	s.Plan(apicalltest.When{Name: "lost", Times: n, Hits: writesOf(anyRecordSet)}, fault{loseReply: true})
}

// Refuse responds to every write of a record set, for example "CNAME/www", with a status, until it is called again.
// An empty recordSet ends the fault.
func (s *Server) Refuse(recordSet string, status int) {
	w := apicalltest.When{Name: "refused", Hits: writesOf(recordSet)}
	if recordSet != "" {
		w.Times = math.MaxInt
	}
	s.Plan(w, fault{refusal: refused(status, strings.ReplaceAll(http.StatusText(status), " ", ""), "refused by the test")})
}

// Busy allows some writes of a record set, for example "CNAME/www", and refuses the next ones, because the service has not finished an
// earlier operation on it. In DNSControl/dnscontrol#4363, the write after a delete of the same record set gets this response.
func (s *Server) Busy(recordSet string, pass, refuse int) {
	s.Plan(apicalltest.When{Name: "busy " + recordSet, After: pass, Times: refuse, Hits: writesOf(recordSet)},
		fault{refusal: refused(http.StatusConflict, "Conflict", "Another operation is pending for requested object. Operation group "+
			"'/operations/groups/id/|%s' already has 1 operations like '/operations/type/UpsertRecordSet/id/0' queued.",
			strings.ReplaceAll(recordSet, "/", "|"))})
}

// Page responds to the next n requests with a web page, as a proxy does.
func (s *Server) Page(n, status int) {
	s.Plan(apicalltest.When{Name: "page", Times: n},
		fault{refusal: &refusal{status: status, page: "<html><head><title>Sign in</title></head></html>"}})
}

// Delay delays every response.
func (s *Server) Delay(d time.Duration) { s.delay.Store(int64(d)) }

// receive counts and delays a request, and returns what happens to it.
func (s *Server) receive(ctx context.Context, operation, recordSet string) fault {
	planned := s.Meet(operation, recordSet)
	apicalltest.Wait(ctx, time.Duration(s.delay.Load()))
	return planned
}

func throttled(retryAfter time.Duration) error {
	return &refusal{status: http.StatusTooManyRequests, code: "TooManyRequests", message: "The request was throttled.", retryAfter: retryAfter}
}

// limit takes a token of the subscription's bucket for reads, writes or deletes, and returns in a header how many are left
// (request-limits-and-throttling, "Regional throttling and token bucket algorithm"). mu is locked.
func (s *Server) limit(c call, header http.Header) error {
	if strings.HasPrefix(c.operation, "RecordSets_List") && !s.allow(c.scope()+" listings", s.options.ListingsPerMinute) {
		return throttled(time.Minute)
	}
	if c.Method != http.MethodGet && !s.allow(c.scope()+" changes", s.options.ChangesPerMinute) {
		return throttled(time.Minute)
	}

	b := s.options.Bucket
	if b.Size == 0 {
		return nil
	}
	class := map[string]string{http.MethodGet: "reads", http.MethodPut: "writes", http.MethodDelete: "deletes"}[c.Method]
	l := s.limits[c.subscription+" "+class]
	if l == nil {
		l = rate.NewLimiter(rate.Limit(b.PerSecond), b.Size)
		s.limits[c.subscription+" "+class] = l
	}
	if !l.Allow() {
		return throttled(time.Second)
	}

	name := "requests"
	if strings.Contains(c.operation, "_List") {
		name = "entities-read"
	}
	header.Set("x-ms-ratelimit-remaining-subscription-resource-"+name, strconv.Itoa(int(l.Tokens())))
	return nil
}

// allow counts a request, and reports whether it is within the limit of its scope. mu is locked.
func (s *Server) allow(scope string, perMinute int) bool {
	if perMinute <= 0 {
		return true
	}
	if s.limits[scope] == nil {
		interval := time.Minute / time.Duration(perMinute)
		s.limits[scope] = rate.NewLimiter(rate.Every(interval), perMinute)
	}
	return s.limits[scope].Allow()
}
