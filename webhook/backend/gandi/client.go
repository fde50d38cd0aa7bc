package gandi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"golang.org/x/time/rate"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
)

const (
	// perPage is the requested number of records in a page. Gandi documents 100 as the default and no maximum. 500 works, and smaller pages
	// are accepted.
	perPage = 500
	root    = "/v5/livedns"
)

// client sends requests to LiveDNS.
type client struct {
	http      *http.Client
	limiter   *rate.Limiter
	endpoint  string
	sharingID string
	authorize func() (string, error)
}

// record is an RRset in LiveDNS.
type record struct {
	Name   string   `json:"rrset_name,omitempty"` // relative to the domain, "@" for the apex
	Type   string   `json:"rrset_type,omitempty"`
	TTL    int64    `json:"rrset_ttl,omitempty"` // seconds
	Values []string `json:"rrset_values"`
}

func newClient(c Config, through http.RoundTripper, observe apicall.Observer, log *slog.Logger) (*client, error) {
	base := http.DefaultTransport.(*http.Transport).Clone()
	base.MaxIdleConnsPerHost = parallel
	transport, err := c.TLS.Transport(base)
	if err != nil {
		return nil, setting.Under("tls", err)
	}
	if through == nil {
		through = transport
	}

	// The burst counts towards the requests per minute, so the steady rate is reduced by it.
	burst := max(1, c.RequestsPerMinute/15) // the requests of four seconds
	perSecond := float64(max(1, c.RequestsPerMinute-burst)) / 60
	limiter := rate.NewLimiter(rate.Limit(perSecond), burst)
	return &client{
		http: apicall.Client(apicall.Options{
			Retrier: apicall.Retrier{Limiter: limiter, Observe: observe, Log: log}, Base: through, Timeout: c.Timeout, Operation: operation,
		}),
		limiter:   limiter,
		endpoint:  strings.TrimRight(c.Endpoint, "/"),
		sharingID: c.SharingID,
		authorize: c.authorization,
	}, nil
}

// operation returns the method and path of a request as in https://api.gandi.net/docs/livedns/.
func operation(r *http.Request) string {
	parameters := []string{"domains", "{fqdn}", "records", "{rrset_name}", "{rrset_type}"}
	_, path, _ := strings.Cut(r.URL.EscapedPath(), root+"/")
	segments := strings.Split(path, "/")
	if len(segments) > 2 {
		parameters[2] = segments[2] // "records" or "nameservers"
	}
	n := min(len(segments), len(parameters))
	return r.Method + " /" + strings.Join(parameters[:n], "/")
}

// checkDomain checks that LiveDNS has a domain, and that the credentials can read it. An *apiError with status 404 means that it does not
// exist.
func (c *client) checkDomain(ctx context.Context, fqdn string) error {
	_, err := c.do(ctx, http.MethodGet, path(fqdn), nil, nil, nil)
	return err
}

// unknownTotal is the total of a page without a valid header Total-Count.
const unknownTotal = -1

// page returns the records of a page, and the total number of records or unknownTotal. LiveDNS can return fewer than perPage.
func (c *client) page(ctx context.Context, domain string, n int) (records []record, total int, err error) {
	query := url.Values{"page": {strconv.Itoa(n)}, "per_page": {strconv.Itoa(perPage)}}
	reply, err := c.do(ctx, http.MethodGet, path(domain, "records"), query, nil, &records)
	if err != nil {
		return nil, 0, err
	}
	total, err = strconv.Atoi(reply.header.Get("Total-Count"))
	if err != nil || total < 0 {
		total = unknownTotal
	}
	return records, total, nil
}

// recordsAt returns all records of a name. If there are none, the response is an empty list or status 404.
func (c *client) recordsAt(ctx context.Context, domain, name string) (records []record, err error) {
	_, err = c.do(ctx, http.MethodGet, path(domain, "records", name), nil, nil, &records)
	if isNotFound(err) {
		return nil, nil
	}
	return records, err
}

// errExists means that nothing was created, because the record exists with the same values.
var errExists = errors.New("the service says that the record exists already")

