package charts_test

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

func TestEachSwitchInstallsOnlyItsSubchart(t *testing.T) {
	dir := chartDir(t, "spokedns")
	const required = `
webhook:
  image: {repository: r/w}
  externalDNS: {txtOwnerId: a}
  config:
    views: [{name: a}]
ipcontroller:
  image: {repository: r/i}
corednsconfig:
  image: {repository: r/c}
zonecontroller:
  image: {repository: r/z}
centralDNS:
  landscape: {zones: [a.example]}
  setup:
    image: {repository: r/c}
`
	for switches, want := range map[string][]string{
		`{}`:                                         {"edge-webhook"},
		`{"webhook":false}`:                          nil,
		`{"webhook":false,"ipcontroller":true}`:      {"edge-ipcontroller"},
		`{"webhook":false,"corednsconfig":true}`:     {"edge-corednsconfig"},
		`{"webhook":false,"zonecontroller":true}`:    {"edge-zonecontroller"},
		`{"webhook":false,"centralDNS":true}`:        {"edge-central-dns", "edge-central-dns-etcd", "edge-central-dns-watch"},
		`{"ipcontroller":true,"corednsconfig":true}`: {"edge-corednsconfig", "edge-ipcontroller", "edge-webhook"},
		`{"webhook":false,"publicDNS":true}`:         {"edge-public-dns"},
		`{"webhook":false,"internalDNS":true}`:       {"edge-internal-dns"},
	} {
		var got []string
		for _, u := range render(t, dir, valuesFile(t, required+"install: "+switches)).objects {
			if u.GetKind() == "Deployment" || u.GetKind() == "StatefulSet" {
				got = append(got, u.GetName())
			}
		}
		slices.Sort(got)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: %s", switches, diff)
		}
	}
}

// The development overlay enables the dry run, and the production overlay enables monitoring.
func TestOverlaysSetDryRunAndMonitoring(t *testing.T) {
	dir := chartDir(t, "spokedns")
	development := render(t, dir, exampleFile("changing-address")+","+overlayFile("development"))
	production := render(t, dir, exampleFile("changing-address")+","+overlayFile("production"))
	developmentConfig := get[corev1.ConfigMap](development, "ConfigMap", "edge-webhook").Data["config.yaml"]
	if wordAfter(developmentConfig, "dryRun: ") != "true" {
		t.Errorf("development writes:\n%s", developmentConfig)
	}
	productionConfig := get[corev1.ConfigMap](production, "ConfigMap", "edge-webhook").Data["config.yaml"]
	if wordAfter(productionConfig, "dryRun: ") != "" {
		t.Errorf("production does not write:\n%s", productionConfig)
	}

	for overlay, r := range map[string]release{"production": production, "development": development} {
		env := get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template.Spec.InitContainers[0].Env
		hasDefaultPages := !slices.ContainsFunc(env, func(e corev1.EnvVar) bool { return e.Name == "PAGES_LISTEN" }) // on loopback
		if !hasDefaultPages {
			t.Errorf("%s: the webhook has %v", overlay, env)
		}
	}

	for _, name := range []string{"edge-webhook", "edge-ipcontroller"} {
		for _, kind := range []string{"ServiceMonitor", "PrometheusRule"} {
			if !slices.Contains(production.kinds(), kind+" "+name) || slices.Contains(development.kinds(), kind+" "+name) {
				t.Errorf("%s %s: want it in production, and only there", kind, name)
			}
		}
	}
}

func TestTheUmbrellaRefusesWrongValues(t *testing.T) {
	expectRejected(t, "spokedns", filepath.Join(stack.Root(), "charts", "spokedns", "examples", "landscape-center.yaml"), []wrong{
		{`instal.webhook=true`, "instal"},
		{`install.zonecontrollers=true`, "zonecontrollers"},
		{`install.webhook="yes"`, "webhook"},
		{`centraldns.replicas=1`, "centraldns"},
		{`centralDNS.etcd.replicas=2`, "replicas"},
		{`corednsconfig.parallel="many"`, "parallel"},
		{`corednsconfig.enabled=true`, "enabled"},
	})
}
