package stack

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// ZoneControllerConfig describes how one replica of the zonecontroller runs.
type ZoneControllerConfig struct {
	Name       string     // of the process and its log; default "zonecontroller"
	Program    string     // path of the program; default: built from this checkout
	Cluster    *APIServer // the cluster whose objects it reads, with the permissions of the chart
	Kubeconfig string     // instead of Cluster
	Namespace  string     // of the ledger and the Lease
	Args, Env  []string
}

// ZoneController is a running replica of the zonecontroller.
type ZoneController struct {
	*Part
	URL string // of /metrics, /healthz and /readyz

	stack  *Stack
	config ZoneControllerConfig
}

// ZoneController starts a replica and waits until it is ready: the API server has answered it.
func (s *Stack) ZoneController(ctx context.Context, c ZoneControllerConfig) (*ZoneController, error) {
	var err error
	if c.Program == "" {
		if c.Program, err = Program(ctx, "zonecontroller"); err != nil {
			return nil, err
		}
	}
	if c.Cluster != nil {
		if c.Kubeconfig, err = c.Cluster.ZoneControllerAccount(ctx, c.Program, c.Namespace); err != nil {
			return nil, err
		}
	}
	z := &ZoneController{stack: s, config: c}
	return z, z.Restart(ctx)
}

// Restart starts the program again, on other ports; it must have exited.
func (z *ZoneController) Restart(ctx context.Context) error {
	c := z.config
	port, transferPort, err := FreePorts()
	if err != nil {
		return err
	}
	listen := fmt.Sprintf("127.0.0.1:%d", port)
	z.URL = "http://" + listen
	args := []string{
		"run", "--namespace=" + c.Namespace, "--kubeconfig=" + c.Kubeconfig, "--listen=" + listen,
		fmt.Sprintf("--transfer-listen=127.0.0.1:%d", transferPort),
		// A killed leader is replaced soon, but no leader loses its Lease on a busy machine.
		"--lease-duration=10s", "--renew-deadline=8s", "--retry-period=200ms",
	}
	cmd := exec.Command(c.Program, append(args, c.Args...)...)
	cmd.Env = append(os.Environ(), c.Env...)
	z.Part, err = z.stack.Start(ctx, cmp.Or(c.Name, "zonecontroller"), AnswersOK(http.DefaultClient, z.URL+"/readyz"), cmd)
	return err
}

// Metrics reads the replica's metrics.
func (z *ZoneController) Metrics(ctx context.Context) (Metrics, error) {
	return Scrape(ctx, z.URL+"/metrics")
}

// ZoneControllerCRDs returns the directory with the CRDs of DNSServer, DNSZone and DNSRecord.
func ZoneControllerCRDs() string {
	return filepath.Join(Root(), "zonecontroller", "api", "v1alpha1")
}

// ZoneControllerAccount creates the zonecontroller's service account with exactly the permissions that its command `rights`
// prints, and returns the path of a kubeconfig file for it. Later calls add the namespaces of further servers.
func (a *APIServer) ZoneControllerAccount(ctx context.Context, program, namespace string, servers ...string) (string, error) {
	args := []string{"rights", "--namespace=" + namespace}
	for _, s := range servers {
		args = append(args, "--server-namespace="+s)
	}
	out, err := exec.CommandContext(ctx, program, args...).Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w", program, strings.Join(args, " "), err)
	}
	if err := a.ApplyYAML(ctx, string(out)); err != nil {
		return "", err
	}
	user := "system:serviceaccount:" + namespace + ":spokedns-zonecontroller"
	return a.userKubeconfig("zonecontroller-"+namespace, user)
}

// Primary describes the DNSServer of a primary that the zonecontroller controls with rndc.
type Primary struct {
	Name, Namespace string  // of the DNSServer and of its Secret
	Label           string  // by which DNSZones select it, as "key: value"
	Key             TSIGKey // for updates, transfers and the control channel
	Address         string  // host:port for DNS
	TransferAddress string  // host:port for secondaries, if it differs
	Control         string  // host:port of the control channel
}

// ApplyPrimary creates the DNSServer and the Secret with its key.
func (a *APIServer) ApplyPrimary(ctx context.Context, p Primary) error {
	manifest := p.Key.SecretYAML(p.Name, p.Namespace) + fmt.Sprintf(`---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSServer
metadata: {name: %[1]s, namespace: %[2]s, labels: {%[3]s}}
spec:
  role: Primary
  address: %[4]q
  tsig: {name: %[1]s}
  control: {rndc: {address: %[5]q, key: {name: %[1]s}}}
`, p.Name, p.Namespace, p.Label, p.Address, p.Control)
	if p.TransferAddress != "" {
		manifest += fmt.Sprintf("  transferAddress: %q\n", p.TransferAddress)
	}
	return a.ApplyYAML(ctx, manifest)
}

// SecretYAML returns the manifest of a Secret from which the zonecontroller reads the key.
func (k TSIGKey) SecretYAML(name, namespace string) string {
	return fmt.Sprintf(`
apiVersion: v1
kind: Secret
metadata: {name: %s, namespace: %s}
stringData: {name: %s, algorithm: %s, secret: %q}
`, name, namespace, k.Name, k.Algorithm, k.Secret)
}
