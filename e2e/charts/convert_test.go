package charts_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

// migration has the two instances of docs/examples/two-releases.yaml, and what replaces them. Processes take the place of pods.
type migration struct {
	server
	stack       *stack.Stack
	program     string
	credentials string                  // a directory for each Secret
	servers     map[string]*stack.Named // by view
	old         map[string]*stack.Part  // by view
	flags       map[string][]string     // of the old instances
	webhook     *stack.Webhook
	externalDNS *stack.Part
	starts      int // how often external-dns was started, for unique process names
}

// Ingress number 7 is called n7, and has the host n7.example.org.
const (
	migratedNames = 200
	publicNames   = 133 // how many of the migrated names the public view has
	internalNames = 134 // how many the internal view has

	// The numbers of three names that are in both views.
	changedName = 0
	deletedName = 3
	addedName   = migratedNames + 1
)

// The test runs the commands that convert prints, and then goes back as docs/migrate/external-dns.md says.
func TestTwoReleasesAreReplacedWithoutAChangedAnswer(t *testing.T) {
	m := startTwoReleases(t)
	stopQueries := m.watchForChangedAnswers()
	defer stopQueries()

	// Migrate. No existing answer may change, and the new release must publish a new name.
	values, steps := m.run("convert", "--like=deployment/external-dns-public", "--like=deployment/external-dns-internal", "-n", namespace,
		"--kubeconfig="+m.api.Kubeconfig)
	m.followSteps(steps, valuesFile(t, values))
	m.applyIngressAndAwait(addedName, "10.2.0.1")
	stopQueries()

	// The new release owns the old names: it can change and delete them.
	m.applyIngressAndAwait(changedName, "10.2.0.2")
	if now := m.answers(); now["public 0"] != "[10.2.0.2] 10m0s" || now["internal 0"] != "[10.2.0.2] 1m0s" {
		t.Errorf("the TTLs have changed: %s, %s", now["public 0"], now["internal 0"])
	}
	m.deleteIngressAndAwait(deletedName)
	m.applyIngressAndAwait(deletedName, "10.2.0.4") // fails if the former owner's ownership record was left behind

	// Go back. Since the takeover, all names belong to the public instance, so the internal one needs its owner ID and prefix.
	m.externalDNS.Stop()
	m.webhook.Stop()
	ownerFlag := slices.Index(m.flags["internal"], "--txt-owner-id=internal")
	m.flags["internal"][ownerFlag] = "--txt-owner-id=public"
	m.startExternalDNS(m.api.Kubeconfig, m.flags["public"]...)
	m.startExternalDNS(m.api.Kubeconfig, append(m.flags["internal"], "--txt-prefix=public-%{record_type}.")...)
	m.applyIngressAndAwait(addedName, "10.2.0.3")
}

func TestTakeoverIgnoresTheFilterOfTheOtherInstance(t *testing.T) {
	m := startTwoReleases(t)
	m.old["internal"].Stop()
	config := "views:\n"
	for view, named := range m.servers {
		config += fmt.Sprintf("- {name: %s, zones: [example.org], backend: {rfc2136: {servers: [%q], tsig: {name: %s, secret: %q}}}}\n",
			view, named.Addr, named.Key.Name, named.Key.Secret)
	}
	out, _ := m.run("takeover", "--config="+yamlFile(t, config), "--like=deployment/external-dns-public", "-n", namespace,
		"--from-owner=internal", "--kubeconfig="+m.api.Kubeconfig)
	if !strings.Contains(out, "134 names belong to owner public now") {
		t.Errorf("want all internal names:\n%s", out)
	}
}

func startTwoReleases(t *testing.T) *migration {
	t.Helper()
	m := &migration{
		server: startServer(t), stack: stack.ForTest(t), credentials: t.TempDir(),
		servers: map[string]*stack.Named{}, old: map[string]*stack.Part{}, flags: map[string][]string{},
	}
	m.ensureNamespace(namespace)
	for i := range migratedNames {
		m.applyIngress(i, fmt.Sprint("198.51.100.", i+1))
	}

	example, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "examples", "two-releases.yaml"))
	m.must(err)
	m.program = stack.WebhookProgram(t)
	for _, d := range all[appsv1.Deployment](parsed(t, string(example)), "Deployment") {
		m.startOldInstance(d)
	}

	m.must(stack.Eventually(t.Context(), stack.Patience, func(context.Context) error {
		for view, instance := range m.old {
			if !strings.Contains(instance.LogTail(5), "All records are already up to date") {
				return fmt.Errorf("%s still writes", view)
			}
		}
		return nil
	}))
	if published := len(m.answers()); published != publicNames+internalNames {
		t.Fatalf("the old instances publish %d names", published)
	}
	return m
}

