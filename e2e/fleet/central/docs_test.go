package central_test

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/corednsconfig/etcdclient"
	"github.com/spokedns/spokedns/e2e/stack"
)

var update = flag.Bool("update", false, "write the generated part of docs/moving.md")

func page() string { return filepath.Join(stack.Root(), "docs", "central-dns.md") }

// documented is the page's first code block of the kind.
func documented(t *testing.T, kind string) string {
	t.Helper()
	b, err := os.ReadFile(page())
	if err != nil {
		t.Fatal(err)
	}
	_, block, found := strings.Cut(string(b), "```"+kind+"\n")
	block, _, closed := strings.Cut(block, "```")
	if !found || !closed {
		t.Fatalf("the page has no block %s", kind)
	}
	return block
}

// The comparison with k8s_gateway in docs/moving.md is generated from the rows that TestAnswersMatchK8sGateway checks.
func TestDocumentedRows(t *testing.T) {
	var b strings.Builder
	b.WriteString("| | question | k8s_gateway | here |\n|---|---|---|---|\n")
	// cell formats an answer, and omits the owner name if it is the queried name.
	cell := func(query, answer string) string {
		name, _, _ := strings.Cut(query, " ")
		owner := strings.TrimPrefix(name+".{} ", "@.") // {} is the zone, and @ its apex
		records := strings.Split(answer, " | ")
		for i, r := range records {
			records[i] = strings.TrimPrefix(r, owner)
		}
		return strings.Join(records, "<br>")
	}

	same := map[string][]string{}
	for _, r := range rows() {
		if r.ours != "" {
			fmt.Fprintf(&b, "| %s | `%s` | %s | %s: %s |\n", r.what, r.query, cell(r.query, r.plugin), cell(r.query, r.ours), r.why)
			continue
		}
		kind := "the records"
		if r.plugin == "NODATA" || r.plugin == "NXDOMAIN" {
			kind = r.plugin
		}
		same[kind] = append(same[kind], r.what)
	}
	b.WriteString("\n| the same answer | to |\n|---|---|\n")
	for _, kind := range []string{"the records", "NODATA", "NXDOMAIN"} {
		fmt.Fprintf(&b, "| %s | %s |\n", kind, strings.Join(same[kind], "; "))
	}

	moving := filepath.Join(stack.Root(), "docs", "moving.md")
	text, err := os.ReadFile(moving)
	if err != nil {
		t.Fatal(err)
	}
	const first, last = "<!-- generated: rows -->\n", "<!-- end of rows -->"
	before, rest, begun := strings.Cut(string(text), first)
	written, after, ended := strings.Cut(rest, last)
	if !begun || !ended {
		t.Fatal("the page has no place for the rows")
	}
	if *update {
		if err := os.WriteFile(moving, []byte(before+first+b.String()+last+after), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if diff := cmp.Diff(written, b.String()); diff != "" {
		t.Errorf("the page's tables are out of date; run go test ./fleet/central -run Documented -update in e2e (-written +generated):\n%s", diff)
	}
}

// The documented file sets up a new etcd, and yields a working Corefile. A second run changes nothing, unless a password has changed.
func TestDocumentedSetup(t *testing.T) {
	t.Parallel()
	s := stack.ForTest(t)
	e, err := s.Etcd(t.Context(), stack.EtcdConfig{TLS: true, NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	c := &centralDNS{T: t, Stack: s, etcd: e}

	port, err := stack.FreePort()
	c.must(err)
	wildcards, err := stack.FreePort()
	c.must(err)
	health, err := stack.FreePort()
	c.must(err)
	healthAddr := fmt.Sprintf("127.0.0.1:%d", health)
	readyAddr := fmt.Sprintf("127.0.0.1:%d", health+1)
	metricsAddr := fmt.Sprintf("127.0.0.1:%d", health+2)
	text := strings.NewReplacer(
		`["https://etcd-0.etcd:2379", "https://etcd-1.etcd:2379", "https://etcd-2.etcd:2379"]`, fmt.Sprintf("[%q]", e.Endpoint),
		"/etc/etcd-client/ca.crt", e.CAFile, "/etc/etcd-client/tls.crt", e.CertFile,
		"/etc/etcd-client/tls.key", e.KeyFile+"\n    user: skydns.coredns\n    passwordEnv: ETCD_PASSWORD",
		`":8080"`, healthAddr, `":8181"`, readyAddr, `":9153"`, metricsAddr,
		"server:\n", fmt.Sprintf("server:\n  port: %d\n  wildcardPort: %d\n  bind: [127.0.0.1]\n", port, wildcards),
	).Replace(documented(t, "yaml"))

	dir := t.TempDir()
	write := func(name, content string) string {
		path := filepath.Join(dir, name)
		c.must(os.WriteFile(path, []byte(content), 0o600))
		return path
	}
	config, root := write("central.yaml", text), write("root", rootPassword+"\n")
	write("skydns.coredns", coreDNSPassword)
	write("skydns.cluster.workload01", clusterPassword)
	options := central.SetupOptions{Config: config, Passwords: dir, Options: etcdclient.Options{
		Endpoints: []string{e.Endpoint}, Username: "root", PasswordFile: root, CAFile: e.CAFile, CertFile: e.CertFile, KeyFile: e.KeyFile,
	}}
	setUp := func() string {
		t.Helper()
		var out bytes.Buffer
		c.must(central.Setup(t.Context(), options, &out))
		return out.String()
	}

	output := setUp()
	for _, want := range []string{
		"added user skydns.cluster.workload02", "wrote /skydns/cluster/openmcp/dns/ns/ns1", "turned authentication on",
	} {
		if !strings.Contains(output, want+"\n") {
			t.Errorf("Setup prints %q, which lacks %q", output, want)
		}
	}
	if output := setUp(); output != "" {
		t.Errorf("the second run prints %q", output)
	}

	write("skydns.cluster.workload01", "renewed")
	if output, want := setUp(), "changed the password of user skydns.cluster.workload01\n"; output != want {
		t.Errorf("with a renewed password Setup prints %q, want %q", output, want)
	}
	if _, err := e.ClientAs("skydns.cluster.workload01", "renewed"); err != nil {
		t.Errorf("the renewed password: %v", err)
	}
	if _, err := e.ClientAs("skydns.cluster.workload02", "guess"); err == nil {
		t.Error("a user without a password logs in with one")
	}

	parsed, err := central.Load(config)
	c.must(err)
	c.landscape = parsed.Landscape
	c.server = parsed.Server
	c.addr = fmt.Sprintf("127.0.0.1:%d", port)
	c.probe = "openmcp.cluster"
	c.runCoreDNS()
	got := answer(c.query("openmcp.cluster", "NS"))
	want := "openmcp.cluster NS ns1.ns.dns.openmcp.cluster | openmcp.cluster NS ns2.ns.dns.openmcp.cluster"
	if got != want {
		t.Errorf("the zone's name servers are %s, want %s", got, want)
	}
	for _, query := range []string{"openmcp.cluster", "workload01.openmcp.cluster", "eu.openmcp.cluster"} {
		if got := answer(c.query(query, "A")); got != "NODATA" {
			t.Errorf("%s is answered %s, want that it exists and has no address", query, got)
		}
	}

	for _, probe := range []struct{ addr, path string }{{healthAddr, "/health"}, {readyAddr, "/ready"}} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+probe.addr+probe.path, nil)
		c.must(err)
		c.must(stack.Eventually(t.Context(), waitTimeout, func(context.Context) error {
			resp, err := http.DefaultClient.Do(req)
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			if resp.StatusCode != http.StatusOK {
				return fmt.Errorf("%s is %s", probe.path, resp.Status)
			}
			return nil
		}))
	}
	m, err := stack.Scrape(t.Context(), "http://"+metricsAddr+"/metrics")
	if err != nil || m.Sum("coredns_plugin_enabled", "name=etcd") == 0 {
		t.Errorf("the metrics do not say that the etcd plugin is on: %v", err)
	}
}

// The webhook accepts the documented configuration.
func TestDocumentedWebhook(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	program, err := stack.Program(t.Context(), "webhook")
	if err != nil {
		t.Fatal(err)
	}
	e, err := stack.ForTest(t).Etcd(t.Context(), stack.EtcdConfig{TLS: true, NoSync: true})
	if err != nil {
		t.Fatal(err)
	}

	password := filepath.Join(dir, "password")
	config := filepath.Join(dir, "webhook.yaml")
	text := strings.NewReplacer("/etc/etcd-client/ca.crt", e.CAFile,
		"/etc/etcd-client/tls.crt", e.CertFile, "/etc/etcd-client/tls.key", e.KeyFile,
		"/etc/etcd-client/password", password).Replace(documented(t, "yaml webhook"))
	for path, content := range map[string]string{password: clusterPassword, config: text} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	out, err := exec.CommandContext(t.Context(), program, "--check", "--config="+config).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "workload01.openmcp.cluster") {
		t.Errorf("%v: %s", err, out)
	}
}
