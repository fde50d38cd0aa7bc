package charts_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

// localPod runs the containers of the webhook's pod as processes, with the rendered arguments, variables, configuration and permissions.
// Only paths and ports differ.
type localPod struct {
	*testing.T
	stack      *stack.Stack
	name       string // of the Deployment
	spec       corev1.PodSpec
	secrets    map[string]string // values by NAME/KEY
	platform   []string          // further variables of all containers
	kubeconfig string
	configFile string
	status     string // the address of the webhook's pages
	moved      *strings.Replacer
	parts      []*stack.Part
}

// newLocalPod creates the permissions of a release, but does not start its pod.
func newLocalPod(s *stack.Stack, api *stack.APIServer, r release, name string) *localPod {
	r.t.Helper()
	p := &localPod{T: r.t, stack: s, name: name, spec: get[appsv1.Deployment](r, "Deployment", name).Spec.Template.Spec}
	for _, u := range r.objects {
		if regexp.MustCompile("Role|ServiceAccount").MatchString(u.GetKind()) && u.GetAnnotations()["helm.sh/hook"] == "" {
			p.must(api.Apply(p.Context(), u))
		}
	}
	var err error
	p.kubeconfig, err = api.AccountConfig(p.Context(), namespace, p.spec.ServiceAccountName)
	p.must(err)

	p.status, p.configFile = p.freeAddress(), yamlFile(p.T, "")
	p.moved = strings.NewReplacer("/etc/spokedns/config.yaml", p.configFile,
		"127.0.0.1:8886", p.freeAddress(), "127.0.0.1:8887", p.freeAddress(), ":7979", p.freeAddress())
	config := get[corev1.ConfigMap](r, "ConfigMap", name).Data["config.yaml"]
	p.must(os.WriteFile(p.configFile, []byte(p.moved.Replace(config)), 0o600))
	return p
}

func (p *localPod) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p *localPod) freeAddress() string {
	p.Helper()
	port, err := stack.FreePort()
	p.must(err)
	return fmt.Sprint("127.0.0.1:", port)
}

// variables returns the environment of a container.
func (p *localPod) variables(c corev1.Container) []string {
	fields := map[string]string{"metadata.name": p.name, "metadata.namespace": namespace, "metadata.uid": p.name, "status.podIP": "127.0.0.1"}
	env := slices.Clone(p.platform)
	for _, e := range c.Env {
		if from := e.ValueFrom; from != nil && from.FieldRef != nil {
			e.Value = fields[from.FieldRef.FieldPath]
		} else if from != nil {
			e.Value = p.secrets[from.SecretKeyRef.Name+"/"+from.SecretKeyRef.Key]
		}
		env = append(env, e.Name+"="+e.Value)
	}
	return env
}

// start starts the containers in their order, and waits until external-dns has asked for the records.
func (p *localPod) start() {
	p.Helper()
	for _, c := range slices.Concat(p.spec.InitContainers, p.spec.Containers) {
		part, err := p.startContainer(c)
		p.must(err)
		p.parts = append(p.parts, part)
	}
}

func (p *localPod) startContainer(c corev1.Container) (*stack.Part, error) {
	var args []string
	for _, arg := range c.Args {
		args = append(args, p.moved.Replace(arg))
	}
	if slices.Contains(args, "--webhook-server") {
		isSetByStack := regexp.MustCompile("^--(webhook-server|source|policy|metrics-address)").MatchString
		return p.stack.WebhookServer(p.Context(), stack.WebhookServerConfig{Args: slices.DeleteFunc(args, isSetByStack), Env: p.variables(c)})
	}

	program := stack.WebhookProgram(p.T)
	var started func(context.Context) error
	switch c.Name {
	case "webhook":
		args = append(args, "--kubeconfig="+p.kubeconfig, "--metrics-listen="+p.status)
	case "external-dns":
		var err error
		if program, err = stack.Tool("external-dns-v0.24"); err != nil {
			return nil, err
		}
		args = append(args, "--kubeconfig="+p.kubeconfig)
	}
	if c.StartupProbe != nil { // both ask the webhook
		started = stack.AnswersOK(http.DefaultClient, "http://"+p.status+c.StartupProbe.HTTPGet.Path)
	}
	cmd := exec.Command(program, args...)
	cmd.Env = p.variables(c)
	return p.stack.Start(p.Context(), p.name+"-"+c.Name, started, cmd)
}

// stop ends the containers in reverse order. None of them may have exited before.
func (p *localPod) stop() {
	p.Helper()
	for _, part := range slices.Backward(p.parts) {
		select {
		case <-part.Done():
			p.Errorf("%s has exited", part.Name)
		default:
		}
		if slices.Contains(part.Args(), "--webhook-server") { // it ignores SIGTERM
			part.Kill()
		}
		part.Stop()
	}
	p.parts = nil
}

// run returns the output of a command in the webhook's container, whatever its exit status.
func (p *localPod) run(command string, args ...string) string {
	p.Helper()
	location := []string{command, "--config=" + p.configFile, "--kubeconfig=" + p.kubeconfig}
	if command == "explain" {
		location = []string{command, "--url=http://" + p.status}
	}
	cmd := exec.CommandContext(p.Context(), stack.WebhookProgram(p.T), append(location, args...)...)
	cmd.Env = p.variables(container(p.T, p.spec, "webhook"))
	out, _ := cmd.CombinedOutput()
	return string(out)
}
