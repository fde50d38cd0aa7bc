package charts_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
)

// container is the one of that name, wherever it is in the pod.
func container(t *testing.T, pod corev1.PodSpec, name string) corev1.Container {
	t.Helper()
	for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
		if c.Name == name {
			return c
		}
	}
	t.Fatalf("no container %s", name)
	return corev1.Container{}
}

func names[T any](items []T, name func(T) string) (out []string) {
	for _, item := range items {
		out = append(out, name(item))
	}
	return out
}

// The webhook uses each provider's port, and only the provider's container has its credentials.
func TestProvidersHaveContainersOfTheirOwn(t *testing.T) {
	r := render(t, chartDir(t, "webhook"), "testdata/webhook/providers.yaml")
	deployment := get[appsv1.Deployment](r, "Deployment", "edge-webhook")
	pod := deployment.Spec.Template.Spec
	nameOf := func(c corev1.Container) string { return c.Name }
	// A provider that ignores SIGTERM is stopped last. One that could bind the webhook's health port starts after the webhook.
	order := slices.Concat(names(pod.InitContainers, nameOf), names(pod.Containers, nameOf))
	if diff := cmp.Diff([]string{"provider-pdns", "webhook", "external-dns", "provider-unifi"}, order); diff != "" {
		t.Errorf("the order of containers: %s", diff)
	}

	for name, want := range map[string][]string{
		"provider-pdns":  {writeTimeout, "EXTERNAL_DNS_WEBHOOK_PROVIDER_MAX_BODY_SIZE", "EXTERNAL_DNS_PDNS_API_KEY", "/etc/powerdns"},
		"provider-unifi": {"UNIFI_HOST", "SERVER_PORT"},
		"webhook": {
			"POD_NAME", "POD_NAMESPACE", "POD_UID", "POD_IP", "TAG_OF_EXTERNAL_DNS", "FLAGS_OF_EXTERNAL_DNS", "STARTUP_CHECKSUM",
			"STATE_LEASE", "STANDBY_WAIT", "IDLE_WAIT", "SINGLE_REPLICA", "/etc/spokedns", "/etc/tsig",
		},
		"external-dns": {"EXTERNAL_DNS_WEBHOOK_PROVIDER_MAX_BODY_SIZE", "NO_PROXY"},
	} {
		c := container(t, pod, name)
		variables := names(c.Env, func(e corev1.EnvVar) string { return e.Name })
		mounts := names(c.VolumeMounts, func(m corev1.VolumeMount) string { return m.MountPath })
		if diff := cmp.Diff(want, slices.Concat(variables, mounts)); diff != "" {
			t.Errorf("%s has other variables and files: %s", name, diff)
		}
	}

	want := []string{
		"--webhook-server", "--provider=pdns", "--source=fake", "--policy=sync", "--metrics-address=:7980", "--log-level=info",
		"--log-format=text", "--pdns-server=http://pdns.example.net:8081", "--domain-filter=example.org",
	}
	if diff := cmp.Diff(want, container(t, pod, "provider-pdns").Args); diff != "" {
		t.Error(diff)
	}
	if !slices.Contains(container(t, pod, "webhook").Args, "--listen=127.0.0.1:8887") ||
		!slices.Contains(container(t, pod, "external-dns").Args, "--webhook-provider-url=http://127.0.0.1:8887/labels") {
		t.Error("external-dns does not use the webhook's listen address")
	}

	config := get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"]
	hasPDNSByName := strings.Contains(config, "provider: pdns\n")
	hasUnifiByURL := strings.Contains(config, "url: http://127.0.0.1:8889\n") && !strings.Contains(config, "provider: unifi")
	if !hasPDNSByName || !hasUnifiByURL {
		t.Errorf("the webhook has the wrong provider addresses:\n%s", config)
	}
}

// providerRelease renders providers, of which one view uses the given chain. It returns the pod and the webhook's configuration.
func providerRelease(t *testing.T, providers, chain string) (_ corev1.PodSpec, config string) {
	t.Helper()
	r := render(t, chartDir(t, "webhook"), valuesFile(t, shortValues+"backend: {chain: "+chain+"}\nproviders: "+providers))
	pod := get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template.Spec
	return pod, get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"]
}