// startOldInstance starts the external-dns of a Deployment, and a BIND for it.
func (m *migration) startOldInstance(d *appsv1.Deployment) {
	m.Helper()
	view := strings.TrimPrefix(d.Name, "external-dns-")
	c := &d.Spec.Template.Spec.Containers[0]
	named, err := m.stack.Named(m.Context(), stack.NamedConfig{Name: view, Zones: []string{"example.org"}})
	m.must(err)

	// The Deployment, which convert reads, must name this BIND in place of the example's.
	host, port, _ := strings.Cut(named.Addr, ":")
	c.Args = slices.DeleteFunc(c.Args, regexp.MustCompile("-(host|port|keyname)=").MatchString)
	c.Args = append(c.Args, "--rfc2136-host="+host, "--rfc2136-port="+port, "--rfc2136-tsig-keyname="+named.Key.Name, "--interval=2s")
	m.must(m.api.Apply(m.Context(), d))
	m.must(os.CopyFS(m.credentials, fstest.MapFS{"tsig-" + view + "/secret": {Data: []byte(named.Key.Secret)}}))

	m.servers[view] = named
	m.flags[view] = append(c.Args, "--rfc2136-tsig-secret="+named.Key.Secret)
	m.old[view] = m.startExternalDNS(m.api.Kubeconfig, m.flags[view]...)
}

func (m *migration) must(err error) {
	m.Helper()
	if err != nil {
		m.Fatal(err)
	}
}

// applyIngress applies Ingress number i. Every third one is in both views: the public instance selects the class "public", and the
// internal one excludes the label "public-only".
func (m *migration) applyIngress(i int, address string) {
	m.Helper()
	label, class := "all", "public"
	switch i % 3 {
	case 1: // only in the internal view
		class = "internal"
	case 2: // only in the public view
		label = "public-only"
	}
	m.must(m.api.ApplyYAML(m.Context(), fmt.Sprintf(`apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: n%d, namespace: dns, labels: {dns: %s}, annotations: {external-dns.kubernetes.io/target: %s}}
spec: {ingressClassName: %s, rules: [{host: n%[1]d.example.org}]}`,
		i, label, address, class)))
}

func (m *migration) applyIngressAndAwait(i int, address string) {
	m.Helper()
	m.applyIngress(i, address)
	m.await(i, address)
}

func (m *migration) deleteIngressAndAwait(i int) {
	m.Helper()
	m.must(m.client.NetworkingV1().Ingresses(namespace).Delete(m.Context(), fmt.Sprint("n", i), metav1.DeleteOptions{}))
	var noAddresses []string
	m.await(i, noAddresses...)
}

func (m *migration) await(i int, addresses ...string) {
	m.Helper()
	for _, named := range m.servers {
		m.must(stack.EventuallyAnswers(m.Context(), named.Addr, fmt.Sprintf("n%d.example.org", i), "A", addresses...))
	}
}

// watchForChangedAnswers queries all migrated names in the background, and fails the test if an answer changes. stop waits for one
// last round of queries.
func (m *migration) watchForChangedAnswers() (stop func()) {
	before := m.answers()
	finished := make(chan struct{})
	var queries sync.WaitGroup
	queries.Go(func() {
		isLastRound := false
		for !isLastRound && !m.Failed() {
			select {
			case <-finished:
				isLastRound = true
			case <-time.After(200 * time.Millisecond):
			}
			if diff := cmp.Diff(before, m.answers()); diff != "" {
				m.Errorf("answers have changed:\n%s", diff)
			}
		}
	})
	return sync.OnceFunc(func() {
		close(finished)
		queries.Wait()
	})
}

