package fleet

import (
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	ociregistry "github.com/google/go-containerregistry/pkg/registry"
	"helm.sh/helm/v4/pkg/chart/common"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/util"
	"helm.sh/helm/v4/pkg/registry"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/install"
)

// chartServer serves a Helm repository, an OCI registry and plain files, with TLS and a password.
type chartServer struct {
	*httptest.Server
	credentials string // directory with the client's credentials
	down        atomic.Bool
	requests    atomic.Int32
}

func newChartServer(t *testing.T) *chartServer {
	t.Helper()
	dir := t.TempDir()
	packed := writeChartFiles(t, dir)

	mux := http.NewServeMux()
	mux.Handle("/v2/", ociregistry.New(ociregistry.Logger(log.New(io.Discard, "", 0))))
	mux.Handle("/charts/files/", http.StripPrefix("/charts/files/", http.FileServer(http.Dir(dir))))
	mux.Handle("/charts/index.yaml", http.StripPrefix("/charts/", http.FileServer(http.Dir(dir))))
	s := &chartServer{credentials: t.TempDir()}
	s.Server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.requests.Add(1)
		if s.down.Load() {
			http.Error(w, "away", http.StatusServiceUnavailable)
			return
		}
		if user, password, _ := r.BasicAuth(); user != "platform" || password != "secret" {
			w.Header().Set("WWW-Authenticate", `Basic realm="charts"`)
			http.Error(w, "who are you?", http.StatusUnauthorized)
			return
		}
		mux.ServeHTTP(w, r)
	}))
	t.Cleanup(s.Close)
	s.writeCredentials(t)
	s.pushToRegistry(t, packed)
	return s
}

// writeChartFiles writes a small chart as a package and as a Git archive, and a repository index. It returns the path of the package.
func writeChartFiles(t *testing.T, dir string) string {
	t.Helper()
	small := &chart.Chart{
		Metadata: &chart.Metadata{APIVersion: chart.APIVersionV2, Name: "external-dns", Version: "1.2.3"},
		Templates: []*common.File{{
			Name: "templates/args.yaml",
			Data: []byte("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: args}\ndata: {owner: {{ .Values.txtOwnerId | quote }}}\n"),
		}},
	}
	packed, err := util.Save(small, dir)
	if err != nil {
		t.Fatal(err)
	}
	writeGitArchive(t, small, filepath.Join(dir, "main.tar.gz"))
	const index = "apiVersion: v1\nentries:\n  external-dns:\n" +
		"    - {name: external-dns, version: 1.3.0, urls: [files/external-dns-1.3.0.tgz]}\n" +
		"    - {name: external-dns, version: 1.2.3, urls: [files/external-dns-1.2.3.tgz]}\n"
	if err := os.WriteFile(filepath.Join(dir, "index.yaml"), []byte(index), 0o600); err != nil {
		t.Fatal(err)
	}
	return packed
}

