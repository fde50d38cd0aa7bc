package charts_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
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
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

// This runs etcd, corednsconfig and CoreDNS with the rendered flags and Corefile, authenticated only by certificates. The test replaces
// only paths, host names and ports.
func TestTheCentralDNSWorksAsRendered(t *testing.T) {
	r := render(t, chartDir(t, "central-dns"), "testdata/central-dns/least.yaml",
		"--set", "etcd.replicas=1", "--set", "landscape.nameServers={192.0.2.53}", "--set", "landscape.clusters[0].name=workload01",
		"--set", "setup.passwordsSecret=passwords",
		"--set-json",
		`server.zoneFiles=[{"zone":"static.openmcp.cluster","contents":"$TTL 60\n@ SOA ns hostmaster 1 7200 1800 86400 30\nwww A 192.0.2.80\n"}]`)
	processes := stack.ForTest(t)
	dir := t.TempDir()
	tls := newCertificates(t, dir)
	tls.issue("etcd-tls", "etcd")
	tls.issue("etcd-client", "skydns.coredns")
	tls.issue("etcd-root", "root")

	ports := freePorts(t, 8)
	clientPort, peerPort, etcdMetricsPort := ports[0], ports[1], ports[2]
	dnsPort, wildcardPort, metricsPort, healthPort, readyPort := ports[3], ports[4], ports[5], ports[6], ports[7]
	local := strings.NewReplacer(
		"/etc/etcd-tls", dir+"/etcd-tls", "/etc/etcd-client", dir+"/etcd-client", "/etc/etcd-root", dir+"/etcd-root",
		"/etc/etcd-passwords", dir+"/etcd-passwords",
		"/etc/coredns", dir, "/etc/spokedns", dir, "/var/lib/etcd", dir,
		"edge-central-dns-etcd-0.edge-central-dns-etcd-members.dns.svc", "127.0.0.1", "0.0.0.0", "127.0.0.1",
		":2379", clientPort, ":2380", peerPort, ":2381", etcdMetricsPort,
		":1053", dnsPort, ":5301", wildcardPort, ":9153", metricsPort, ":8080", healthPort, ":8181", readyPort,
	)
	localArgs := func(args []string) (out []string) {
		for _, a := range args {
			out = append(out, local.Replace(strings.ReplaceAll(a, "$(POD_NAME)", "edge-central-dns-etcd-0")))
		}
		return out
	}
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	start := func(name, tool string, ready func(context.Context) error, args []string) {
		program, err := stack.Tool(tool)
		if err == nil {
			_, err = processes.Start(t.Context(), name, ready, exec.Command(program, args...))
		}
		if err != nil {
			t.Fatal(err)
		}
	}

	config := get[corev1.ConfigMap](r, "ConfigMap", "edge-central-dns").Data
	write("central.yaml", local.Replace(config["central.yaml"]))
	corefile := local.Replace(config["Corefile"])
	write("Corefile", strings.ReplaceAll(corefile, "    errors\n    prometheus", "    bind 127.0.0.1\n    errors\n    prometheus"))

	configVolume := get[appsv1.Deployment](r, "Deployment", "edge-central-dns").Spec.Template.Spec.Volumes[0]
	zoneFiles := configVolume.ConfigMap.Items[1:] // the first item is the Corefile
	for _, item := range zoneFiles {
		if err := os.MkdirAll(filepath.Join(dir, filepath.Dir(item.Path)), 0o700); err != nil {
			t.Fatal(err)
		}
		write(item.Path, config[item.Key])
	}

	etcd := get[appsv1.StatefulSet](r, "StatefulSet", "edge-central-dns-etcd").Spec.Template.Spec.Containers[0]
	start("etcd", "etcd", listens(etcdMetricsPort), localArgs(etcd.Args))

	job := get[batchv1.Job](r, "Job", "edge-central-dns-setup").Spec.Template.Spec.Containers[0]
	setup := func(want string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "go", append([]string{"run", "./corednsconfig"}, localArgs(job.Args)...)...)
		cmd.Dir = stack.Root()
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
			t.Fatalf("%v, want %q:\n%s", err, want, out)
		}
	}
	password := filepath.Join("etcd-passwords", "skydns.cluster.workload01")
	if err := os.Mkdir(filepath.Join(dir, filepath.Dir(password)), 0o700); err != nil {
		t.Fatal(err)
	}
	write(password, "secret")
	setup("turned authentication on")
	if err := os.Remove(filepath.Join(dir, password)); err != nil {
		t.Fatal(err)
	}
	setup("replaced user skydns.cluster.workload01, which now authenticates with a certificate")

	start("coredns", "coredns", listens(readyPort), []string{"-conf", filepath.Join(dir, "Corefile")})

	for name, want := range map[string]string{
		"openmcp.cluster.":            "ns1.ns.dns.openmcp.cluster.",
		"workload01.openmcp.cluster.": "ns1.ns.dns.workload01.openmcp.cluster.",
	} {
		q := new(dns.Msg).SetQuestion(name, dns.TypeNS)
		var reply *dns.Msg
		err := stack.Eventually(t.Context(), time.Minute, func(context.Context) (err error) {
			reply, err = dns.Exchange(q, "127.0.0.1"+dnsPort)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, rr := range reply.Answer {
			if ns, ok := rr.(*dns.NS); ok {
				got = append(got, ns.Ns)
			}
		}
		if diff := cmp.Diff([]string{want}, got); diff != "" {
			t.Errorf("%s NS: %s\n%v", name, diff, reply)
		}
	}

	reply, err := dns.Exchange(new(dns.Msg).SetQuestion("www.static.openmcp.cluster.", dns.TypeA), "127.0.0.1"+dnsPort)
	hasAddress := err == nil && len(reply.Answer) == 1 && strings.HasSuffix(reply.Answer[0].String(), "\t192.0.2.80")
	if !hasAddress {
		t.Errorf("from the zone file: %v, %v", err, reply)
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
func (c *certificates) issue(name, commonName string) {
	c.Helper()
	certificate, key := c.sign(&x509.Certificate{
		Subject: pkix.Name{CommonName: commonName}, KeyUsage: x509.KeyUsageDigitalSignature,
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
