package explain

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/view"
)

func explained(t *testing.T, args ...string) (string, error) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	err := Run(t.Context(), "v1.2.3", args, &stdout, &stderr)
	return stdout.String(), err
}

// The API server proxies the request to a Service, or to a pod that is found by its label.
func TestExplainThroughTheAPIServer(t *testing.T) {
	pages := http.NewServeMux()
	pages.HandleFunc("GET /names/{name}", func(w http.ResponseWriter, q *http.Request) {
		host := q.PathValue("name")
		_ = json.NewEncoder(w).Encode(page.Explanation{Host: host, Views: []view.Name{{View: "public", Host: host, State: view.Published}}})
	})

	pods := []string{"dns-webhook-x"}
	mux := http.NewServeMux()
	list := func(w http.ResponseWriter, q *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		items := []string{}
		switch q.PathValue("namespace") {
		case "secret":
			http.Error(w, `{"kind":"Status","message":"pods is forbidden"}`, http.StatusForbidden)
			return
		case "default":
			fmt.Fprint(w, `{"metadata":{"resourceVersion":"1"},"items":[]}`)
			return
		}
		for _, name := range pods {
			items = append(items, fmt.Sprintf(`{"metadata":{"namespace":"dns","name":%q,"labels":{"app.kubernetes.io/instance":%q}}}`, name, name))
		}
		fmt.Fprintf(w, `{"metadata":{"resourceVersion":"1"},"items":[%s]}`, strings.Join(items, ","))
	}
	mux.HandleFunc("GET /api/v1/pods", list)
	mux.HandleFunc("GET /api/v1/namespaces/{namespace}/pods", list)
	for _, path := range []string{"/api/v1/namespaces/dns/pods/dns-webhook-x:8080/proxy", "/api/v1/namespaces/dns/services/hook:80/proxy"} {
		mux.Handle(path+"/", http.StripPrefix(path, pages))
	}
	api := httptest.NewServer(mux)
	t.Cleanup(api.Close)

	kubeconfig := filepath.Join(t.TempDir(), "config")
	err := os.WriteFile(
		kubeconfig,
		fmt.Appendf(nil, `{apiVersion: v1, kind: Config, current-context: x, contexts: [{name: x, `+
			`context: {cluster: x}}], clusters: [{name: x, cluster: {server: %q}}]}`, api.URL),
		0o600,
	)
	if err != nil {
		t.Fatal(err)
	}
	run := func(args ...string) (string, error) {
		return explained(t, append([]string{"www.example.org", "--kubeconfig=" + kubeconfig}, args...)...)
	}

	for _, args := range [][]string{nil, {"-n", "dns"}, {"-n", "dns", "--pod=dns-webhook-x"}, {"-n", "dns", "--service=hook", "--port=80"}} {
		if text, err := run(args...); err != nil || !strings.Contains(text, "view public") {
			t.Errorf("%q: %v\n%s", args, err, text)
		}
	}
	if _, err := run("-n", "secret"); err == nil || !strings.Contains(err.Error(), "pods is forbidden") {
		t.Errorf("%v, want the API server's message", err)
	}
	for want, running := range map[string][]string{"no running pod": nil, "one of dns/a, dns/b": {"a", "b"}} {
		pods = running
		if _, err := run("-n", "dns"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

// With --wait, the command returns when the host name, or all names of the object, are published.
func TestExplainWaits(t *testing.T) {
	published, excluded, denied := false, false, false
	front := claim.Ref{Kind: "crd", Namespace: "shop", Name: "front"}
	name := func(host string) view.Name {
		n := view.Name{View: "public", Host: host, State: view.Waiting, Why: "for external-dns", Claims: []claim.Ref{front}}
		if published {
			n.State, n.Why = view.Published, ""
		}
		if excluded {
			n.State, n.Decision = view.Dropped, "drop by rule 1"
		}
		if denied {
			n.Denied = []view.Denial{{Object: front, Why: host + " belongs to namespace bank, by ingress/bank/www"}}
		}
		return n
	}

	hosts := []string{"a.example.org", "b.example.org"}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /names/{name}", func(w http.ResponseWriter, q *http.Request) {
		_ = json.NewEncoder(w).Encode(page.Explanation{Host: q.PathValue("name"), Views: []view.Name{name(q.PathValue("name"))}})
	})
	mux.HandleFunc("GET /objects/{kind}/{namespace}/{name}", func(w http.ResponseWriter, q *http.Request) {
		if q.PathValue("kind") == "ingress" {
			w.WriteHeader(http.StatusNotFound)
			_ = json.NewEncoder(w).Encode(page.Problem{Error: "ingress/shop/front does not exist"})
			return
		}
		_ = json.NewEncoder(w).Encode(page.Hosts{Object: front, Hosts: hosts, Outside: []string{"www.example.com"}})
	})
	hook := httptest.NewServer(mux)
	t.Cleanup(hook.Close)

	for _, subject := range []string{hosts[0], "dnsendpoint/shop/front"} {
		published = false
		text, err := explained(t, subject, "--url="+hook.URL, "--wait=10ms")
		hasReason := err != nil && strings.Contains(err.Error(), "not published within 10ms: view public: pending: for external-dns")
		if !hasReason || !strings.Contains(text, hosts[0]) {
			t.Errorf("%s: %v, want the reason\n%s", subject, err, text)
		}

		published = true
		text, err = explained(t, subject, "--url="+hook.URL, "--wait=1m")
		isObject := subject != hosts[0]
		showsSecondHost := strings.Contains(text, hosts[1])
		showsOutsideHost := strings.Contains(text, "www.example.com is in no zone of the views")
		if err != nil || !strings.Contains(text, hosts[0]) || showsSecondHost != isObject || showsOutsideHost != isObject {
			t.Errorf("%s: %v\n%s", subject, err, text)
		}
	}

	denied = true
	if _, err := explained(t, hosts[0], "--url="+hook.URL, "--wait=10ms"); err != nil {
		t.Errorf("%v, want no error because the name is published", err)
	}
	_, err := explained(t, "dnsendpoints/shop/front", "--url="+hook.URL, "--wait=10ms")
	if want := "view public: not allowed: a.example.org belongs to namespace bank"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %q: the name is published for another object", err, want)
	}

	denied = false
	for _, name := range []string{"", ".", "ingress/front", "https://www.example.org"} {
		_, err := explained(t, name, "--wait=1ms", "--url="+hook.URL)
		if err == nil || !strings.Contains(err.Error(), "must be a host name, or an object as KIND/NAMESPACE/NAME") {
			t.Errorf("%q: %v", name, err)
		}
	}
	_, err = explained(t, "ingress/shop/front", "--url="+hook.URL, "--wait=1h")
	if err == nil || err.Error() != "ingress/shop/front does not exist" {
		t.Errorf("%v, want an error at once: waiting does not change it", err)
	}

	excluded = true
	_, err = explained(t, hosts[0], "--url="+hook.URL, "--wait=1h")
	if want := "not published, and waiting does not change that: view public: excluded by rule 1"; err == nil || err.Error() != want {
		t.Errorf("%v, want at once %q", err, want)
	}
}
