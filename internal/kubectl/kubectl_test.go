package kubectl_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/kubectl"
	"github.com/spokedns/spokedns/internal/program"
)

// kubeconfig returns a file whose server and namespace have a name.
func kubeconfig(name, user string) string {
	return fmt.Sprintf(`{apiVersion: v1, kind: Config, current-context: c, users: [{name: u, user: {%s}}],
		contexts: [{name: c, context: {cluster: c, user: u, namespace: %s}}], clusters: [{name: c, cluster: {server: "https://%[2]s"}}]}`,
		user, name)
}

func write(t *testing.T, file, text string) string {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o700)); err != nil {
		t.Fatal(err)
	}
	return file
}

// inPod sets up a pod with ~/.kube/config and a script as kubectl, unless these are empty. The suite e2e/release has the real kubectl.
func inPod(t *testing.T, atHome, script string) (home string) {
	t.Helper()
	home = t.TempDir()
	for name, value := range map[string]string{"HOME": home, "PATH": home, "KUBECONFIG": "", "KUBERNETES_SERVICE_HOST": "127.0.0.1"} {
		t.Setenv(name, value)
	}
	if atHome != "" {
		write(t, filepath.Join(home, ".kube", "config"), atHome)
	}
	if script != "" {
		write(t, filepath.Join(home, "kubectl"), "#!/bin/sh\n"+script)
	}
	return home
}

func prints(text string) string { return "echo '" + text + "'" }

func TestTheClusterIsThatOfKubectl(t *testing.T) {
	atHome, ofK3s := kubeconfig("home", "token: a"), prints(kubeconfig("k3s", "token: b"))
	for name, c := range map[string]struct{ atHome, kubectl, given, want string }{
		"no kubectl":       {atHome: atHome, want: "https://home home a"},
		"kubectl fails":    {atHome: atHome, kubectl: "exit 1", want: "https://home home a"},
		"k3s":              {kubectl: ofK3s, want: "https://k3s k3s b"},
		"k3s and a file":   {atHome: atHome, kubectl: ofK3s, want: "https://k3s k3s b"},
		"an outdated copy": {atHome: kubeconfig("k3s", "token: old"), kubectl: ofK3s, want: "https://k3s k3s b"},
		"a given file":     {atHome: atHome, kubectl: ofK3s, given: kubeconfig("given", "token: c"), want: "https://given given c"},
	} {
		home := inPod(t, c.atHome, c.kubectl)
		var flags program.Kubernetes
		if c.given != "" {
			flags.Kubeconfig = filepath.Join(home, "missing") + ":" + write(t, filepath.Join(home, "given"), c.given)
		}
		cfg, namespace, err := kubectl.ConfigAndNamespace(flags, "test")
		if err != nil || cfg.Host+" "+namespace+" "+cfg.BearerToken != c.want || cfg.UserAgent != "test" {
			t.Errorf("%s: got %v, %q and %v, want %s", name, cfg, namespace, err, c.want)
		}
	}
}

func TestPathsAreRelativeToTheFileAtHome(t *testing.T) {
	text := kubeconfig("home", "tokenFile: token")
	write(t, filepath.Join(inPod(t, text, prints(text)), ".kube", "token"), "a")
	if cfg, err := kubectl.Config(program.Kubernetes{}, "test"); err != nil || cfg.BearerToken != "a" {
		t.Errorf("got %v and %v", cfg, err)
	}
}

func TestALoginWithOIDCIsSupported(t *testing.T) {
	inPod(t, kubeconfig("home", `auth-provider: {name: oidc, config: {idp-issuer-url: "https://127.0.0.1:1", client-id: a}}`), "")
	cfg, err := kubectl.Config(program.Kubernetes{}, "test")
	if err == nil {
		_, err = rest.HTTPClientFor(cfg)
	}
	if err != nil {
		t.Error(err)
	}
}

func TestAPluginLogsInOnceBeforeTheFirstRequest(t *testing.T) {
	const credential = `{"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential", "status": {"token": "a"}}`
	for script, wantError := range map[string]string{prints(credential): "<nil>", "exit 7": "failed with exit code 7"} {
		runs := filepath.Join(t.TempDir(), "runs")
		plugin := write(t, runs+".sh", "#!/bin/sh\necho run >>"+runs+"\n"+script)
		inPod(t, kubeconfig("home", "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: "+plugin+"}"), "")
		if !kubectl.IsConfigured(program.Kubernetes{}) {
			t.Error("no cluster is found")
		}
		_, err := kubectl.Config(program.Kubernetes{}, "test")
		if err == nil {
			_, err = kubectl.Config(program.Kubernetes{}, "other")
		}
		if got, _ := os.ReadFile(runs); string(got) != "run\n" || !strings.Contains(fmt.Sprint(err), wantError) {
			t.Errorf("got %q and %v, want one run and %s", got, err, wantError)
		}
	}
}

func TestAPodWithoutKubectlAndKubeconfigIsNotSetUp(t *testing.T) {
	for _, c := range []struct{ atHome, kubectl string }{{"", ""}, {"{}", ""}, {"", "exit 1"}} {
		inPod(t, c.atHome, c.kubectl)
		if got := kubectl.IsSetUp(); got != (c.atHome+c.kubectl != "") {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestAControllerInAPodIgnoresTheFileAtHome(t *testing.T) {
	inPod(t, kubeconfig("home", "token: a"), "")
	t.Setenv("KUBERNETES_SERVICE_PORT", "1")
	// Config returns an error unless the test itself runs in a pod, which has a token.
	if cfg, err := (program.Kubernetes{}).Config("test"); err == nil && cfg.Host != "https://127.0.0.1:1" {
		t.Errorf("got the server %s, want that of the pod", cfg.Host)
	}
}
