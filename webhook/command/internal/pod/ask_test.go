package pod

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/internal/httpserver"
	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/command/internal/pages"
)

// Scripts that stand in for kubectl.
const (
	echoes    = `printf %s "$*"`
	forbidden = `echo 'Error from server (Forbidden): pods "a" is forbidden: cannot create resource "pods/exec"' >&2; exit 1`
)

// exits returns a script for a command that fails in the pod.
func exits(status int, message string) string {
	return fmt.Sprintf(`printf partial; printf '%s\ncommand terminated with exit code %d\n' >&2; exit %[2]d`, message, status)
}

// refusedByWebhook is the result of the proxy if the webhook only serves its pages on loopback.
const refusedByWebhook = -1

// fakeCluster has the pod dns/a.
type fakeCluster struct {
	kubectl     string // a script; "" if kubectl is not installed
	proxy       int    // the HTTP status of the API server's proxy; 0 if it must not be used
	pagesListen string
	lease       int // the HTTP status of a request for the Lease, which the pod b holds; 0 if the pod has no Lease
}

func (f fakeCluster) connect(t *testing.T) *Connection {
	t.Helper()
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		args := map[bool]string{true: `["--lease=hook"]`, false: "[]"}[f.lease != 0]
		switch {
		case q.URL.Path == "/apis/coordination.k8s.io/v1/namespaces/dns/leases/hook" && f.lease == http.StatusOK:
			fmt.Fprintf(w, `{"metadata":{"annotations":{"dns.spokedns.io/leader-address":"b [fd00::5]:8080/replicas/RANDOM"}},
				"spec":{"holderIdentity":"b","renewTime":%q}}`, time.Now().UTC().Format(metav1.RFC3339Micro))
		case q.URL.Path == "/apis/coordination.k8s.io/v1/namespaces/dns/leases/hook":
			http.Error(w, `{"kind":"Status","message":"cannot get resource leases"}`, f.lease)
		case q.URL.Path == "/api/v1/namespaces/dns/pods/b:8080/proxy/replicas/RANDOM/names":
			fmt.Fprint(w, `"from the leader"`)
		case f.proxy == refusedByWebhook && strings.Contains(q.URL.Path, "/proxy/"):
			httpserver.LoopbackOnly(nil, "pagesListen").ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/names", nil))
		case q.URL.Path == "/api/v1/namespaces/dns/pods":
			fmt.Fprintf(w, `{"metadata":{"resourceVersion":"1"},"items":[{"metadata":{"namespace":"dns","name":"a"},
				"spec":{"containers":[{"name":"webhook","args":%s,"env":[{"name":"PAGES_LISTEN","value":%q}]}]}}]}`, args, f.pagesListen)
		case q.URL.Path == "/api/v1/namespaces/default/pods":
			w.WriteHeader(http.StatusForbidden)
		case f.proxy == 0 || q.URL.Path != "/api/v1/namespaces/dns/pods/a:8080/proxy/names":
			t.Errorf("unexpected request for %s", q.URL)
		default:
			w.WriteHeader(f.proxy)
			fmt.Fprint(w, map[int]string{
				http.StatusOK:                 `"proxied"`,
				http.StatusForbidden:          `{"message":"cannot get resource pods/proxy"}`,
				http.StatusServiceUnavailable: `{"message":"error trying to reach service: i/o timeout"}`,
			}[f.proxy])
		}
	}))
	t.Cleanup(api.Close)

	dir := t.TempDir()
	t.Setenv("PATH", dir)
	c := &Connection{Namespace: "dns", Port: 8080}
	c.Kubeconfig, c.Context = filepath.Join(dir, "config"), "x"
	err := os.WriteFile(c.Kubeconfig, fmt.Appendf(nil,
		`{apiVersion: v1, kind: Config, contexts: [{name: x, context: {cluster: x, namespace: dns}}],
		clusters: [{name: x, cluster: {server: %q}}]}`,
		api.URL), 0o600)
	if err == nil && f.kubectl != "" {
		err = os.WriteFile(filepath.Join(dir, "kubectl"), []byte("#!/bin/sh\n"+f.kubectl), 0o700)
	}
	if err != nil {
		t.Fatal(err)
	}
	c.Locate(t.Context(), "v1")
	return c
}

func askForNames(t *testing.T, c *Connection) (string, error) {
	t.Helper()
	out, err := c.Ask(t.Context(), Query{
		Args: []string{"explain"},
		Run:  func(client *pages.Client) ([]byte, error) { return client.Get(t.Context(), new(any), nil, "names") },
	})
	return string(out), err
}

