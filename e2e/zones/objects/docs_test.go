package objects

import (
	"context"
	"encoding/base64"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/manual"
)

const installationPage = "docs/zones/own-servers.md"

func read(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(append([]string{stack.Root()}, path...)...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// shownObjects returns the manifests that the pages in docs/zones show, by page and line.
func shownObjects(t *testing.T) map[string]string {
	t.Helper()
	pages, err := filepath.Glob(filepath.Join(stack.Root(), "docs", "zones", "*.md"))
	if err != nil {
		t.Fatal(err)
	}
	manifests := map[string]string{}
	for _, path := range pages {
		page := "docs/zones/" + filepath.Base(path)
		for _, b := range manual.Blocks(read(t, page)) {
			if b.Language == "yaml" && strings.HasPrefix(b.Text, "apiVersion:") {
				manifests[fmt.Sprintf("%s:%d", page, b.Line)] = b.Text
			}
		}
	}
	if len(manifests) == 0 {
		t.Fatal("docs/zones shows no objects")
	}
	return manifests
}

func example(t *testing.T, file string) string {
	t.Helper()
	return read(t, "docs", "examples", "zones", file)
}

// documentedCluster starts an API server with the namespaces of the examples, and runs the commands of installationPage.
func documentedCluster(t *testing.T) *stack.APIServer {
	t.Helper()
	api := server(t)
	for _, ns := range []string{"dns", "team-a", "team-b", "shop"} {
		if err := api.ApplyYAML(t.Context(), "apiVersion: v1\nkind: Namespace\nmetadata: {name: "+ns+"}\n"); err != nil {
			t.Fatal(err)
		}
	}
	for _, b := range manual.Blocks(read(t, installationPage)) {
		if b.Directive == "run" {
			run(t, api, b.Text)
		}
	}
	return api
}

// run runs a shell script in the root of the repository.
func run(t *testing.T, api *stack.APIServer, script string) {
	t.Helper()
	home := t.TempDir()
	script = strings.ReplaceAll(script, " charts/nameserver ", " charts/nameserver --set check.enabled=false ") // no node could run the Job
	cmd := exec.CommandContext(t.Context(), "sh", "-e", "-c", script)
	cmd.Dir = stack.Root()
	cmd.Env = append(os.Environ(), "KUBECONFIG="+api.Kubeconfig, "PATH="+filepath.Join(stack.Root(), ".tools")+":"+os.Getenv("PATH"),
		"HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "HELM_DATA_HOME="+home)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

func testDocumentedExamples(t *testing.T, api *stack.APIServer) {
	files, err := filepath.Glob(filepath.Join(stack.Root(), "docs", "examples", "zones", "*.yaml"))
	if err != nil || len(files) < 2 {
		t.Fatalf("%q, %v: want the examples", files, err)
	}
	for _, file := range files {
		dryRun(t, api, filepath.Base(file), example(t, filepath.Base(file)))
	}
	for place, manifest := range shownObjects(t) {
		dryRun(t, api, place, manifest)
	}
}

func TestReasonsAreDocumented(t *testing.T) {
	// The other sections have reasons of the same names.
	_, page, _ := strings.Cut(read(t, "docs", "reference", "states.md"), "\n## DNSRecord\n")
	page, _, _ = strings.Cut(page, "\n## DNSForwarding\n")
	reasons := regexp.MustCompile(`(?m)^\s+Reason\w+\s+= "(\w+)"`)
	found := 0
	for _, source := range [][]string{{"zonecontroller", "api", "v1alpha1", "conditions.go"}, {"zonecontroller", "controller", "reasons.go"}} {
		for _, m := range reasons.FindAllStringSubmatch(read(t, source...), -1) {
			found++
			if !strings.Contains(page, "`"+m[1]+"`") {
				t.Errorf("docs/reference/states.md does not say what %s is", m[1])
			}
		}
	}
	const minReasons = 30 // fewer mean that the pattern no longer fits the sources
	if found < minReasons {
		t.Errorf("%d reasons, want all of them", found)
	}
}

// dryRun validates a manifest with kubectl apply --server-side --dry-run=server.
func dryRun(t *testing.T, api *stack.APIServer, name, manifest string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "manifest.yaml")
	if err := os.WriteFile(path, []byte(manifest), 0o600); err != nil {
		t.Fatal(err)
	}
	// The API server publishes the schemas that kubectl reads shortly after the CRDs are created.
	isAccepted := func(ctx context.Context) error {
		_, err := kubectl(ctx, api, "apply", "--server-side", "--dry-run=server", "--validate=strict", "-f", path)
		return err
	}
	if err := stack.Eventually(t.Context(), time.Minute, isAccepted); err != nil {
		t.Errorf("%s: %v", name, err)
	}
}

// The test follows installationPage. The servers use the configuration and keys from the chart nameserver, and the controller has only its
// own permissions. Only addresses and directories are replaced.
func TestQuickstartPublishesRecords(t *testing.T) {
	ctx := t.Context()
	api := documentedCluster(t)
	t.Run("all examples are valid", func(t *testing.T) { testDocumentedExamples(t, api) })

	s := stack.ForTest(t)
	program, err := stack.Program(ctx, "zonecontroller")
	if err != nil {
		t.Fatal(err)
	}
	account, err := api.ZoneControllerAccount(ctx, program, "dns")
	if err != nil {
		t.Fatal(err)
	}

	// The documented commands have installed the chart nameserver. Its configuration and keys must survive an upgrade and a rollback.
	const release = "bind-nameserver"
	files := func() map[string]string {
		control := entries(t, api, "secrets", release+"-control")
		return map[string]string{
			"named.conf": entries(t, api, "configmaps", release)["named.conf"],
			"control":    control["control.conf"],
			"tsig":       entries(t, api, "secrets", release+"-tsig")["key"],
			"key":        control["key"],
		}
	}
	installed := files()
	run(t, api, "helm upgrade bind charts/nameserver --namespace dns --set threads=3; helm rollback bind 1 --namespace dns")
	if diff := cmp.Diff(installed, files()); diff != "" {
		t.Errorf("an upgrade and a rollback change the servers' files:\n%s", diff)
	}

	// No pods run here. Local servers with the same files take their place, and the DNSServers get their addresses.
	var addresses []string
	versions, err := stack.BINDVersions(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 2 { // the chart must work with every BIND version
		name := fmt.Sprintf("%s-%d", release, i)
		addr, control := startNamed(t, s, versions[i%len(versions)], name, installed)
		patch := fmt.Sprintf(`{"spec":{"address":%q,"control":{"rndc":{"address":%q}}}}`, addr, control)
		run(t, api, fmt.Sprintf("kubectl --namespace dns patch dnsserver %s --type=merge --patch='%s'", name, patch))
		addresses = append(addresses, addr)
	}
	if _, err := s.ZoneController(ctx, stack.ZoneControllerConfig{Program: program, Kubeconfig: account, Namespace: "dns"}); err != nil {
		t.Fatal(err)
	}

	isPublished := func(ctx context.Context) error {
		if err := checkExampleAnswers(ctx, addresses); err != nil {
			return err
		}
		return checkExamplesAreReady(ctx, api)
	}
	if err := stack.Eventually(ctx, 2*time.Minute, isPublished); err != nil {
		t.Fatal(err)
	}
}

// checkExampleAnswers returns an error unless each server answers with the records of the examples.
func checkExampleAnswers(ctx context.Context, addresses []string) error {
	want := map[string][]string{
		"www.example.org A": {"192.0.2.80", "192.0.2.81"},
		"example.org MX":    {"10 mail.example.net", "20 backup.example.net"},
		"ns1.example.org A": {"192.0.2.53"},
	}
	for question, answers := range want {
		for _, addr := range addresses {
			name, typ, _ := strings.Cut(question, " ")
			got, err := stack.Query(ctx, addr, name, typ)
			if err != nil {
				return err
			}
			slices.Sort(got)
			if !slices.Equal(got, answers) {
				return fmt.Errorf("%s answers %s with %q, want %q", addr, question, got, answers)
			}
		}
	}
	return nil
}

// checkExamplesAreReady returns an error unless kubectl shows the zone on both servers, and all records and servers as Ready.
func checkExamplesAreReady(ctx context.Context, api *stack.APIServer) error {
	out, err := kubectl(ctx, api, "--namespace=dns", "get", "dnszones,dnsrecords,dnsservers")
	const records, servers = 3, 2
	allAreReady := strings.Contains(out, "2/2") && strings.Count(out, "True") == records+servers
	if err == nil && !allAreReady {
		err = fmt.Errorf("kubectl shows\n%s\nwant the zone on 2/2 servers, and three records and two servers Ready", out)
	}
	return err
}

// entries returns the data of a Secret or a ConfigMap.
func entries(t *testing.T, api *stack.APIServer, resource, name string) map[string]string {
	t.Helper()
	objects := api.Dynamic.Resource(schema.GroupVersionResource{Version: "v1", Resource: resource}).Namespace("dns")
	u, err := objects.Get(t.Context(), name, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	data, _, _ := unstructured.NestedStringMap(u.Object, "data")
	for entry, text := range data {
		if resource == "secrets" {
			decoded, err := base64.StdEncoding.DecodeString(text)
			if err != nil {
				t.Fatal(err)
			}
			data[entry] = string(decoded)
		}
	}
	return data
}

// startNamed starts a server with the files of the chart.
func startNamed(t *testing.T, s *stack.Stack, v stack.BINDVersion, name string, files map[string]string) (addr, control string) {
	t.Helper()
	program, err := v.Program("named")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	var ports [3]int
	for i := range ports {
		if ports[i], err = stack.FreePort(); err != nil {
			t.Fatal(err)
		}
	}
	dnsPort, controlPort, probePort := ports[0], ports[1], ports[2]

	toLocal := strings.NewReplacer(
		"/var/cache/bind", dir,
		"/etc/nameserver/tsig/key", filepath.Join(dir, "tsig"),
		"/etc/nameserver/control/control.conf", filepath.Join(dir, "control"),
		"listen-on port 5353 { any; };", fmt.Sprintf("listen-on port %d { 127.0.0.1; };", dnsPort),
		"listen-on-v6 port 5353 { any; };", "listen-on-v6 { none; };",
		"inet * port 9953 allow { any; }", fmt.Sprintf("inet 127.0.0.1 port %d allow { 127.0.0.1; }", controlPort),
		"port 9954", fmt.Sprintf("port %d", probePort),
		`inet :: port 9953 allow { any; } keys { "control"; };`, "",
	)
	for file, text := range files {
		if err := os.WriteFile(filepath.Join(dir, file), []byte(toLocal.Replace(text)), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	path := filepath.Join(dir, "named.conf")
	addr = fmt.Sprintf("127.0.0.1:%d", dnsPort)
	control = fmt.Sprintf("127.0.0.1:%d", controlPort)
	listens := func(ctx context.Context) error {
		c, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", control)
		if err == nil {
			_ = c.Close()
		}
		return err
	}
	if _, err := s.Start(t.Context(), name, listens, exec.Command(program, "-g", "-n", "1", "-c", path)); err != nil {
		t.Fatal(err)
	}
	return addr, control
}
