package central_test

import (
	"bytes"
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

var update = flag.Bool("update", false, "write the generated part of testdata/k8s-gateway.md")

func page() string {
	return filepath.Join(stack.Root(), "docs", "central-dns.md")
}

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

// The comparison with k8s_gateway in testdata/k8s-gateway.md is generated from the rows that TestAnswersMatchK8sGateway checks.
func TestDocumentedRows(t *testing.T) {
	generated := tableOfDifferences() + "\n" + tableOfEqualAnswers()

	comparison := filepath.Join("testdata", "k8s-gateway.md")
	text, err := os.ReadFile(comparison)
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
		if err := os.WriteFile(comparison, []byte(before+first+generated+last+after), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if diff := cmp.Diff(written, generated); diff != "" {
		t.Errorf("the page's tables are out of date; run go test ./fleet/central -run Documented -update in e2e (-written +generated):\n%s", diff)
	}
}

// tableOfDifferences returns a Markdown table of the queries that we answer differently from the plugin k8s_gateway.
func tableOfDifferences() string {
	var b strings.Builder
	b.WriteString("| | question | k8s_gateway | here |\n|---|---|---|---|\n")
	for _, r := range rows() {
		if r.differs() {
			fmt.Fprintf(&b, "| %s | `%s` | %s | %s: %s |\n", r.what, r.query, answerCell(r.query, r.plugin), answerCell(r.query, r.ours), r.why)
		}
	}
	return b.String()
}

// answerCell formats an answer with one record on each line, and without the queried name. In answers, {} stands for the zone. For the
// query "web A", the answer "web.{} A 192.0.2.10" becomes "A 192.0.2.10".
func answerCell(query, answer string) string {
	name, _, _ := strings.Cut(query, " ")
	fullName := name + ".{}"
	if name == "@" {
		fullName = "{}"
	}
	records := strings.Split(answer, " | ")
	for i, record := range records {
		records[i] = strings.TrimPrefix(record, fullName+" ")
	}
	return strings.Join(records, "<br>")
}

// tableOfEqualAnswers returns a Markdown table of the other queries, grouped by the kind of answer.
func tableOfEqualAnswers() string {
	byKind := map[string][]string{}
	for _, r := range rows() {
		if r.differs() {
			continue
		}
		kind := "the records"
		if r.plugin == "NODATA" || r.plugin == "NXDOMAIN" {
			kind = r.plugin
		}
		byKind[kind] = append(byKind[kind], r.what)
	}

	var b strings.Builder
	b.WriteString("| the same answer | to |\n|---|---|\n")
	for _, kind := range []string{"the records", "NODATA", "NXDOMAIN"} {
		fmt.Fprintf(&b, "| %s | %s |\n", kind, strings.Join(byKind[kind], "; "))
	}
	return b.String()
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
	readyPort, metricsPort, err := stack.FreePorts()
	c.must(err)
	healthAddr := fmt.Sprintf("127.0.0.1:%d", health)
	readyAddr := fmt.Sprintf("127.0.0.1:%d", readyPort)
	metricsAddr := fmt.Sprintf("127.0.0.1:%d", metricsPort)

	// The documented file is adapted to this machine's addresses and files, and gets two additions.
	const addedLogin = "\n    user: skydns.coredns\n    passwordEnv: ETCD_PASSWORD"
	addedPorts := fmt.Sprintf("  port: %d\n  wildcardPort: %d\n  bind: [127.0.0.1]\n", port, wildcards)
	text := strings.NewReplacer(
		`["https://etcd-0.etcd:2379", "https://etcd-1.etcd:2379", "https://etcd-2.etcd:2379"]`, fmt.Sprintf("[%q]", e.Endpoint),
		"/etc/etcd-client/ca.crt", e.CAFile,
		"/etc/etcd-client/tls.crt", e.CertFile,
		"/etc/etcd-client/tls.key", e.KeyFile+addedLogin,
		`":8080"`, healthAddr,
		`":8181"`, readyAddr,
		`":9153"`, metricsAddr,
		"server:\n", "server:\n"+addedPorts,
	).Replace(documented(t, "yaml"))
	config := setUpAndRenewPassword(t, c, text)

	parsed, err := central.Load(config)
	c.must(err)
	c.landscape = parsed.Landscape
	c.server = parsed.Server
	c.addr = fmt.Sprintf("127.0.0.1:%d", port)
	c.probe = "openmcp.cluster"
	c.runCoreDNS()
	checkDocumentedZones(t, c)
	c.awaitOK("http://" + healthAddr + "/health")
	c.awaitOK("http://" + readyAddr + "/ready")
	m, err := stack.Scrape(t.Context(), "http://"+metricsAddr+"/metrics")
	if err != nil || m.Sum("coredns_plugin_enabled", "name=etcd") == 0 {
		t.Errorf("the metrics do not say that the etcd plugin is on: %v", err)
	}
}

// setUpAndRenewPassword writes the configuration to a file, whose path it returns. It runs Setup three times: on the new etcd, without
// any change, and with a new password.
func setUpAndRenewPassword(t *testing.T, c *centralDNS, text string) string {
	e := c.etcd
	dir := t.TempDir()
	write := func(name, content string) string {
		path := filepath.Join(dir, name)
		c.must(os.WriteFile(path, []byte(content), 0o600))
		return path
	}
	config, root := write("central.yaml", text), write("root", rootPassword+"\n")
	// Each password is in a file with the name of its user. The cluster workload02 gets none.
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
	return config
}

// checkDocumentedZones checks that the base zone has its name servers, and that the documented zones exist.
func checkDocumentedZones(t *testing.T, c *centralDNS) {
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
}

// awaitOK waits until a URL responds with status 200.
func (c *centralDNS) awaitOK(url string) {
	c.Helper()
	c.must(stack.Eventually(c.Context(), waitTimeout, stack.AnswersOK(http.DefaultClient, url)))
}

// The webhook accepts the documented configuration.
func TestDocumentedWebhook(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	program := stack.WebhookProgram(t)
	e, err := stack.ForTest(t).Etcd(t.Context(), stack.EtcdConfig{TLS: true, NoSync: true})
	if err != nil {
		t.Fatal(err)
	}

	password := filepath.Join(dir, "password")
	config := filepath.Join(dir, "webhook.yaml")
	text := strings.NewReplacer(
		"/etc/etcd-client/ca.crt", e.CAFile,
		"/etc/etcd-client/tls.crt", e.CertFile,
		"/etc/etcd-client/tls.key", e.KeyFile,
		"/etc/etcd-client/password", password,
	).Replace(documented(t, "yaml webhook"))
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
