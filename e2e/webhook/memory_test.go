package webhook_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
)

// runWithMemoryLimit runs a program that must fail, and returns its output. GOMEMLIMIT is 256 MiB, and the hard limit is 320 MiB.
func runWithMemoryLimit(t *testing.T, name string, args ...string) string {
	t.Helper()
	path, err := stack.Program(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), stack.Patience)
	defer cancel()
	limit := fmt.Sprintf("--data=%d", 320<<20)
	cmd := exec.CommandContext(ctx, "prlimit", append([]string{limit, path}, args...)...)
	cmd.Env = append(os.Environ(), "GOMEMLIMIT=256MiB")
	output, err := cmd.CombinedOutput()
	if err == nil || cmd.ProcessState.ExitCode() != 1 { // out of memory, the Go runtime exits with 2
		t.Errorf("%s: %v: %.2000s", name, err, output)
	}
	return string(output)
}

func TestDeeplyNestedConfigurationFailsWithinTheMemoryLimit(t *testing.T) {
	file := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(file, []byte(strings.Repeat("[", 50_000)), 0o600); err != nil {
		t.Fatal(err)
	}
	output := runWithMemoryLimit(t, "webhook", "--check", "--config="+file)
	if !strings.Contains(output, file+": line 1: too complex") {
		t.Errorf("unexpected output: %.2000s", output)
	}
}

func TestEndlessZoneTransferFailsWithinTheMemoryLimit(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &dns.Server{Listener: l, Handler: dns.HandlerFunc(endlessZone)}
	go func() { _ = server.ActivateAndServe() }()
	t.Cleanup(func() { _ = server.Shutdown() })
	output := runWithMemoryLimit(t, "zonecontroller", "import", "--server="+l.Addr().String(), "--zone=example.org", "--selector=a=b")
	// 85 MiB is a third of GOMEMLIMIT.
	if !strings.Contains(output, l.Addr().String()+" has sent ") || !strings.Contains(output, "a zone may use 85 MiB") {
		t.Errorf("unexpected output: %.2000s", output)
	}
}

// endlessZone answers every query with an SOA record, and continues a zone transfer until the client disconnects.
func endlessZone(w dns.ResponseWriter, q *dns.Msg) {
	m := new(dns.Msg).SetReply(q)
	m.Answer = []dns.RR{&dns.SOA{Hdr: header("example.org.", dns.TypeSOA), Ns: "ns.example.org.", Mbox: "hostmaster.example.org.", Serial: 1}}
	i := 0
	for {
		if err := w.WriteMsg(m); err != nil || q.Question[0].Qtype != dns.TypeAXFR {
			return
		}
		m.Answer = m.Answer[:0]
		for range 1000 {
			m.Answer = append(m.Answer, &dns.A{Hdr: header(fmt.Sprintf("h%d.example.org.", i), dns.TypeA), A: net.IPv4(192, 0, 2, 1)})
			i++
		}
	}
}

func header(name string, typ uint16) dns.RR_Header {
	return dns.RR_Header{Name: name, Rrtype: typ, Class: dns.ClassINET, Ttl: 60}
}

func TestAPlanLeavesTheWebhookInItsContainerAlive(t *testing.T) {
	s := stack.ForTest(t)
	group, err := stack.NewMemoryGroup(s.Dir, "container", stack.WebhookProgram(t), 192<<20)
	if err != nil {
		t.Fatal(err)
	}
	defer group.Remove()
	const views = "views: [{name: public, zones: [example.org], addresses: [public, private], backend: {memory: {}}}]"
	webhook, err := s.Webhook(t.Context(), stack.WebhookConfig{Program: group.Program, ConfigYAML: views, Args: []string{"--no-kubernetes"}})
	if err != nil {
		t.Fatal(err)
	}
	defer webhook.Stop()

	for names, want := range map[int]string{2000: "2000 to create", 30_000: "needs more memory than is free in this container"} {
		var manifests strings.Builder
		for i := range names {
			fmt.Fprintf(&manifests, `{"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": "app%d"}, `+
				`"spec": {"rules": [{"host": "app%[1]d.example.org"}]}}`+"\n", i)
		}
		plan := exec.CommandContext(t.Context(), group.Program, "plan", "--config="+webhook.ConfigFile, "--file=-", "--timeout=10m")
		plan.Env, plan.Stdin = append(os.Environ(), "KUBERNETES_SERVICE_HOST=127.0.0.1"), strings.NewReader(manifests.String())
		if output, err := plan.CombinedOutput(); !strings.Contains(string(output), want) {
			t.Errorf("%d names: %v, want %q: %.1000s", names, err, want, output)
		}
		if err := webhook.Ready(t.Context()); err != nil {
			t.Errorf("after a plan of %d names: %v", names, err)
		}
	}
}
