package dryrun

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

const configOfPod = `
views: [{name: public, zones: [example.org], backend: {memory: {}}}]
externalDNS: {txtOwnerID: spoke}
externalDNSFilters: {sources: [ingress, service], labelFilter: "dns=on", annotationPrefixes: [external-dns.kubernetes.io/]}
`

func externalDNSOfPod() corev1.Container {
	return corev1.Container{Image: "registry.k8s.io/external-dns/external-dns:v0.24.0", Args: []string{
		"--provider=webhook", "--webhook-provider-url=http://localhost:8888/labels", "--interval=900ms", "--policy=sync",
		"--source=service", "--source=ingress", "--txt-owner-id=spoke", "--label-filter=dns=on", "--log-level=info",
	}}
}

func predictionOf(t *testing.T, containers ...corev1.Container) (whyUnknown string, manages func(host, recordType string) bool) {
	t.Helper()
	f, err := config.Decode("config.yaml", []byte(configOfPod), backendkind.All())
	if err != nil {
		t.Fatal(err)
	}
	p := Predict(&corev1.PodSpec{Containers: containers}, f)
	return p.WhyUnknown, p.Manages
}

func TestExternalDNSIsOnlyPredictedIfEverythingAboutItIsKnown(t *testing.T) {
	type change = func(*corev1.Container)
	flag := func(flags ...string) change { return func(c *corev1.Container) { c.Args = append(c.Args, flags...) } }
	replace := func(old, with string) change {
		return func(c *corev1.Container) {
			c.Args[slices.IndexFunc(c.Args, func(arg string) bool { return strings.HasPrefix(arg, old) })] = with
		}
	}
	image := func(name string) change { return func(c *corev1.Container) { c.Image = name } }
	variable := func(v corev1.EnvVar) change { return func(c *corev1.Container) { c.Env = append(c.Env, v) } }
	fromSecret := &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{Key: "filter"}}

	for name, c := range map[string]struct {
		change change
		want   string // a part of the reason; "": it is predicted
	}{
		"the usual flags":       {flag(), ""},
		"harmless flags":        {flag("--events", "--log-format=json", "--exclude-domains=lab.example.org"), ""},
		"another variable":      {variable(corev1.EnvVar{Name: "GOMEMLIMIT", Value: "100MiB"}), ""},
		"an unknown filter":     {flag("--annotation-filter=dns=on"), "--annotation-filter"},
		"another filter":        {replace("--label-filter", "--label-filter=dns=public"), "--label-filter"},
		"a further source":      {flag("--source=gateway-httproute"), "--source"},
		"another owner":         {replace("--txt-owner-id", "--txt-owner-id=hub"), "--txt-owner-id"},
		"another prefix":        {flag("--annotation-prefix=dns.example.org/"), "--annotation-prefix"},
		"a flag with an effect": {flag("--exclude-target-net=10.0.0.0/8"), "--exclude-target-net"},
		"a regular expression":  {flag("--regex-domain-exclusion=^x"), "--regex-domain-exclusion"},
		"a dry run":             {flag("--dry-run"), "--dry-run"},
		"a future flag":         {flag("--only-on-mondays"), "--only-on-mondays"},
		"encryption":            {flag("--txt-encrypt-enabled"), "--txt-encrypt-enabled"},
		"another registry":      {flag("--registry=crd"), "--registry=crd"},
		"a long interval":       {replace("--interval", "--interval=1m"), "--interval"},
		"a flag in a variable":  {variable(corev1.EnvVar{Name: "EXTERNAL_DNS_ANNOTATION_FILTER", Value: "a=b"}), "--annotation-filter"},
		"a flag from a Secret":  {variable(corev1.EnvVar{Name: "EXTERNAL_DNS_ANNOTATION_FILTER", ValueFrom: fromSecret}), "annotation"},
		"envFrom":               {func(c *corev1.Container) { c.EnvFrom = []corev1.EnvFromSource{{}} }, "envFrom"},
		"a file of flags":       {flag("@/etc/flags"), "from a file"},
		"a later release":       {image("external-dns:v0.99.0"), "no tag from"},
		"no tag":                {image("external-dns"), "no tag from"},
		"another webhook":       {replace("--webhook-provider-url", "--webhook-provider-url=http://localhost:9999"), "exactly one"},
	} {
		container := externalDNSOfPod()
		c.change(&container)
		why, _ := predictionOf(t, container)
		if (why == "") != (c.want == "") || !strings.Contains(strings.ToLower(why), strings.ToLower(c.want)) {
			t.Errorf("%s: the reason is %q, want one with %q", name, why, c.want)
		}
	}
	if why, _ := predictionOf(t, externalDNSOfPod(), externalDNSOfPod()); why == "" {
		t.Error("two instances of external-dns are predicted")
	}
}

func TestAPredictionHasTheDomainsAndTypesOfExternalDNS(t *testing.T) {
	c := externalDNSOfPod()
	c.Args = append(c.Args, "--domain-filter=example.org", "--exclude-domains=lab.example.org", "--exclude-record-types=AAAA")
	_, manages := predictionOf(t, c)
	for record, want := range map[[2]string]bool{
		{"www.example.org", "A"}: true, {"www.example.org", "CNAME"}: true,
		{"www.example.org", "AAAA"}: false, {"www.lab.example.org", "A"}: false, {"www.example.net", "A"}: false,
	} {
		if got := manages(record[0], record[1]); got != want {
			t.Errorf("%s: got %t", record, got)
		}
	}
}
