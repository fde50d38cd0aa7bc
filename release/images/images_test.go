package images_test

import (
	"archive/tar"
	"context"
	"crypto/x509"
	"debug/buildinfo"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	cdx "github.com/CycloneDX/cyclonedx-go"
	"github.com/google/go-cmp/cmp"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/validate"

	"github.com/spokedns/spokedns/release/checkout"
	"github.com/spokedns/spokedns/release/images"
)

// maxSize returns the limit for a program's compressed image, in bytes.
func maxSize(program string) int64 {
	if program == "webhook" {
		return 60e6
	}
	return 25e6
}

func TestImagesContainOnlyWhatTheProgramNeeds(t *testing.T) {
	programs, err := images.Programs(checkout.Root())
	if err != nil {
		t.Fatal(err)
	}
	source := sourceOfCheckout(t)
	built := build(t, images.Options{Root: checkout.Root(), Dir: t.TempDir(), Programs: programs, Source: source})
	for _, image := range built {
		t.Run(image.Program, func(t *testing.T) {
			size := image.Sizes["amd64"]
			t.Logf("%s: %.1f MB compressed, %s", image.Refs[0], float64(size)/1e6, image.Digest)
			if size <= 0 || size > maxSize(image.Program) {
				t.Errorf("%d bytes, want at most %d", size, maxSize(image.Program))
			}
			checkImage(t, image, source)
		})
	}
}

func sourceOfCheckout(t *testing.T) images.Source {
	t.Helper()
	source, err := images.SourceOf(t.Context(), checkout.Root(), func(string) string { return "" })
	if err != nil {
		t.Fatal(err)
	}
	return source
}

func build(t *testing.T, o images.Options) []images.Image {
	t.Helper()
	if o.Architectures == nil {
		o.Architectures = []string{"amd64"}
	}
	if o.Registry == "" {
		o.Registry = images.Registry
	}
	built, err := images.Build(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	return built
}

// checkImage checks the configuration and the files of an image.
func checkImage(t *testing.T, image images.Image, source images.Source) {
	t.Helper()
	one := onlyImage(t, image)
	config, err := one.ConfigFile()
	if err != nil {
		t.Fatal(err)
	}
	const nonRootUser = "65532:65532"
	if config.Config.User != nonRootUser {
		t.Errorf("user %q", config.Config.User)
	}
	if diff := cmp.Diff([]string{"/spokedns"}, config.Config.Entrypoint); diff != "" || len(config.Config.Cmd) > 0 {
		t.Errorf("entrypoint: %s, command %q", diff, config.Config.Cmd)
	}
	if !config.Created.Equal(source.Time) {
		t.Errorf("created %s, want the commit's %s", config.Created, source.Time)
	}
	wantLabels := map[string]string{
		"org.opencontainers.image.title":       "spokedns-" + image.Program,
		"org.opencontainers.image.description": "spokedns: DNS for Kubernetes behind hubs, firewalls and changing addresses",
		"org.opencontainers.image.source":      "https://github.com/spokedns/spokedns",
		"org.opencontainers.image.licenses":    "Apache-2.0",
		"org.opencontainers.image.version":     source.Version,
		"org.opencontainers.image.revision":    source.Revision,
		"org.opencontainers.image.created":     source.Time.UTC().Format(time.RFC3339),
	}
	if diff := cmp.Diff(wantLabels, config.Config.Labels); diff != "" {
		t.Errorf("labels: %s", diff)
	}

	files := contents(t, one)
	diff := cmp.Diff([]string{"etc/ssl/certs/ca-certificates.crt", "sbom.cdx.json", "spokedns"}, slices.Sorted(maps.Keys(files)))
	if diff != "" {
		t.Errorf("files: %s", diff)
	}
	bundle := files["etc/ssl/certs/ca-certificates.crt"]
	const minAuthorities = 100
	if !x509.NewCertPool().AppendCertsFromPEM(bundle) || strings.Count(string(bundle), "BEGIN CERTIFICATE") < minAuthorities {
		t.Error("the CA bundle is invalid or incomplete")
	}

	executable := filepath.Join(t.TempDir(), "spokedns")
	if err := os.WriteFile(executable, files["spokedns"], 0o700); err != nil {
		t.Fatal(err)
	}
	output, err := exec.CommandContext(t.Context(), executable, "--version").Output()
	if err != nil || strings.TrimSpace(string(output)) != source.Version {
		t.Errorf("--version: %q, %v; want %s", output, err, source.Version)
	}
	checkSBOM(t, files["sbom.cdx.json"], executable)
}

// checkSBOM compares a bill of materials with the executable's build information.
func checkSBOM(t *testing.T, bom []byte, executable string) {
	t.Helper()
	var got cdx.BOM
	if err := json.Unmarshal(bom, &got); err != nil {
		t.Fatal(err)
	}
	info, err := buildinfo.ReadFile(executable)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"pkg:golang/stdlib@" + strings.TrimPrefix(info.GoVersion, "go")}
	for _, module := range info.Deps {
		want = append(want, "pkg:golang/"+module.Path+"@"+module.Version)
	}

	var have []string
	hasAuthorities := false
	for _, c := range *got.Components {
		if strings.HasPrefix(c.PackageURL, "pkg:golang/golang.org/x/crypto/x509roots/fallback@v0.0.0-") {
			hasAuthorities = true
			continue
		}
		have = append(have, c.PackageURL)
	}
	slices.Sort(want)
	if diff := cmp.Diff(want, have); diff != "" || !hasAuthorities {
		t.Errorf("components: %s; certificate authorities %t", diff, hasAuthorities)
	}
}

