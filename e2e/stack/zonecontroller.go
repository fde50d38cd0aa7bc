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

	"github.com/spokedns/spokedns/internal/pki"
)

// ZoneControllerConfig describes how one replica of the zonecontroller runs.
type ZoneControllerConfig struct {
	Name       string     // of the process and its log; default "zonecontroller"
	Program    string     // path of another program than the one of this checkout
	Cluster    *APIServer // the cluster whose objects it reads, with the permissions of the chart
	Kubeconfig string     // instead of Cluster
	Namespace  string     // of the ledger and the Lease
	Args, Env  []string
}

// ZoneController is one replica of our zonecontroller, running.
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
	port, transfers, err := FreePorts()
	if err != nil {
		return err
	}
	listen := fmt.Sprintf("127.0.0.1:%d", port)
	z.URL = "http://" + listen
	args := []string{
		"run", "--namespace=" + c.Namespace, "--kubeconfig=" + c.Kubeconfig, "--listen=" + listen,
		fmt.Sprintf("--transfer-listen=127.0.0.1:%d", transfers),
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
// prints, and returns the path of a kubeconfig file for it. Called again it adds the namespaces of further servers.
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
	cfg, err := a.clientConfig(a.Config.Host, pki.Subject{Name: user})
	if err != nil {
		return "", err
	}
	return a.writeKubeconfig("zonecontroller-"+namespace, cfg)
}
