package charts_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/startup"
)

// The real webhook accepts every configuration that the charts render.
func TestTheWebhookAcceptsItsConfiguration(t *testing.T) {
	program := stack.WebhookProgram(t)
	checked := 0
	everyCase(t, func(t *testing.T, _, dir, values string) {
		for _, cm := range all[corev1.ConfigMap](render(t, dir, values), "ConfigMap") {
			config, ok := cm.Data["config.yaml"]
			if !ok {
				continue
			}
			checked++
			checkWebhookConfig(t, program, config)
		}
	})
	if checked == 0 {
		t.Error("no chart renders a configuration of the webhook")
	}
}

// checkWebhookConfig runs webhook --check on a configuration.
func checkWebhookConfig(t *testing.T, program, config string) {
	t.Helper()
	dir := t.TempDir()
	path := filepath.Join(dir, "config.yaml")
	if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), program, "--check", "--config="+path).CombinedOutput(); err != nil {
		t.Errorf("the webhook refuses:\n%s\n%s", out, config)
	}
}

func TestTheWebhookIsASidecar(t *testing.T) {
	r := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml")
	pod := get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template.Spec
	if len(pod.InitContainers) != 1 || len(pod.Containers) != 1 {
		t.Fatalf("%d init containers and %d containers; want one of each", len(pod.InitContainers), len(pod.Containers))
	}
	webhook, externalDNS := pod.InitContainers[0], pod.Containers[0]
	if webhook.RestartPolicy == nil || *webhook.RestartPolicy != corev1.ContainerRestartPolicyAlways {
		t.Error("the webhook is an init container that is waited for, not a sidecar")
	}
	if webhook.StartupProbe == nil || webhook.StartupProbe.HTTPGet.Path != "/healthz" {
		t.Error("without a startup probe external-dns starts before the webhook listens")
	}
	if webhook.LivenessProbe.HTTPGet.Path != "/healthz" || webhook.ReadinessProbe.HTTPGet.Path != "/readyz" {
		t.Error("wrong probes of the webhook")
	}

	var env []string
	for _, e := range webhook.Env {
		if e.ValueFrom != nil {
			e.Value = e.ValueFrom.FieldRef.FieldPath
		}
		env = append(env, e.Name+"="+e.Value)
	}
	config := get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"]
	want := []string{
		"POD_NAME=metadata.name", "POD_NAMESPACE=metadata.namespace", "POD_UID=metadata.uid", "POD_IP=status.podIP",
		"TAG_OF_EXTERNAL_DNS=v0.24.0",
		`FLAGS_OF_EXTERNAL_DNS=["--policy=sync","--managed-record-types=A","--managed-record-types=AAAA","--managed-record-types=CNAME"]`,
		"STARTUP_CHECKSUM=" + submatches(`# checksum/startup: (\w+)`, config)[0],
		"STATE_LEASE=edge-webhook", "STANDBY_WAIT=24h", "IDLE_WAIT=5m", "SINGLE_REPLICA=true",
	}
	if diff := cmp.Diff(want, env); diff != "" {
		t.Error(diff)
	}

	for _, mount := range webhook.VolumeMounts {
		if !mount.ReadOnly || mount.SubPath != "" {
			t.Errorf("mount %s is writable, or by subPath, which is never updated", mount.Name)
		}
	}

	want = []string{
		"--provider=webhook", "--webhook-provider-url=http://127.0.0.1:8888/labels", "--webhook-provider-read-timeout=25h",
		"--metrics-address=:7979",
		"--source=ingress", "--source=service", "--policy=sync", "--interval=900ms", "--registry=txt",
		"--txt-owner-id=spoke-1", "--txt-prefix=_owner-%{record_type}.", "--txt-wildcard-replacement=any",
		"--managed-record-types=A", "--managed-record-types=AAAA", "--managed-record-types=CNAME",
		"--annotation-prefix=external-dns.kubernetes.io/", "--enable-legacy-annotation-prefix", "--log-level=info", "--log-format=text",
	}
	if diff := cmp.Diff(want, externalDNS.Args); diff != "" {
		t.Error(diff)
	}
	wantEnv := []corev1.EnvVar{
		{Name: "EXTERNAL_DNS_WEBHOOK_PROVIDER_MAX_BODY_SIZE", Value: "0"},
		{Name: "NO_PROXY", Value: "$(KUBERNETES_SERVICE_HOST),kubernetes.default,.svc,.cluster.local," +
			"169.254.0.0/16,fd00:ec2::/32,metadata.google.internal"},
	}
	if diff := cmp.Diff(wantEnv, externalDNS.Env); diff != "" {
		t.Error(diff)
	}
	if externalDNS.Image != "registry.k8s.io/external-dns/external-dns:v0.24.0" ||
		webhook.Image != "registry.example.org/spokedns/webhook:"+version(t) {
		t.Errorf("images %s, %s", externalDNS.Image, webhook.Image)
	}
}

