package charts_test

import (
	"cmp"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/http/httpproxy"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

	"github.com/spokedns/spokedns/internal/program"
)

const (
	apiServerAddress = "10.96.0.1"
	companyProxy     = `{name: HTTPS_PROXY, value: "http://proxy.example.org:3128"}`
)

// environmentOf returns the variables that the kubelet gives a container. Each Secret has the key no_proxy with secret.example.org.
func environmentOf(t *testing.T, c corev1.Container) map[string]string {
	t.Helper()
	env := map[string]string{"KUBERNETES_SERVICE_HOST": apiServerAddress}
	if len(c.EnvFrom) > 0 {
		env["no_proxy"] = "secret.example.org"
	}
	for i, e := range c.Env {
		if slices.ContainsFunc(c.Env[:i], func(earlier corev1.EnvVar) bool { return earlier.Name == e.Name }) {
			t.Errorf("%s has the variable %s twice", c.Name, e.Name)
		}
		for name, value := range env {
			e.Value = strings.ReplaceAll(e.Value, "$("+name+")", value)
		}
		if e.ValueFrom != nil {
			e.Value = "secret.example.org"
		}
		env[e.Name] = e.Value
	}
	return env
}

// usesProxy reports whether a program in Go sends its requests for a host to a proxy.
func usesProxy(t *testing.T, env map[string]string, host string) bool {
	t.Helper()
	settings := httpproxy.Config{HTTPSProxy: env["HTTPS_PROXY"], NoProxy: cmp.Or(env["no_proxy"], env["NO_PROXY"])}
	proxy, err := settings.ProxyFunc()(&url.URL{Scheme: "https", Host: host})
	if err != nil {
		t.Fatal(err)
	}
	return proxy != nil
}

func TestContainersUseTheProxyOnlyOutsideTheCluster(t *testing.T) {
	const (
		ownHosts    = `{name: no_proxy, value: own.example.org}`
		secretHosts = `{name: NO_PROXY, valueFrom: {secretKeyRef: {name: proxy, key: NO_PROXY}}}`
	)
	for _, c := range []struct {
		values, container string
		direct            string // a further host that must not use the proxy
		wantProxy         bool
	}{
		{"externalDNS: {env: [<proxy>]}", "external-dns", "etcd.dns.svc", true},
		{"externalDNS: {env: [<proxy>, " + ownHosts + "]}", "external-dns", "own.example.org", true},
		{"externalDNS: {env: [" + secretHosts + ", <proxy>]}", "external-dns", "secret.example.org", true},
		{"webhook: {env: [<proxy>]}, providers: {ovh: {}}", "provider-ovh", "169.254.169.254", true},
		{"webhook: {env: [<proxy>, " + ownHosts + "]}, providers: {ovh: {}}", "provider-ovh", "own.example.org", true},
		{"webhook: {env: [<proxy>]}, providers: {ovh: {env: [<proxy>]}}", "provider-ovh", "dns.dns.svc", true},
		{"providers: {ovh: {env: [<proxy>], envFrom: [{secretRef: {name: ovh}}]}}", "provider-ovh", "secret.example.org", true},
		{"providers: {hetzner: {image: hetzner, env: [<proxy>]}}", "provider-hetzner", "dns.dns.svc", true},
		{"webhook: {env: [<proxy>]}, providers: {pdns: {}}", "provider-pdns", "10.0.0.53", false},
		{"webhook: {env: [<proxy>]}, providers: {unifi: {image: unifi}}", "provider-unifi", "10.0.0.1", false},
	} {
		values := valuesFile(t, "{"+strings.ReplaceAll(c.values, "<proxy>", companyProxy)+"}")
		r := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml,"+values)
		env := environmentOf(t, container(t, get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template.Spec, c.container))
		if usesProxy(t, env, apiServerAddress) || usesProxy(t, env, c.direct) || usesProxy(t, env, "api.example.net") != c.wantProxy {
			t.Errorf("%+v: the variables are %q", c, env)
		}
	}
}

// An admission webhook can give HTTPS_PROXY to every container.
func TestOtherProgramsReachTheAPIServerWithAnInjectedProxy(t *testing.T) {
	webhook := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml")
	nameserver := render(t, chartDir(t, "nameserver"), "testdata/nameserver/least.yaml")
	for _, c := range []corev1.Container{
		container(t, all[appsv1.Deployment](webhook, "Deployment")[0].Spec.Template.Spec, "external-dns"),
		container(t, all[batchv1.Job](nameserver, "Job")[0].Spec.Template.Spec, "create"),
	} {
		env := environmentOf(t, c)
		env["HTTPS_PROXY"] = "proxy.example.org:3128"
		if usesProxy(t, env, apiServerAddress) {
			t.Errorf("%s: the variables are %q", c.Name, env)
		}
	}
}

func TestTheChartAndOurProgramsBypassTheProxyForTheSameHosts(t *testing.T) {
	t.Setenv("KUBERNETES_SERVICE_HOST", apiServerAddress)
	t.Setenv("NO_PROXY", "")
	t.Setenv("no_proxy", "")
	program.BypassProxyInCluster()
	r := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml")
	externalDNS := container(t, all[appsv1.Deployment](r, "Deployment")[0].Spec.Template.Spec, "external-dns")
	if got, want := environmentOf(t, externalDNS)["NO_PROXY"], os.Getenv("NO_PROXY"); got != want {
		t.Errorf("external-dns has %q, and our programs %q", got, want)
	}
}

func TestTheNetworkPolicyAllowsTheProxy(t *testing.T) {
	for proxy, want := range map[string]int{
		"http://user:1234@proxy.example.org:3128/": 3128, "proxy.example.org:8081": 8081, "proxy.example.org": 80,
		"socks5://proxy.example.org": 1080,
	} {
		r := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml", "--set", "networkPolicy.egress.enabled=true",
			"--set", "webhook.env[0].name=https_proxy,webhook.env[0].value="+proxy)
		isAllowed := false
		for _, rule := range all[networkingv1.NetworkPolicy](r, "NetworkPolicy")[0].Spec.Egress {
			for _, port := range rule.Ports {
				isAllowed = isAllowed || port.Port.IntValue() == want && len(rule.To) == 0
			}
		}
		if !isAllowed {
			t.Errorf("%s: port %d is not allowed", proxy, want)
		}
	}
}
