// Package centertest starts the center of a landscape as processes: an API server, etcd with TLS, CoreDNS and corednsconfig.
package centertest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

const centralConfig = `landscape:
  zones: [openmcp.cluster]
  clusters: [%[1]s]
server:
  port: %[2]d
  bind: [127.0.0.1]
  etcd: {endpoints: [%[3]q], caFile: %[4]s/ca.crt, certFile: %[4]s/tls.crt, keyFile: %[4]s/tls.key}
`

// Center is a management cluster with the central DNS. Its methods end the test after an error.
type Center struct {
	*testing.T
	Stack                     *stack.Stack
	API                       *stack.APIServer
	Etcd, CoreDNS, Controller *stack.Part
	// ControllerURL and EtcdMetricsURL serve /metrics.
	ControllerURL, EtcdMetricsURL string

	program                     string
	etcdPort, peerPort, dnsPort int
}

// Start starts everything except corednsconfig. etcd has no users yet.
func Start(t *testing.T) *Center {
	c := &Center{T: t, Stack: stack.ForTest(t)}
	var err error
	c.program, err = stack.Program(t.Context(), "corednsconfig")
	c.Must(err)
	c.API, err = c.Stack.APIServer(t.Context(), stack.APIServerConfig{Name: "center", CRDs: []string{
		filepath.Join(stack.Root(), "charts", "corednsconfig", "crds"), filepath.Join(stack.Root(), "e2e", "fleet", "testdata", "clusters.yaml"),
	}})
	c.Must(err)
	c.Must(c.API.ApplyYAML(t.Context(), "{apiVersion: v1, kind: Namespace, metadata: {name: dns}}"))
	c.etcdPort, c.peerPort, err = stack.FreePorts()
	c.Must(err)
	c.dnsPort, err = stack.FreePort()
	c.Must(err)
	c.ControllerURL, c.EtcdMetricsURL = c.freeURL(), c.freeURL()

	c.CreateCertificates()
	c.StartEmptyEtcd()
	c.List("listed")
	c.CoreDNS, err = c.Stack.RunCoreDNS(t.Context(), "", "coredns", c.Command("central-corefile", "--config", c.Path("central.yaml")),
		func(ctx context.Context) error {
			_, err := stack.Query(ctx, c.DNSAddress(), "openmcp.cluster", "SOA")
			return err
		})
	c.Must(err)
	return c
}

// Path returns a path in the test's directory.
func (c *Center) Path(elements ...string) string {
	return filepath.Join(append([]string{c.Stack.Dir}, elements...)...)
}

// EtcdURL returns the URL for etcd's clients.
func (c *Center) EtcdURL() string { return fmt.Sprintf("https://127.0.0.1:%d", c.etcdPort) }

// DNSAddress returns the address of CoreDNS.
func (c *Center) DNSAddress() string { return fmt.Sprintf("127.0.0.1:%d", c.dnsPort) }

// CreateCertificates runs the chart's command, and writes each Secret to a directory of its name.
func (c *Center) CreateCertificates() {
	c.Command("central-certificates", "--kubeconfig", c.API.Kubeconfig, "--namespace=dns", "--ca-secret=ca", "--etcd-secret=server",
		"--etcd-host=127.0.0.1", "--coredns-secret=reader", "--coredns-user=skydns.coredns", "--root-secret=root")
	for _, name := range []string{"ca", "server", "reader", "root"} {
		c.Mount(name, c.Secret(name))
	}
}

// Secret returns the data of a Secret in the center's namespace.
func (c *Center) Secret(name string) map[string][]byte {
	secret, err := c.API.Clientset.CoreV1().Secrets("dns").Get(c.Context(), name, metav1.GetOptions{})
	c.Must(err)
	return secret.Data
}

// Mount writes the data of a Secret to a directory.
func (c *Center) Mount(dir string, files map[string][]byte) {
	c.Must(os.MkdirAll(c.Path(dir), 0o700))
	for name, content := range files {
		c.Must(os.WriteFile(c.Path(dir, name), content, 0o600))
	}
}

// List writes the configuration of the central DNS with these listed clusters.
func (c *Center) List(clusters ...string) {
	text := fmt.Sprintf(centralConfig, "{name: "+strings.Join(clusters, "}, {name: ")+"}", c.dnsPort, c.EtcdURL(), c.Path("reader"))
	c.Must(os.WriteFile(c.Path("next.yaml"), []byte(text), 0o600))
	c.Must(os.Rename(c.Path("next.yaml"), c.Path("central.yaml")))
}

// StartEmptyEtcd starts etcd without its former data.
func (c *Center) StartEmptyEtcd() {
	c.Must(os.RemoveAll(c.Path("data")))
	c.StartEtcd()
}

// StartEtcd starts etcd with the files in the directory "server".
func (c *Center) StartEtcd() {
	program, err := stack.Tool("etcd")
	c.Must(err)
	peer := fmt.Sprintf("http://127.0.0.1:%d", c.peerPort)
	cmd := exec.Command(program, "--data-dir", c.Path("data"), "--unsafe-no-fsync", "--log-level=warn",
		"--listen-client-urls", c.EtcdURL(), "--advertise-client-urls", c.EtcdURL(), "--listen-metrics-urls", c.EtcdMetricsURL,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer,
		"--client-cert-auth", "--trusted-ca-file", c.Path("server", "ca.crt"),
		"--cert-file", c.Path("server", "tls.crt"), "--key-file", c.Path("server", "tls.key"))
	root := c.Secret("root")
	c.Etcd, err = c.Stack.Start(c.Context(), "central-etcd", func(ctx context.Context) error { return c.put(ctx, root, "/ready", "") }, cmd)
	c.Must(err)
}