func TestFindSearchesTheNamespaceOfTheContext(t *testing.T) {
	found, err := Find(t.Context(), fakeCluster{}.connect(t).Kubernetes, "test", "", "")
	if err != nil || found.Namespace != "dns" {
		t.Errorf("got %+v and %v", found, err)
	}
}

func TestAskUsesTheProxyOnlyIfExecFails(t *testing.T) {
	const inPod = "--context=x --namespace=dns exec a --container=webhook --stdin=false -- /spokedns explain"
	for name, c := range map[string]struct {
		fakeCluster
		want string
	}{
		"exec":          {fakeCluster{kubectl: echoes}, inPod + " --url=http://127.0.0.1:8080/"},
		"private pages": {fakeCluster{kubectl: echoes, pagesListen: "127.0.0.1:7981"}, inPod},
		"no permission": {fakeCluster{kubectl: forbidden, proxy: 200}, `"proxied"`},
		"with a Lease":  {fakeCluster{kubectl: forbidden, proxy: refusedByWebhook, lease: 200}, `"from the leader"`},
		"own listener":  {fakeCluster{kubectl: forbidden, pagesListen: "127.0.0.1:7981", lease: 200}, `"from the leader"`},
		"open pages":    {fakeCluster{kubectl: forbidden, pagesListen: ":8080", proxy: 200, lease: 403}, `"proxied"`},
		"no kubectl":    {fakeCluster{proxy: 200}, `"proxied"`},
		"another image": {fakeCluster{kubectl: exits(127, "no such file"), proxy: 200}, `"proxied"`},
		"no loopback":   {fakeCluster{kubectl: exits(1, `spokedns: Get "http://127.0.0.1:8080/names": refused`), proxy: 200}, `"proxied"`},
	} {
		if got, err := askForNames(t, c.connect(t)); err != nil || got != c.want {
			t.Errorf("%s: got %q and %v, want %q", name, got, err, c.want)
		}
	}
}

func TestAskNamesTheCause(t *testing.T) {
	for name, c := range map[string]struct {
		fakeCluster
		words       string
		isForbidden bool
	}{
		"blocked port":  {fakeCluster{kubectl: forbidden, proxy: 503}, "pods/exec 8080 dns/a firewall", false},
		"bad gateway":   {fakeCluster{proxy: 502}, "kubectl $PATH 8080 502", false},
		"no permission": {fakeCluster{kubectl: forbidden, proxy: 403}, "pods/exec pods/proxy", true},
		"private pages": {fakeCluster{kubectl: forbidden, pagesListen: "127.0.0.1:7981"}, "pods/exec", true},
		"hidden Lease":  {fakeCluster{kubectl: forbidden, proxy: refusedByWebhook, lease: 403}, "pods/exec leases loopback", true},
		"killed":        {fakeCluster{kubectl: exits(137, "")}, "ended again", false},
	} {
		out, err := askForNames(t, c.connect(t))
		if err == nil || out != "" || errors.As(err, new(CommandError)) || listwatch.Refused(err, http.StatusForbidden) != c.isForbidden {
			t.Fatalf("%s: got %q and %#v", name, out, err)
		}
		for word := range strings.FieldsSeq(c.words) {
			if !strings.Contains(err.Error(), word) || strings.Contains(err.Error(), "kubeconfig") {
				t.Errorf("%s: got %q, want %s, and nothing about the kubeconfig", name, err, word)
			}
		}
	}
}

func TestAskReturnsTheOutputOfAFailedCommand(t *testing.T) {
	out, err := askForNames(t, fakeCluster{kubectl: exits(1, "spokedns: not published")}.connect(t))
	if out != "partial" || !errors.Is(err, CommandError("not published")) {
		t.Errorf("got %q and %v", out, err)
	}
}

func TestAskRepeatsExecOnlyIfTheProxyFails(t *testing.T) {
	const worksTheSecondTime = `[ -e "$0.called" ] && printf executed && exit; : >"$0.called"; exit 1`
	for proxy, want := range map[int]string{200: `"proxied"`, 503: "executed"} {
		c := fakeCluster{kubectl: worksTheSecondTime, proxy: proxy}.connect(t)
		_, _ = askForNames(t, c)
		if got, err := askForNames(t, c); err != nil || got != want {
			t.Errorf("with the status %d: got %q and %v, want %q", proxy, got, err, want)
		}
	}
}
