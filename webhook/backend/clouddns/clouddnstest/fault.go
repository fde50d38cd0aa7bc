package clouddnstest

import (
	"cmp"
	"net/http"
	"strconv"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// Fault is what happens to the next requests instead of, or in addition to, what they request.
type Fault struct {
	Operation  string // only requests of this operation; "": all
	After      int    // number of requests before the first fault
	Times      int    // number of faults; the default is 1
	Status     int    // HTTP status of an error that replaces the response; 0 means no error
	Reason     string // reason of the error, for example "rateLimitExceeded"
	Message    string
	RetryAfter int           // seconds, in the header; 0: no header
	Body       string        // response body that replaces the error in Google's form
	LoseReply  bool          // make the request, then close the connection without a response
	Delay      time.Duration // wait before the request is handled
}

// Throttled returns the error for too many requests: 403 from the Cloud DNS API, 429 from the gateway in front of it
// (https://cloud.google.com/dns/docs/error-messages).
func Throttled(times int) Fault {
	return Fault{Times: times, Status: http.StatusForbidden, Reason: "rateLimitExceeded", Message: "Rate Limit Exceeded"}
}

// Fail adds a fault. Faults happen in the order in which they were added.
func (s *Server) Fail(f Fault) { s.Plan(apicalltest.ForOperation(f.Operation, f.After, f.Times), f) }

func (f Fault) answer(w http.ResponseWriter) {
	if f.RetryAfter > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(f.RetryAfter))
	}
	if f.Body != "" {
		w.WriteHeader(f.Status)
		_, _ = w.Write([]byte(f.Body))
		return
	}
	reason := cmp.Or(f.Reason, "backendError")
	message := cmp.Or(f.Message, http.StatusText(f.Status))
	refuse(f.Status, reason, "%s", message).write(w)
}