// Setup runs central-setup, and returns its output.
func (c *Center) Setup() (string, error) {
	out, err := exec.CommandContext(c.Context(), c.program, "central-setup", "--config", c.Path("central.yaml"), "--endpoints", c.EtcdURL(),
		"--tls-ca-file", c.Path("root", "ca.crt"), "--tls-cert-file", c.Path("root", "tls.crt"), "--tls-key-file", c.Path("root", "tls.key"),
	).CombinedOutput()
	return string(out), err
}

// MustSetup runs central-setup.
func (c *Center) MustSetup() {
	c.Helper()
	if out, err := c.Setup(); err != nil {
		c.Fatalf("%v:\n%s", err, out)
	}
}

// StartController starts corednsconfig with the sources of the center's examples, after it has stopped a running one.
func (c *Center) StartController(flags ...string) {
	if c.Controller != nil {
		c.Controller.Stop()
	}
	args := []string{
		"run", "--kubeconfig", c.API.Kubeconfig, "--namespace=dns", "--listen", strings.TrimPrefix(c.ControllerURL, "http://"),
		"--source=Kubeconfig,OpenMCP", "--central-config", c.Path("central.yaml"), "--central-ca", c.Path("ca"),
	}
	cmd := exec.Command(c.program, append(args, flags...)...)
	cmd.Env = append(os.Environ(), "GOGC=100", "GOMEMLIMIT=358MiB") // as with the chart's memory limit
	var err error
	c.Controller, err = c.Stack.Start(c.Context(), "corednsconfig", stack.AnswersOK(http.DefaultClient, c.ControllerURL+"/readyz"), cmd)
	c.Must(err)
}

func (c *Center) freeURL() string {
	port, err := stack.FreePort()
	c.Must(err)
	return fmt.Sprintf("http://127.0.0.1:%d", port)
}

// Forwarding returns the DNSForwarding of the manual, which is that of the center's example. Nothing connects to its addresses.
func (c *Center) Forwarding() string {
	page, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "landscape", "joining.md"))
	c.Must(err)
	text := regexp.MustCompile("(?s)## The generated DNSForwarding.*?```yaml\n(.*?)```").FindSubmatch(page)[1]
	return strings.ReplaceAll(string(text), "192.0.2.", "10.96.255.")
}

// Command returns the output of a command of corednsconfig.
func (c *Center) Command(args ...string) string {
	c.Helper()
	cmd := exec.CommandContext(c.Context(), c.program, args...)
	cmd.Stderr = c.Output()
	out, err := cmd.Output()
	c.Must(err)
	return string(out)
}

// WithEtcd calls use with a client that has this credential.
func (c *Center) WithEtcd(ctx context.Context, credential map[string][]byte, use func(context.Context, *clientv3.Client) error) error {
	pair, err := tls.X509KeyPair(credential["tls.crt"], credential["tls.key"])
	if err != nil {
		return err
	}
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(credential["ca.crt"])
	client, err := clientv3.New(clientv3.Config{
		Endpoints: []string{c.EtcdURL()}, Logger: zap.NewNop(), TLS: &tls.Config{RootCAs: trusted, Certificates: []tls.Certificate{pair}},
	})
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	return use(ctx, client)
}

func (c *Center) put(ctx context.Context, credential map[string][]byte, key, value string) error {
	return c.WithEtcd(ctx, credential, func(ctx context.Context, etcd *clientv3.Client) error {
		_, err := etcd.Put(ctx, key, value)
		return err
	})
}

// Publish writes the name app.<subdomain>.openmcp.cluster. Its key and group are like those of the webhook.
func (c *Center) Publish(credential map[string][]byte, subdomain string) error {
	value := fmt.Sprintf(`{"host": "10.1.0.4", "group": "app.%s.openmcp.cluster"}`, subdomain)
	return c.put(c.Context(), credential, "/skydns/cluster/openmcp/"+subdomain+"/app/$a", value)
}

// AwaitUsers waits until each of the subdomains has exactly one user in etcd, and no other has one.
func (c *Center) AwaitUsers(subdomains []string) {
	c.Helper()
	root := c.Secret("root")
	check := func(ctx context.Context, etcd *clientv3.Client) error {
		list, err := etcd.UserList(ctx)
		if err != nil {
			return err
		}
		var got []string
		for _, user := range list.Users {
			if rest, isJoined := strings.CutPrefix(user, "skydns.joined."); isJoined {
				subdomain, _, _ := strings.Cut(rest, ".")
				got = append(got, subdomain)
			}
		}
		if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(subdomains))) {
			return fmt.Errorf("etcd has users for %s, want %s", got, subdomains)
		}
		return nil
	}
	c.Eventually(func(ctx context.Context) error { return c.WithEtcd(ctx, root, check) })
}

// AwaitAnswer waits until a name below the base domain has exactly these addresses.
func (c *Center) AwaitAnswer(name string, addresses ...string) {
	c.Helper()
	c.Eventually(func(ctx context.Context) error {
		got, err := stack.Query(ctx, c.DNSAddress(), name+".openmcp.cluster", "A")
		if err == nil && !slices.Equal(got, addresses) {
			err = fmt.Errorf("%s is %s, want %s", name, got, addresses)
		}
		return err
	})
}

// Eventually waits until a check succeeds.
func (c *Center) Eventually(check func(context.Context) error) {
	c.Helper()
	c.Must(stack.Eventually(c.Context(), 3*time.Minute, check))
}

// Must ends the test after an error.
func (c *Center) Must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}
