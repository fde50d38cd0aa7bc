package resolvers_test

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

// pod runs the containers of the chart webhook as processes, with the rendered arguments, files and permissions.
type pod struct {
	*network
	api     *stack.APIServer
	parts   map[string]*stack.Part // by container
	markers int                    // the number of names that awaitSynchronization has published
}

// newPod installs a file of charts/spokedns/examples, with more values of the webhook, into a cluster that has these objects.
func newPod(n *network, example, values, objects string) *pod {
	n.Helper()
	crds, err := stack.GatewayAPICRDs("standard")
	n.must(err)
	endpoints, err := stack.DNSEndpointCRD()
	n.must(err)
	p := &pod{network: n, parts: map[string]*stack.Part{}}
	p.api, err = n.APIServer(n.Context(), stack.APIServerConfig{CRDs: []string{crds, endpoints}})
	n.must(err)
	p.apply(p.render(example, values) + objects)

	config, err := p.api.Clientset.CoreV1().ConfigMaps("default").Get(n.Context(), "dns-webhook", metav1.GetOptions{})
	n.must(err)
	deployment, err := p.api.Clientset.AppsV1().Deployments("default").Get(n.Context(), "dns-webhook", metav1.GetOptions{})
	n.must(err)
	kubeconfig, err := p.api.AccountConfig(n.Context(), "default", "dns-webhook")
	n.must(err)
	volume := strings.NewReplacer("/var/lib/spokedns-zones", n.TempDir())
	spec, access := deployment.Spec.Template.Spec, "--kubeconfig="+kubeconfig
	p.run(spec, "webhook", os.Getenv(webhookVariable), "/healthz", access, "--config="+n.file(volume.Replace(config.Data["config.yaml"])))
	p.run(spec, "external-dns", p.tool("external-dns-v0.24"), "/readyz?require=published", access)
	p.parts["coredns"], err = n.RunCoreDNS(n.Context(), "", "coredns", volume.Replace(config.Data["Corefile"]),
		responds(nameServer, "example.org"))
	n.must(err)
	n.Cleanup(p.parts["coredns"].Kill) // it would otherwise wait for its clients
	p.awaitSynchronization()
	return p
}

func (p *pod) render(example, values string) string {
	p.Helper()
	charts := filepath.Join(stack.Root(), "charts")
	text, err := os.ReadFile(filepath.Join(charts, "spokedns", "examples", example+".yaml"))
	p.must(err)
	_, ofWebhook, _ := strings.Cut(string(text), "\nwebhook:\n")
	cmd := exec.CommandContext(p.Context(), p.tool("helm"), "template", "dns", filepath.Join(charts, "webhook"), "--namespace=default",
		"--no-hooks", "--api-versions=gateway.networking.k8s.io/v1/HTTPRoute", "--set=image.repository=webhook",
		"--values="+p.file(ofWebhook), "--values="+p.file(values))
	cmd.Stderr = p.Output()
	out, err := cmd.Output()
	p.must(err)
	return string(out)
}

func (p *pod) tool(name string) string {
	p.Helper()
	path, err := stack.Tool(name)
	p.must(err)
	return path
}

// run starts a container, and waits until the webhook responds at the path of a probe.
func (p *pod) run(spec corev1.PodSpec, name, program, probe string, args ...string) {
	p.Helper()
	all := slices.Concat(spec.InitContainers, spec.Containers)
	container := all[slices.IndexFunc(all, func(c corev1.Container) bool { return c.Name == name })]
	cmd := exec.Command(program, slices.Concat(container.Args, args)...)
	for _, variable := range container.Env {
		cmd.Env = append(cmd.Env, variable.Name+"="+variable.Value)
	}
	cmd.Env = append(cmd.Env, "POD_NAME=pod", "POD_NAMESPACE=default", "POD_UID=uid", "POD_IP=127.0.0.1")
	var err error
	p.parts[name], err = p.Start(p.Context(), name, stack.AnswersOK(http.DefaultClient, "http://127.0.0.1:8080"+probe), cmd)
	p.must(err)
}

func (p *pod) apply(manifest string) {
	p.Helper()
	p.must(p.api.ApplyYAML(p.Context(), manifest))
}

func (p *pod) publish(targets names) {
	p.Helper()
	for name, target := range targets {
		if manifest := ingress(name, target, "", ""); target == "" {
			p.must(p.api.Delete(p.Context(), manifest))
		} else {
			p.apply(manifest)
		}
	}
	p.awaitSynchronization()
}

// awaitSynchronization returns when CoreDNS has all earlier changes, without a query for their names. It waits for two synchronizations,
// because the zones are written and loaded independently.
func (p *pod) awaitSynchronization() {
	p.Helper()
	for range 2 {
		p.markers++
		name := fmt.Sprint("marker", p.markers)
		p.apply(ingress(name, "10.1.9.9", "", ""))
		p.must(stack.EventuallyAnswers(p.Context(), nameServer+":53", qualified(name), "A", "10.1.9.9"))
	}
}

// expectQuiet fails the test if a container has logged a warning, or an Event has one.
func (p *pod) expectQuiet() {
	p.Helper()
	warning := regexp.MustCompile(`(?im)^.*(level=(warn|error)|\[(warning|error)\]).*$`)
	for name, part := range p.parts {
		log, err := os.ReadFile(part.Log)
		p.must(err)
		for _, line := range warning.FindAll(log, 10) {
			if !bytes.Contains(line, []byte("--enable-legacy-annotation-prefix")) { // external-dns announces that flag at each start
				p.Errorf("%s has logged %s", name, line)
			}
		}
	}
	warnings := metav1.ListOptions{FieldSelector: "type=Warning,source=spokedns-webhook"}
	events, err := p.api.Clientset.CoreV1().Events("").List(p.Context(), warnings)
	p.must(err)
	for _, event := range events.Items {
		p.Errorf("%s has the Event %s", event.InvolvedObject.Name, event.Message)
	}
}
