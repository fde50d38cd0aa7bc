package program

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	_ "k8s.io/client-go/plugin/pkg/client/auth/oidc" // the only auth-provider of kubectl
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// ErrNoCluster is returned by Config if there is no access to an API server.
var ErrNoCluster = errors.New("this process does not run in a pod, and has no kubeconfig; set --kubeconfig")

// Kubernetes contains the flags for the access to the API server.
type Kubernetes struct {
	Kubeconfig string `placeholder:"FILE" group:"Kubernetes" help:"Kubeconfig file. Default: that of kubectl. A controller prefers its pod's service account."`
	Context    string `name:"context" aliases:"kube-context" env:"KUBE_CONTEXT" placeholder:"NAME" group:"Kubernetes" help:"Kubeconfig context. Default: the current context."`
}

// Config returns the configuration of a client. Outside a pod and without a kubeconfig, the error is ErrNoCluster.
func (k Kubernetes) Config(userAgent string) (*rest.Config, error) {
	cfg, err := k.load()
	if errors.Is(err, rest.ErrNotInCluster) {
		return nil, ErrNoCluster
	}
	if err != nil {
		return nil, fmt.Errorf("kubeconfig: %w", err)
	}
	cfg.UserAgent = userAgent
	return cfg, nil
}

// load uses the first of these that exists: the flag --kubeconfig, the pod's service account, and ~/.kube/config.
func (k Kubernetes) load() (*rest.Config, error) {
	if k.Kubeconfig != "" {
		return k.loadFiles(k.Kubeconfig)
	}
	cfg, err := rest.InClusterConfig()
	needsFile := errors.Is(err, rest.ErrNotInCluster) || k.Context != "" // a service account has no contexts
	if file, exists := homeKubeconfig(); needsFile && exists {
		return k.loadFiles(file)
	}
	return cfg, err
}

// loadFiles reads one kubeconfig, or merges a list of them, such as "a.yaml:b.yaml".
func (k Kubernetes) loadFiles(pathList string) (*rest.Config, error) {
	files := filepath.SplitList(pathList)
	for _, file := range files {
		const maxSize = 16 << 20 // sufficient for thousands of clusters
		if info, err := os.Stat(file); err == nil && info.Size() > maxSize {
			return nil, fmt.Errorf("%s: longer than %d MiB: must be a kubeconfig", file, maxSize>>20)
		}
	}

	rules := &clientcmd.ClientConfigLoadingRules{Precedence: files} // ignores missing files
	if len(files) == 1 {
		rules = &clientcmd.ClientConfigLoadingRules{ExplicitPath: pathList} // fails if the file is missing
	}
	overrides := &clientcmd.ConfigOverrides{CurrentContext: k.Context}
	return clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, overrides).ClientConfig()
}

// homeKubeconfig returns the path of ~/.kube/config, and whether that file exists.
func homeKubeconfig() (file string, exists bool) {
	home, _ := os.UserHomeDir()
	file = filepath.Join(home, ".kube", "config")
	_, err := os.Stat(file)
	return file, home != "" && err == nil
}

// podNamespace is the file with the pod's own namespace.
const podNamespace = "/var/run/secrets/kubernetes.io/serviceaccount/namespace"

// Namespace returns the given namespace, or the pod's own. Outside a pod, it returns an error that mentions purpose.
func Namespace(given, purpose string) (string, error) {
	if given != "" {
		return given, nil
	}
	own, _ := os.ReadFile(podNamespace) // outside a pod, the file does not exist
	if namespace := strings.TrimSpace(string(own)); namespace != "" {
		return namespace, nil
	}
	return "", fmt.Errorf(
		"--namespace: must be the namespace of %s, because this process does not run in a pod with a namespace of its own",
		purpose,
	)
}

// Election contains the flags for the leader election.
type Election struct {
	LeaseDuration time.Duration `default:"15s" group:"Election" help:"Time after which another replica takes over from a leader that does not renew the Lease."`
	RenewDeadline time.Duration `default:"10s" group:"Election" help:"How long the leader tries to renew the Lease before it stops."`
	RetryPeriod   time.Duration `default:"2s" group:"Election" help:"Interval between election attempts. A standby reads the Lease twice as often."`
}

// Check rejects values with which two replicas could lead at the same time.
func (e Election) Check() error {
	var errs []error
	if e.LeaseDuration < time.Second {
		errs = append(errs, fmt.Errorf("--lease-duration: %s: must be at least 1s", e.LeaseDuration))
	}
	if e.RetryPeriod <= 0 || 2*e.RetryPeriod > e.RenewDeadline {
		errs = append(errs, fmt.Errorf("--retry-period: %s: must be at most half of --renew-deadline, %s", e.RetryPeriod, e.RenewDeadline))
	}
	if e.RenewDeadline+e.RetryPeriod > e.LeaseDuration {
		errs = append(errs, fmt.Errorf("--renew-deadline: %s: must end, with one --retry-period (%s), before --lease-duration (%s) does",
			e.RenewDeadline, e.RetryPeriod, e.LeaseDuration))
	}
	return errors.Join(errs...)
}
