package charts_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/miekg/dns"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/corednsconfig/etcdclient"
	"github.com/spokedns/spokedns/e2e/stack"
)

// This runs etcd, corednsconfig and CoreDNS with the rendered flags and Corefile, authenticated only by certificates. The test replaces
// only paths, host names and ports.
func TestTheCentralDNSWorksAsRendered(t *testing.T) {
	const zoneFiles = `[{"zone":"static.openmcp.cluster","contents":"$TTL 60\n@ SOA ns hostmaster 1 7200 1800 86400 30\nwww A 192.0.2.80\n"}]`
	r := render(t, chartDir(t, "central-dns"), "testdata/central-dns/least.yaml",
		"--set", "etcd.replicas=1", "--set", "landscape.nameServers={192.0.2.53}", "--set", "landscape.clusters[0].name=workload01",
		"--set", "setup.passwordsSecret=passwords",
		"--set-json", "server.zoneFiles="+zoneFiles)
	c := newLocalCentralDNS(t, r)
	c.writeConfigFiles()
	c.startEtcd()

	// The cluster's user first has a password. Once that is removed from the Secret, the Job switches the user to a certificate.
	const passwordFile = "etcd-passwords/skydns.cluster.workload01"
	c.writeFile(passwordFile, "secret")
	c.runSetupJobAndExpect("turned authentication on")
	if err := os.Remove(filepath.Join(c.dir, passwordFile)); err != nil {
		t.Fatal(err)
	}
	c.runSetupJobAndExpect("replaced user skydns.cluster.workload01, which now authenticates with a certificate")

	c.start("coredns", listens(c.readyPort), "-conf", filepath.Join(c.dir, "Corefile"))
	c.expectNameServer("openmcp.cluster.", "ns1.ns.dns.openmcp.cluster.")
	c.expectNameServer("workload01.openmcp.cluster.", "ns1.ns.dns.workload01.openmcp.cluster.")

	reply, err := dns.Exchange(new(dns.Msg).SetQuestion("www.static.openmcp.cluster.", dns.TypeA), "127.0.0.1"+c.dnsPort)
	hasAddress := err == nil && len(reply.Answer) == 1 && strings.HasSuffix(reply.Answer[0].String(), "\t192.0.2.80")
	if !hasAddress {
		t.Errorf("from the zone file: %v, %v", err, reply)
	}
}

// No Job runs in this test. The center has neither corednsconfig nor a user who would repair it.
func TestTheCentralEtcdGetsItsPermissionsBackAfterALossOfItsData(t *testing.T) {
	c := newLocalCentralDNS(t, render(t, chartDir(t, "central-dns"), "testdata/central-dns/least.yaml",
		"--set", "etcd.replicas=1,landscape.nameServers={192.0.2.53},setup.passwordsSecret=passwords",
		"--set", "landscape.clusters[0].name=dev,landscape.clusters[1].name=prod"))
	c.writeConfigFiles()
	c.writeFile("etcd-passwords/skydns.cluster.prod", "secret")
	c.ca.issue("dev", "skydns.cluster.dev")
	c.startWatch()

	dev := etcdclient.Options{
		Endpoints: []string{c.toLocal.Replace("https://127.0.0.1:2379")},
		CAFile:    c.dir + "/dev/ca.crt", CertFile: c.dir + "/dev/tls.crt", KeyFile: c.dir + "/dev/tls.key",
	}
	prod := dev
	prod.Username, prod.PasswordFile = "skydns.cluster.prod", c.dir+"/etcd-passwords/skydns.cluster.prod"
	for range 2 {
		etcd := c.startEtcd()
		c.awaitWrite(dev, "prod", rpctypes.ErrPermissionDenied)
		c.awaitWrite(dev, "dev", nil)
		c.awaitWrite(prod, "prod", nil)
		etcd.Kill()
		if err := os.RemoveAll(filepath.Join(c.dir, "data")); err != nil {
			t.Fatal(err)
		}
	}
}

// startWatch runs the container that repeats the setup.
func (c *localCentralDNS) startWatch() {
	c.Helper()
	program, err := stack.Program(c.Context(), "corednsconfig")
	if err != nil {
		c.Fatal(err)
	}
	args := get[appsv1.Deployment](c.release, "Deployment", "edge-central-dns-watch").Spec.Template.Spec.Containers[0].Args
	if _, err := c.processes.Start(c.Context(), "watch", nil, exec.Command(program, c.localArgs(args)...)); err != nil {
		c.Fatal(err)
	}
}

