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
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

func explained(t *testing.T, args ...string) (string, error) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	err := Run(t.Context(), "v1.2.3", args, &stdout, &stderr)
	return stdout.String(), err
}

// startAPIServer starts an API server with these pods in namespace dns, and returns the path of its kubeconfig.
// Namespace default is empty, and namespace secret is forbidden.
func startAPIServer(t *testing.T, pods ...string) string {
	t.Helper()
	pages := http.NewServeMux()
	pages.HandleFunc("GET /names/{name}", func(w http.ResponseWriter, q *http.Request) {
		host := q.PathValue("name")
		_ = json.NewEncoder(w).Encode(page.Explanation{Host: host, Views: []status.Name{{View: "public", Host: host, State: status.Published}}})
	})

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
	return kubeconfig
}

// Without kubectl, the API server proxies the request to a Service, or to a pod that is found by its label.
func TestExplainThroughTheAPIServer(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	withOnePod := startAPIServer(t, "dns-webhook-x")
	run := func(kubeconfig string, args ...string) (string, error) {
		return explained(t, append([]string{"www.example.org", "--kubeconfig=" + kubeconfig}, args...)...)
	}

	for _, args := range [][]string{nil, {"-n", "dns"}, {"-n", "dns", "--pod=dns-webhook-x"}, {"-n", "dns", "--service=hook", "--port=80"}} {
		if text, err := run(withOnePod, args...); err != nil || !strings.Contains(text, "view public") {
			t.Errorf("%q: %v\n%s", args, err, text)
		}
	}
	if _, err := run(withOnePod, "-n", "secret"); err == nil || !strings.Contains(err.Error(), "pods is forbidden") {
		t.Errorf("%v, want the API server's message", err)
	}
	for want, running := range map[string][]string{"no running pod": nil, "one of dns/a, dns/b": {"a", "b"}} {
		if _, err := run(startAPIServer(t, running...), "-n", "dns"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

// startWebhook starts a webhook that reports stateOf for each name, and returns its --url flag. Its only object is front, which
// requests the hosts, and another name outside the zones.
func startWebhook(t *testing.T, front claim.Ref, hosts []string, stateOf func(host string) status.Name) string {
	t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("GET /names/{name}", func(w http.ResponseWriter, q *http.Request) {
		n := stateOf(q.PathValue("name"))
		n.View = "public"
		n.Host = q.PathValue("name")
		n.Claims = []claim.Ref{front}
		_ = json.NewEncoder(w).Encode(page.Explanation{Host: n.Host, Views: []status.Name{n}})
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
	return "--url=" + hook.URL
}

// With --wait, the command returns when the host name, or all names of the object, are published.
func TestExplainWaits(t *testing.T) {
	front := claim.Ref{Kind: "crd", Namespace: "shop", Name: "front"}
	hosts := []string{"a.example.org", "b.example.org"}
	pending := startWebhook(t, front, hosts, func(string) status.Name { return status.Name{State: status.Waiting, Why: "for external-dns"} })
	published := startWebhook(t, front, hosts, func(string) status.Name { return status.Name{State: status.Published} })

	for _, subject := range []string{hosts[0], "dnsendpoint/shop/front"} {
		text, err := explained(t, subject, pending, "--wait=10ms")
		hasReason := err != nil && strings.Contains(err.Error(), "not published within 10ms: view public: pending: for external-dns")
		if !hasReason || !strings.Contains(text, hosts[0]) {
			t.Errorf("%s: %v, want the reason\n%s", subject, err, text)
		}

		text, err = explained(t, subject, published, "--wait=1m")
		if err != nil || !strings.Contains(text, hosts[0]) {
			t.Errorf("%s: %v\n%s", subject, err, text)
		}
		isObject := subject != hosts[0]
		for _, aboutOtherHost := range []string{hosts[1], "www.example.com is in no zone of the views"} {
			isShown := strings.Contains(text, aboutOtherHost)
			if isObject && !isShown {
				t.Errorf("%s: %q is missing in\n%s", subject, aboutOtherHost, text)
			}
			if !isObject && isShown {
				t.Errorf("%s: %q must not be in\n%s", subject, aboutOtherHost, text)
			}
		}
	}

	denied := startWebhook(t, front, hosts, func(host string) status.Name {
		denial := view.Denial{Object: front, Why: host + " belongs to namespace bank, by ingress/bank/www"}
		return status.Name{State: status.Published, Denied: []view.Denial{denial}}
	})
	if _, err := explained(t, hosts[0], denied, "--wait=10ms"); err != nil {
		t.Errorf("%v, want no error because the name is published", err)
	}
	_, err := explained(t, "dnsendpoints/shop/front", denied, "--wait=10ms")
	if want := "view public: not allowed: a.example.org belongs to namespace bank"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %q: the name is published for another object", err, want)
	}

	for _, name := range []string{"", ".", "ingress/front", "https://www.example.org"} {
		_, err := explained(t, name, "--wait=1ms", published)
		if err == nil || !strings.Contains(err.Error(), "must be a host name, or an object as KIND/NAMESPACE/NAME") {
			t.Errorf("%q: %v", name, err)
		}
	}
	_, err = explained(t, "ingress/shop/front", published, "--wait=1h")
	if err == nil || err.Error() != "ingress/shop/front does not exist" {
		t.Errorf("%v, want an error at once: waiting does not change it", err)
	}

	excluded := startWebhook(t, front, hosts, func(string) status.Name {
		return status.Name{State: status.Dropped, Decision: "drop by rule 1"}
	})
	_, err = explained(t, hosts[0], excluded, "--wait=1h")
	if want := "not published, and waiting does not change that: view public: excluded by rule 1"; err == nil || err.Error() != want {
		t.Errorf("%v, want at once %q", err, want)
	}
}

// The namespace shop has no webhook. A developer may only read that namespace, and an administrator may read all.
func TestExplainAcceptsTheNamespaceOfTheObject(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	kubeconfigOf := func(user string) string {
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			list := func(items string) { fmt.Fprintf(w, `{"metadata":{"resourceVersion":"1"},"items":[%s]}`, items) }
			switch path := q.URL.Path; {
			case path == "/api/v1/namespaces/shop/events":
				list(`{"involvedObject":{"kind":"Ingress"},"type":"Warning","message":"from an Event"}`)
			case user == "developer" && path != "/api/v1/namespaces/shop/pods":
				http.Error(w, `{"kind":"Status","message":"forbidden"}`, http.StatusForbidden)
			case path == "/api/v1/pods":
				list(`{"metadata":{"namespace":"dns","name":"a"}}`)
			case strings.HasSuffix(path, "/proxy/objects/ingress/shop/cart"):
				_ = json.NewEncoder(w).Encode(page.Hosts{Hosts: []string{"cart.example.org"}})
			case strings.HasSuffix(path, "/proxy/names/cart.example.org"):
				_ = json.NewEncoder(w).Encode(page.Explanation{Views: []status.Name{{View: "public", State: status.Published}}})
			default:
				list("")
			}
		}))
		t.Cleanup(api.Close)
		path := filepath.Join(t.TempDir(), "config")
		const text = `{current-context: x, contexts: [{name: x, context: {cluster: x}}], clusters: [{name: x, cluster: {server: %q}}]}`
		if err := os.WriteFile(path, fmt.Appendf(nil, text, api.URL), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}

	for _, c := range []struct{ user, args, want string }{
		{"developer", "ingress/shop/cart -n shop", "from an Event"},
		{"developer", "ingress/cart -n shop", "from an Event"},
		{"developer", "cart.example.org -n shop", "only name your object"},
		{"administrator", "ingress/shop/cart -n shop", "view public"},
		{"administrator", "cart.example.org -n shop", "view public"},
		{"administrator", "ingress/shop/cart -n staging", "no running pod"},
		{"administrator", "cart.example.org -n staging --wait=1ms", "no running pod"},
	} {
		text, err := explained(t, append(strings.Fields(c.args), "--kubeconfig="+kubeconfigOf(c.user))...)
		if got := fmt.Sprint(text, err); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
