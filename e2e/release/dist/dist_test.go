package dist_test

import (
	"bytes"
	"errors"
	"io"
	"log"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-containerregistry/pkg/name"
	ociregistry "github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/validate"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/dist"
	"github.com/spokedns/spokedns/release/images"
)

const (
	version  = "1.2.3"
	registry = "registry.example.net/dns" // of a fork
)

func TestReleaseIsCompleteAndReproducible(t *testing.T) {
	dir, built := buildRelease(t)
	run(t, dir, "sha256sum", "--check", "--strict", "--quiet", "SHA256SUMS")
	var programs []string
	for _, image := range built {
		programs = append(programs, image.Program)
	}

	t.Run("checksums match the flat files", func(t *testing.T) { verifyFlat(t, dir) })
	t.Run("programs run", func(t *testing.T) { verifyPrograms(t, dir, append([]string{"spokedns"}, programs...)) })
	t.Run("charts name the images", func(t *testing.T) { verifyImageNames(t, dir, programs) })
	t.Run("images and charts are pushed", func(t *testing.T) { verifyPushedRelease(t, dir, built) })
	t.Run("a second build is identical", func(t *testing.T) {
		again, _ := buildRelease(t)
		if diff := cmp.Diff(string(read(t, dir, "SHA256SUMS")), string(read(t, again, "SHA256SUMS"))); diff != "" {
			t.Error(diff)
		}
	})
}

// verifyPrograms unpacks and runs each program.
func verifyPrograms(t *testing.T, dir string, programs []string) {
	for _, program := range programs {
		unpacked := t.TempDir()
		run(t, dir, "tar", "-xzf", "programs/"+program+"-"+version+"-linux-"+runtime.GOARCH+".tar.gz", "-C", unpacked)
		if out := run(t, unpacked, "./"+program, "--version"); out != version+"\n" {
			t.Errorf("%s --version prints %q", program, out)
		}
		run(t, unpacked, "test", "-s", "LICENSE", "-a", "-s", "README.md") // both exist and are not empty
		if program == "corednsconfig" && !bytes.Contains(read(t, unpacked, program), []byte("\nappVersion: "+version+"\n")) {
			t.Error("corednsconfig embeds the chart of another version")
		}
	}
}

// verifyImageNames checks that the image archives and the rendered charts use the release's registry and version.
func verifyImageNames(t *testing.T, dir string, programs []string) {
	var want []string
	for _, program := range programs {
		ref := registry + "/" + program + ":" + version
		want = append(want, ref)
		index := run(t, dir, "tar", "-xOf", "images/"+program+"-"+version+".tar", "index.json")
		if !strings.Contains(index, `"`+ref+`"`) {
			t.Errorf("%s is not in the archive: %s", ref, index)
		}
	}

	var named []string
	for chart, values := range valuesFilesByChart(t, dir) {
		for _, file := range values {
			manifest := run(t, dir, "helm", "template", "dns", chart, "--values", file)
			// The values for joining clusters have the repository and the tag in two lines.
			manifest = regexp.MustCompile(`\n +tag: "?([^"\s]+)`).ReplaceAllString(manifest, ":$1")
			named = append(named, regexp.MustCompile(`registry[.]example[.][^"\s]*`).FindAllString(manifest, -1)...)
		}
	}
	slices.Sort(named)
	if diff := cmp.Diff(want, slices.Compact(named)); diff != "" {
		t.Error(diff)
	}
}

// verifyPushedRelease pushes a release to a local registry, and reads its images and a chart back.
func verifyPushedRelease(t *testing.T, dir string, built []images.Image) {
	t.Helper()
	server := httptest.NewServer(ociregistry.New(ociregistry.Logger(log.New(io.Discard, "", 0))))
	defer server.Close()
	to := strings.TrimPrefix(server.URL, "http://") + "/dns"
	refs, err := dist.Push(t.Context(), dir, to, built, images.Source{Release: version})
	if err != nil {
		t.Fatal(err)
	}

	for _, image := range built {
		ref, err := name.ParseReference(to + "/" + image.Program + ":" + version)
		if err != nil {
			t.Fatal(err)
		}
		index, err := remote.Index(ref, remote.WithContext(t.Context()))
		if err != nil {
			t.Fatal(err)
		}
		if err := validate.Index(index); err != nil {
			t.Error(err)
		}
		digest, err := index.Digest()
		isReported := digest == image.Digest && slices.Contains(refs, ref.Name()+"@"+digest.String())
		if err != nil || !isReported {
			t.Errorf("%s has digest %s, %v; want %s in %q", ref, digest, err, image.Digest, refs)
		}
	}

	if !strings.Contains(strings.Join(refs, "\n"), to+"/charts/webhook:"+version+"@sha256:") {
		t.Errorf("chart webhook is not in %q", refs)
	}
	pulled := t.TempDir()
	run(t, pulled, "helm", "pull", "oci://"+to+"/charts/spokedns", "--version", version, "--plain-http")
	if !bytes.Equal(read(t, pulled, "spokedns-"+version+".tgz"), read(t, dir, "charts", "spokedns-"+version+".tgz")) {
		t.Error("the pulled chart differs from the pushed one")
	}
}

// buildRelease builds a release for this platform.
func buildRelease(t *testing.T) (string, []images.Image) {
	t.Helper()
	source, err := images.SourceOf(t.Context(), stack.Root(), os.Getenv)
	if err == nil {
		source, err = dist.Versioned(source, "v"+version)
	}
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "dist")
	built, err := dist.Make(t.Context(), dist.Options{
		Root: stack.Root(), Dir: dir, Platforms: []string{"linux/" + runtime.GOARCH}, Registry: registry, Source: source,
	})
	if err != nil {
		t.Fatal(err)
	}
	return dir, built
}

