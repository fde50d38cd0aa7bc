package manifest_test

import (
	"context"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
)

var anAddress = netip.MustParseAddr(address)

func do(t *testing.T, objects *manifest.Objects, ctx context.Context, method, path string) *http.Response { //nolint:revive // t comes first
	t.Helper()
	request, err := http.NewRequestWithContext(ctx, method, "http://any"+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := objects.Config().Transport.RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	return response
}

func get(t *testing.T, objects *manifest.Objects, path string) (code int, body string) {
	t.Helper()
	response := do(t, objects, t.Context(), http.MethodGet, path)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text)
}

func TestResponses(t *testing.T) {
	objects := read(t, shop+"  \n---\napiVersion: v1\nkind: Service\nmetadata: {name: a, namespace: b, labels: {c: d}}\n")
	for path, want := range map[string]string{
		"/apis/networking.k8s.io/v1/namespaces/default/ingresses/shop":  `"name":"shop"`,
		"/apis/networking.k8s.io/v1/namespaces/default/ingresses/none":  `ingresses.networking.k8s.io \"none\" not found`,
		"/apis/networking.k8s.io/v1beta1/ingresses":                     `"code":404`,
		"/apis/apps/v1/deployments":                                     `"code":404`,
		"/apis/networking.istio.io/v1beta1/gateways":                    `"items":[]`,
		"/api/v1/services?labelSelector=c%3Dd":                          `"name":"a"`,
		"/api/v1/services?labelSelector=c%3De":                          `"items":[]`,
		"/api/v1/services?labelSelector=%3D":                            `"code":400`,
		"/api/v1/namespaces/b/services?fieldSelector=metadata.name%3Da": `"name":"a"`,
		"/api/v1/namespaces/b/services?fieldSelector=metadata.name%3Db": `"items":[]`,
		"/api/v1/namespaces/c/services":                                 `"items":[]`,
		"/api/v1/namespaces/b":                                          `"kubernetes.io/metadata.name":"b"`,
		"/version":                                                      `"code":404`,
	} {
		if _, got := get(t, objects, path); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}

	response := do(t, objects, t.Context(), http.MethodDelete, "/api/v1/namespaces/b/services/a")
	defer response.Body.Close()
	if response.StatusCode != http.StatusMethodNotAllowed {
		t.Errorf("DELETE returns %s, want status 405", response.Status)
	}
}

// TestWatch checks that a watch reports objects that the client does not know yet, and stays open.
func TestWatch(t *testing.T) {
	objects := read(t, shop)
	for query, events := range map[string][]string{
		"watch=true":                        {"ADDED"},
		"watch=1&resourceVersion=1":         {},
		"watch=true&sendInitialEvents=true": {"ADDED", "BOOKMARK"},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			start := time.Now()
			response := do(t, objects, ctx, http.MethodGet, "/apis/networking.k8s.io/v1/ingresses?"+query)
			defer response.Body.Close()
			text, err := io.ReadAll(response.Body)
			if err != nil || time.Since(start) != time.Hour {
				t.Errorf("%s: the watch ended after %s: %v", query, time.Since(start), err)
			}

			lines := slices.Collect(strings.Lines(string(text)))
			if len(lines) != len(events) {
				t.Fatalf("%s: got %s, want %s", query, text, events)
			}
			for i, event := range events {
				if !strings.Contains(lines[i], `"type":"`+event+`"`) {
					t.Errorf("%s: got %s, want %s", query, text, events)
				}
			}
		})
	}
}
