package fleet

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/e2e/stack"
)

const (
	clusters  = 200
	maxMemory = 384 << 20 // three quarters of what the chart allows
)

// planWithInstalls plans a forwarding rule and an installation of external-dns for every cluster.
const planWithInstalls = `
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSForwarding
metadata: {name: landscape}
spec:
  mode: Plan
  rules:
    - zones: [openmcp.cluster]
      upstreams: [10.0.0.53]
  externalDNS:
    installs:
      - values:
          image: {repository: registry.example.org/spokedns/webhook}
          externalDNS: {txtOwnerId: <cluster.name>}
          config:
            views:
              - name: v
                zones: [<cluster.name>.openmcp.cluster]
                backend:
                  etcd: {endpoints: ["http://10.0.0.53:2379"]}
                rules: [{action: keep}]
`

// Each cluster has its own address, certificate and credentials. One never responds. The others are proxies to one real API server.
func TestPlanFor200ClustersFitsInMemory(t *testing.T) {
	ctx := t.Context()
	s := stack.ForTest(t)
	platform, err := s.APIServer(ctx, stack.APIServerConfig{Name: "platform"})
	if err != nil {
		t.Fatal(err)
	}
	spoke := startCluster(t, s, "spoke", kubeadmCorefile("cluster.local"))
	if err := platform.ApplyCRDs(ctx, crdPath()); err != nil {
		t.Fatal(err)
	}
	apply(t, platform, "apiVersion: v1\nkind: Namespace\nmetadata: {name: dns}\n")

	const hungIndex = clusters / 2
	hung := hangingServer(t)
	for i := range clusters {
		serverURL, caCert := startProxy(t, spoke)
		if i == hungIndex {
			serverURL = "https://" + hung
		}
		registerCluster(t, platform, i, serverURL, caCert)
	}

	before := snapshot(t, spoke)
	controller, _ := start(t, s, "corednsconfig", build(t), platform.Kubeconfig, "--source=Kubeconfig", "--call=10s")
	started := time.Now()
	apply(t, platform, planWithInstalls)

	const reachable = clusters - 1
	awaitClusterCount(t, platform, reachable, "are Planned", func(c v1alpha1.ClusterStatus) bool { return c.State == v1alpha1.StatePlanned })
	planned := time.Since(started)
	awaitClusterCount(t, platform, 1, "are Unreachable", func(c v1alpha1.ClusterStatus) bool { return c.State == v1alpha1.StateUnreachable })
	awaitClusterCount(t, platform, reachable, "have an install diff", func(c v1alpha1.ClusterStatus) bool { return c.InstallDiff != "" })
	t.Logf("all install diffs are shown within %s", time.Since(started).Round(100*time.Millisecond))

	const defaultParallelism = 50
	peak := peakMemory(t, controller)
	f := forwardingOf(t, platform, "landscape")
	t.Logf("%d clusters, one hung: the others planned within %s, at %d at a time; peak of memory %d MiB",
		clusters, planned.Round(100*time.Millisecond), defaultParallelism, peak>>20)
	if peak > maxMemory {
		t.Errorf("peak memory is %d MiB, want at most %d", peak>>20, maxMemory>>20)
	}
	if c := condition(t, f, idOf(hungIndex), v1alpha1.Reachable); c.Status != metav1.ConditionFalse || c.Reason != "Timeout" {
		t.Errorf("the hung one: %+v", c)
	}
	for name, version := range snapshot(t, spoke) {
		if before[name] != version {
			t.Errorf("%s was written to", name)
		}
	}
}

// awaitClusterCount waits until exactly want clusters in the status of the DNSForwarding match.
func awaitClusterCount(t *testing.T, platform *stack.APIServer, want int, description string, matches func(v1alpha1.ClusterStatus) bool) {
	t.Helper()
	err := stack.Eventually(t.Context(), 2*time.Minute, func(context.Context) error {
		n := 0
		for _, c := range forwardingOf(t, platform, "landscape").Status.Clusters {
			if matches(c) {
				n++
			}
		}
		if n != want {
			return fmt.Errorf("%d clusters %s, want %d", n, description, want)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// registerCluster creates the kubeconfig Secret of cluster number i, whose token is of-<i>.
func registerCluster(t *testing.T, platform *stack.APIServer, i int, serverURL, caCert string) {
	t.Helper()
	text := fmt.Sprintf(`apiVersion: v1
kind: Config
current-context: c
contexts: [{name: c, context: {cluster: c, user: c}}]
clusters: [{name: c, cluster: {server: "%s", certificate-authority-data: %s}}]
users: [{name: c, user: {token: of-%d}}]
`, serverURL, caCert, i)
	if err := platform.Apply(t.Context(), &corev1.Secret{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"},
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "dns",
			Name:      fmt.Sprintf("c%03d", i),
			Labels:    map[string]string{v1alpha1.KubeconfigLabel: "true"},
		},
		StringData: map[string]string{"kubeconfig": text},
	}); err != nil {
		t.Fatal(err)
	}
}

// startProxy starts an HTTPS proxy to an API server, and returns its URL and its certificate in base64.
func startProxy(t *testing.T, api *stack.APIServer) (string, string) {
	t.Helper()
	target, err := url.Parse(api.Config.Host)
	if err != nil {
		t.Fatal(err)
	}
	transport, err := rest.TransportFor(api.Config)
	if err != nil {
		t.Fatal(err)
	}
	return serveTLS(t, &httputil.ReverseProxy{Transport: transport, ErrorLog: discardLogger(), Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(target)
		r.Out.Header.Del("Authorization") // the proxy uses its own credentials
	}})
}

func discardLogger() *log.Logger { return log.New(io.Discard, "", 0) }

// serveTLS starts an HTTPS server with a certificate of its own, and returns its address and that certificate in base64.
func serveTLS(t *testing.T, handler http.Handler) (string, string) {
	t.Helper()
	server := httptest.NewUnstartedServer(handler)
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotBefore: now.Add(-time.Hour), NotAfter: now.AddDate(0, 0, 1), IsCA: true, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}

	server.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}, MinVersion: tls.VersionTLS12}
	server.Config.ErrorLog = discardLogger()
	server.EnableHTTP2 = true
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.URL, base64.StdEncoding.EncodeToString(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

// peakMemory returns the peak resident memory of a process, in bytes.
func peakMemory(t *testing.T, p *stack.Part) int {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.PID()))
	if err != nil {
		t.Fatal(err)
	}
	_, rest, ok := strings.Cut(string(text), "VmHWM:")
	if !ok {
		t.Fatalf("no VmHWM in %s", text)
	}
	kibibytes, err := strconv.Atoi(strings.Fields(rest)[0])
	if err != nil {
		t.Fatal(err)
	}
	return kibibytes * 1024
}