// onlyImage is the image for one architecture in an archive, which has both references.
func onlyImage(t *testing.T, image images.Image) v1.Image {
	t.Helper()
	index, err := layout.ImageIndexFromPath(unpacked(t, image.Archive))
	if err != nil {
		t.Fatal(err)
	}
	if err := validate.Index(index); err != nil {
		t.Fatal(err)
	}
	manifest, err := index.IndexManifest()
	if err != nil {
		t.Fatal(err)
	}

	var refs []string
	for _, d := range manifest.Manifests {
		refs = append(refs, d.Annotations["io.containerd.image.name"])
		if d.Digest != image.Digest {
			t.Errorf("the archive has %s, want %s", d.Digest, image.Digest)
		}
	}
	if diff := cmp.Diff(image.Refs, refs); diff != "" {
		t.Errorf("references: %s", diff)
	}

	inner, err := index.ImageIndex(image.Digest)
	if err != nil {
		t.Fatal(err)
	}
	list, err := inner.IndexManifest()
	if err != nil || len(list.Manifests) != 1 {
		t.Fatalf("%v: %v, want one image", list, err)
	}
	one, err := inner.Image(list.Manifests[0].Digest)
	if err != nil {
		t.Fatal(err)
	}
	return one
}

// unpacked is the directory an archive was unpacked into.
func unpacked(t *testing.T, archive string) string {
	t.Helper()
	dir := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "tar", "-xf", archive, "-C", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return dir
}

// contents returns the files of an image. It fails the test for special files, and for entries that users other than root can write.
func contents(t *testing.T, image v1.Image) map[string][]byte {
	t.Helper()
	r := mutate.Extract(image)
	defer r.Close()
	out := map[string][]byte{}
	archive := tar.NewReader(r)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return out
		}
		if err != nil {
			t.Fatal(err)
		}
		belongsToRoot := header.Uid == 0 && header.Gid == 0
		othersCanWrite := header.Mode&0o022 != 0
		if !belongsToRoot || othersCanWrite {
			t.Errorf("%s: of %d:%d, mode %o", header.Name, header.Uid, header.Gid, header.Mode)
		}
		switch header.Typeflag {
		case tar.TypeDir:
			continue
		case tar.TypeReg:
			if out[header.Name], err = io.ReadAll(archive); err != nil {
				t.Fatal(err)
			}
		default:
			t.Errorf("%s is of type %q", header.Name, header.Typeflag)
		}
	}
}

// failsWith expects Build to return an error that contains all the words.
func failsWith(ctx context.Context, t *testing.T, o images.Options, words ...string) {
	t.Helper()
	_, err := images.Build(ctx, o)
	for _, w := range words {
		if err == nil || !strings.Contains(err.Error(), w) {
			t.Errorf("%v; want an error with %q", err, w)
		}
	}
}
