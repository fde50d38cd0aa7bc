package manyspokes

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
)

// latency is the shortest time of a request. The longest is twice that.
const latency = 100 * time.Millisecond

// network passes requests to a cloud without sockets, and notices when hosts arrive there.
type network struct {
	*cloud
	throttled, rejections atomic.Int64
	delay                 time.Duration // is added to the latency

	mu      sync.Mutex
	awaited map[ingress]chan struct{}
	// rejected is the first label of a host whose writes fail, or "".
	rejected string
}

func (n *network) observe(_ string, result apicall.Result, _ time.Duration) {
	if result == apicall.Throttled {
		n.throttled.Add(1)
	}
}

// RoundTrip implements http.RoundTripper.
func (n *network) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		body = must(io.ReadAll(r.Body))
		_ = r.Body.Close()
	}
	if err := sleep.For(r.Context(), n.delay+latency+sleep.Jitter(r.Context(), latency)); err != nil {
		return nil, err
	}

	received := httptest.NewRequestWithContext(r.Context(), r.Method, r.URL.String(), bytes.NewReader(body))
	recorder := httptest.NewRecorder()
	received.Header = r.Header.Clone()
	received.Header.Set("Content-Length", strconv.Itoa(len(body))) // AWS signs it
	n.serve(recorder, received, r.URL.Path+string(body))
	if r.Method != http.MethodGet {
		n.noteArrivals(r.URL.Path + string(body))
	}
	response := recorder.Result()
	response.Request = r
	return response, nil
}

// serve passes a request to the cloud. text is its path and its body.
func (n *network) serve(w http.ResponseWriter, r *http.Request, text string) {
	if r.Method != http.MethodGet && n.rejected != "" {
		n.mu.Lock() // no other write may get the fault
		defer n.mu.Unlock()
		if strings.Contains(text, n.rejected) {
			n.rejectNext(n.rejected)
			n.rejections.Add(1)
		}
	}
	n.ServeHTTP(w, r)
}

// noteArrivals looks in the zones for the awaited hosts that a request mentions.
func (n *network) noteArrivals(request string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for i, arrived := range n.awaited {
		isMentioned := strings.Contains(request, strings.TrimSuffix(i.host(), "."+zone))
		if !isMentioned {
			continue
		}
		isMissingInPublic := i.isPublic() && !n.hosts(public)[i.host()]
		if !isMissingInPublic && n.hosts(private)[i.host()] {
			close(arrived)
			delete(n.awaited, i)
		}
	}
}

// timeToArrive returns how long after cause a host is in all its zones. It gives up after an hour.
func (n *network) timeToArrive(i ingress, cause func()) time.Duration {
	arrived := make(chan struct{})
	began := time.Now()
	n.mu.Lock()
	n.awaited[i] = arrived
	cause()
	n.mu.Unlock()
	select {
	case <-arrived:
	case <-time.After(time.Hour):
	}
	return time.Since(began)
}
