package cli

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/pki"
	"github.com/spokedns/spokedns/webhook/extdns"
)

// running is a webhook that runs in this process.
type running struct {
	protocol, operations string // host:port
	log                  *logBuffer
	end                  context.CancelFunc
	ended                chan error
}

type logBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// start runs the program on free ports and waits until it listens.
func start(t *testing.T, args ...string) *running {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	r := &running{log: &logBuffer{}, end: cancel, ended: make(chan error, 1)}
	args = append([]string{"--listen=127.0.0.1:0", "--metrics-listen=localhost:0"}, args...)
	go func() { r.ended <- run(ctx, testVersion, args, nil, io.Discard, r.log) }()
	t.Cleanup(func() {
		cancel()
		if t.Failed() {
			t.Logf("log:\n%s", r.log)
		}
	})
	addresses := regexp.MustCompile(`msg=listening protocol=(\S+) operations=(\S+)`)
	eventually(t, "the program listens", func() bool {
		select {
		case err := <-r.ended:
			t.Fatalf("ended before it listened: %v", err)
		default:
		}
		m := addresses.FindStringSubmatch(r.log.String())
		if m != nil {
			r.protocol, r.operations = m[1], m[2]
		}
		return m != nil
	})
	return r
}

// stop ends the program and returns what run returned.
func (r *running) stop(t *testing.T) error {
	t.Helper()
	r.end()
	select {
	case err := <-r.ended:
		return err
	case <-time.After(time.Minute):
		t.Fatal("the program does not end")
		return nil
	}
}

