package images_test

import (
	"io"
	"log"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/validate"

	"github.com/spokedns/spokedns/release/checkout"
	"github.com/spokedns/spokedns/release/images"
)

// tinyCheckout is a checkout of one small program with our Dockerfile.
func tinyCheckout(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for path, text := range map[string]string{
		"go.mod":                     "module example.org/tiny\n\ngo 1.26\n",
		"tiny/main.go":               "package main\n\nvar version string\n\nfunc main() { println(version) }\n",
		"charts/spokedns/Chart.yaml": "appVersion: 1.2.3\n",
		"Dockerfile":                 read(t, "Dockerfile"),
		".dockerignore":              read(t, ".dockerignore"),
	} {
		path = filepath.Join(dir, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(checkout.Root(), file))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func tinySource(t *testing.T, root string) images.Source {
	t.Helper()
	source, err := images.SourceOf(t.Context(), root, func(name string) string {
		return map[string]string{"REVISION": "0123456789abcdef0123456789abcdef01234567", "SOURCE_DATE_EPOCH": "1700000000"}[name]
	})
	if err != nil {
		t.Fatal(err)
	}
	return source
}

func open(t *testing.T, registry string) images.Destination {
	t.Helper()
	destination, err := images.Open(t.Context(), registry, []string{"tiny"}, remote.DefaultTransport)
	if err != nil {
		t.Fatal(err)
	}
	return destination
}

func pushTags(t *testing.T, to images.Destination, image images.Image, source images.Source) error {
	t.Helper()
	for _, tag := range source.Tags() {
		if err := to.Push(t.Context(), image, tag); err != nil {
			return err
		}
	}
	return nil
}

// Each reference leads to an index of all architectures. A second push changes nothing.
func TestImagesOfSeveralArchitecturesArePushed(t *testing.T) {
	server := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	defer server.Close()
	host := strings.TrimPrefix(server.URL, "http://")
	root := tinyCheckout(t)
	built := build(t, images.Options{
		Root: root, Dir: root, Programs: []string{"tiny"}, Architectures: []string{"arm64", "amd64"},
		Registry: host + "/dns", Source: tinySource(t, root),
	})
	want := []string{host + "/dns/tiny:1.2.3", host + "/dns/tiny:1.2.3-0123456789ab"}
	if diff := cmp.Diff(want, built[0].Refs); diff != "" {
		t.Fatal(diff)
	}
	destination := open(t, host+"/dns")
	for range 2 { // the second push must succeed, too
		if err := pushTags(t, destination, built[0], tinySource(t, root)); err != nil {
			t.Fatal(err)
		}
	}

	for _, ref := range want {
		parsed, err := name.ParseReference(ref)
		if err != nil {
			t.Fatal(err)
		}
		index, err := remote.Index(parsed, remote.WithContext(t.Context()))
		if err != nil {
			t.Fatal(err)
		}
		if err := validate.Index(index); err != nil {
			t.Error(err)
		}

		manifest, err := index.IndexManifest()
		if err != nil {
			t.Fatal(err)
		}
		var architectures []string
		for _, d := range manifest.Manifests {
			architectures = append(architectures, d.Platform.String())
			image, err := index.Image(d.Digest)
			if err != nil {
				t.Fatal(err)
			}
			config, err := image.ConfigFile()
			if err != nil || config.Architecture != d.Platform.Architecture {
				t.Errorf("%s lists an image of %s, %v", d.Platform, config.Architecture, err)
			}
		}
		if diff := cmp.Diff([]string{"linux/amd64", "linux/arm64"}, architectures); diff != "" {
			t.Error(diff)
		}
		pushed, err := destination.Architectures(t.Context(), "tiny", parsed.Identifier())
		if err != nil || !cmp.Equal(pushed, []string{"amd64", "arm64"}) {
			t.Errorf("%s has the architectures %q, %v", ref, pushed, err)
		}
		if digest, err := index.Digest(); err != nil || digest != built[0].Digest {
			t.Errorf("%s is %s, %v; want %s", ref, digest, err, built[0].Digest)
		}
	}
}

func TestBuildErrorsNameTheCause(t *testing.T) {
	root := tinyCheckout(t)
	o := images.Options{
		Root:          root,
		Dir:           root,
		Programs:      []string{"tiny"},
		Architectures: []string{"amd64"},
		Registry:      images.Registry,
		Source:        tinySource(t, root),
	}
	expectError := func(change func(*images.Options), words ...string) {
		t.Helper()
		changed := o
		change(&changed)
		failsWith(t.Context(), t, changed, words...)
	}
	expectError(func(o *images.Options) { o.Programs = []string{"huge"} }, "huge", "must be one of tiny")
	expectError(func(o *images.Options) { o.Root = t.TempDir() }, "main.go")
	expectError(func(o *images.Options) { o.Architectures = nil }, "architecture")
	expectError(func(o *images.Options) { o.Architectures = []string{"pdp11"} }, "tiny", "pdp11")
	expectError(func(o *images.Options) { o.Source.Release = "1.2.3+x" }, "1.2.3+x", "tag")
}

func TestSourceIsReadFromTheEnvironmentWithoutGit(t *testing.T) {
	root := tinyCheckout(t) // which is no git checkout
	environment := map[string]string{}
	env := func(name string) string { return environment[name] }
	load := func() (images.Source, error) { return images.SourceOf(t.Context(), root, env) }
	if _, err := load(); err == nil || !strings.Contains(err.Error(), "REVISION") {
		t.Errorf("%v; want it to ask for REVISION", err)
	}
	environment["REVISION"] = "0123456789abcdef-dirty"
	if _, err := load(); err == nil || !strings.Contains(err.Error(), "SOURCE_DATE_EPOCH") {
		t.Errorf("%v; want it to ask for SOURCE_DATE_EPOCH", err)
	}
	environment["SOURCE_DATE_EPOCH"] = "yesterday"
	if _, err := load(); err == nil || !strings.Contains(err.Error(), `"yesterday"`) {
		t.Errorf("%v; want it to name the value", err)
	}
	environment["SOURCE_DATE_EPOCH"] = "1700000000"
	got, err := load()
	want := images.Source{
		Release: "1.2.3", Version: "1.2.3-0123456789ab-dirty", Revision: "0123456789abcdef-dirty", Time: time.Unix(1700000000, 0).UTC(),
	}
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("%v %s", err, diff)
	}
}

// A tag that belongs to a release keeps its image. Between releases, the tag follows the checkout.
func TestReleasesAreNotReplaced(t *testing.T) {
	server := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	defer server.Close()
	root := tinyCheckout(t)
	push := func(version, revision string) error {
		source := tinySource(t, root)
		source.Version, source.Revision = version, revision
		built := build(t, images.Options{
			Root: root, Dir: root, Programs: []string{"tiny"}, Architectures: []string{"amd64"},
			Registry: strings.TrimPrefix(server.URL, "http://"), Source: source,
		})
		return pushTags(t, open(t, strings.TrimPrefix(server.URL, "http://")), built[0], source)
	}
	for _, c := range []struct{ version, revision, want string }{
		{version: "1.2.3-aaa", revision: "aaa"}, // a development version
		{version: "1.2.3-bbb", revision: "bbb"}, // the next one moves the tag 1.2.3
		{version: "1.2.3", revision: "ccc"},     // the release
		{version: "1.2.3", revision: "ccc"},     // the same release again
		{version: "1.2.3", revision: "ddd", want: "is a release already"},
		{version: "1.2.3-eee", revision: "eee", want: "is a release already"},
	} {
		if err := push(c.version, c.revision); !isWantedImageError(err, c.want) {
			t.Errorf("push %s of %s: %v, want %q", c.version, c.revision, err, c.want)
		}
	}
}

func TestRegistryIsChecked(t *testing.T) {
	server := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	defer server.Close()
	for name, c := range map[string]struct {
		registry string
		push     bool
		want     string
	}{
		"valid":         {registry: "registry.example.org/dns"},
		"responds":      {registry: strings.TrimPrefix(server.URL, "http://") + "/dns", push: true},
		"with a scheme": {registry: "https://registry.example.org/dns", want: "without https://"},
		"upper case":    {registry: "ghcr.io/Someone", want: "in lower case"},
		"the example":   {registry: images.Registry, push: true, want: "only an example"},
		"no response":   {registry: "127.0.0.1:1/dns", push: true, want: "cannot be pushed to 127.0.0.1:1/dns"},
	} {
		err := images.CheckRegistry(c.registry)
		if c.push {
			_, err = images.Open(t.Context(), c.registry, []string{"tiny"}, remote.DefaultTransport)
		}
		if !isWantedImageError(err, c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

// isWantedImageError reports whether an error contains a text. An empty text stands for no error.
func isWantedImageError(err error, want string) bool {
	if want == "" {
		return err == nil
	}
	return err != nil && strings.Contains(err.Error(), want)
}