// The long wait needs external-dns's long timeout, and must not override what a user has chosen.
func TestIdleWaitYieldsToOwnSettings(t *testing.T) {
	for _, setting := range []string{
		"webhook.extraArgs={--max-wait=2s}", "webhook.env[0].name=MAX_WAIT,webhook.env[0].value=2s",
		"externalDNS.extraArgs={--webhook-provider-read-timeout=20s}",
	} {
		r := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml", "--set", setting)
		env := container(t, get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template.Spec, "webhook").Env
		if slices.ContainsFunc(env, func(e corev1.EnvVar) bool { return e.Name == "IDLE_WAIT" }) {
			t.Errorf("with %s, the webhook has IDLE_WAIT", setting)
		}
	}
}

// helm must not reject an upgrade for a value about which the webhook only warns.
func TestValuesThatOnlyCauseWarningsAreAccepted(t *testing.T) {
	for _, value := range []string{"203.0.113.10:443", "203.0.113.10/32", "https://hub.example.org"} {
		r := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml", "--set", "config.targets.hub.static={"+value+"}")
		if config := get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"]; !strings.Contains(config, value) {
			t.Errorf("%s is not in\n%s", value, config)
		}
	}
}

// A changed configuration is read by the running pod: nothing but the ConfigMap may change.
func TestAChangedConfigurationRestartsNothing(t *testing.T) {
	dir := chartDir(t, "webhook")
	before := render(t, dir, "testdata/webhook/least.yaml")
	after := render(t, dir, "testdata/webhook/least.yaml", "--set", "config.targets.hub.static={203.0.113.77}")
	for i, u := range before.objects {
		if u.GetAnnotations()["helm.sh/hook"] != "" {
			continue // it runs before the upgrade, and is about the new configuration
		}
		diff := cmp.Diff(u, after.objects[i])
		changed := diff != ""
		wantChanged := u.GetKind() == "ConfigMap"
		if changed != wantChanged {
			t.Errorf("%s %s: changed %v: %s", u.GetKind(), u.GetName(), changed, diff)
		}
	}
}

// The pod is replaced for settings that a running pod would apply never, or only minutes later.
func TestOnlyStartupSettingsReplaceThePod(t *testing.T) {
	const values = "testdata/webhook/least.yaml"
	checksum := func(set ...string) string {
		r := render(t, chartDir(t, "webhook"), values, set...)
		return get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template.Annotations["checksum/startup"]
	}
	before := checksum()
	for set, wantNewPod := range map[string]bool{
		"config.views[0].zones={example.org,example.net}":  true,
		"externalDNS.txtOwnerId=other":                     true,
		"config.log.format=json":                           true,
		"config.kubernetes.kinds={Ingress}":                true,
		"config.names.allow[0].namespaceLabels.dns=public": true,
		"config.names.allow[0].namespaces={shop}":          false,
		"config.log.level=debug":                           false,
		"config.targets.hub.static={203.0.113.77}":         false,
	} {
		newPod := checksum("--set", set) != before
		if newPod != wantNewPod || before == "" {
			t.Errorf("%s: a new pod: %t, must be %t", set, newPod, wantNewPod)
		}
	}
}

// configWith returns a configuration in which the setting at a path has a value.
func configWith(path, value string) string {
	keys := strings.Split(path, ".")
	for _, key := range slices.Backward(keys) {
		if name, isList := strings.CutSuffix(key, "[]"); isList {
			value = fmt.Sprintf(`{%q: [%s]}`, name, value)
		} else {
			value = fmt.Sprintf(`{%q: %s}`, key, value)
		}
	}
	return value
}

