// Package joining tests how clusters join and leave a landscape, with the compiled corednsconfig, real API servers, etcd and CoreDNS.
// No pods run here; package uses has a landscape with pods.
package joining

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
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

// center is a management cluster with the central DNS and corednsconfig.
type center struct {
	*testing.T
	stack   *stack.Stack
	api     *stack.APIServer
	program string

	etcd                        *stack.Part
	etcdPort, peerPort, dnsPort int
}

func startCenter(t *testing.T) *center {
	c := &center{T: t, stack: stack.ForTest(t)}
	var err error
	c.program, err = stack.Program(t.Context(), "corednsconfig")
	c.must(err)
	c.api, err = c.stack.APIServer(t.Context(), stack.APIServerConfig{Name: "center", CRDs: []string{
		filepath.Join(stack.Root(), "charts", "corednsconfig", "crds"), filepath.Join("..", "fleet", "testdata", "clusters.yaml"),
	}})
	c.must(err)
	c.must(c.api.ApplyYAML(t.Context(), "{apiVersion: v1, kind: Namespace, metadata: {name: dns}}"))
	c.etcdPort, c.peerPort, err = stack.FreePorts()
	c.must(err)
	c.dnsPort, err = stack.FreePort()
	c.must(err)

	c.createCertificates()
	c.startEmptyEtcd()
	c.list("listed")
	_, err = c.stack.RunCoreDNS(t.Context(), "", "coredns", c.run("central-corefile", "--config", c.path("central.yaml")),
		func(ctx context.Context) error {
			_, err := stack.Query(ctx, c.dnsAddress(), "openmcp.cluster", "SOA")
			return err
		})
	c.must(err)
	c.startController()
	return c
}

func (c *center) path(elements ...string) string {
	return filepath.Join(append([]string{c.stack.Dir}, elements...)...)
}
func (c *center) etcdURL() string    { return fmt.Sprintf("https://127.0.0.1:%d", c.etcdPort) }
func (c *center) dnsAddress() string { return fmt.Sprintf("127.0.0.1:%d", c.dnsPort) }

// createCertificates runs the chart's command, and writes each Secret to a directory of its name.
func (c *center) createCertificates() {
	c.run("central-certificates", "--kubeconfig", c.api.Kubeconfig, "--namespace=dns", "--ca-secret=ca", "--etcd-secret=server",
		"--etcd-host=127.0.0.1", "--coredns-secret=reader", "--coredns-user=skydns.coredns", "--root-secret=root")
	for _, name := range []string{"ca", "server", "reader", "root"} {
		c.mount(name, c.secret(name))
	}
}

func (c *center) secret(name string) map[string][]byte {
	secret, err := c.api.Clientset.CoreV1().Secrets("dns").Get(c.Context(), name, metav1.GetOptions{})
	c.must(err)
	return secret.Data
}

func (c *center) mount(dir string, files map[string][]byte) {
	c.must(os.MkdirAll(c.path(dir), 0o700))
	for name, content := range files {
		c.must(os.WriteFile(c.path(dir, name), content, 0o600))
	}
}

// list writes the configuration of the central DNS with one listed cluster.
func (c *center) list(cluster string) {
	text := fmt.Sprintf(centralConfig, "{name: "+cluster+"}", c.dnsPort, c.etcdURL(), c.path("reader"))
	c.must(os.WriteFile(c.path("next.yaml"), []byte(text), 0o600))
	c.must(os.Rename(c.path("next.yaml"), c.path("central.yaml")))
}

func (c *center) startEmptyEtcd() {
	program, err := stack.Tool("etcd")
	c.must(err)
	c.must(os.RemoveAll(c.path("data")))
	peer := fmt.Sprintf("http://127.0.0.1:%d", c.peerPort)
	cmd := exec.Command(program, "--data-dir", c.path("data"), "--unsafe-no-fsync", "--log-level=warn",
		"--listen-client-urls", c.etcdURL(), "--advertise-client-urls", c.etcdURL(),
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer,
		"--client-cert-auth", "--trusted-ca-file", c.path("server", "ca.crt"),
		"--cert-file", c.path("server", "tls.crt"), "--key-file", c.path("server", "tls.key"))
	root := c.secret("root")
	c.etcd, err = c.stack.Start(c.Context(), "central-etcd", func(ctx context.Context) error { return c.put(ctx, root, "/ready", "") }, cmd)
	c.must(err)
}

