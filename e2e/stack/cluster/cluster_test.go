package cluster

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// probeRef is the image of an HTTP server that resolves names (/lookup) and fetches URLs (/get) from inside its pod.
const probeRef = "localhost/probe:1"

const noStdin = ""

// workload is a Deployment that meets the restricted Pod Security Standard, with a ClusterIP and a NodePort Service.
const workload = `
apiVersion: v1
kind: Namespace
metadata: {name: strict, labels: {pod-security.kubernetes.io/enforce: restricted}}
---
apiVersion: v1
kind: Service
metadata: {name: probe, namespace: strict}
spec: {selector: {app: probe}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: v1
kind: Service
metadata: {name: outside, namespace: strict}
spec: {type: NodePort, selector: {app: probe}, ports: [{port: 80, targetPort: 8080, nodePort: 30080}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: probe, namespace: strict}
spec:
  replicas: 2
  selector: {matchLabels: {app: probe}}
  template:
    metadata: {labels: {app: probe}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: probe
        image: ` + probeRef + `
        resources: {limits: {cpu: 500m, memory: 64Mi}}
        readinessProbe: {httpGet: {path: /healthz, port: 8080}, periodSeconds: 1}
        securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
`

// TestClusters starts two clusters at once, uses them, breaks them, and ends them.
func TestClusters(t *testing.T) {
	settings := machineSettings(t)
	image := probeImage(t)
	hub, spoke := startBoth(t, Options{Name: "hub", Images: []Image{image}}, Options{Name: "spoke", Images: []Image{image}})
	t.Run("pods under the restricted standard become ready", func(t *testing.T) {
		deploy(t, hub)
		refusesLaxPods(t, hub)
		reportsVersions(t, hub)
	})
	t.Run("pods resolve", func(t *testing.T) { resolves(t, hub) })
	t.Run("services answer", func(t *testing.T) { servesServices(t, hub) })
	t.Run("pods reach servers of this machine", func(t *testing.T) { reachesHost(t, hub) })
	t.Run("pods reach nothing else", func(t *testing.T) { reachesNothingElse(t, hub, spoke) })
	t.Run("components can be killed and started again", func(t *testing.T) { survivesRestarts(t, hub) })
	t.Run("nothing is left", func(t *testing.T) {
		for _, c := range []*Cluster{hub, spoke} {
			if err := c.Close(); err != nil {
				t.Error(err)
			}
			if left := leftovers(t, c.node); len(left) > 0 {
				t.Errorf("left of %s: %s", c.Name, strings.Join(left, "\n"))
			}
			if err := c.Close(); err != nil {
				t.Errorf("closing twice: %v", err)
			}
		}
		if diff := cmp.Diff(settings, machineSettings(t)); diff != "" {
			t.Errorf("settings of the machine changed:\n%s", diff)
		}
	})
}

// startBoth starts two clusters at the same time.
func startBoth(t *testing.T, first, second Options) (a, b *Cluster) {
	t.Helper()
	dir := t.TempDir()
	var secondErr error
	var secondStart sync.WaitGroup
	secondStart.Go(func() { b, secondErr = Up(t.Context(), dir, second) })
	t.Cleanup(func() { // closes the second cluster even if the first fails to start or a test fails
		secondStart.Wait()
		if b != nil {
			_ = b.Close()
		}
		if t.Failed() {
			PrintLogs(t.Output(), dir, 30)
		}
	})

	a = Start(t, first)
	secondStart.Wait()
	if secondErr != nil {
		t.Fatal(secondErr)
	}
	t.Log(b.Summary())
	return a, b
}

func refusesLaxPods(t *testing.T, c *Cluster) {
	_, err := c.Kubectl(t.Context(), noStdin, "--namespace", "strict", "run", "lax", "--image", probeRef)
	if err == nil || !strings.Contains(err.Error(), "violates PodSecurity") {
		t.Errorf("a pod without a security context: got %v, want a refusal", err)
	}
}

