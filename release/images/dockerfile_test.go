package images_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	v1 "github.com/google/go-containerregistry/pkg/v1"

	"github.com/spokedns/spokedns/release/checkout"
	"github.com/spokedns/spokedns/release/images"
)

// TestDockerfile builds a checkout as `docker build` does: with a base image that has a shell and Go, here Debian's busybox and our Go.
func TestDockerfile(t *testing.T) {
	root := tinyCheckout(t)
	source := tinySource(t, root)
	source.Version = "1.2.3"
	storage := t.TempDir()
	output := func(name string, args ...string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), name, args...)
		cmd.Dir = checkout.Root()
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
		}
		return strings.TrimSpace(string(out))
	}
	programPath := func(name, debianPackage string) string {
		t.Helper()
		program, err := exec.LookPath(name)
		if err != nil {
			t.Fatalf("%v: run `make packages`, or install the Debian package %s", err, debianPackage)
		}
		return program
	}
	buildahPath := programPath("buildah", "buildah")
	buildah := func(args ...string) string {
		t.Helper()
		return output(buildahPath, append([]string{
			"--root", filepath.Join(storage, "root"), "--runroot", filepath.Join(storage, "run"), "--storage-driver", "vfs",
		}, args...)...)
	}

	// Make the base image. It has the commands that the Dockerfile runs, and a CA bundle that can be recognized later.
	authorities := filepath.Join(t.TempDir(), "ca-certificates.crt")
	if err := os.WriteFile(authorities, []byte("authorities"), 0o600); err != nil {
		t.Fatal(err)
	}
	base := buildah("from", "scratch")
	for _, applet := range []string{"sh", "mkdir", "cp"} {
		buildah("copy", base, programPath("busybox", "busybox-static"), "/bin/"+applet)
	}
	buildah("copy", base, authorities, "/etc/ssl/certs/ca-certificates.crt")
	buildah("copy", base, t.TempDir(), "/tmp")
	buildah("config", "--env", "PATH=/usr/local/go/bin:/bin", "--env", "GOPATH=/go", "--env", "GOCACHE=/cache", base)
	buildah("commit", "--quiet", base, "localhost/golang")

	// Build the Dockerfile on that base, with this machine's Go and its build cache mounted.
	buildah("build", "--isolation", "chroot", "--platform", "linux/"+runtime.GOARCH, "--tag", "localhost/tiny",
		"--volume", output("go", "env", "GOROOT")+":/usr/local/go:ro", "--volume", output("go", "env", "GOCACHE")+":/cache",
		"--build-arg", "GO=localhost/golang", "--build-arg", "PROGRAM=tiny", "--build-arg", "VERSION="+source.Version,
		"--build-arg", "REVISION="+source.Revision, "--build-arg", "CREATED="+source.Time.Format(time.RFC3339), "--identity-label=false", root)

	// Mount the result, and check its files.
	container := buildah("from", "localhost/tiny")
	imageRoot := buildah("mount", container)
	if version := output(filepath.Join(imageRoot, "spokedns")); version != "1.2.3" {
		t.Errorf("the program in the image has version %q", version)
	}
	trusted, err := os.ReadFile(filepath.Join(imageRoot, "etc/ssl/certs/ca-certificates.crt"))
	if err != nil || string(trusted) != "authorities" {
		t.Errorf("the image trusts %q, %v", trusted, err)
	}

	// `make images` does not read the Dockerfile, so the two could differ.
	var inspected struct{ OCIv1 v1.ConfigFile }
	if err := json.Unmarshal([]byte(buildah("inspect", "--type", "image", "localhost/tiny")), &inspected); err != nil {
		t.Fatal(err)
	}
	ours, err := onlyImage(t, build(t, images.Options{Root: root, Dir: root, Programs: []string{"tiny"}, Source: source})[0]).ConfigFile()
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(inspected.OCIv1.Config, ours.Config); diff != "" {
		t.Errorf("the configurations differ (-Dockerfile +make images):\n%s", diff)
	}
}
