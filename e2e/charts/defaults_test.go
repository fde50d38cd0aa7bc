package charts_test

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

// podWith renders the chart webhook with the short form and more values.
func podWith(t *testing.T, values string) (pod corev1.PodSpec, config string) {
	t.Helper()
	r := render(t, chartDir(t, "webhook"), valuesFile(t, shortValues+"backend: {memory: {}}")+","+yamlFile(t, values))
	config = get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"]
	return get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template.Spec, config
}

func TestWithoutOwnershipRecordsNothingIsDeletedByDefault(t *testing.T) {
	for values, want := range map[string]string{
		"externalDNS: {registry: txt}":                                          "sync",
		"externalDNS: {registry: noop}":                                         "upsert-only",
		"externalDNS: {registry: noop, policy: sync}":                           "sync",
		"externalDNS: {registry: noop, policy: create-only}":                    "create-only",
		"{externalDNS: {registry: noop}, backend: {memory: null, coredns: {}}}": "sync", // nobody else writes that zone
	} {
		pod, _ := podWith(t, values)
		isToldToWebhook := func(e corev1.EnvVar) bool { return strings.Contains(e.Value, `"--policy=`+want+`"`) }
		args := container(t, pod, "external-dns").Args
		if !slices.Contains(args, "--policy="+want) || !slices.ContainsFunc(container(t, pod, "webhook").Env, isToldToWebhook) {
			t.Errorf("%s: got %q, want the policy %s in both containers", values, args, want)
		}
	}
}

func TestEachRequestForADryRunStopsAllWrites(t *testing.T) {
	variable := func(name, value string) string { return "env: [{name: " + name + `, value: "` + value + `"}]` }
	const ofExternalDNS = "EXTERNAL_DNS_DRY_RUN"
	for values, cause := range map[string]string{
		"config: {dryRun: true}":                                            "config.dryRun",
		"externalDNS: {extraArgs: [--dry-run]}":                             "--dry-run in externalDNS.extraArgs",
		"externalDNS: {extraArgs: [--dry-run=True]}":                        "--dry-run=True in externalDNS.extraArgs",
		"{externalDNS: {extraArgs: [--dry-run]}, config: {dryRun: false}}":  "--dry-run in externalDNS.extraArgs",
		"{externalDNS: {extraArgs: [--dry-run]}, drain: true}":              "--dry-run in externalDNS.extraArgs",
		"externalDNS: {" + variable(ofExternalDNS, "1") + "}":               ofExternalDNS + " in externalDNS.env",
		"webhook: {extraArgs: [--dry-run]}":                                 "--dry-run in webhook.extraArgs",
		"providers: {pdns: {" + variable(ofExternalDNS, "true") + "}}":      ofExternalDNS + " in providers.pdns.env",
		"providers: {lan: {image: a, " + variable("DRY_RUN", "true") + "}}": "DRY_RUN in providers.lan.env",
		"providers: {lan: {image: a, args: [--dry-run]}}":                   "--dry-run in providers.lan.args",
		"externalDNS: {extraArgs: [--no-dry-run]}":                          "",
		"externalDNS: {extraArgs: [--dry-run=false]}":                       "",
		"externalDNS: {" + variable(ofExternalDNS, "false") + "}":           "",
	} {
		pod, config := podWith(t, values)
		if strings.Contains(config, "dryRun: true") != (cause != "") {
			t.Errorf("%s: got\n%s", values, config)
		}
		if args := container(t, pod, "external-dns").Args; strings.Contains(strings.Join(args, " "), "--dry-run") {
			t.Errorf("%s: external-dns has %q", values, args)
		}
		output := notes(t, "edge", chartDir(t, "webhook"), "--dry-run=client",
			"--values", valuesFile(t, shortValues+"backend: {memory: {}}"), "--values", yamlFile(t, values))
		if got := strings.Join(submatches(`WARNING: this is a dry run.* remove (.*)\.`, output), ""); got != cause {
			t.Errorf("%s: the notes name %q, want %q", values, got, cause)
		}
	}

	expectRejected(t, "spokedns", exampleFile("own-names"), []wrong{
		{`webhook.externalDNS.extraArgs=["--dry-run"]`, "must not be combined with --dry-run in externalDNS.extraArgs"},
		{`webhook.externalDNS.extraArgs={"dry-run":true}`, "extraArgs"},
		{`webhook.externalDNS.env=[{"name":"` + ofExternalDNS + `","valueFrom":{"configMapKeyRef":{"name":"a","key":"b"}}}]`, "valueFrom"},
	})
	output := notes(t, "edge", chartDir(t, "spokedns"), "--dry-run=client", "--values", exampleFile("quickstart"),
		"--set", "webhook.externalDNS.extraArgs={--dry-run}")
	if !strings.Contains(output, "WARNING: this is a dry run") {
		t.Errorf("got the notes\n%s", output)
	}
}

func TestAProviderOnlyGetsTheZonesOfItsViews(t *testing.T) {
	view := func(name, more string) string { return name + ": {backend: {chain: {provider: ovh}}, " + more + "}" }
	one := view("a", "zones: [example.org]")
	for _, c := range []struct{ views, provider, want string }{
		{one, "{}", "example.org"},
		{view("a", "zones: [K8s.example.org.]"), "{}", "k8s.example.org example.org"},
		{one + ", " + view("b", "zones: [example.org, example.com]"), "{}", "example.org example.com"},
		{one + ", b: {backend: {memory: {}}, zones: [example.com]}", "{}", "example.org"},
		{one + `, b: {backend: {chain: {url: "http://localhost:8888"}}, zones: [example.com]}`, "{}", "example.org example.com"},
		{one + ", " + view("b", "zonesFrom: {}"), "{}", ""},
		{one, "{args: [--domain-filter=org]}", "org"},
		{one, "{args: [--regex-domain-filter=org]}", ""},
		{one, "{env: [{name: EXTERNAL_DNS_DOMAIN_FILTER, value: org}]}", ""},
		{one, "{image: another}", ""},
	} {
		pod, _ := podWith(t, "{zones: [], backend: null, providers: {ovh: "+c.provider+"}, config: {views: {"+c.views+"}}}")
		args := strings.Join(container(t, pod, "provider-ovh").Args, " ")
		if got := strings.Join(submatches(`--domain-filter=(\S+)`, args), " "); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