// reportsVersions reads the version of Kubernetes, and that of CoreDNS with both `kubectl logs` and `kubectl exec`.
func reportsVersions(t *testing.T, c *Cluster) {
	version, err := c.Kubectl(t.Context(), noStdin, "version", "--output", "yaml")
	if err != nil || strings.Count(version, "gitVersion: v1.37.3") != 2 {
		t.Errorf("got %v, %s; want the server and the client to say v1.37.3", err, version)
	}

	for _, command := range [][]string{{"logs", "deployment/coredns"}, {"exec", "deployment/coredns", "--", "/coredns", "-version"}} {
		args := append([]string{"--namespace", "kube-system"}, command...)
		if out := kubectl(t, c, noStdin, args...); !strings.Contains(out, "CoreDNS-1.15.0") {
			t.Errorf("kubectl %v: got %s", command, out)
		}
	}
}

func deploy(t *testing.T, c *Cluster) {
	t.Helper()
	kubectl(t, c, workload, "apply", "--filename", "-")
	start := time.Now()
	kubectl(t, c, noStdin, "--namespace", "strict", "rollout", "status", "deployment/probe", "--timeout=60s")
	t.Logf("rolled out in %.1fs", time.Since(start).Seconds())
}

func resolves(t *testing.T, c *Cluster) {
	service := strings.TrimSpace(kubectl(t, c, noStdin, "--namespace", "strict",
		"get", "service", "probe", "--output", "jsonpath={.spec.clusterIP}"))
	for host, want := range map[string]string{
		"kubernetes.default.svc.cluster.local": "10.96.0.1",
		"kubernetes.default":                   "10.96.0.1",
		"probe.strict.svc.cluster.local":       service,
		"probe":                                service,
	} {
		if got := awaitProbe(t, c, "/lookup", "host", host); got != want {
			t.Errorf("%s: got %s, want %s", host, got, want)
		}
	}
}

func servesServices(t *testing.T, c *Cluster) {
	if got := awaitProbeHealth(t, c); got != "ok" {
		t.Errorf("NodePort from this machine: got %s", got)
	}
	if got := fetchFromPod(t, c, "http://probe.strict/healthz"); got != "ok" {
		t.Errorf("ClusterIP from a pod: got %s", got)
	}
	if got := fetchFromPod(t, c, "http://"+c.NodeIP.String()+":30080/healthz"); got != "ok" {
		t.Errorf("NodePort from a pod: got %s", got)
	}
	dig, err := c.Exec(t.Context(), "dig", "+short", "@"+c.DNSIP.String(), "-x", "10.96.0.10")
	if err != nil || strings.TrimSpace(dig) != "kube-dns.kube-system.svc.cluster.local." {
		t.Errorf("ClusterIP from the node: got %q, %v", dig, err)
	}
}

func reachesHost(t *testing.T, c *Cluster) {
	listener, err := net.Listen("tcp", net.JoinHostPort(c.HostIP.String(), "0"))
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		from, _, _ := net.SplitHostPort(r.RemoteAddr)
		fmt.Fprint(w, "hello "+from)
	})}
	go func() { _ = server.Serve(listener) }()
	defer server.Close()
	got := fetchFromPod(t, c, "http://"+listener.Addr().String())
	want := "hello " + c.NodeIP.String()
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func reachesNothingElse(t *testing.T, c, other *Cluster) {
	for _, address := range []string{"203.0.113.1", other.NodeIP.String()} {
		status, body := callProbe(t, c, "/get", "url", "http://"+address+":30080/")
		noRoute := strings.Contains(body, "no route to host") || strings.Contains(body, "network is unreachable")
		if status != http.StatusBadGateway || !noRoute {
			t.Errorf("%s: got %d %s, want that there is no route", address, status, body)
		}
	}
}

// survivesRestarts kills and restarts each component. Pods keep running, and a rollout works afterwards.
func survivesRestarts(t *testing.T, c *Cluster) {
	for _, component := range []Component{Kubelet, Containerd, APIServer, Etcd, ControllerManager, Scheduler, KubeProxy} {
		if err := c.Kill(component); err != nil {
			t.Fatal(err)
		}
		if got := awaitProbeHealth(t, c); got != "ok" {
			t.Errorf("without %s the NodePort returns %s", component, got)
		}
		if err := c.Kill(component); err != nil {
			t.Errorf("killing %s again: %v", component, err)
		}
		if err := c.Restart(t.Context(), component); err != nil {
			t.Fatal(err)
		}
		if log, err := c.Logs(component); err != nil || log == "" {
			t.Errorf("log of %s: %q, %v", component, log, err)
		}
	}

	eventually(t, "the API server has its storage back", func() error {
		_, err := c.Kubectl(t.Context(), noStdin, "--namespace", "strict", "rollout", "restart", "deployment/probe")
		return err
	})
	kubectl(t, c, noStdin, "--namespace", "strict", "rollout", "status", "deployment/probe", "--timeout=60s")

	// The name is misspelled on purpose.
	if err := c.Kill("kube-apiservre"); err == nil {
		t.Error("Kill accepts an unknown component")
	}
}