// valuesFilesByChart returns files for each chart archive: the examples for the umbrella chart, and minimal values for the others.
func valuesFilesByChart(t *testing.T, dir string) map[string][]string {
	t.Helper()
	unpacked := t.TempDir()
	run(t, dir, "tar", "-xzf", "charts/spokedns-"+version+".tgz", "-C", unpacked)
	sources, err := filepath.Glob(filepath.Join(stack.Root(), "charts", "*", "Chart.yaml"))
	if err != nil {
		t.Fatal(err)
	}

	out := map[string][]string{}
	for _, source := range sources {
		name := filepath.Base(filepath.Dir(source))
		archive := "charts/" + name + "-" + version + ".tgz"
		if name == "spokedns" {
			out[archive] = umbrellaExamples(t, unpacked)
		} else {
			out[archive] = []string{writeValuesWithoutImages(t, unpacked, name)}
		}
	}
	return out
}

func umbrellaExamples(t *testing.T, unpacked string) []string {
	t.Helper()
	pattern := filepath.Join(unpacked, "spokedns", "examples", "*.yaml")
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) == 0 {
		t.Fatalf("%s: %d files, %v", pattern, len(files), err)
	}
	return files
}

// writeValuesWithoutImages copies a chart's minimal values to dir, and returns the path. It omits the lines that set an image, because a
// released chart must have its images as defaults.
func writeValuesWithoutImages(t *testing.T, dir, chart string) string {
	t.Helper()
	values := read(t, stack.Root(), "e2e", "charts", "testdata", chart, "least.yaml")
	values = regexp.MustCompile(`(?m)^(image|setup): .*\n`).ReplaceAll(values, nil)
	path := filepath.Join(dir, chart+".yaml")
	if err := os.WriteFile(path, values, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// run runs a program in dir and returns its output. For helm, it uses the pinned version with an empty home directory.
func run(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	home := t.TempDir()
	env := append(os.Environ(), "HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "HELM_DATA_HOME="+home, "KUBECONFIG=")
	if program == "helm" {
		var err error
		if program, err = stack.Tool(program); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = dir
	cmd.Env = env
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %s: %v: %s%s", program, strings.Join(args, " "), err, out, stderr.String())
	}
	return string(out)
}

func read(t *testing.T, elements ...string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(elements...))
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func TestFailedBuildKeepsTheEarlierRelease(t *testing.T) {
	// The first platform is misspelled. With the second, the build fails because the checkout does not exist.
	for platform, want := range map[string]string{"linux/amd46": `PLATFORMS: "linux/amd46"`, "linux/amd64": "nowhere"} {
		dir := filepath.Join(t.TempDir(), "dist")
		if err := errors.Join(os.Mkdir(dir, 0o755), os.WriteFile(filepath.Join(dir, "SHA256SUMS"), []byte("sums"), 0o600)); err != nil {
			t.Fatal(err)
		}
		_, err := dist.Make(t.Context(), dist.Options{Root: "nowhere", Dir: dir, Platforms: []string{platform}})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", platform, err)
		}
		if string(read(t, dir, "SHA256SUMS")) != "sums" {
			t.Errorf("%s: the earlier release is gone", platform)
		}
	}
}

// Nodes do not pull an image again if they already have its tag.
func TestChangesSinceTheLastReleaseNeedANewVersion(t *testing.T) {
	source, err := images.SourceOf(t.Context(), stack.Root(), os.Getenv)
	if err != nil {
		t.Fatal(err)
	}
	if err := dist.Newer(t.Context(), stack.Root(), source.Release); err != nil {
		t.Error(err)
	}

	changed := t.TempDir()
	run(t, "", "git", "clone", "--quiet", "--no-checkout", stack.Root(), changed)
	run(t, changed, "git", "checkout", "--quiet", dist.Last)
	last, err := images.SourceOf(t.Context(), changed, os.Getenv)
	if err != nil {
		t.Fatal(err)
	}
	if err := dist.Newer(t.Context(), changed, last.Release); err != nil {
		t.Errorf("the release itself: %v", err)
	}

	if err := os.WriteFile(filepath.Join(changed, "webhook", "main.go"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := dist.Newer(t.Context(), changed, last.Release); err == nil || !strings.Contains(err.Error(), "make dist VERSION=") {
		t.Errorf("a changed program has the version of the last release: %v", err)
	}
}

func TestVersionedAcceptsOnlyValidVersions(t *testing.T) {
	source := images.Source{Release: "0.1.0", Version: "0.1.0-3209993aabbc-dirty", Revision: "3209993aabbccddeeff00112233445566778899a-dirty"}
	// An empty result means that the version is refused.
	for given, want := range map[string]string{
		"1.2.3": "1.2.3", "v1.2.3": "1.2.3", "v1.2.3-rc.1": "1.2.3-rc.1",
		"v1.2.3-4-g3209993-dirty": "1.2.3-4-g3209993-dirty", // git describe after a tag
		"3209993-dirty":           source.Version,           // git describe without tags
		"":                        source.Version,
		"0.0.9":                   "", // lower than the charts
		"1.2":                     "",
		"dev":                     "",
		"1.2.3/4":                 "",
		"latest":                  "",
	} {
		got, err := dist.Versioned(source, given)
		if want == "" {
			if err == nil || !strings.Contains(err.Error(), `"`+given+`"`) {
				t.Errorf("%q: %v; want an error that quotes the version", given, err)
			}
			continue
		}
		if err != nil || got.Release != want || got.Version != want {
			t.Errorf("%q: %+v, %v; want %s", given, got, err, want)
		}
	}
}