// awaitWrite waits until a user's write of a name in a cluster's zone has the wanted result.
func (c *localCentralDNS) awaitWrite(user etcdclient.Options, cluster string, want error) {
	c.Helper()
	err := stack.Eventually(c.Context(), stack.Patience, func(ctx context.Context) error {
		client, err := etcdclient.Connect(ctx, user, stack.Patience)
		if err != nil {
			return err
		}
		defer client.Close()
		if _, err := client.Put(ctx, "/skydns/cluster/openmcp/"+cluster+"/pay/x", `{"host": "10.9.9.9"}`); !errors.Is(err, want) {
			return fmt.Errorf("a write to %s: got %s, want %s", cluster, fmt.Sprint(err), fmt.Sprint(want))
		}
		return nil
	})
	if err != nil {
		c.Fatal(err)
	}
}

// localCentralDNS runs the containers of a release as local processes.
type localCentralDNS struct {
	*testing.T
	release   release
	processes *stack.Stack
	ca        *certificates
	dir       string            // takes the place of all volumes
	toLocal   *strings.Replacer // replaces the pods' paths, host names and ports

	etcdMetricsPort, dnsPort, readyPort string // as ":PORT"
}

func newLocalCentralDNS(t *testing.T, r release) *localCentralDNS {
	t.Helper()
	c := &localCentralDNS{T: t, release: r, processes: stack.ForTest(t), dir: t.TempDir()}
	c.ca = newCertificates(t, c.dir)
	c.ca.issue("etcd-tls", "etcd")
	c.ca.issue("etcd-client", "skydns.coredns")
	c.ca.issue("etcd-root", "root")

	ports := freePorts(t, 8)
	c.etcdMetricsPort, c.dnsPort, c.readyPort = ports[0], ports[1], ports[2]
	c.toLocal = strings.NewReplacer(
		"/etc/etcd-tls", c.dir+"/etcd-tls",
		"/etc/etcd-client", c.dir+"/etcd-client",
		"/etc/etcd-root", c.dir+"/etcd-root",
		"/etc/etcd-passwords", c.dir+"/etcd-passwords",
		"/etc/coredns", c.dir,
		"/etc/spokedns", c.dir,
		"/var/lib/etcd", c.dir,
		"edge-central-dns-etcd-0.edge-central-dns-etcd-members.dns.svc", "127.0.0.1",
		"0.0.0.0", "127.0.0.1",
		":2381", c.etcdMetricsPort,
		":1053", c.dnsPort,
		":8181", c.readyPort,
		":2379", ports[3], // etcd's clients
		":2380", ports[4], // etcd's peers
		":5301", ports[5], // CoreDNS's wildcards
		":9153", ports[6], // CoreDNS's metrics
		":8080", ports[7], // CoreDNS's health
		"/etc/resolv.conf {", "127.0.0.1:9 {", // no test may query the resolver of this machine
	)
	return c
}

// writeConfigFiles writes the files that the pods mount from the ConfigMap.
func (c *localCentralDNS) writeConfigFiles() {
	config := get[corev1.ConfigMap](c.release, "ConfigMap", "edge-central-dns").Data
	c.writeFile("central.yaml", c.toLocal.Replace(config["central.yaml"]))

	const firstPlugins = "    errors\n    prometheus"
	corefile := c.toLocal.Replace(config["Corefile"])
	onLoopback := strings.ReplaceAll(corefile, firstPlugins, "    bind 127.0.0.1\n"+firstPlugins)
	c.writeFile("Corefile", onLoopback)

	configVolume := get[appsv1.Deployment](c.release, "Deployment", "edge-central-dns").Spec.Template.Spec.Volumes[0]
	zoneFiles := configVolume.ConfigMap.Items[1:] // the first item is the Corefile
	for _, item := range zoneFiles {
		c.writeFile(item.Path, config[item.Key])
	}
}

func (c *localCentralDNS) writeFile(name, content string) {
	c.Helper()
	path := filepath.Join(c.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		c.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		c.Fatal(err)
	}
}

func (c *localCentralDNS) localArgs(args []string) (local []string) {
	for _, arg := range args {
		arg = strings.ReplaceAll(arg, "$(POD_NAME)", "edge-central-dns-etcd-0")
		local = append(local, c.toLocal.Replace(arg))
	}
	return local
}