func TestPiholeGetsAFreePortBesideAnotherProvider(t *testing.T) {
	for others, port := range map[string]string{
		"":                          "8888",
		"a: {image: a, port: 8889}": "8888",
		"cloudflare: {}":            "8886",
		"a: {image: a}":             "8886",
		"civo: {}, a: {image: a, port: 8885}, b: {image: b, port: 8886}": "8884",
	} {
		pod, config := providerRelease(t, `{pihole: {args: ["--pihole-server=http://pi.hole"]}, `+others+"}", "{provider: pihole}")
		image, args := container(t, pod, "webhook").Image, []string{"serve-pihole", "--listen=127.0.0.1:" + port}
		c := container(t, pod, "provider-pihole")
		if c.Image != image || !slices.Equal(c.Args[:2], args) || !slices.Contains(c.Args, "--pihole-server=http://pi.hole") {
			t.Errorf("beside %q: got %s %q, want %s %q", others, c.Image, c.Args, image, args)
		}
		got := strings.Join(submatches(`url: http://127.0.0.1:(\d+)`, config), "")
		if got != port || !strings.Contains(config, "provider: pihole") {
			t.Errorf("beside %q: want the provider's name and the port %q:\n%s", others, port, config)
		}
	}
}

func TestPihole5KeepsTheImageOfExternalDNS(t *testing.T) {
	pod, _ := providerRelease(t, `{pihole: {args: ["--pihole-server=http://pi.hole", "--pihole-api-version=5"]}}`, "{provider: pihole}")
	if c := container(t, pod, "provider-pihole"); c.Image != container(t, pod, "external-dns").Image || c.Args[0] != "--webhook-server" {
		t.Errorf("got %s %q", c.Image, c.Args)
	}
}

func TestImagesWithoutTXTRecordsNeedNoSetting(t *testing.T) {
	const opnsense = "ghcr.io/crutonjohn/external-dns-opnsense-webhook:v1"
	for _, c := range []struct{ provider, chain, want string }{
		{"image: " + opnsense, "", "A"},
		{"port: 8889, image: " + opnsense, "", "A"},
		{"image: " + opnsense, "types: [A, AAAA]", "A AAAA"},
		{"image: renanqts/external-dns-openwrt-webhook", "", "A CNAME"},
		{"image: ghcr.io/another/external-dns-opnsense-webhook:v1", "", ""},
	} {
		_, config := providerRelease(t, "{lan: {"+c.provider+"}}", "{provider: lan, "+c.chain+"}")
		if got := strings.Join(submatches(`(?m)- ([A-Z]+)$`, config), " "); got != c.want {
			t.Errorf("%+v: got the types %q:\n%s", c, got, config)
		}
	}
}

func TestWrongProvidersAreRefused(t *testing.T) {
	view := func(chain string) string {
		return `config.views=[{"name":"public","zones":["example.org"],"backend":{"chain":` + chain + `},"rules":[{"action":"keep"}]}]`
	}
	expectRejected(t, "webhook", "testdata/webhook/providers.yaml", []wrong{
		{`providers.pdns.args=["--source=ingress"]`,
			`providers.pdns.args: "--source=ingress": must not be here, because it is set by externalDNS.sources`},
		{`providers.pdns.args=["--registry=noop"]`, "set by externalDNS.registry"},
		{`providers.pdns.args=["--txt-owner-id=me"]`, "set by externalDNS.txtOwnerId"},
		{`providers.pdns.args=["--policy=upsert-only"]`, "set by externalDNS.policy"},
		{`providers.pdns.args=["--dry-run"]`, "set by config.dryRun"},
		{`providers.pdns.args=["--provider=civo"]`, "set by the name in providers"},
		{`providers.pdns.args=["--webhook-server"]`, "set by the chart"},
		{`providers.pdns.args=["--domain-filter=example.net","--domain-filter=shop.example.org"]`,
			"--domain-filter: must include zone example.org of view public; add --domain-filter=example.org, or remove all"},
		{`providers.pdns.args=["pdns"]`, "/providers/pdns/args"},
		{`providers.pdns.port=8889`, "image"},
		{`providers.unifi.port=8080`, "/providers/unifi/port"},
		{`providers.unifi.port=8888`, "providers.unifi: port 8888 is already used by providers.pdns"},
		{`providers.civo={}`, "providers.pdns: port 8888 is already used by providers.civo"},
		{`providers.pdns.arg=[]`, "arg"},
		{`providers.pdns.env=[{"name":"A","valeu":"b"}]`, "valeu"},
		{view(`{"provider":"powerdns"}`), `config.views[0].backend.chain.provider: "powerdns": is not in providers; must be one of pdns, unifi`},
		{view(`{"provider":"pdns","url":"http://127.0.0.1:8888"}`),
			`config.views[0].backend.chain.url: "http://127.0.0.1:8888": must not be combined with provider`},
		{`{"companionOnly":true,"serviceAccount":{"name":"external-dns"}}`, "providers: pdns, unifi: must be empty with companionOnly"},
	})
	expectRejected(t, "webhook", "testdata/webhook/least.yaml", []wrong{
		{view(`{"provider":"civo"}`), "add providers.civo with its credentials"},
		{`providers.powerdns={}`, "providers.powerdns: no such provider of external-dns for this webhook; must be one of alibabacloud, aws, "},
	})
}

