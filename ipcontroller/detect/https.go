package detect

import (
	"context"
	"encoding/json"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
)

// Text is an HTTPS service whose response contains only the client's address.
type Text struct {
	ID    Identity
	URL   string
	Trust Trust
}

// Identity implements Source.
func (s *Text) Identity() Identity { return s.ID }

// Lookup implements Source.
func (s *Text) Lookup(ctx context.Context, family Family) (netip.Addr, error) {
	body, _, err := get(ctx, s.URL, s.Trust, family)
	if err != nil {
		return netip.Addr{}, err
	}
	return parse(body, family)
}

// JSON is an HTTPS service whose response is a JSON object that contains the client's address.
type JSON struct {
	ID    Identity
	URL   string
	Path  string // path of the member with the address, for example "ip" or "client.address"
	Trust Trust
}

// Identity implements Source.
func (s *JSON) Identity() Identity { return s.ID }

// Lookup implements Source.
func (s *JSON) Lookup(ctx context.Context, family Family) (netip.Addr, error) {
	body, _, err := get(ctx, s.URL, s.Trust, family)
	if err != nil {
		return netip.Addr{}, err
	}
	text, err := member(body, s.Path)
	if err != nil {
		return netip.Addr{}, err
	}
	return parse(text, family)
}

// member returns the string at a path in a JSON document.
func member(body, path string) (string, error) {
	var doc any
	if err := json.Unmarshal([]byte(body), &doc); err != nil {
		return "", fail(NotAddress, "expected JSON, got %s", excerpt(body))
	}
	for name := range strings.SplitSeq(path, ".") {
		object, ok := doc.(map[string]any)
		if !ok {
			return "", fail(NotAddress, "expected an object with the member %s", path)
		}
		doc = object[name]
	}
	text, ok := doc.(string)
	if !ok {
		return "", fail(NotAddress, "expected a string as the member %s", path)
	}
	return text, nil
}

// Trace is Cloudflare's /cdn-cgi/trace, which every web site behind Cloudflare has. Its response consists of lines in the form name=value.
type Trace struct {
	ID    Identity
	URL   string
	Trust Trust
}

// Identity implements Source.
func (s *Trace) Identity() Identity { return s.ID }

// Lookup implements Source. The response must contain the requested host. If the request came through WARP or a Zero Trust gateway, Lookup
// returns an error, because the address belongs to Cloudflare then.
func (s *Trace) Lookup(ctx context.Context, family Family) (netip.Addr, error) {
	body, host, err := get(ctx, s.URL, s.Trust, family)
	if err != nil {
		return netip.Addr{}, err
	}
	return readTrace(body, host, family)
}

// readTrace returns the address in a trace of host.
func readTrace(body, host string, family Family) (netip.Addr, error) {
	values := map[string]string{}
	for line := range strings.Lines(body) {
		name, value, ok := strings.Cut(strings.TrimRight(line, "\r\n"), "=")
		if _, twice := values[name]; !ok || twice {
			return netip.Addr{}, fail(NotAddress, "expected lines of name=value, got %s", excerpt(line))
		}
		values[name] = value
	}
	if len(values) == 0 {
		return netip.Addr{}, fail(NotAddress, "the trace is empty")
	}
	asked, err := url.Parse("//" + values["h"]) // includes the port if it is not 443
	if err != nil || !strings.EqualFold(asked.Hostname(), host) {
		return netip.Addr{}, fail(Untrusted, "the trace is of host %s, not of %s", excerpt(values["h"]), host)
	}
	for _, through := range []string{"warp", "gateway"} {
		if v := values[through]; v != "" && v != "off" {
			return netip.Addr{}, fail(Proxied, "the trace says %s=%s", through, excerpt(v))
		}
	}
	return parse(values["ip"], family)
}

// get returns the response of an HTTPS GET, and the requested host.
func get(ctx context.Context, address string, trust Trust, family Family) (body, host string, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return "", "", networkError(err)
	}
	body, _, err = fetch(newClient(trust, family), req, maxBody)
	return body, req.URL.Hostname(), err
}
