package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/spokedns/spokedns/internal/kubectl"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/release/checkout"
)

// The script gives the real kubectl a default file of its own, as k3s does.
func TestHelmAndCommandsReachTheClusterOfKubectl(t *testing.T) {
	var requests atomic.Int32
	api := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		if q.Header.Get("Authorization") == "Bearer of-the-plugin" {
			requests.Add(1)
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, "{}")
	}))
	defer api.Close()
	home, tools := t.TempDir(), filepath.Join(checkout.Root(), ".tools")
	write := func(name, text string) { must(t, os.WriteFile(filepath.Join(home, name), []byte(text), 0o700)) }
	kubeconfig := func(server, plugin string) string {
		return fmt.Sprintf(`{current-context: default, contexts: [{name: default, context: {cluster: a, user: a}}],
			clusters: [{name: a, cluster: {server: %q, insecure-skip-tls-verify: true}}],
			users: [{name: a, user: {exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: %s}}}]}`, server, plugin)
	}
	must(t, os.Mkdir(filepath.Join(home, ".kube"), 0o700))
	write("plugin", `#!/bin/sh
echo '{"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential", "status": {"token": "of-the-plugin"}}'`)
	write("k3s.yaml", kubeconfig(api.URL, "plugin"))
	t.Setenv("HOME", home)
	t.Setenv("KUBECONFIG", "")
	t.Setenv("HELM_KUBEAPISERVER", "https://127.0.0.1:1")
	t.Setenv("PATH", home+":"+tools+":"+os.Getenv("PATH"))

	for _, c := range []struct{ fileOfKubectl, atHome string }{
		{"k3s.yaml", kubeconfig("https://127.0.0.1:1", "plugin")},
		{".kube/config", kubeconfig(api.URL, "../plugin")},
	} {
		write("kubectl", "#!/bin/sh\nKUBECONFIG=${KUBECONFIG:-$HOME/"+c.fileOfKubectl+"} exec "+tools+`/kubectl "$@"`)
		write(".kube/config", c.atHome)
		found, err := findCluster(t.Context(), "", "dns")
		must(t, err)
		remove, err := found.shareWithHelm()
		must(t, err)
		requests.Store(0)
		_, err = output(found.helm(t.Context(), "list"))
		remove()
		if _, statErr := os.Stat(found.kubeconfigOfHelm); err != nil || requests.Load() == 0 || statErr == nil {
			t.Errorf("%s: Helm has made %d requests: %v. Its file: %v", c.fileOfKubectl, requests.Load(), err, statErr)
		}
		if cfg, err := kubectl.Config(program.Kubernetes{}, "test"); err != nil || cfg.Host != api.URL {
			t.Errorf("%s: a command gets %v and %v", c.fileOfKubectl, cfg, err)
		}
	}
}

func TestWithoutAKubeconfigAPodUsesItsServiceAccount(t *testing.T) {
	t.Setenv("PATH", filepath.Join(checkout.Root(), ".tools")+":"+os.Getenv("PATH"))
	t.Setenv("KUBECONFIG", os.DevNull)
	t.Setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
	for name, isFound := range map[string]bool{"": true, "production": false} {
		if c, err := findCluster(t.Context(), name, "dns"); (err == nil) != isFound {
			t.Errorf("context %q: got %+v and %v", name, c, err)
		}
	}
}
