// Package kubectl gives commands the cluster and the login that kubectl uses.
//
// Controllers use program.Kubernetes directly, because they must prefer the service account of their pod.
package kubectl

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"

	"github.com/spokedns/spokedns/internal/program"
)

// Config returns the configuration of a client. It uses the first of these that exists: the given kubeconfig, kubectl's own one,
// ~/.kube/config, and the pod's service account. Without any, the error is program.ErrNoCluster. It waits for the login of a plugin.
func Config(flags program.Kubernetes, userAgent string) (*rest.Config, error) {
	cfg, _, err := ConfigAndNamespace(flags, userAgent)
	return cfg, err
}

// ConfigAndNamespace is Config, and also returns the namespace of the context.
func ConfigAndNamespace(flags program.Kubernetes, userAgent string) (cfg *rest.Config, namespace string, err error) {
	if cfg, namespace, err = load(flags, userAgent); err != nil {
		return nil, "", err
	}
	return cfg, namespace, logIn(cfg)
}

// IsConfigured reports whether Config finds a cluster. It starts no login.
func IsConfigured(flags program.Kubernetes) bool {
	_, _, err := load(flags, "")
	return err == nil
}

// logIn runs the plugin of a kubeconfig, whose result client-go keeps for all clients. A plugin can wait for a person at a browser, which
// must not count against the timeout of the first request.
func logIn(cfg *rest.Config) error {
	if cfg.ExecProvider == nil {
		return nil
	}
	withLogin, err := rest.HTTPWrappersForConfig(cfg, unsent{})
	if err == nil {
		_, err = withLogin.RoundTrip(&http.Request{URL: &url.URL{}, Header: http.Header{}}) //nolint:bodyclose // it has no body
	}
	return err
}

// unsent is a transport that sends nothing.
type unsent struct{}

// RoundTrip implements http.RoundTripper.
func (unsent) RoundTrip(*http.Request) (*http.Response, error) { return &http.Response{}, nil }

func load(flags program.Kubernetes, userAgent string) (cfg *rest.Config, namespace string, err error) {
	overrides := &clientcmd.ConfigOverrides{CurrentContext: flags.Context}
	if flags.Kubeconfig == "" {
		if own := OwnKubeconfig(flags.Context); own != nil {
			kubeconfig := clientcmd.NewDefaultClientConfig(*own, overrides)
			if cfg, err = kubeconfig.ClientConfig(); err != nil {
				return nil, "", fmt.Errorf("kubeconfig of kubectl: %w", err)
			}
			cfg.UserAgent = userAgent
			namespace, _, err = kubeconfig.Namespace()
			return cfg, namespace, err
		}
		flags.Kubeconfig = homeFile()
	}
	if cfg, err = flags.Config(userAgent); err != nil {
		return nil, "", err
	}
	files := &clientcmd.ClientConfigLoadingRules{Precedence: filepath.SplitList(flags.Kubeconfig)}
	namespace, _, _ = clientcmd.NewNonInteractiveDeferredLoadingClientConfig(files, overrides).Namespace() // there may be no context
	return cfg, namespace, nil
}

// IsSetUp reports whether kubectl or ~/.kube/config exists. In a pod, that distinguishes a CI job from one of our programs.
func IsSetUp() bool {
	_, err := exec.LookPath("kubectl")
	return err == nil || homeFile() != ""
}

// OwnKubeconfig returns a context, or the current one, if kubectl reads it from a file that other programs do not know, as the kubectl of
// k3s does. It returns nil if kubectl reads the usual files, is not installed, or fails.
func OwnKubeconfig(contextName string) *api.Config {
	if os.Getenv("KUBECONFIG") != "" {
		return nil
	}
	const timeout = 30 * time.Second // kubectl only reads files, but a wrapper may first download it
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	text, err := exec.CommandContext(ctx, "kubectl", "config", "view", "--minify", "--flatten", "--context="+contextName).Output()
	if err != nil {
		return nil
	}
	own, err := clientcmd.Load(text)
	// The file is better than a copy: paths can be relative to it, and a renewed OIDC token must be written to it.
	if err != nil || own.CurrentContext == "" || isAtHome(own, contextName) {
		return nil
	}
	return own
}

// isAtHome reports whether ~/.kube/config has a context with the same cluster and login.
func isAtHome(own *api.Config, contextName string) bool {
	home, err := clientcmd.LoadFromFile(homeFile())
	if err != nil {
		return false
	}
	home.CurrentContext = cmp.Or(contextName, home.CurrentContext)
	if api.MinifyConfig(home) != nil || api.FlattenConfig(home) != nil {
		return false
	}
	a, errOfA := clientcmd.Write(*home)
	b, errOfB := clientcmd.Write(*own)
	return errOfA == nil && errOfB == nil && bytes.Equal(a, b)
}

// homeFile returns the path of ~/.kube/config, or "" if that does not exist.
func homeFile() string {
	home, _ := os.UserHomeDir()
	file := filepath.Join(home, ".kube", "config")
	if _, err := os.Stat(file); err != nil || home == "" {
		return ""
	}
	return file
}
