package corefile_test

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/e2e/stack"
)

// coreDNS is a running CoreDNS that uses reload, imports and environment variables, as in a cluster.
type coreDNS struct {
	dir, path, metrics, addr string
	port, metricsPort        int
	process                  corefile.Process
	log                      string
}

const original = `# the user's own
(common) {
    errors
    cache 30
}
.:%d {
    import common
    prometheus {$METRICS}
    reload 2s 0s
    import custom/*.override
    template IN A {
        answer "{{ .Name }} 60 IN A 192.0.2.1" # not "our" business
    }
}
import custom/*.server
`

func start(t *testing.T) *coreDNS {
	t.Helper()
	program, err := stack.Tool("coredns")
	if err != nil {
		t.Fatal(err)
	}
	c := &coreDNS{dir: t.TempDir()}
	for _, port := range []*int{&c.port, &c.metricsPort} {
		if *port, err = stack.FreePort(); err != nil {
			t.Fatal(err)
		}
	}
	c.path = filepath.Join(c.dir, "Corefile")
	c.addr = fmt.Sprintf("127.0.0.1:%d", c.port)
	c.metrics = fmt.Sprintf("127.0.0.1:%d", c.metricsPort)

	if err := os.Mkdir(filepath.Join(c.dir, "custom"), 0o755); err != nil {
		t.Fatal(err)
	}
	c.process = corefile.Process{
		Path:    c.path,
		Imports: map[string][]byte{},
		Env:     map[string]string{"METRICS": c.metrics},
	}
	for name, text := range map[string]string{
		"b.server":   fmt.Sprintf("corp.example:%d {\n    whoami\n}\n", c.port),
		"a.server":   fmt.Sprintf("\nlab.example:%d {\n    import *.none\n    erratic\n}\n", c.port),
		"x.override": "bufsize 1232\n",
	} {
		path := filepath.Join(c.dir, "custom", name)
		c.process.Imports[path] = []byte(text)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c.write(t, fmt.Appendf(nil, original, c.port))

	s := stack.ForTest(t)
	cmd := exec.Command(program, "-conf", c.path)
	cmd.Env = append(os.Environ(), "METRICS="+c.metrics)
	part, err := s.Start(t.Context(), "coredns", func(ctx context.Context) error {
		_, err := stack.Query(ctx, c.addr, "anything.example.org", "A")
		return err
	}, cmd)
	if err != nil {
		t.Fatal(err)
	}
	c.log = part.Log
	return c
}

func (c *coreDNS) write(t *testing.T, src []byte) {
	t.Helper()
	if err := os.WriteFile(c.path+".new", src, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(c.path+".new", c.path); err != nil {
		t.Fatal(err)
	}
}

func (c *coreDNS) predict(t *testing.T, src []byte) (algorithm, sum string) {
	t.Helper()
	file, err := corefile.Parse(src, c.process)
	if err != nil {
		t.Fatal(err)
	}
	algorithm, sum, err = file.Hash(corefile.Version{Major: 1, Minor: 15})
	if err != nil {
		t.Fatal(err)
	}
	return algorithm, sum
}

// awaitHash waits until CoreDNS reports this hash for its configuration.
func (c *coreDNS) awaitHash(t *testing.T, algorithm, sum string) {
	t.Helper()
	err := stack.Eventually(t.Context(), stack.Patience, func(ctx context.Context) error {
		m, err := stack.Scrape(ctx, "http://"+c.metrics+"/metrics")
		if err != nil {
			return err
		}
		if m.Sum("coredns_reload_version_info", "hash="+algorithm, "value="+sum) != 1 {
			return fmt.Errorf("coredns_reload_version_info has no %s %s", algorithm, sum)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func startUpstream(t *testing.T) netip.AddrPort {
	t.Helper()
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &dns.Server{PacketConn: conn, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
		m := new(dns.Msg).SetReply(q)
		if rr, err := dns.NewRR(q.Question[0].Name + " 60 IN A 10.11.12.13"); err == nil {
			m.Answer = append(m.Answer, rr)
		}
		_ = w.WriteMsg(m)
	})}
	go func() { _ = server.ActivateAndServe() }()
	t.Cleanup(func() { _ = server.Shutdown() })
	return netip.MustParseAddrPort(conn.LocalAddr().String())
}

// The predicted hash must match for the original file, after adding our block, and after removing it. The block must forward its zone.
func TestHashIsWhatCoreDNSReports(t *testing.T) {
	c := start(t)
	before, err := os.ReadFile(c.path)
	if err != nil {
		t.Fatal(err)
	}
	algorithm, originalHash := c.predict(t, before)
	err = stack.Eventually(t.Context(), stack.Patience, func(context.Context) error { // CoreDNS answers before it logs the hash
		log, err := os.ReadFile(c.log)
		if err == nil && !strings.Contains(string(log), "Running configuration SHA512 = "+originalHash) {
			err = fmt.Errorf("CoreDNS does not log the hash %s %s:\n%s", algorithm, originalHash, log)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	file, err := corefile.Parse(before, c.process)
	if err != nil {
		t.Fatal(err)
	}
	site, err := file.Site()
	if err != nil {
		t.Fatal(err)
	}
	if site.Port != c.port || site.Prometheus != c.metrics {
		t.Fatalf("site %+v, want port %d and prometheus %s", site, c.port, c.metrics)
	}

	site.Version = corefile.Version{Major: 1, Minor: 15}
	want := []corefile.Forward{{Zones: []string{"openmcp.test"}, Upstreams: []netip.AddrPort{startUpstream(t)}, Log: true}}
	after, err := corefile.Edit(before, want, site)
	if err != nil {
		t.Fatal(err)
	}
	if err := corefile.Check(after, c.process, corefile.Rules{Want: want, Site: site}); err != nil {
		t.Fatal(err)
	}
	c.write(t, after)
	algorithm, editedHash := c.predict(t, after)
	c.awaitHash(t, algorithm, editedHash)
	c.checkForwardsOurZone(t)

	restored, err := corefile.Edit(after, nil, site)
	if err != nil {
		t.Fatal(err)
	}
	if string(restored) != string(before) {
		t.Fatalf("after removing our block, the file is\n%s", restored)
	}
	c.write(t, restored)
	c.awaitHash(t, algorithm, originalHash)
}

// checkForwardsOurZone checks that our block shows in the metrics, the answers and the query log.
func (c *coreDNS) checkForwardsOurZone(t *testing.T) {
	m, err := stack.Scrape(t.Context(), "http://"+c.metrics+"/metrics")
	if err != nil {
		t.Fatal(err)
	}
	if m.Sum("coredns_plugin_enabled", "name=forward", "zone=openmcp.test.") != 1 || m.Sum("coredns_reload_failed_total") != 0 {
		t.Error("the block with our zone is not seen in the metrics")
	}

	for name, addr := range map[string]string{"svc.openmcp.test": "10.11.12.13", "elsewhere.example.org": "192.0.2.1"} {
		if err := stack.EventuallyAnswers(t.Context(), c.addr, name, "A", addr); err != nil {
			t.Error(err)
		}
	}

	logsOnlyOurZone := func(context.Context) error {
		log, err := os.ReadFile(c.log)
		hasOurQuery := strings.Contains(string(log), "A IN svc.openmcp.test.")
		hasOtherQuery := strings.Contains(string(log), "A IN elsewhere.example.org.")
		if err != nil || !hasOurQuery || hasOtherQuery {
			return fmt.Errorf("%w, want the queries for our zone logged, and no others:\n%s", err, log)
		}
		return nil
	}
	if err := stack.Eventually(t.Context(), stack.Patience, logsOnlyOurZone); err != nil {
		t.Error(err)
	}
}

func TestCoreDNSStartsWithOurBlockInAnyLayout(t *testing.T) {
	program, err := stack.Tool("coredns")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{
		"odd-crlf", "odd-crlf-no-newline", "odd-tabs", "odd-bom", "odd-no-newline", "odd-no-brace", "odd-no-brace-no-newline", "odd-key-only",
		"odd-quotes", "odd-comments", "odd-word-comment", "odd-snippets", "odd-brace-next-line",
		"odd-one-line", "odd-utf8", "odd-invalid-utf8", "odd-view",
		"odd-import-only", "odd-empty", "odd-comment-only", "odd-blank", "kubeadm-1.34", "k3s", "aks", "rke2", "gardener", "openshift",
	} {
		t.Run(name, func(t *testing.T) {
			src, err := os.ReadFile(filepath.Join(stack.Root(), "corednsconfig/corefile/testdata/corefiles", name))
			if err != nil {
				t.Fatal(err)
			}
			src = withoutCluster(src)
			site := corefile.Site{Port: 53, Version: corefile.Version{Major: 1, Minor: 15}}
			file, err := corefile.Parse(src, corefile.Process{})
			if err != nil {
				t.Fatal(err)
			}
			if own, err := file.Site(); err == nil {
				site.Port = own.Port
			}

			want := []corefile.Forward{{Zones: []string{"openmcp.test"}, Upstreams: []netip.AddrPort{netip.MustParseAddrPort("127.0.0.1:5399")}}}
			edited, err := corefile.Edit(src, want, site)
			if err != nil {
				t.Fatal(err)
			}

			started, output := tryToStart(t, program, edited)
			if !started {
				t.Errorf("CoreDNS does not start\n%s\n%s", output, edited)
			}
			if !strings.Contains(output, "openmcp.test.:") {
				t.Errorf("CoreDNS does not serve openmcp.test\n%s", output)
			}
		})
	}
}

// withoutCluster lets a Corefile run outside a cluster. It replaces plugins that need an API server, the pod's resolv.conf or a fixed port
// with harmless ones, and keeps the layout.
func withoutCluster(src []byte) []byte {
	text := strings.NewReplacer(
		"kubernetes", "template IN PTR",
		`"kubernetes"`, "template",
		"pods insecure", "rcode NXDOMAIN",
		`pods "insecure"`, "rcode NXDOMAIN",
		"ttl 30", "rcode NXDOMAIN",
		"ttl 60", "",
		"reload 15s", "",
		"/etc/coredns/NodeHosts", "/etc/hosts",
		"/etc/resolv.conf", "127.0.0.1:5399",
		"9.9.9.9", "127.0.0.1:5399",
		"149.112.112.112", "127.0.0.2:5399",
		"health {", "template IN MX {",
		"health  {", "template IN MX {",
		"health", "nsid",
		"ready", "minimal",
	).Replace(string(src))
	text = regexp.MustCompile(`lameduck \d+s`).ReplaceAllString(text, "rcode NXDOMAIN")
	return []byte(text)
}
