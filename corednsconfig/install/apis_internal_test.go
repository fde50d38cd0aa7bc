package install

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

func TestSourcesAreOmittedOnlyIfTheirAPIIsKnownToBeMissing(t *testing.T) {
	const gatewayAPI = "gateway.networking.k8s.io/v1"
	resources := func(names ...string) string {
		return `{"groupVersion": "` + gatewayAPI + `", "resources": [{"name": "` + strings.Join(names, `"}, {"name": "`) + `"}]}`
	}
	groups := func(groupVersion string) string {
		return `{"groups": [{"versions": [{"groupVersion": "` + groupVersion + `"}]}]}`
	}
	for name, c := range map[string]struct {
		status       int
		body, groups string
		want         string
	}{
		"all":                 {200, resources("gateways", "httproutes", "tlsroutes"), "", "[ingress gateway-httproute gateway-tlsroute] "},
		"an older version":    {200, resources("gateways", "httproutes"), "", "[ingress gateway-httproute] Some"},
		"no Gateways":         {200, resources("httproutes"), "", "[ingress] None"},
		"no Gateway API":      {404, "", groups("apps/v1"), "[ingress] None"},
		"404 of a proxy":      {404, "", groups(gatewayAPI), "error"},
		"404 and no groups":   {404, "", "{}", "error"},
		"an empty response":   {200, "{}", groups("apps/v1"), "error"},
		"forbidden":           {403, "", groups("apps/v1"), "error"},
		"a server that fails": {503, "", groups("apps/v1"), "error"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			if r.URL.Path == "/apis" {
				_, _ = io.WriteString(w, c.groups)
				return
			}
			w.WriteHeader(c.status)
			_, _ = io.WriteString(w, c.body)
		}))
		release := helmRelease{kube: kubernetes.NewForConfigOrDie(&rest.Config{Host: server.URL})}
		settings := map[string]any{"sources": []any{"ingress", "gateway-httproute", "gateway-tlsroute"}}
		values, coverage, err := withServedSources(map[string]any{"externalDNS": settings}, func(groupVersion string) ([]string, error) {
			return release.servedResources(t.Context(), groupVersion)
		})
		server.Close()

		got := "error"
		if err == nil {
			got = fmt.Sprintf("%v %s", values["externalDNS"].(map[string]any)["sources"], coverage)
		}
		if got != c.want || len(settings["sources"].([]any)) != 3 {
			t.Errorf("%s: %s, %v, want %s; the specification is now %v", name, got, err, c.want, settings)
		}
	}
}

func TestKeysOfTheCentralDNSAreNotCopied(t *testing.T) {
	if reasonNotToCopy(&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{v1alpha1.CentralLabel: "true"}}}) == "" {
		t.Error("the key of the CA is copied")
	}
}

func TestACopyCannotReplaceTheCredential(t *testing.T) {
	install := v1alpha1.Install{Join: true, Secrets: []v1alpha1.SecretCopy{{Source: "a", Target: v1alpha1.CredentialSecret}}}
	if _, err := WishOf(install, Place{ClusterName: "a"}, 0); err == nil || !strings.HasPrefix(err.Error(), "secrets[0].target") {
		t.Error(err)
	}
}

func TestAnInvalidSubdomainNamesTheLabel(t *testing.T) {
	const want = `label dns.spokedns.io/subdomain: "Team_A": must be lower-case letters, digits and hyphens`
	w, err := WishOf(v1alpha1.Install{Join: true}, Place{ClusterName: "Team_A"}, 0)
	if err == nil || err.Error() != want || w.wantsRelease() {
		t.Errorf("got %+v and %v, want %s", w, err, want)
	}
}
