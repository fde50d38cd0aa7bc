package cli

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
)

// A view without zones uses those of the chained webhook, which may start later.
func TestViewUsesTheZonesOfAChainedWebhook(t *testing.T) {
	// The gateway aborts all requests until it gets the proxy to the chained webhook.
	var proxy atomic.Pointer[httputil.ReverseProxy]
	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if proxy.Load() == nil {
			panic(http.ErrAbortHandler)
		}
		proxy.Load().ServeHTTP(w, r)
	}))
	t.Cleanup(gateway.Close)
	path := configFile(t, "views: [{name: public, backend: {chain: {url: \""+gateway.URL+"\"}}}]\nkubernetes: {enabled: false}\n")
	front := start(t, "--config="+path)
	status, body := get(t, "http://"+front.operations+"/readyz")
	if status != http.StatusServiceUnavailable || !strings.Contains(body, "which zones") {
		t.Errorf("/readyz returns %d %s before the chained webhook has started", status, body)
	}
	if status, _ := get(t, "http://"+front.protocol+"/"); status != http.StatusServiceUnavailable {
		t.Errorf("negotiation is answered with %d before the zones are known", status)
	}

	chained := start(t, "--backend=memory", "--zone=example.org,example.net", "--no-kubernetes")
	proxy.Store(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: chained.protocol}))
	eventually(t, "it is ready", func() bool {
		status, _ := get(t, "http://"+front.operations+"/readyz")
		return status == http.StatusOK
	})
	if status, body := get(t, "http://"+front.protocol+"/"); status != http.StatusOK || body != `{"include":["example.net","example.org"]}` {
		t.Errorf("the domain filter is %d %s", status, body)
	}
	if err := front.stop(t); err != nil {
		t.Error(err)
	}
}

// The webhook also shuts down cleanly while it waits for its zones.
func TestEndWhileWaitingForZones(t *testing.T) {
	path := configFile(t, "views: [{name: public, backend: {chain: {url: \"http://127.0.0.1:1\"}}}]\nkubernetes: {enabled: false}\n")
	front := start(t, "--config="+path)
	if err := front.stop(t); err != nil {
		t.Error(err)
	}
}