func TestEveryStartupSettingOfTheProgramReplacesThePod(t *testing.T) {
	dir := chartDir(t, "webhook")
	for _, place := range startup.All() {
		if slices.Contains([]string{startup.Server.String(), startup.Sources.String(), "externalDNS"}, place.Path) { // flags of a container
			continue
		}
		pod := func(value string) corev1.PodTemplateSpec {
			values := valuesFile(t, "{image: {repository: dns}, externalDNS: {txtOwnerId: a}, config: "+configWith(place.Path, value)+"}")
			r := render(t, dir, values, "--set", "config.failover=true")
			return get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template
		}
		one, another := "{a: 1}", "{a: 2}"
		if strings.HasSuffix(place.Path, ".zones") {
			one, another = "[example.org]", "[example.net]"
		}
		if place.OnlyUse && cmp.Equal(pod("null"), pod("{}")) {
			t.Errorf("the pod stays if %s becomes {}", place.Path)
		}
		if place.OnlyUse && cmp.Equal(pod("{}"), pod(one)) {
			t.Errorf("the pod stays if %s is no longer {}", place.Path)
		}
		if stays := cmp.Equal(pod(one), pod(another)); stays != place.OnlyUse {
			t.Errorf("the pod stays if %s changes: %t", place.Path, stays)
		}
	}
}

// Kubernetes updates mounted files, but no variables.
func TestAChangedSecretOfTheReleaseReplacesThePodIfItIsReadOnce(t *testing.T) {
	for values, wantNewPod := range map[string]bool{
		"backend: {cloudflare: {secretName: token}}":                               true,
		"backend: {gandi: {}}, webhook: {envFrom: [{secretRef: {name: token}}]}":   true,
		"backend: {gandi: {secretName: token}}":                                    false,
		"backend: {gandi: {}}, webhook: {envFrom: [{secretRef: {name: another}}]}": false,
	} {
		file := valuesFile(t, "{image: {repository: dns}, zones: [example.org], externalDNS: {txtOwnerId: a}, "+values+"}")
		pod := func(token string) corev1.PodTemplateSpec {
			secret := fmt.Sprintf(`[{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "token"}, "stringData": {"token": %q}}]`, token)
			r := render(t, chartDir(t, "webhook"), file, "--set-json", "extraObjects="+secret)
			return get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template
		}
		if newPod := !cmp.Equal(pod("old"), pod("new")); newPod != wantNewPod {
			t.Errorf("%s: a new pod: %t", values, newPod)
		}
	}
}

func TestOwnershipSettingsReachBothContainers(t *testing.T) {
	for _, c := range []struct{ values, flags, section string }{
		{"least", "--registry=txt --txt-owner-id=spoke-1 --txt-prefix=_owner-%{record_type}. --txt-wildcard-replacement=any",
			"externalDNS: registry: txt txtOwnerID: spoke-1 txtPrefix: _owner-%{record_type}. txtWildcardReplacement: any"},
		{"full", "--registry=txt --txt-owner-id=spoke-1 --txt-suffix=-%{record_type} --txt-wildcard-replacement=star",
			"externalDNS: namespace: shop registry: txt txtOwnerID: spoke-1 txtSuffix: -%{record_type} txtWildcardReplacement: star"},
	} {
		r := render(t, chartDir(t, "webhook"), "testdata/webhook/"+c.values+".yaml")
		args := all[appsv1.Deployment](r, "Deployment")[0].Spec.Template.Spec.Containers[0].Args
		if !strings.Contains(strings.Join(args, " "), c.flags) {
			t.Errorf("%s: %q lacks %q", c.values, args, c.flags)
		}
		var config string
		for _, cm := range all[corev1.ConfigMap](r, "ConfigMap") {
			config += cm.Data["config.yaml"]
		}
		if !strings.Contains(strings.Join(strings.Fields(config), " "), c.section) {
			t.Errorf("%s: lacks %q:\n%s", c.values, c.section, config)
		}
	}
}

// external-dns exits on an unknown flag, and deletes the names of objects whose annotations it does not read.
func TestAnnotationsOfBothPrefixesAreReadWhereTheyCanBe(t *testing.T) {
	older := []string{"--annotation-prefix=external-dns.alpha.kubernetes.io/"}
	both := []string{"--annotation-prefix=external-dns.kubernetes.io/", "--enable-legacy-annotation-prefix"}
	digest := "externalDNS.image.digest=" + someDigest
	for set, want := range map[string][]string{
		"externalDNS.image.tag=v0.24.0":             both,
		"externalDNS.image.tag=0.23.0-r1":           both,
		"externalDNS.image.tag=v1.0.0":              both,
		"externalDNS.image.tag=v0.22.0":             older,
		"externalDNS.image.tag=v0.20.0":             older,
		"externalDNS.image.tag=v0.22.0," + digest:   older,
		"externalDNS.image.tag=latest":              {bothIfPossible},
		"externalDNS.image.tag=v20260105-v0.24.0-7": {bothIfPossible},
		digest: {bothIfPossible},
		"externalDNS.annotationPrefix=external-dns.alpha.kubernetes.io/": older,
		"externalDNS.annotationPrefix=dns.example.org/," + digest:        {"--annotation-prefix=dns.example.org/"},
		"externalDNS.annotationPrefix=dns.example.org/":                  {"--annotation-prefix=dns.example.org/"},
	} {
		r := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml", "--set", set)
		if diff := cmp.Diff(want, prefixSettings(get[appsv1.Deployment](r, "Deployment", "edge-webhook"))); diff != "" {
			t.Errorf("%s: -want +got\n%s", set, diff)
		}
	}
}

