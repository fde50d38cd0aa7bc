package move_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// release is the converted release. Processes take the place of its containers.
type release struct {
	*comparison
	steps      string // what convert has printed
	configFile string
	pod        corev1.PodSpec
	secrets    map[string]string // the only value of each Secret
	webhook    *stack.Webhook
}

// convert converts the instances, and renders the chart.
func (c *comparison) convert() *release {
	r := &release{comparison: c, secrets: map[string]string{}}
	var manifests []string
	for _, in := range c.instances {
		for _, u := range r.manifestsOf(in) {
			manifest := must(yaml.Marshal(u.Object))(c.t)
			manifests = append(manifests, string(manifest))
		}
	}

	like := fileWith(c.t, "old.yaml", []byte(strings.Join(manifests, "---\n")))
	converted := c.run(nil, c.program, "convert", "--like="+like, "-n", "dns")
	r.steps = converted.stderr
	if converted.status != 0 {
		c.fail(changesNothing, "convert has the status %d:\n%s", converted.status, converted.stderr)
	}
	c.values = converted.stdout
	r.render(withoutDelays)
	return r
}

// manifestsOf returns the Deployment of an instance, and the ConfigMap with its file. It adds the credentials to r.secrets.
func (r *release) manifestsOf(in instance) []*unstructured.Unstructured {
	a := r.ours.access(in.visibility)
	args := slices.Concat(a.flags, in.flags, in.ownership)
	env := r.moveCredentialsToSecrets(args, a.env, in.visibility)

	container := fields{"name": "external-dns", "image": "external-dns:" + r.scenario.release + ".0", "args": args, "env": env}
	pod := fields{"containers": list{container}}
	configMap := newManifest("v1", "ConfigMap", "dns", "files", nil)
	delete(configMap.Object, "spec")
	if a.file != "" {
		container["volumeMounts"] = list{fields{"name": "files", "mountPath": filepath.Dir(a.file)}}
		pod["volumes"] = list{fields{"name": "files", "configMap": fields{"name": "files"}}}
		content := must(os.ReadFile(a.file))(r.t)
		configMap.Object["data"] = fields{filepath.Base(a.file): string(content)}
	}
	deployment := newManifest("apps/v1", "Deployment", "dns", in.name, fields{"template": fields{"spec": pod}})
	return []*unstructured.Unstructured{deployment, configMap}
}

// secretKey is the only key of each Secret.
const secretKey = "v"

// moveCredentialsToSecrets stores the credentials among the arguments and variables (NAME=value) in r.secrets. It returns the env of a
// container that refers to those Secrets. In args, it replaces the TSIG secret by a reference to a variable.
func (r *release) moveCredentialsToSecrets(args, variables []string, tsigSecretName string) list {
	env := list{}
	addFromSecret := func(variable, secret, value string) {
		env = append(env, fields{"name": variable, "valueFrom": fields{"secretKeyRef": fields{"name": secret, "key": secretKey}}})
		r.secrets[secret] = value
	}
	for i, arg := range args {
		if value, found := strings.CutPrefix(arg, "--rfc2136-tsig-secret="); found {
			args[i] = "--rfc2136-tsig-secret=$(TSIG)"
			addFromSecret("TSIG", tsigSecretName, value)
		}
	}
	for _, pair := range variables {
		name, value, _ := strings.Cut(pair, "=")
		if strings.Contains(name, "KEY") || strings.Contains(name, "TOKEN") {
			secretName := strings.ToLower(strings.ReplaceAll(name, "_", "-"))
			addFromSecret(name, secretName, value)
		} else {
			env = append(env, fields{"name": name, "value": value})
		}
	}
	return env
}

const withoutDelays = "config.rails.deleteAfter=0s,config.rails.keepAddresses=0s"

// likeExternalDNS are the values that the guide names for two intended differences.
const likeExternalDNS = "config.names.exclusive=false,config.names.fromCertificates=true"

// render renders the chart with the converted values, and sets r.pod and r.configFile. It changes the values in two ways: it passes the
// settings and likeExternalDNS to Helm's --set, and lifts the rate limit of Route 53.
func (r *release) render(settings string) {
	var values struct{ Webhook json.RawMessage }
	check(r.t, yaml.Unmarshal([]byte(r.values), &values))
	unlimited := strings.ReplaceAll(string(values.Webhook), `"route53":{`, `"route53":{"requestsPerSecond":1000,`)
	helm := must(stack.Tool("helm"))(r.t)
	rendered := r.run(nil, helm, "template", "dns", filepath.Join(stack.Root(), "charts", "webhook"), "-n", "dns",
		"--values", fileWith(r.t, "values.json", []byte(unlimited)), "--set", settings, "--set", likeExternalDNS,
		"--show-only=templates/configmap.yaml", "--show-only=templates/deployment.yaml")
	if rendered.status != 0 {
		r.fail(changesNothing, "the chart refuses the values: %s", rendered.stderr)
	}

	var configMap corev1.ConfigMap
	var deployment appsv1.Deployment
	configMapYAML, deploymentYAML, _ := strings.Cut(rendered.stdout, "\n---\n")
	check(r.t, yaml.Unmarshal([]byte(configMapYAML), &configMap))
	check(r.t, yaml.Unmarshal([]byte(deploymentYAML), &deployment))

	config := configMap.Data["config.yaml"]
	for name, value := range r.secrets {
		pathInPod := "/etc/credentials/" + name + "/" + secretKey
		localPath := fileWith(r.t, name, []byte(value))
		config = strings.ReplaceAll(config, pathInPod, localPath)
	}
	r.pod = deployment.Spec.Template.Spec
	r.configFile = fileWith(r.t, "config.yaml", []byte(config))
}

