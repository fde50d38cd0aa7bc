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

// Ingresses and their names are numbered.
const (
	migratedNames = 200
	publicNames   = 133               // how many of the migrated names the public view has
	internalNames = 134               // how many the internal view has
	addedName     = migratedNames + 1 // the number of a new name for both views
)

// The test runs the commands that convert prints, and then goes back as docs/guides/two-releases.md says.
func TestTwoReleasesAreReplacedWithoutAChangedAnswer(t *testing.T) {
	m := startTwoReleases(t)
	before := m.answers()

	finished := make(chan struct{})
	var queries sync.WaitGroup
	stopQueries := sync.OnceFunc(func() {
		close(finished)
		queries.Wait()
	})
	defer stopQueries()
	queries.Go(func() {
		isLastRound := false
		for !isLastRound && !t.Failed() {
			select {
			case <-finished:
				isLastRound = true
			case <-time.After(200 * time.Millisecond):
			}
			if diff := cmp.Diff(before, m.answers()); diff != "" {
				t.Errorf("answers have changed:\n%s", diff)
			}
		}
	})

	values, steps := m.run("convert", "--like=deployment/external-dns-public", "--like=deployment/external-dns-internal", "-n", namespace,
		"--kubeconfig="+m.api.Kubeconfig)
	m.follow(steps, valuesFile(t, values))
	m.expectToFollow(addedName, "10.2.0.1")
	stopQueries()

	m.expectToFollow(0, "10.2.0.2")
	if now := m.answers(); now["public 0"] != "[10.2.0.2] 10m0s" || now["internal 0"] != "[10.2.0.2] 1m0s" {
		t.Errorf("the TTLs have changed: %s, %s", now["public 0"], now["internal 0"])
	}
	m.must(m.client.NetworkingV1().Ingresses(namespace).Delete(t.Context(), "n3", metav1.DeleteOptions{}))
	m.await(3)                      // until n3 has no address
	m.expectToFollow(3, "10.2.0.4") // the former owner's ownership record would prevent this

	m.externalDNS.Stop()
	m.webhook.Stop()
	ownerFlag := slices.Index(m.flags["internal"], "--txt-owner-id=internal")
	m.flags["internal"][ownerFlag] = "--txt-owner-id=public"
	m.startExternalDNS(m.api.Kubeconfig, m.flags["public"]...)
	m.startExternalDNS(m.api.Kubeconfig, append(m.flags["internal"], "--txt-prefix=public-%{record_type}.")...)
	m.expectToFollow(addedName, "10.2.0.3")
}

func TestTakeoverIgnoresTheFilterOfTheOtherInstance(t *testing.T) {
	m := startTwoReleases(t)
	m.old["internal"].Stop()
	config := "views:\n"
	for view, named := range m.servers {
		config += fmt.Sprintf("- {name: %s, zones: [example.org], backend: {rfc2136: {servers: [%q], tsig: {name: %s, secret: %q}}}}\n",
			view, named.Addr, named.Key.Name, named.Key.Secret)
	}
	out, _ := m.run("takeover", "--config="+valuesFile(t, config), "--like=deployment/external-dns-public", "-n", namespace,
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
	m.namespace(namespace)
	for i := range migratedNames {
		m.applyIngress(i, fmt.Sprint("10.1.0.", i+1))
	}

	example, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "examples", "two-releases.yaml"))
	m.must(err)
	m.program, err = stack.Program(t.Context(), "webhook")
	m.must(err)
	for _, d := range all[appsv1.Deployment](parsed(t, string(example)), "Deployment") {
		view := strings.TrimPrefix(d.Name, "external-dns-")
		c := &d.Spec.Template.Spec.Containers[0]
		named, err := m.stack.Named(t.Context(), stack.NamedConfig{Name: view, Zones: []string{"example.org"}})
		m.must(err)
		host, port, _ := strings.Cut(named.Addr, ":")
		c.Args = slices.DeleteFunc(c.Args, regexp.MustCompile("-(host|port|keyname)=").MatchString)
		c.Args = append(c.Args, "--rfc2136-host="+host, "--rfc2136-port="+port, "--rfc2136-tsig-keyname="+named.Key.Name, "--interval=2s")
		m.must(m.api.Apply(t.Context(), d))
		m.must(os.CopyFS(m.credentials, fstest.MapFS{"tsig-" + view + "/secret": {Data: []byte(named.Key.Secret)}}))
		m.servers[view] = named
		m.flags[view] = append(c.Args, "--rfc2136-tsig-secret="+named.Key.Secret)
		m.old[view] = m.startExternalDNS(m.api.Kubeconfig, m.flags[view]...)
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

func (m *migration) must(err error) {
	m.Helper()
	if err != nil {
		m.Fatal(err)
	}
}

// applyIngress applies an Ingress for both views, the internal one or the public one, by the remainder of i/3.
func (m *migration) applyIngress(i int, address string) {
	m.Helper()
	label, class := "all", "public"
	switch i % 3 {
	case 1:
		class = "internal"
	case 2:
		label = "public-only"
	}
	m.must(m.api.ApplyYAML(m.Context(), fmt.Sprintf(`apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: n%d, namespace: dns, labels: {dns: %s}, annotations: {external-dns.kubernetes.io/target: %s}}
spec: {ingressClassName: %s, rules: [{host: n%[1]d.example.org}]}`,
		i, label, address, class)))
}

func (m *migration) expectToFollow(i int, address string) {
	m.Helper()
	m.applyIngress(i, address)
	m.await(i, address)
}

func (m *migration) await(i int, addresses ...string) {
	m.Helper()
	for _, named := range m.servers {
		m.must(stack.EventuallyAnswers(m.Context(), named.Addr, fmt.Sprintf("n%d.example.org", i), "A", addresses...))
	}
}

// answers returns the addresses and the TTL of the names that exist, by view and number.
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

// follow runs the commands among the steps. plan fails if it finds a change.
func (m *migration) follow(steps, values string) {
	outputByCommand := map[string]string{"plan": "Nothing to do", "takeover": "134 names belong to owner public now"}
	chart := chartDir(m.T, "spokedns")
	for line := range strings.Lines(steps) {
		_, inPod, _ := strings.Cut(line, "-- /spokedns ")
		_, options, installs := strings.Cut(line, "--values my-values.yaml --wait")
		switch {
		case installs:
			m.startRelease(render(m.T, chart, values, strings.Fields(options)...))
		case strings.Contains(line, "--replicas=0"):
			view := regexp.MustCompile("public|internal").FindString(line)
			m.old[view].Stop()
		case inPod != "":
			args := strings.Fields(inPod)
			command := args[0]
			// The first flag refers to the pod. Local files take its place.
			args = slices.Replace(args, 1, 2, "--config="+m.webhook.ConfigFile, "--kubeconfig="+m.kubeconfig("edge-webhook"))
			out, _ := m.run(args...)
			want := outputByCommand[command]
			if !strings.Contains(out, want) || strings.Contains(out, "WARNING") {
				m.Fatalf("%s: want %q without a warning:\n%s", line, want, out)
			}
		}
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
	m.install(r)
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