// bothIfPossible makes external-dns read both prefixes. A release that cannot do that ignores the variable.
const bothIfPossible = "EXTERNAL_DNS_ENABLE_LEGACY_ANNOTATION_PREFIX=true"

// prefixSettings returns the flags and variables that select the annotation prefixes of external-dns.
func prefixSettings(d *appsv1.Deployment) []string {
	externalDNS := d.Spec.Template.Spec.Containers[0]
	settings := slices.Clone(externalDNS.Args)
	for _, e := range externalDNS.Env {
		settings = append(settings, e.Name+"="+e.Value)
	}
	return slices.DeleteFunc(settings, func(s string) bool {
		return !strings.Contains(s, "annotation-prefix") && !strings.Contains(s, "ANNOTATION_PREFIX")
	})
}

func TestTheWebhookGetsTheAnnotationPrefix(t *testing.T) {
	r := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml", "--set", "externalDNS.annotationPrefix=dns.example.org/")
	config := get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"]
	if !strings.Contains(config, "annotationPrefix: dns.example.org/") {
		t.Errorf("the webhook does not know the prefix:\n%s", config)
	}
}

func TestCompanionHasNoPod(t *testing.T) {
	r := render(t, chartDir(t, "webhook"), "testdata/webhook/companion.yaml")
	for _, u := range r.objects {
		if slices.Contains([]string{"Deployment", "ServiceAccount", "Service", "ServiceMonitor", "PodDisruptionBudget"}, u.GetKind()) {
			t.Errorf("has a %s", u.GetKind())
		}
	}
	policy := get[networkingv1.NetworkPolicy](r, "NetworkPolicy", "edge-webhook")
	want := map[string]string{"app.kubernetes.io/name": "external-dns"}
	if diff := cmp.Diff(want, policy.Spec.PodSelector.MatchLabels); diff != "" {
		t.Error(diff)
	}
}

// egress lists what a pod may reach: "443" is that port anywhere, and "80 of X" is that port of the network or the pods X.
// A port that is allowed for both UDP and TCP is listed twice.
func egress(r release) []string {
	var out []string
	for _, rule := range all[networkingv1.NetworkPolicy](r, "NetworkPolicy")[0].Spec.Egress {
		for _, port := range rule.Ports {
			to := port.Port.String()
			for _, peer := range rule.To {
				to += " of "
				if peer.IPBlock != nil {
					to += peer.IPBlock.CIDR
				} else {
					to += peer.PodSelector.MatchLabels["app.kubernetes.io/name"]
				}
			}
			out = append(out, to)
		}
	}
	return out
}

// Parts of the list that egress returns, joined with commas.
const (
	toClusterDNS     = "53, 53"
	toAPIServer      = "443, 6443"
	toOtherReplicas  = "8080 of spokedns-webhook"
	toNameServers    = "5353 of spokedns-nameserver, 5353 of spokedns-nameserver" // for backend rfc2136
	toCloudAPI       = "443"
	toAzureMetadata  = "80 of 169.254.169.254/32"
	toGoogleMetadata = "988 of 169.254.169.252/32, 80 of 169.254.169.254/32"
	toAWSMetadata    = "80 of 169.254.169.254/32, 80 of 169.254.170.23/32, 80 of fd00:ec2::23/128, 80 of fd00:ec2::254/128"
)

// With egress on, the pod reaches what its backends need and nothing else.
func TestEgressFollowsTheBackends(t *testing.T) {
	// These ports follow from the values files.
	const (
		toCustomAPIServer  = "6443"
		toEtcd             = "2379"
		toChainedWebhook   = "8889"
		toProxy            = "3128"
		toExtraRule        = "3128"
		toCustomDNSServer  = "5353"
		toAddressProviders = "443, 853, 19302, 3478"
		toPowerDNS         = "8081"
		toUniFi            = "443"
	)
	for values, want := range map[string][]string{
		"full":      {toClusterDNS, toCustomAPIServer, toOtherReplicas, toCloudAPI, toEtcd, toChainedWebhook, toProxy, toExtraRule},
		"companion": {toClusterDNS, toAPIServer, toCloudAPI, toAWSMetadata},
		"detect":    {toClusterDNS, toAPIServer, toOtherReplicas, toCustomDNSServer, toNameServers, toAddressProviders},
		"providers": {toClusterDNS, toAPIServer, toOtherReplicas, toPowerDNS, toUniFi},
	} {
		r := render(t, chartDir(t, "webhook"), "testdata/webhook/"+values+".yaml")
		got := strings.Join(egress(r), ", ")
		if diff := cmp.Diff(strings.Join(want, ", "), got); diff != "" {
			t.Errorf("%s: %s", values, diff)
		}
	}
}

