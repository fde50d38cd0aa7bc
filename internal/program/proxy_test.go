package program_test

import (
	"net/url"
	"testing"

	"golang.org/x/net/http/httpproxy"

	"github.com/spokedns/spokedns/internal/program"
)

func TestOnlyRequestsThatLeaveTheClusterUseTheProxy(t *testing.T) {
	for _, c := range []struct {
		apiServer, variable, url string
		wantProxy                bool
	}{
		{"10.96.0.1", "", "https://10.96.0.1:443", false},
		{"fd00:10::1", "", "https://[fd00:10::1]:443", false},
		{"api.example.org", "", "https://api.example.org", false},
		{"10.96.0.1", "", "https://kubernetes.default.svc", false},
		{"10.96.0.1", "", "https://etcd-0.etcd.dns.svc:2379", false},
		{"10.96.0.1", "", "http://powerdns.dns.svc.cluster.local:8081", false},
		{"10.96.0.1", "", "http://169.254.169.254", false},
		{"10.96.0.1", "", "http://[fd00:ec2::23]", false},
		{"10.96.0.1", "", "https://api.gandi.net", true},
		{"10.96.0.1", "", "https://10.20.0.1:6443", true}, // the API server of another cluster
		{"10.96.0.1", "", "https://own.example.org", true},
		{"10.96.0.1", "NO_PROXY", "https://own.example.org", false},
		{"10.96.0.1", "no_proxy", "https://own.example.org", false},
		{"10.96.0.1", "no_proxy", "https://10.96.0.1", false},
		{"", "", "https://kubernetes.default.svc", true}, // outside a pod, the proxy may be the way into a cluster
	} {
		for name, value := range map[string]string{
			"KUBERNETES_SERVICE_HOST": c.apiServer, "HTTPS_PROXY": "proxy.example.org:3128", "HTTP_PROXY": "proxy.example.org:3128",
			"NO_PROXY": "", "no_proxy": "",
		} {
			t.Setenv(name, value)
		}
		if c.variable != "" {
			t.Setenv(c.variable, "own.example.org")
		}
		program.BypassProxyInCluster()

		target, err := url.Parse(c.url)
		if err != nil {
			t.Fatal(err)
		}
		if proxy, err := httpproxy.FromEnvironment().ProxyFunc()(target); err != nil || (proxy != nil) != c.wantProxy {
			t.Errorf("%+v: the proxy is %v, %v", c, proxy, err)
		}
	}
}
