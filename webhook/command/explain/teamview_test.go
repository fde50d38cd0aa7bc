package explain

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// startTeamServer starts an API server that only allows reading in namespace shop. The version of its Ingress web is 7.
func startTeamServer(t *testing.T, dnsNames ...string) string {
	t.Helper()
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case r.URL.Path == "/apis/dns.spokedns.io/v1alpha1/namespaces/shop/dnsnames":
			fmt.Fprintf(w, `{"metadata":{"resourceVersion":"1"},"items":[%s]}`, strings.Join(dnsNames, ","))
		case strings.HasSuffix(r.URL.Path, "/shop/pods"), strings.HasSuffix(r.URL.Path, "/shop/deployments"):
			fmt.Fprint(w, `{"metadata":{"resourceVersion":"1"},"items":[]}`)
		case strings.HasSuffix(r.URL.Path, "/shop/ingresses/web"):
			fmt.Fprint(w, `{"metadata":{"resourceVersion":"7"}}`)
		case strings.Contains(r.URL.Path, "/shop/ingresses/"):
			http.Error(w, `{"kind":"Status","message":"not found"}`, http.StatusNotFound)
		default:
			http.Error(w, `{"kind":"Status","message":"it is forbidden"}`, http.StatusForbidden)
		}
	}))
	t.Cleanup(api.Close)
	kubeconfig := filepath.Join(t.TempDir(), "config")
	content := fmt.Appendf(nil, `{apiVersion: v1, kind: Config, current-context: x,
		contexts: [{name: x, context: {cluster: x, namespace: shop}}], clusters: [{name: x, cluster: {server: %q}}]}`, api.URL)
	if err := os.WriteFile(kubeconfig, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return kubeconfig
}

func TestATeamIsAnsweredFromItsDNSNames(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	dnsName := func(version string, names int, state, rest string) string {
		return fmt.Sprintf(`{"metadata":{"namespace":"shop"},"spec":{"host":"www.example.org","object":"ingress/web"},
			"status":{"objectVersion":%q,"objectNames":%d,"state":%q,%s}}`, version, names, state, rest)
	}
	const (
		public   = `{"view":"public","state":"dropped","why":"its class is nginx"}`
		internal = `"views":[` + public + `,{"view":"internal","state":"published","records":[{"type":"A","values":["10.0.0.1"]}]}]`
		late     = "not published within 1ms: "
		outdated = late + "the webhook has not reported on the present version of ingress/shop/web"
	)
	for name, c := range map[string]struct {
		stored       []string
		out, failure string
	}{
		"published":       {[]string{dnsName("7", 1, "published", internal)}, "why       its class is nginx", ""},
		"two releases":    {[]string{dnsName("7", 1, "published", internal), dnsName("7", 1, "outside", `"why":""`)}, "A 10.0.0.1", ""},
		"former version":  {[]string{dnsName("6", 1, "published", internal)}, "published in view internal", outdated},
		"excluded before": {[]string{dnsName("6", 1, "dropped", `"views":[`+public+`]`)}, "", outdated},
		"excluded":        {[]string{dnsName("7", 1, "dropped", `"views":[`+public+`]`)}, "excluded by a rule", errExcluded.Error()},
		"in no zone":      {[]string{dnsName("7", 1, "outside", `"why":"a typo"`)}, "", "www.example.org: in no zone: a typo"},
		"no DNSName yet":  {nil, "", late + "you may not ask the webhook, and namespace shop has no DNSName"},
		"rejected": {
			[]string{dnsName("7", 1, "refused", `"problem":true,"why":"taken","views":[{"view":"public","state":"refused"}]`)},
			"www.example.org: rejected in view public: taken", late + "view public: rejected: taken",
		},
	} {
		for _, subject := range []string{"WWW.example.org.", "ing/shop/web"} {
			out, err := explained(t, subject, "--wait=1ms", "--kubeconfig="+startTeamServer(t, c.stored...))
			if !strings.Contains(out, c.out) || (err == nil) != (c.failure == "") || !strings.HasPrefix(fmt.Sprint(err), c.failure) {
				t.Errorf("%s, %s: got %v:\n%s", name, subject, err, out)
			}
		}
	}

	withoutNamespace := startTeamServer(t, dnsName("7", 1, "published", internal))
	text, err := os.ReadFile(withoutNamespace)
	if err = errors.Join(err, os.WriteFile(withoutNamespace, bytes.Replace(text, []byte(", namespace: shop"), nil, 1), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, wait := range []string{"--wait=0s", "--wait=1ms"} {
		if _, err := explained(t, "www.example.org", "-n=shop", wait, "--kubeconfig="+withoutNamespace); err != nil {
			t.Errorf("with -n and %s: got %v", wait, err)
		}
	}

	incomplete := "--kubeconfig=" + startTeamServer(t, dnsName("7", 2, "published", internal))
	if _, err := explained(t, "ingress/shop/web", "--wait=1ms", incomplete); !strings.HasPrefix(fmt.Sprint(err), outdated) {
		t.Errorf("without the object's second DNSName: got %v", err)
	}
	typo := strings.Replace(dnsName("7", 2, "outside", `"problem":true,"why":"a typo"`), "www.example.org", "www.exmaple.org", 1)
	withTypo := "--kubeconfig=" + startTeamServer(t, dnsName("7", 2, "published", internal), typo)
	if _, err := explained(t, "ingress/shop/web", "--wait=1ms", withTypo); fmt.Sprint(err) != late+"www.exmaple.org: a typo" {
		t.Errorf("with a misspelled second host: got %v", err)
	}
	if _, err := explained(t, "ingress/shop/other", "--wait=1h", incomplete); err == nil || errors.Is(err, errExcluded) {
		t.Errorf("for an object that does not exist: got %v", err)
	}
}