// writeCredentials writes the files that a client needs to trust the server and to log in.
func (s *chartServer) writeCredentials(t *testing.T) {
	t.Helper()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})
	for name, text := range map[string]string{"username": "platform", "password": "secret\n", "ca.crt": string(ca)} {
		if err := os.WriteFile(filepath.Join(s.credentials, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func (s *chartServer) pushToRegistry(t *testing.T, packed string) {
	t.Helper()
	data, err := os.ReadFile(packed)
	if err != nil {
		t.Fatal(err)
	}
	missingFile := filepath.Join(filepath.Dir(packed), "none") // instead of the user's own Helm credentials
	client, err := registry.NewClient(registry.ClientOptHTTPClient(s.Client()), registry.ClientOptBasicAuth("platform", "secret"),
		registry.ClientOptCredentialsFile(missingFile))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := client.Push(data, strings.TrimPrefix(s.URL, "https://")+"/charts/external-dns:1.2.3"); err != nil {
		t.Fatal(err)
	}
}

// writeGitArchive commits a chart to a new Git repository, and creates an archive like the ones that Git hosts offer.
func writeGitArchive(t *testing.T, c *chart.Chart, archive string) {
	t.Helper()
	repository := t.TempDir()
	if err := errors.Join(
		os.WriteFile(filepath.Join(repository, "README.md"), []byte("Our landscape.\n"), 0o600),
		os.Mkdir(filepath.Join(repository, "charts"), 0o700),
	); err != nil {
		t.Fatal(err)
	}
	if err := util.SaveDir(c, filepath.Join(repository, "charts")); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"init", "--quiet"},
		{"add", "."},
		{
			"-c", "user.name=platform", "-c", "user.email=platform@example.org", "-c", "commit.gpgsign=false",
			"commit", "--quiet", "--message=chart",
		},
		{"archive", "--prefix=landscape-main/", "--output=" + archive, "HEAD"},
	} {
		if out, err := exec.CommandContext(t.Context(), "git", append([]string{"-C", repository}, args...)...).CombinedOutput(); err != nil {
			t.Fatalf("git %s: %v\n%s", args, err, out)
		}
	}
}

// If the chart cannot be fetched, the error names the cause.
func TestCustomChartIsFetchedOnceFromEachSource(t *testing.T) {
	t.Parallel()
	s := newChartServer(t)
	w := install.Wish{Namespace: "external-dns", Release: "external-dns", Values: map[string]any{"txtOwnerId": "spoke-1"}}
	oci := "oci://" + strings.TrimPrefix(s.URL, "https://") + "/charts/external-dns"
	for name, c := range map[string]struct {
		source  install.Source
		wantErr string
	}{
		"repository":     {source: install.Source{Repository: s.URL + "/charts", Chart: "external-dns", Version: "1.2.3"}},
		"registry":       {source: install.Source{Chart: oci, Version: "1.2.3"}},
		"archive":        {source: install.Source{Chart: s.URL + "/charts/files/external-dns-1.2.3.tgz"}},
		"Git repository": {source: install.Source{Chart: s.URL + "/charts/files/main.tar.gz", Path: "charts/external-dns"}},
		"no such directory": {
			source:  install.Source{Chart: s.URL + "/charts/files/main.tar.gz", Path: "charts/external"},
			wantErr: "no directory charts/external",
		},
		"no version": {
			source:  install.Source{Repository: s.URL + "/charts", Chart: "external-dns", Version: "1.2"},
			wantErr: "has no version 1.2 of it",
		},
		"no such tag":    {source: install.Source{Chart: oci, Version: "2.0.0"}, wantErr: "2.0.0"},
		"no such file":   {source: install.Source{Chart: s.URL + "/charts/files/x.tgz"}, wantErr: "404"},
		"not an archive": {source: install.Source{Chart: s.URL + "/charts/index.yaml"}, wantErr: "gzip"},
	} {
		c.source.Credentials = s.credentials
		if err := c.source.Validate(); err != nil {
			t.Errorf("%s: %v", name, err)
		}

		named := install.NamedChart(c.source)
		objects, err := named.Render(t.Context(), w)
		if c.wantErr != "" {
			_, blamesValues := errors.AsType[*install.ValuesError](err)
			if err == nil || !strings.Contains(err.Error(), c.wantErr) || blamesValues {
				t.Errorf("%s: %v, want %q", name, err, c.wantErr)
			}
			continue
		}
		if err != nil || len(objects) != 1 || fmt.Sprint(objects[0].Object["data"]) != "map[owner:spoke-1]" {
			t.Errorf("%s: %v, %v", name, objects, err)
			continue
		}

		// The second rendering must use the chart that is already fetched.
		before := s.requests.Load()
		if _, err := named.Render(t.Context(), w); err != nil || s.requests.Load() != before {
			t.Errorf("%s: second rendering: %v, %d requests", name, err, s.requests.Load()-before)
		}
	}

	// A pull secret also works as credentials.
	s.replacePasswordWithPullSecret(t)
	withPullSecret := install.NamedChart(install.Source{Chart: oci, Version: "1.2.3", Credentials: s.credentials})
	if _, err := withPullSecret.Render(t.Context(), w); err != nil {
		t.Errorf("with a pull secret: %v", err)
	}

	withoutCA := install.NamedChart(install.Source{Chart: s.URL + "/charts/files/external-dns-1.2.3.tgz"})
	if _, err := withoutCA.Render(t.Context(), w); err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("without the CA certificate: %v", err)
	}
}

func (s *chartServer) replacePasswordWithPullSecret(t *testing.T) {
	t.Helper()
	err := errors.Join(os.Remove(filepath.Join(s.credentials, "username")), os.Remove(filepath.Join(s.credentials, "password")))
	if err != nil {
		t.Fatal(err)
	}
	pull := fmt.Sprintf(`{"auths": {%q: {"username": "platform", "password": "secret", "auth": "cGxhdGZvcm06c2VjcmV0"}}}`,
		strings.TrimPrefix(s.URL, "https://"))
	if err := os.WriteFile(filepath.Join(s.credentials, ".dockerconfigjson"), []byte(pull), 0o600); err != nil {
		t.Fatal(err)
	}
}

// The release is unchanged while the chart server is down. The removal reports that the records remain.
func TestCustomChartIsInstalledAndRemoved(t *testing.T) {
	f := newInstallFixture(t)
	s := newChartServer(t)
	source := install.Source{Repository: s.URL + "/charts", Chart: "external-dns", Version: "1.2.3", Credentials: s.credentials}
	restartEngine := func() { f.engine = install.New(install.Options{Chart: install.NamedChart(source), Namespace: "dns"}) }
	restartEngine()
	w := install.Wish{
		Namespace:    "external-dns",
		Release:      "external-dns",
		Values:       map[string]any{"txtOwnerId": "spoke-1"},
		DrainTimeout: time.Minute,
	}

	f.grant(w)
	f.step(w, install.Installing, install.DoNothing)
	f.grant(w) // again, for the Role in the new namespace
	f.step(w, install.Installing, install.Install)
	f.step(w, install.Installed, install.DoNothing)
	args, err := f.admin.CoreV1().ConfigMaps("external-dns").Get(t.Context(), "args", metav1.GetOptions{})
	if err != nil || args.Data["owner"] != "spoke-1" {
		t.Errorf("%v, %v", args, err)
	}

	s.down.Store(true)
	restartEngine() // a new engine has to fetch the chart again
	before := snapshot(t, f.api)
	if r, err := f.engine.Step(t.Context(), f.spoke, w); err == nil || !strings.Contains(err.Error(), "fetch chart external-dns") {
		t.Errorf("%+v, %v", r, err)
	}
	checkUnchanged(t, before, snapshot(t, f.api))

	r := f.step(removalOf(w), install.Removing, install.Uninstall)
	if !r.Left {
		t.Errorf("%+v: want a report that records may be left", r)
	}
}
