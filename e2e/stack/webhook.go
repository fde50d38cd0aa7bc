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

	rbacv1 "k8s.io/api/rbac/v1"
)

// WebhookConfig describes how a webhook runs.
type WebhookConfig struct {
	Name        string              // of the process, its log and its configuration file; default "webhook"
	Program     string              // path of the program; default: built from this checkout
	ConfigYAML  string              // its configuration file; empty runs it without one
	Cluster     *APIServer          // the cluster whose objects it reads, with the permissions of the chart
	Permissions []rbacv1.PolicyRule // more permissions in Cluster
	Kubeconfig  string              // instead of Cluster
	Args, Env   []string            // added to the defaults
	Patient     bool                // keep the default --max-wait instead of the 1s with which tests see many synchronizations
	Unready     bool                // return as soon as it listens, for tests in which it cannot become ready
	APIPort     int                 // 0 chooses a free port; a restarted webhook must reuse its previous port
}

// Webhook is a running spokedns webhook.
type Webhook struct {
	*Part
	Program    string
	ConfigFile string // rewriting it reloads the configuration
	APIPort    int
	API        string // URL of the external-dns protocol
	Labelled   string // like API, but with owners as labels; the chart uses this URL
	Status     string // URL of metrics, health and readiness
}

// Webhook starts the webhook and waits until it is ready: its rules are valid and it has read the cluster's objects.
func (s *Stack) Webhook(ctx context.Context, c WebhookConfig) (*Webhook, error) {
	var err error
	if c.Program == "" {
		if c.Program, err = Program(ctx, "webhook"); err != nil {
			return nil, err
		}
	}
	if c.Cluster != nil {
		if c.Kubeconfig, err = c.Cluster.WebhookIdentity(ctx, c.Permissions...); err != nil {
			return nil, err
		}
	}

	apiPort, statusPort, err := FreePorts()
	if err != nil {
		return nil, err
	}
	w := &Webhook{Program: c.Program, APIPort: cmp.Or(c.APIPort, apiPort)}
	api := fmt.Sprintf("127.0.0.1:%d", w.APIPort)
	status := fmt.Sprintf("127.0.0.1:%d", statusPort)
	w.API = "http://" + api
	w.Labelled = "http://" + api + "/labels"
	w.Status = "http://" + status

	name := cmp.Or(c.Name, "webhook")
	args := []string{"--listen=" + api, "--metrics-listen=" + status}
	if c.ConfigYAML != "" {
		dir := filepath.Join(s.Dir, name) // a separate directory, because the webhook watches all of it
		w.ConfigFile = filepath.Join(dir, "config.yaml")
		if err := writeFiles(dir, map[string]string{"config.yaml": c.ConfigYAML}); err != nil {
			return nil, err
		}
		args = append(args, "--config="+w.ConfigFile)
	}
	if c.Kubeconfig != "" {
		args = append(args, "--kubeconfig="+c.Kubeconfig)
	}
	if !c.Patient {
		args = append(args, "--max-wait=1s")
	}

	cmd := exec.Command(c.Program, append(args, c.Args...)...)
	cmd.Env = append(os.Environ(), c.Env...)
	path := "/readyz"
	if c.Unready {
		path = "/healthz"
	}
	w.Part, err = s.Start(ctx, name, AnswersOK(http.DefaultClient, w.Status+path), cmd)
	if err != nil {
		return nil, err
	}
	return w, nil
}

// Metrics reads the webhook's metrics.
func (w *Webhook) Metrics(ctx context.Context) (Metrics, error) {
	return Scrape(ctx, w.Status+"/metrics")
}

// Ready returns nil if the webhook is ready, and otherwise an error with its response.
func (w *Webhook) Ready(ctx context.Context) error {
	return AnswersOK(http.DefaultClient, w.Status+"/readyz")(ctx)
}

// RFC2136Backend returns the backend of a view in the webhook's configuration, as one line of YAML.
func RFC2136Backend(key TSIGKey, servers ...string) string {
	var quoted []string
	for _, server := range servers {
		quoted = append(quoted, fmt.Sprintf("%q", server))
	}
	return fmt.Sprintf("rfc2136: {servers: [%s], tsig: {name: %s, algorithm: %s, secret: %q}}",
		strings.Join(quoted, ", "), key.Name, key.Algorithm, key.Secret)
}

// EtcdBackend is like RFC2136Backend, for an etcd without TLS and users. It uses the default prefix of CoreDNSConfig.
func EtcdBackend(e *Etcd) string {
	return fmt.Sprintf("etcd: {endpoints: [%q], prefix: /skydns}", e.Endpoint)
}