const writeTimeout = "EXTERNAL_DNS_WEBHOOK_PROVIDER_WRITE_TIMEOUT"

// The provider's write timeout covers the time that the webhook waits, unless the values override it.
func TestTheProvidersTimeoutFollowsTheViews(t *testing.T) {
	view := func(timeout string) string {
		return `config.views=[{"name":"public","zones":["example.org"],"backend":{"chain":{"provider":"pdns","timeout":"` + timeout + `"}}}]`
	}
	// The write timeout is 30 times the view's timeout, and at least 300 s. replicas=1 changes nothing.
	for value, want := range map[string]string{
		"replicas=1":  "300s",
		view("2s"):    "300s",
		view("1m30s"): "2700s",
		`providers.pdns.env=[{"name":"` + writeTimeout + `","value":"1h"}]`: "1h",
	} {
		r := render(t, chartDir(t, "webhook"), "testdata/webhook/providers.yaml", "--set-json", value)
		env := container(t, get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template.Spec, "provider-pdns").Env
		env = slices.DeleteFunc(env, func(e corev1.EnvVar) bool { return e.Name != writeTimeout })
		if len(env) != 1 || env[0].Value != want {
			t.Errorf("%s: %v, want %s", value, env, want)
		}
	}
}

// The Secrets are optional for the check Job, because the release may create them later.
func TestEnvFromReachesOnlyItsContainer(t *testing.T) {
	r := render(t, chartDir(t, "webhook"), "testdata/webhook/providers.yaml", "--set", "webhook.envFrom[0].secretRef.name=webhook,"+
		"providers.pdns.envFrom[0].secretRef.name=provider-pdns,providers.unifi.envFrom[0].secretRef.name=provider-unifi")
	for kind, pod := range map[string]corev1.PodSpec{
		"Deployment": get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template.Spec,
		"Job":        get[batchv1.Job](r, "Job", "edge-webhook-check").Spec.Template.Spec,
		"Pod":        get[corev1.Pod](r, "Pod", "edge-webhook-test").Spec,
	} {
		for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
			want := []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: c.Name}}}}
			if kind == "Job" {
				want[0].SecretRef.Optional = new(true)
			} else if c.Name == "external-dns" {
				want = nil
			}
			if diff := cmp.Diff(want, c.EnvFrom); diff != "" {
				t.Errorf("%s, container %s: %s", kind, c.Name, diff)
			}
		}
	}
}

func TestCloudflaresProviderReadsLargePages(t *testing.T) {
	const flag = "--cloudflare-dns-records-per-page="
	for provider, want := range map[string][]string{
		"{}":                       {flag + "5000"},
		"{args: [" + flag + "50]}": {flag + "50"},
		"{env: [{name: EXTERNAL_DNS_CLOUDFLARE_DNS_RECORDS_PER_PAGE, value: '50'}]}": nil,
	} {
		for _, backend := range []string{"{cloudflare: {secretName: a}}", "{chain: {provider: cloudflare}}"} {
			values := shortValues + "backend: " + backend + "\nproviders: {cloudflare: " + provider + "}"
			pod := get[appsv1.Deployment](render(t, chartDir(t, "webhook"), valuesFile(t, values)), "Deployment", "edge-webhook").Spec.Template.Spec
			args := strings.Join(container(t, pod, "provider-cloudflare").Args, " ")
			if got := submatches("("+flag+`\d+)`, args); !slices.Equal(got, want) {
				t.Errorf("%s: got %q, want %q", values, got, want)
			}
		}
	}
}