// podOnlyFlag matches the flags that only work in a pod, or that package stack sets.
var podOnlyFlag = regexp.MustCompile(`^--(webhook-provider-url|metrics-address|webhook-server)`)

// container returns the flags and the variables of a container, or nil if the pod lacks it. The variables are those that direct
// programs to the fake service, those from Secrets, the settings of the AWS SDK, and the version of external-dns.
func (r *release) container(name string) (args, env []string) {
	for _, c := range slices.Concat(r.pod.InitContainers, r.pod.Containers) {
		if c.Name != name {
			continue
		}
		args = slices.DeleteFunc(slices.Clone(c.Args), podOnlyFlag.MatchString)
		env = slices.Clone(r.ours.access(public).platform)
		for _, e := range c.Env {
			if e.ValueFrom != nil && e.ValueFrom.SecretKeyRef != nil {
				env = append(env, e.Name+"="+r.secrets[e.ValueFrom.SecretKeyRef.Name])
			} else if strings.HasPrefix(e.Name, "AWS_") || e.Name == "TAG_OF_EXTERNAL_DNS" {
				env = append(env, e.Name+"="+e.Value)
			}
		}
	}
	return args, env
}

// startProvider starts the container of external-dns's own provider, if the release has one.
func (r *release) startProvider() {
	if args, env := r.container("provider-" + r.provider); args != nil {
		args = slices.DeleteFunc(args, regexp.MustCompile(`^--(source|policy)=`).MatchString) // WebhookServer sets both
		must(quietStack(r.t).WebhookServer(r.t.Context(), stack.WebhookServerConfig{Args: args, Env: env}))(r.t)
	}
}

func (r *release) startWebhook() { r.startWebhookWith(stack.WebhookConfig{}) }

// startWebhookWith starts the webhook with a port and further variables.
func (r *release) startWebhookWith(config stack.WebhookConfig) {
	_, env := r.container("webhook")
	config.Program, config.Kubeconfig, config.Env = r.program, r.cluster.Kubeconfig, append(env, config.Env...)
	config.Args, config.Patient = []string{"--config=" + r.configFile, "--max-wait=0s"}, true // package stack adds no --max-wait then
	r.webhook = must(quietStack(r.t).Webhook(r.t.Context(), config))(r.t)
	r.webhookLog = r.webhook.Log
}

// synchronize runs one synchronization of the release's external-dns.
func (r *release) synchronize() result {
	args, env := r.container("external-dns")
	_, tag, _ := strings.Cut(r.pod.Containers[0].Image, ":")
	return r.externalDNS(strings.TrimSuffix(tag, ".0"), env, append(args, "--webhook-provider-url="+r.webhook.Labelled))
}

// The beginnings of the command lines that convert prints. Those for the way back are comments.
const (
	stepForward = "kubectl"
	stepBack    = "# kubectl"
)

// runPrinted runs the printed steps of this form with the local program and further flags, and returns their results:
//
//	PREFIX … /spokedns COMMAND --config=/etc/spokedns/config.yaml REST
func (r *release) runPrinted(prefix, command string, flags ...string) (all []result) {
	_, env := r.container("webhook")
	for line := range strings.Lines(r.steps) {
		_, rest, found := strings.Cut(line, "/spokedns "+command+" --config=/etc/spokedns/config.yaml")
		if found && strings.HasPrefix(strings.TrimSpace(line), prefix) {
			// The shell runs the local program with our flags, followed by the rest of the printed line.
			args := []string{"-c", `exec "$0" "$@"` + rest, r.program, command, "--config=" + r.configFile, "--kubeconfig=" + r.cluster.Kubeconfig}
			all = append(all, r.run(env, "sh", append(args, flags...)...))
		}
	}
	return all
}

// flagsToGoBack returns the ownership flags that the steps give an instance for the way back, or nil.
func (r *release) flagsToGoBack(in instance) []string {
	_, rest, _ := strings.Cut(r.steps, "give deployment/"+in.name+" these flags:\n    # ")
	line, _, _ := strings.Cut(rest, "\n")
	return slices.Collect(strings.FieldsSeq(line))
}

// takeOver runs the printed takeover commands that begin with the prefix.
func (r *release) takeOver(p property, prefix string) {
	for _, taken := range r.runPrinted(prefix, "takeover", "--yes") {
		hasNothingToDo := strings.Contains(taken.stderr, "no object requests a host name") // later steps would notice a missed name
		if taken.status != 0 && !hasNothingToDo {
			r.fail(p, "takeover has failed:\n%s%s", taken.stdout, taken.stderr)
		}
	}
}