// A backend with explicit credentials gets no access to the cloud's metadata service. GSS-TSIG gets access to the KDCs' ports,
// which are 88 by default.
func TestEgressDependsOnTheCredentials(t *testing.T) {
	for _, c := range []struct {
		backend, extraValue string
		want                []string
	}{
		{backend: `{"azuredns":{}}`, want: []string{toCloudAPI, toAzureMetadata}},
		{
			backend:    `{"azuredns":{}}`,
			extraValue: `identity.azure.clientId="22222222-2222-2222-2222-222222222222"`,
			want:       []string{toCloudAPI},
		},
		{
			backend:    `{"azuredns":{"auth":{"managedIdentityClientID":"x"}}}`,
			extraValue: `identity.azure.clientId="22222222-2222-2222-2222-222222222222"`,
			want:       []string{toCloudAPI, toAzureMetadata},
		},
		{backend: `{"azuredns":{"auth":{"clientSecretFile":"/etc/azure/secret"}}}`, want: []string{toCloudAPI}},
		{backend: `{"azuredns":{"auth":{"method":"workloadIdentity"}}}`, want: []string{toCloudAPI}},
		{
			backend:    `{"azuredns":{"auth":{"method":"managedIdentity"}}}`,
			extraValue: `webhook.env=[{"name":"AZURE_CLIENT_SECRET","value":"x"}]`,
			want:       []string{toCloudAPI, toAzureMetadata},
		},
		{
			backend:    `{"clouddns":{}}`,
			extraValue: `identity.google.serviceAccount="dns@example-1234.iam.gserviceaccount.com"`,
			want:       []string{toCloudAPI, toGoogleMetadata},
		},
		{backend: `{"clouddns":{"credentialsFile":"/etc/google/key.json"}}`, want: []string{toCloudAPI}},
		{
			backend:    `{"clouddns":null}`,
			extraValue: `webhook.env=[{"name":"GOOGLE_APPLICATION_CREDENTIALS","value":"/etc/google/key.json"}]`,
			want:       []string{toCloudAPI},
		},
		{backend: `{"route53":{"roles":["arn:aws:iam::111122223333:role/dns"]}}`, want: []string{toCloudAPI, toAWSMetadata}},
		{
			backend:    `{"route53":{}}`,
			extraValue: `identity.aws.roleArn="arn:aws:iam::111122223333:role/dns"`,
			want:       []string{toCloudAPI},
		},
		{backend: `{"route53":{"accessKeyID":"x","secretKeyFile":"/etc/aws/key"}}`, want: []string{toCloudAPI}},
		{backend: `{"rfc2136":{"servers":["dc1:53"],"gssTSIG":{"enabled":true}}}`, want: []string{"53", "88", toNameServers}},
		{
			backend: `{"rfc2136":{"servers":["dc1:53"],"gssTSIG":{"enabled":true,"kdcs":["dc1","dc2:750","2001:db8::1","[2001:db8::1]:89"]}}}`,
			want:    []string{"53", "88", "750", "89", toNameServers},
		},
		{backend: `{"rfc2136":{"servers":["ns1:53"]}}`, want: []string{"53", toNameServers}},
	} {
		args := []string{
			"--set", "networkPolicy.egress.enabled=true",
			"--set-json", `config.views=[{"name":"public","zones":["example.org"],"backend":` + c.backend + `,"rules":[{"action":"keep"}]}]`,
		}
		if c.extraValue != "" {
			args = append(args, "--set-json", c.extraValue)
		}
		r := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml", args...)
		got := strings.Join(egress(r), ", ")
		always := []string{toClusterDNS, toAPIServer, toOtherReplicas}
		want := strings.Join(slices.Concat(always, c.want), ", ")
		if got != want {
			t.Errorf("%s %s: the pod reaches %s, want %s", c.backend, c.extraValue, got, want)
		}
	}
}