// create creates an RRset. If it exists, the status is 409, or 200 with errExists if it has the same values. Only 201 means that this
// request created it. After a retry, an existing TXT record is also assumed to be ours, so that a later failure undoes it: an ownership
// record that is left behind could take another program's record from its owner.
func (c *client) create(ctx context.Context, domain string, r record) error {
	reply, err := c.do(ctx, http.MethodPost, path(domain, "records"), nil, r, nil)
	isAssumedOurs := reply.repeated && r.Type == "TXT"
	if err == nil && reply.status != http.StatusCreated && !isAssumedOurs {
		return errExists
	}
	return err
}

// replace creates or replaces the RRset of r's name and type.
func (c *client) replace(ctx context.Context, domain string, r record) error {
	name, typ := r.Name, r.Type
	r.Name, r.Type = "", "" // they belong in the path, not in the body
	_, err := c.do(ctx, http.MethodPut, path(domain, "records", name, typ), nil, r, nil)
	return err
}

// replaceName replaces all records of a name in one step. records must not be empty.
func (c *client) replaceName(ctx context.Context, domain, name string, records []record) error {
	items := make([]record, len(records))
	for i, r := range records {
		r.Name = ""
		items[i] = r
	}
	_, err := c.do(ctx, http.MethodPut, path(domain, "records", name), nil, map[string]any{"items": items}, nil)
	return err
}

// remove deletes the RRset with a name and a type, or all records of a name in one step if there is no type. They need not exist.
func (c *client) remove(ctx context.Context, domain string, nameAndType ...string) error {
	below := append([]string{"records"}, nameAndType...)
	_, err := c.do(ctx, http.MethodDelete, path(domain, below...), nil, nil, nil)
	if isNotFound(err) {
		return nil
	}
	return err
}

// path returns the path of a domain, or of something below it.
func path(domain string, below ...string) string {
	p := "/domains/" + url.PathEscape(domain)
	for _, b := range below {
		p += "/" + url.PathEscape(b)
	}
	return p
}

// answer is a successful response without its body.
type answer struct {
	status   int
	header   http.Header
	repeated bool // the request was retried
}

// do sends a request with in as its body and reads the response into out. Both can be nil.
func (c *client) do(ctx context.Context, method, path string, query url.Values, in, out any) (answer, error) {
	req, err := c.newRequest(ctx, method, path, query, in)
	if err != nil {
		return answer{}, err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return answer{}, noResponseError(ctx, err)
	}
	defer func() { _ = resp.Body.Close() }()

	body, err := io.ReadAll(resp.Body)
	reply := answer{resp.StatusCode, resp.Header, apicall.Repeated(resp)}
	switch {
	case err != nil:
		return answer{}, fmt.Errorf("read the answer: %w", err)
	case resp.StatusCode >= http.StatusMultipleChoices:
		return answer{}, newAPIError(resp.StatusCode, body)
	case out == nil && len(body) == 0:
		return reply, nil
	case out == nil:
		out = new(any) // require JSON, because a proxy's web page does not mean that the request succeeded
	}
	if err := json.Unmarshal(body, out); err != nil {
		return answer{}, fmt.Errorf("the answer is not what the API documents: %w", err)
	}
	return reply, nil
}

// newRequest returns a request with the credentials, and with in as its body unless that is nil.
func (c *client) newRequest(ctx context.Context, method, path string, query url.Values, in any) (*http.Request, error) {
	authorization, err := c.authorize()
	if err != nil {
		return nil, err
	}

	if c.sharingID != "" {
		if query == nil {
			query = url.Values{}
		}
		query.Set("sharing_id", c.sharingID)
	}
	target := c.endpoint + root + path
	if len(query) > 0 {
		target += "?" + query.Encode()
	}

	var body io.Reader = http.NoBody
	if in != nil {
		b, err := json.Marshal(in)
		if err != nil {
			return nil, err
		}
		body = bytes.NewReader(b)
	}

	req, err := http.NewRequestWithContext(ctx, method, target, body)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", authorization)
	req.Header.Set("Accept", "application/json")
	req.Header.Set("User-Agent", "spokedns")
	if in != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	return req, nil
}

// noResponseError returns why there is no response, without the URL that net/http adds.
func noResponseError(ctx context.Context, err error) error {
	var outer *url.Error
	for errors.As(err, &outer) {
		err = outer.Err
	}
	if cause := context.Cause(ctx); cause != nil {
		return fmt.Errorf("no response before the timeout: %w", cause)
	}
	return fmt.Errorf("no answer: %w", err)
}