func (c *center) setup() (string, error) {
	out, err := exec.CommandContext(c.Context(), c.program, "central-setup", "--config", c.path("central.yaml"), "--endpoints", c.etcdURL(),
		"--tls-ca-file", c.path("root", "ca.crt"), "--tls-cert-file", c.path("root", "tls.crt"), "--tls-key-file", c.path("root", "tls.key"),
	).CombinedOutput()
	return string(out), err
}

func (c *center) mustSetup() {
	c.Helper()
	if out, err := c.setup(); err != nil {
		c.Fatalf("%v:\n%s", err, out)
	}
}

func (c *center) startController() {
	port, err := stack.FreePort()
	c.must(err)
	listen := fmt.Sprintf("127.0.0.1:%d", port)
	cmd := exec.Command(c.program, "run", "--kubeconfig", c.api.Kubeconfig, "--namespace=dns", "--listen", listen, "--discover=1s",
		"--resync=20s", "--source=Kubeconfig,OpenMCP", "--central-config", c.path("central.yaml"), "--central-ca", c.path("ca"))
	_, err = c.stack.Start(c.Context(), "corednsconfig", stack.AnswersOK(http.DefaultClient, "http://"+listen+"/readyz"), cmd)
	c.must(err)
}

// run returns the output of a command of corednsconfig.
func (c *center) run(args ...string) string {
	c.Helper()
	cmd := exec.CommandContext(c.Context(), c.program, args...)
	cmd.Stderr = c.Output()
	out, err := cmd.Output()
	c.must(err)
	return string(out)
}

// withEtcd calls use with a client that has this credential.
func (c *center) withEtcd(ctx context.Context, credential map[string][]byte, use func(context.Context, *clientv3.Client) error) error {
	pair, err := tls.X509KeyPair(credential["tls.crt"], credential["tls.key"])
	if err != nil {
		return err
	}
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(credential["ca.crt"])
	client, err := clientv3.New(clientv3.Config{
		Endpoints: []string{c.etcdURL()}, Logger: zap.NewNop(), TLS: &tls.Config{RootCAs: trusted, Certificates: []tls.Certificate{pair}},
	})
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	return use(ctx, client)
}

func (c *center) put(ctx context.Context, credential map[string][]byte, key, value string) error {
	return c.withEtcd(ctx, credential, func(ctx context.Context, etcd *clientv3.Client) error {
		_, err := etcd.Put(ctx, key, value)
		return err
	})
}

// publish writes the name app.<subdomain>.openmcp.cluster. Its key and group are like those of the webhook.
func (c *center) publish(credential map[string][]byte, subdomain string) error {
	value := fmt.Sprintf(`{"host": "10.1.0.4", "group": "app.%s.openmcp.cluster"}`, subdomain)
	return c.put(c.Context(), credential, "/skydns/cluster/openmcp/"+subdomain+"/app/$a", value)
}

// awaitUsers waits until each of the subdomains has exactly one user in etcd, and no other has one.
func (c *center) awaitUsers(subdomains []string) {
	c.Helper()
	root := c.secret("root")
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
	c.eventually(func(ctx context.Context) error { return c.withEtcd(ctx, root, check) })
}

func (c *center) awaitAnswer(name string, addresses ...string) {
	c.Helper()
	c.eventually(func(ctx context.Context) error {
		got, err := stack.Query(ctx, c.dnsAddress(), name+".openmcp.cluster", "A")
		if err == nil && !slices.Equal(got, addresses) {
			err = fmt.Errorf("%s is %s, want %s", name, got, addresses)
		}
		return err
	})
}

func (c *center) eventually(check func(context.Context) error) {
	c.Helper()
	c.must(stack.Eventually(c.Context(), 3*time.Minute, check))
}

func (c *center) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}