func TestInvalidClusterNamesAreRejected(t *testing.T) {
	t.Parallel()
	tooLong := strings.Repeat("a", 64)
	for _, name := range []string{"Hub", "a_b", "-a", "a-", tooLong} {
		_, err := Up(t.Context(), t.TempDir(), Options{Name: name})
		if err == nil || !strings.Contains(err.Error(), "want a DNS label") {
			t.Errorf("%q: got %v", name, err)
		}
	}
}

func TestAFailedStartLeavesNothing(t *testing.T) {
	image := Image{Ref: "localhost/gone:1", Files: map[string]string{"/gone": "/does/not/exist"}, Entrypoint: []string{"/gone"}}
	dir := t.TempDir()
	_, err := Up(t.Context(), dir, Options{Images: []Image{image}})
	if err == nil || !strings.Contains(err.Error(), "/does/not/exist") {
		t.Errorf("got %v, want an error that names the missing file", err)
	}
	n, err := recordedNode(dir)
	if err != nil {
		t.Fatal(err)
	}
	if left := leftovers(t, n); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
}

func probeImage(t *testing.T) Image {
	t.Helper()
	program, err := Program(t.Context(), t.TempDir(), "./stack/cluster/probe")
	if err != nil {
		t.Fatal(err)
	}
	image, err := Scratch(probeRef, map[string]string{"/probe": program}, []string{"/probe"}, "65532:65532")
	if err != nil {
		t.Fatal(err)
	}
	return image
}

func kubectl(t *testing.T, c *Cluster, stdin string, args ...string) string {
	t.Helper()
	out, err := c.Kubectl(t.Context(), stdin, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// awaitProbeHealth returns the response of a probe pod's own /healthz.
func awaitProbeHealth(t *testing.T, c *Cluster) string {
	t.Helper()
	const noParameter, noValue = "", ""
	return awaitProbe(t, c, "/healthz", noParameter, noValue)
}

// fetchFromPod makes a probe pod fetch a URL, and returns the body.
func fetchFromPod(t *testing.T, c *Cluster, target string) string {
	t.Helper()
	return awaitProbe(t, c, "/get", "url", target)
}

// awaitProbe calls a probe pod through its NodePort, and returns the body. It retries until the status is 200, because a Service responds
// only some time after its pods are ready.
func awaitProbe(t *testing.T, c *Cluster, path, parameter, value string) (body string) {
	t.Helper()
	eventually(t, path+" "+value, func() error {
		status, got := callProbe(t, c, path, parameter, value)
		if status != http.StatusOK {
			return fmt.Errorf("%d %s", status, got)
		}
		body = got
		return nil
	})
	return body
}

func callProbe(t *testing.T, c *Cluster, path, parameter, value string) (int, string) {
	t.Helper()
	where := url.URL{Scheme: "http", Host: c.NodeIP.String() + ":30080", Path: path, RawQuery: url.Values{parameter: {value}}.Encode()}
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, where.String(), nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return 0, err.Error()
	}
	return resp.StatusCode, strings.TrimSpace(string(body))
}

// machineSettings reads the settings that kubelet, kube-proxy and container runtimes like to change.
func machineSettings(t *testing.T) map[string]string {
	t.Helper()
	settings := map[string]string{}
	for _, name := range []string{
		"vm/overcommit_memory", "vm/panic_on_oom", "kernel/panic", "kernel/panic_on_oops", "kernel/hostname",
		"net/ipv4/ip_forward", "net/netfilter/nf_conntrack_max",
	} {
		value, err := os.ReadFile("/proc/sys/" + name)
		if err != nil && !os.IsNotExist(err) {
			t.Fatal(err)
		}
		settings[name] = string(value)
	}
	return settings
}