// answers returns the addresses and the TTL of the names that exist, by view and number: "public 0" → "[198.51.100.1] 10m0s".
func (m *migration) answers() map[string]string {
	found := map[string]string{}
	for view, named := range m.servers {
		for i := range migratedNames {
			name := fmt.Sprintf("n%d.example.org", i)
			if addresses, _ := named.Query(m.Context(), name, "A"); len(addresses) > 0 {
				ttl, _ := stack.QueryTTL(m.Context(), named.Addr, name, "A")
				found[fmt.Sprint(view, " ", i)] = fmt.Sprint(addresses, ttl)
			}
		}
	}
	return found
}

// followSteps simulates the three kinds of commands that convert prints:
//
//	helm upgrade --install … --values my-values.yaml --wait OPTIONS
//	kubectl … scale deployment/external-dns-VIEW --replicas=0
//	kubectl … exec … -- /spokedns COMMAND FLAGS
func (m *migration) followSteps(steps, values string) {
	chart := chartDir(m.T, "spokedns")
	for line := range strings.Lines(steps) {
		_, helmOptions, installs := strings.Cut(line, "--values my-values.yaml --wait")
		_, podCommand, runsInPod := strings.Cut(line, "-- /spokedns ")
		switch {
		case installs:
			m.startRelease(render(m.T, chart, values, strings.Fields(helmOptions)...))
		case strings.Contains(line, "--replicas=0"):
			view := regexp.MustCompile("public|internal").FindString(line)
			m.old[view].Stop()
		case runsInPod:
			m.runPodCommand(podCommand)
		}
	}
}

// runPodCommand runs a command locally that is meant for the webhook's pod, and checks its output.
func (m *migration) runPodCommand(line string) {
	args := strings.Fields(line)
	command := args[0]
	// The first flag refers to the pod. Local files take its place.
	args = slices.Replace(args, 1, 2, "--config="+m.webhook.ConfigFile, "--kubeconfig="+m.kubeconfig("edge-webhook"))
	out, _ := m.run(args...)

	outputByCommand := map[string]string{"plan": "Nothing to do", "takeover": "134 names belong to owner public now"}
	want := outputByCommand[command]
	if !strings.Contains(out, want) || strings.Contains(out, "WARNING") {
		m.Fatalf("%s: want %q without a warning:\n%s", line, want, out)
	}
}

func (m *migration) run(args ...string) (stdout, stderr string) {
	m.Helper()
	var messages strings.Builder
	cmd := exec.CommandContext(m.Context(), m.program, args...)
	cmd.Stdin = strings.NewReader("yes\n")
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		m.Fatalf("%v: %v\n%s%s", args, err, out, &messages)
	}
	return string(out), messages.String()
}

func (m *migration) startRelease(r release) {
	m.applyRBAC(r)
	if m.webhook != nil {
		m.externalDNS.Stop()
		m.webhook.Stop()
	}

	config := get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"]
	kubeconfig := m.kubeconfig("edge-webhook")
	var err error
	m.webhook, err = m.stack.Webhook(m.Context(), stack.WebhookConfig{
		Name: fmt.Sprint("webhook-", m.starts), ConfigYAML: strings.ReplaceAll(config, "/etc/credentials", m.credentials),
		Program: m.program, Kubeconfig: kubeconfig, Env: []string{"POD_NAMESPACE=" + namespace, "STATE_LEASE=edge-webhook"},
	})
	m.must(err)

	args := get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template.Spec.Containers[0].Args
	args = slices.DeleteFunc(args, regexp.MustCompile("provider-url|metrics-address").MatchString)
	m.externalDNS = m.startExternalDNS(kubeconfig, append(args, "--webhook-provider-url="+m.webhook.Labelled)...)
	m.must(stack.Eventually(m.Context(), stack.Patience, stack.AnswersOK(http.DefaultClient, m.webhook.Status+"/readyz?require=external-dns")))
}

func (m *migration) startExternalDNS(kubeconfig string, args ...string) *stack.Part {
	program, err := stack.Tool("external-dns-v0.24")
	m.must(err)
	m.starts++
	cmd := exec.Command(program, slices.Concat(args, []string{"--kubeconfig=" + kubeconfig, "--metrics-address=127.0.0.1:0"})...)
	part, err := m.stack.Start(m.Context(), fmt.Sprint("external-dns-", m.starts), func(context.Context) error { return nil }, cmd)
	m.must(err)
	return part
}
