package list

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/listwatch"
)

func TestATeamGetsItsDNSNames(t *testing.T) {
	dnsName := func(release, host, status string) string {
		return fmt.Sprintf(`{"metadata":{"namespace":"shop","labels":{"dns.spokedns.io/release":%q}},
			"spec":{"host":"%s.example.org","object":"ingress/web"},"status":%s}`, release, host, status)
	}
	items := strings.Join([]string{
		dnsName("dns.a", "www", `{"state":"published",
			"views":[{"view":"public","state":"published","records":[{"type":"A","values":["10.0.0.1"]}]}]}`),
		dnsName("dns.a", "api", `{"state":"held","problem":true,"why":"paused","views":[{"view":"public","state":"held"}]}`),
		dnsName("dns.b", "www", `{"state":"outside"}`),
	}, ",")
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/apis/dns.spokedns.io/v1alpha1/namespaces/shop/dnsnames" {
			http.Error(w, `{"kind":"Status","message":"it is forbidden"}`, http.StatusForbidden)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"metadata":{"resourceVersion":"1"},"items":[%s]}`, items)
	}))
	defer api.Close()
	t.Setenv("PATH", t.TempDir())
	kubeconfig := filepath.Join(t.TempDir(), "config")
	content := fmt.Appendf(nil, `{apiVersion: v1, kind: Config, current-context: x,
		contexts: [{name: x, context: {cluster: x, namespace: shop}}], clusters: [{name: x, cluster: {server: %q}}]}`, api.URL)
	if err := os.WriteFile(kubeconfig, content, 0o600); err != nil {
		t.Fatal(err)
	}

	const held = "api.example.org ingress/web dns/a <unknown> held - paused"
	const published = "www.example.org ingress/web dns/a 10.0.0.1 published -"
	for flag, want := range map[string]string{"--namespace=shop": held + " " + published, "--problems": held, "WWW": published} {
		out, note, err := listed(t, "--kubeconfig="+kubeconfig, "--no-headers", flag)
		if got := strings.Join(strings.Fields(out), " "); err != nil || got != want || !strings.Contains(note, "last states") {
			t.Errorf("%s: got %q, %q and %v, want %q", flag, got, note, err, want)
		}
	}
	if _, _, err := listed(t, "--kubeconfig="+kubeconfig, "--namespace=blog"); !listwatch.Refused(err, http.StatusForbidden) {
		t.Errorf("in another namespace: got %v", err)
	}
}