func (c *localCentralDNS) startEtcd() *stack.Part {
	etcd := get[appsv1.StatefulSet](c.release, "StatefulSet", "edge-central-dns-etcd").Spec.Template.Spec.Containers[0]
	return c.start("etcd", listens(c.etcdMetricsPort), c.localArgs(etcd.Args)...)
}

func (c *localCentralDNS) start(tool string, ready func(context.Context) error, args ...string) *stack.Part {
	c.Helper()
	program, err := stack.Tool(tool)
	if err != nil {
		c.Fatal(err)
	}
	part, err := c.processes.Start(c.Context(), tool, ready, exec.Command(program, args...))
	if err != nil {
		c.Fatal(err)
	}
	return part
}

func (c *localCentralDNS) runSetupJobAndExpect(message string) {
	c.Helper()
	job := get[batchv1.Job](c.release, "Job", "edge-central-dns-setup").Spec.Template.Spec.Containers[0]
	cmd := exec.CommandContext(c.Context(), "go", append([]string{"run", "./corednsconfig"}, c.localArgs(job.Args)...)...)
	cmd.Dir = stack.Root()
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), message) {
		c.Fatalf("%v, want %q:\n%s", err, message, out)
	}
}

func (c *localCentralDNS) expectNameServer(name, want string) {
	c.Helper()
	q := new(dns.Msg).SetQuestion(name, dns.TypeNS)
	var reply *dns.Msg
	err := stack.Eventually(c.Context(), time.Minute, func(context.Context) (err error) {
		reply, err = dns.Exchange(q, "127.0.0.1"+c.dnsPort)
		return err
	})
	if err != nil {
		c.Fatal(err)
	}
	var got []string
	for _, rr := range reply.Answer {
		if ns, ok := rr.(*dns.NS); ok {
			got = append(got, ns.Ns)
		}
	}
	if diff := cmp.Diff([]string{want}, got); diff != "" {
		c.Errorf("%s NS: %s\n%v", name, diff, reply)
	}
}

// listens returns a readiness check that connects to the port.
func listens(port string) func(context.Context) error {
	return func(ctx context.Context) error {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", "127.0.0.1"+port)
		if err == nil {
			err = conn.Close()
		}
		return err
	}
}

// freePorts returns n free ports, each as ":PORT".
func freePorts(t *testing.T, n int) (out []string) {
	t.Helper()
	for range n {
		port, err := stack.FreePort()
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, fmt.Sprintf(":%d", port))
	}
	return out
}

// certificates is a CA that writes certificates in the layout of a TLS Secret.
type certificates struct {
	*testing.T
	dir        string
	ca         *x509.Certificate
	key        *ecdsa.PrivateKey
	lastSerial int64
}

func newCertificates(t *testing.T, dir string) *certificates {
	t.Helper()
	c := &certificates{T: t, dir: dir}
	c.ca, c.key = c.sign(&x509.Certificate{
		Subject:               pkix.Name{CommonName: "landscape"},
		IsCA:                  true,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageCertSign,
	})
	return c
}

// sign makes a certificate with a key of its own; the first signs itself.
func (c *certificates) sign(template *x509.Certificate) (*x509.Certificate, *ecdsa.PrivateKey) {
	c.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		c.Fatal(err)
	}
	c.lastSerial++
	template.SerialNumber = big.NewInt(c.lastSerial)
	template.NotBefore = time.Now().Add(-time.Hour)
	template.NotAfter = time.Now().Add(time.Hour)
	parent, signer := template, key
	if c.ca != nil {
		parent, signer = c.ca, c.key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, &key.PublicKey, signer)
	if err != nil {
		c.Fatal(err)
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		c.Fatal(err)
	}
	return certificate, key
}

// issue writes the files of a Secret into the directory of that name.
func (c *certificates) issue(name, commonName string, dnsNames ...string) {
	c.Helper()
	certificate, key := c.sign(&x509.Certificate{
		Subject: pkix.Name{CommonName: commonName}, DNSNames: dnsNames, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	})
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		c.Fatal(err)
	}
	dir := filepath.Join(c.dir, name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		c.Fatal(err)
	}
	for file, block := range map[string]*pem.Block{
		"tls.crt": {Type: "CERTIFICATE", Bytes: certificate.Raw},
		"tls.key": {Type: "PRIVATE KEY", Bytes: der},
		"ca.crt":  {Type: "CERTIFICATE", Bytes: c.ca.Raw},
	} {
		if err := os.WriteFile(filepath.Join(dir, file), pem.EncodeToMemory(block), 0o600); err != nil {
			c.Fatal(err)
		}
	}
}