func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !ok(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

func get(t *testing.T, url string) (status int, body string) {
	t.Helper()
	resp, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(b)
}

// adjust posts the endpoint of an Ingress to /adjustendpoints, and returns the response.
func (r *running) adjust(t *testing.T) (status int, body string) {
	t.Helper()
	const in = `[{"dnsName":"www.example.org","recordType":"A","targets":["10.0.0.1"],"labels":{"resource":"ingress/shop/front"}}]`
	req, err := http.NewRequest(http.MethodPost, "http://"+r.protocol+"/adjustendpoints", strings.NewReader(in))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", extdns.MediaType)
	req.Header.Set("Accept", extdns.MediaType)
	return send(t, req)
}

func send(t *testing.T, req *http.Request) (status int, body string) {
	t.Helper()
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(b)
}

// hub is a configuration that rewrites everything to the address.
func hub(address string) string {
	return "views: [{name: public, zones: [example.org], backend: {memory: {}}, rules: [{action: rewrite, target: hub}]}]\n" +
		"targets: {hub: {static: [" + address + "]}}\nkubernetes: {enabled: false}\n"
}

// replace replaces the content of a file atomically.
func replace(t *testing.T, path, content string) {
	t.Helper()
	next := filepath.Join(filepath.Dir(path), "next")
	if err := os.WriteFile(next, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(next, path); err != nil {
		t.Fatal(err)
	}
}

func TestServesAndEnds(t *testing.T) {
	r := start(t, "--zone=example.org", "--backend=memory", "--custom-ip=203.0.113.10", "--custom-ttl=60", "--no-kubernetes")
	for url, want := range map[string]string{
		"http://" + r.protocol + "/":          `{"include":["example.org"]}`,
		"http://" + r.operations + "/healthz": "ok\n",
		"http://" + r.operations + "/readyz":  "ok\n",
	} {
		if status, body := get(t, url); status != http.StatusOK || body != want {
			t.Errorf("%s: %d %q, want %q", url, status, body, want)
		}
	}

	want := `[{"dnsName":"www.example.org","targets":["203.0.113.10"],"recordType":"A","recordTTL":60,` +
		`"labels":{"resource":"ingress/shop/front"}}]`
	if status, body := r.adjust(t); status != http.StatusOK || strings.TrimSpace(body) != want {
		t.Errorf("adjust: %d\n%s\nwant\n%s", status, body, want)
	}

	_, metrics := get(t, "http://"+r.operations+"/metrics")
	for _, name := range []string{
		"spokedns_build_info{", "spokedns_config_last_reload_success 1", "spokedns_requests_total{call=\"adjust\",code=\"200\"} 1",
		"process_resident_memory_bytes", "go_goroutines",
	} {
		if !strings.Contains(metrics, name) {
			t.Errorf("no metric %s", name)
		}
	}
	if err := r.stop(t); err != nil {
		t.Errorf("the program exited with %v", err)
	}
}

// The web pages share the port of the metrics. If they have their own address, they are served only there.
func TestPages(t *testing.T) {
	baseFlags := []string{"--zone=example.org", "--backend=memory", "--no-kubernetes"}
	together := start(t, baseFlags...)
	if status, body := get(t, "http://"+together.operations+"/zones"); status != http.StatusOK || !strings.Contains(body, "example.org") {
		t.Errorf("beside the metrics: %d %q", status, body)
	}

	apart := start(t, append(baseFlags, "--pages-listen=[::1]:0")...)
	own := regexp.MustCompile(`msg=listening .*pages=(\S+)`).FindStringSubmatch(apart.log.String())
	if own == nil {
		t.Fatal("the log does not say where the pages are")
	}

	for url, want := range map[string]int{
		"http://" + own[1] + "/zones":            http.StatusOK,
		"http://" + own[1] + "/metrics":          http.StatusNotFound,
		"http://" + apart.operations + "/zones":  http.StatusNotFound,
		"http://" + apart.operations + "/readyz": http.StatusOK,
	} {
		if status, _ := get(t, url); status != want {
			t.Errorf("%s: %d, want %d", url, status, want)
		}
	}
}

// DNS rebinding: a web page sends requests to its own host name, which resolves to the loopback address.
func TestDNSRebindingIsRejected(t *testing.T) {
	r := start(t, "--zone=example.org", "--backend=memory", "--no-kubernetes")
	request := func(method, url, host, body string) (status int, response string) {
		t.Helper()
		req, err := http.NewRequest(method, url, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Content-Type", extdns.MediaType)
		req.Host = host
		if method == http.MethodPost {
			req.Header.Set("Origin", "http://"+host)
		}
		return send(t, req)
	}

	const record = `{"create":[{"dnsName":"www.example.org","recordType":"A","targets":["203.0.113.66"]}]}`
	status, response := request(http.MethodPost, "http://"+r.protocol+"/records", "page.example.net:8888", record)
	if status != http.StatusForbidden {
		t.Errorf("a page may write: %d %s", status, response)
	}

	for _, url := range []string{
		"http://" + r.protocol + "/records", "http://" + r.operations + "/names", "http://" + r.operations + "/metrics",
	} {
		if status, response := request(http.MethodGet, url, "page.example.net:8080", ""); status != http.StatusForbidden {
			t.Errorf("a page may read %s: %d %s", url, status, response)
		}
		status, response := request(http.MethodGet, url, "localhost:8080", "")
		if status != http.StatusOK || strings.Contains(response, "203.0.113.66") {
			t.Errorf("through a forwarded port %s has %d %s", url, status, response)
		}
	}
}

func TestReloads(t *testing.T) {
	path := configFile(t, hub("203.0.113.10"))
	r := start(t, "--config="+path)
	publishes := func(address string) func() bool {
		return func() bool {
			status, body := r.adjust(t)
			return status == http.StatusOK && strings.Contains(body, `"`+address+`"`)
		}
	}

	eventually(t, "the first configuration is in use", publishes("203.0.113.10"))
	replace(t, path, hub("203.0.113.11"))
	eventually(t, "a new configuration is in use", publishes("203.0.113.11"))
	replace(t, path, hub("not-an-address!"))
	eventually(t, "a wrong configuration is reported", func() bool {
		_, metrics := get(t, "http://"+r.operations+"/metrics")
		return strings.Contains(metrics, "spokedns_config_last_reload_success 0")
	})
	if !publishes("203.0.113.11")() {
		t.Error("the wrong configuration changed something")
	}
	if status, _ := get(t, "http://"+r.operations+"/readyz"); status != http.StatusOK {
		t.Errorf("not ready (%d) although the old configuration serves", status)
	}
	if !strings.Contains(r.log.String(), "not-an-address!") {
		t.Error("the log does not say what is wrong")
	}

	replace(t, path, hub("203.0.113.12")+"log: {level: debug}\n")
	eventually(t, "the mistake is corrected", publishes("203.0.113.12"))
	eventually(t, "the new level is in effect", func() bool {
		_ = publishes("203.0.113.12")() // a request causes a debug message
		return strings.Contains(r.log.String(), "level=DEBUG")
	})
	if err := r.stop(t); err != nil {
		t.Errorf("the program exited with %v", err)
	}
}

func TestSettingsThatNeedARestartAreLogged(t *testing.T) {
	path := configFile(t, hub("203.0.113.10"))
	r := start(t, "--config="+path)
	negotiate, err := http.NewRequest(http.MethodGet, "http://"+r.protocol+"/", nil)
	if err != nil {
		t.Fatal(err)
	}
	negotiate.Header.Set("Accept", extdns.MediaType)
	if status, body := send(t, negotiate); status != http.StatusOK || !strings.Contains(body, "example.org") {
		t.Fatalf("external-dns receives %d %s", status, body)
	}
	withOtherZone := strings.Replace(hub("203.0.113.10"), "example.org", "example.net", 1)
	replace(t, path, withOtherZone+"log: {format: json}\nserver: {basicAuth: {username: u, passwordFile: f}}\n")
	for _, setting := range []string{"setting=server", "setting=log.format", "restart external-dns"} {
		eventually(t, setting+" is named", func() bool { return strings.Contains(r.log.String(), setting) })
	}
}

// A request that is half sent when the shutdown begins still gets its response.
func TestShutdownCompletesRunningRequests(t *testing.T) {
	r := start(t, "--zone=example.org", "--backend=memory", "--no-kubernetes")
	conn, err := net.Dial("tcp", r.protocol)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	const body = "[]"
	fmt.Fprintf(conn, "POST /adjustendpoints HTTP/1.1\r\nHost: localhost\r\nContent-Type: %s\r\n"+
		"Accept: %s\r\nContent-Length: %d\r\nExpect: 100-continue\r\n\r\n",
		extdns.MediaType, extdns.MediaType, len(body))
	response := make([]byte, 1024)
	n, err := conn.Read(response) // the handler has begun to read
	if err != nil || !strings.Contains(string(response[:n]), "100 Continue") {
		t.Fatalf("got %q, %v", response[:n], err)
	}

	r.end()
	eventually(t, "no new requests are accepted", func() bool {
		c, err := net.Dial("tcp", r.protocol)
		if err == nil {
			_ = c.Close()
		}
		return err != nil
	})
	if status, body := get(t, "http://"+r.operations+"/readyz"); status != http.StatusServiceUnavailable || body != "ending\n" {
		t.Errorf("readiness while ending: %d %q", status, body)
	}
	if _, err := io.WriteString(conn, body); err != nil {
		t.Fatal(err)
	}
	n, err = conn.Read(response)
	if err != nil || !strings.Contains(string(response[:n]), "200 OK") {
		t.Errorf("the running request got %q, %v", response[:n], err)
	}
	if err := r.stop(t); err != nil {
		t.Errorf("the program exited with %v", err)
	}
}

// For another pod, the webhook serves the protocol with TLS and a password.
func TestServesAnotherPod(t *testing.T) {
	dir := t.TempDir()
	authority, err := pki.New("test", time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := authority.Issue(pki.Subject{Hosts: []string{"127.0.0.1"}})
	if err != nil {
		t.Fatal(err)
	}
	if err := pair.Write(dir); err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority.PEM)
	password := filepath.Join(dir, "password")
	if err := os.WriteFile(password, []byte("hush-hush\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r := start(t, "--zone=example.org", "--backend=memory", "--no-kubernetes", "--log-level=debug",
		"--tls-cert-file="+filepath.Join(dir, "cert.pem"), "--tls-key-file="+filepath.Join(dir, "key.pem"),
		"--basic-auth-username=external-dns", "--basic-auth-password-file="+password)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	for user, want := range map[string]int{
		"":                           http.StatusUnauthorized,
		"external-dns:wrong@":        http.StatusUnauthorized,
		"somebody:hush-hush@":        http.StatusUnauthorized,
		"external-dns:hush-hush@":    http.StatusOK,
		"external-dns:hush-hush%0A@": http.StatusUnauthorized,
	} {
		resp, err := client.Get("https://" + user + r.protocol + "/")
		if err != nil {
			t.Fatal(err)
		}
		_ = resp.Body.Close()
		if resp.StatusCode != want {
			t.Errorf("as %q: %d, want %d", user, resp.StatusCode, want)
		}
	}
	if err := r.stop(t); err != nil {
		t.Errorf("the program exited with %v", err)
	}
	if strings.Contains(r.log.String(), "hush") {
		t.Error("the log shows the password")
	}

	// A certificate only encrypts: without a password, a client needs no login.
	r = start(t, "--zone=example.org", "--backend=memory", "--no-kubernetes",
		"--tls-cert-file="+filepath.Join(dir, "cert.pem"), "--tls-key-file="+filepath.Join(dir, "key.pem"))
	resp, err := client.Get("https://" + r.protocol + "/")
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		t.Errorf("with only a certificate: %d, want %d", resp.StatusCode, http.StatusOK)
	}
}

func TestWarnsWhenAnybodyMayWrite(t *testing.T) {
	const warning = "every program that reaches the protocol's address can change the zones"
	open := start(t, "--zone=example.org", "--backend=memory", "--no-kubernetes", "--listen=:0")
	if !strings.Contains(open.log.String(), warning) {
		t.Error("no warning about an address that is open to all")
	}
	local := start(t, "--zone=example.org", "--backend=memory", "--no-kubernetes")
	if strings.Contains(local.log.String(), warning) {
		t.Error("a warning about a local address")
	}
}

func TestStartFails(t *testing.T) {
	occupied, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer occupied.Close()
	baseFlags := []string{"--zone=example.org", "--backend=memory"}

	for _, c := range []struct {
		name string
		args []string
		want string
	}{
		{"the address is taken", append(baseFlags, "--no-kubernetes", "--listen="+occupied.Addr().String()), "listen for external-dns: "},
		{
			"the address for metrics is taken",
			append(baseFlags, "--no-kubernetes", "--listen=127.0.0.1:0", "--metrics-listen="+occupied.Addr().String()),
			"listen for metrics and probes: ",
		},
		{
			"the address for pages is taken",
			append(baseFlags, "--no-kubernetes", "--listen=127.0.0.1:0", "--metrics-listen=localhost:0", "--pages-listen="+occupied.Addr().String()),
			"listen for pages: ",
		},
		{
			"no cluster",
			append(baseFlags, "--kubeconfig="),
			"this process does not run in a pod, and has no kubeconfig; set --kubeconfig, or --no-kubernetes",
		},
		{"no kubeconfig", append(baseFlags, "--kubeconfig=/nowhere"), "kubeconfig: "},
		{
			"no certificate",
			append(baseFlags, "--no-kubernetes", "--listen=127.0.0.1:0", "--tls-cert-file=/nowhere", "--tls-key-file=/nowhere"),
			"server.tls: open /nowhere",
		},
		{
			"no password",
			append(baseFlags, "--no-kubernetes", "--basic-auth-username=u", "--basic-auth-password-file=/nowhere"),
			"server.basicAuth.passwordFile: open /nowhere",
		},
		{
			"no secret",
			[]string{
				"--zone=example.org", "--no-kubernetes", "--backend=rfc2136", "--listen=127.0.0.1:0", "--metrics-listen=localhost:0",
				"--rfc2136-servers=a:53", "--rfc2136-tsig-name=k", "--rfc2136-tsig-secret-file=/nowhere",
			},
			"view default, backend rfc2136.tsig.secretFile: \"/nowhere\"",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, env := range []string{"KUBECONFIG", "KUBERNETES_SERVICE_HOST", "HOME"} {
				t.Setenv(env, "")
			}
			err := run(t.Context(), testVersion, c.args, nil, io.Discard, io.Discard)
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %s", err, c.want)
			}
		})
	}
}
