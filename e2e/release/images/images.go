// Package images builds container images of our programs with the Dockerfile,
// tags them, and pushes them.
//
// The same commit, the same Go and the same buildah make the same image, byte for byte, in any directory: every
// timestamp is the commit's, programs contain no paths of the machine, and the certificate authorities are those
// of a pinned module (Mozilla's, as the Go project publishes them) and not this machine's.
package images

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Registry is the registry in the charts' examples and the documentation. With it, the examples work unchanged.
const Registry = "registry.example.org/spokedns"

// Options configure Build.
type Options struct {
	Root          string   // the checkout: programs and Dockerfile
	Dir           string   // the build context; the output is written to its bin/images
	Programs      []string // a subset of the result of Programs
	Architectures []string // of Linux, as GOARCH; an image's index lists one image for each
	Registry      string   // prefix of the image references
	Source        Source
}

// Image is a built image, for one or several architectures.
type Image struct {
	Program string
	Archive string           // file with an OCI image layout, for `ctr images import`, `podman load` and the like
	Refs    []string         // with the release's tag and, between releases, with the version's
	Digest  v1.Hash          // of the index, for image.digest in the charts
	Sizes   map[string]int64 // compressed, in bytes, for each architecture
}

// Programs returns the directories of a checkout that have a main.go.
func Programs(root string) ([]string, error) {
	mains, err := filepath.Glob(filepath.Join(root, "*", "main.go"))
	if err != nil {
		return nil, err
	}
	var out []string
	for _, file := range mains {
		out = append(out, filepath.Base(filepath.Dir(file)))
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("no program in %s: want directories with a main.go", root)
	}
	return out, nil
}

// Build builds the images, one after the other: <Dir>/bin/images/PROGRAM.tar, and beside it PROGRAM-ARCHITECTURE.cdx.json,
// which the image also contains.
func Build(ctx context.Context, o Options) ([]Image, error) {
	known, err := Programs(o.Root)
	if err != nil {
		return nil, err
	}
	if err := o.Source.check(); err != nil {
		return nil, err
	}
	var out []Image
	for _, program := range o.Programs {
		if !slices.Contains(known, program) {
			return nil, fmt.Errorf("program %q: there is none of that name; must be one of %s", program, strings.Join(known, ", "))
		}
		image, err := o.build(ctx, program)
		if err != nil {
			return nil, fmt.Errorf("image %s: %w", program, err)
		}
		out = append(out, image)
	}
	return out, nil
}

func (o Options) build(ctx context.Context, program string) (Image, error) {
	image := Image{Program: program, Archive: filepath.Join(o.outputDir(), program+".tar"), Sizes: map[string]int64{}}
	for _, tag := range o.Source.tags() {
		image.Refs = append(image.Refs, fmt.Sprintf("%s/%s:%s", o.Registry, program, tag))
	}
	if len(o.Architectures) == 0 {
		return image, errors.New("no architecture is given")
	}

	built := map[string]v1.Image{}
	for _, arch := range o.Architectures {
		if err := o.prepare(ctx, program, arch); err != nil {
			return image, err
		}
		archImage, err := o.assemble(ctx, program, arch)
		if err != nil {
			return image, err
		}
		if image.Sizes[arch], err = compressedSize(archImage); err != nil {
			return image, err
		}
		built[arch] = archImage
	}

	index := indexOf(built)
	var err error
	if image.Digest, err = index.Digest(); err != nil {
		return image, err
	}
	return image, writeArchive(image, index, o.Source.Time)
}

func (o Options) outputDir() string { return filepath.Join(o.Dir, "bin", "images") }

// prepare writes an image's files to rootfs/PROGRAM-ARCHITECTURE.
func (o Options) prepare(ctx context.Context, program, arch string) error {
	executable := o.Executable(program, arch)
	root := filepath.Dir(executable)
	if err := os.RemoveAll(root); err != nil {
		return err
	}
	certs := filepath.Join(root, "etc", "ssl", "certs")
	if err := os.MkdirAll(certs, 0o755); err != nil {
		return err
	}
	if err := o.Compile(ctx, program, "linux", arch, executable); err != nil {
		return err
	}

	bom, err := imageSBOM(executable, program, o.Source)
	if err != nil {
		return err
	}
	files := map[string][]byte{
		filepath.Join(certs, "ca-certificates.crt"):                rootCertificates(),
		filepath.Join(root, "sbom.cdx.json"):                       bom,
		filepath.Join(o.outputDir(), program+"-"+arch+".cdx.json"): bom,
	}
	for path, content := range files {
		if err := os.WriteFile(path, content, 0o644); err != nil {
			return err
		}
	}
	return normalizeModes(root)
}

// Executable is the path of the program that Build puts into the image for the architecture.
func (o Options) Executable(program, arch string) string {
	return filepath.Join(o.outputDir(), "rootfs", program+"-"+arch, "spokedns")
}

// Compile builds a program for an operating system and an architecture, as those in the images are built.
func (o Options) Compile(ctx context.Context, program, system, arch, executable string) error {
	cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-buildvcs=false",
		"-ldflags", "-s -w -X main.version="+o.Source.Version, "-o", executable, "./"+program)
	cmd.Dir = o.Root
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+system, "GOARCH="+arch)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("go build: %w:\n%s", err, out)
	}
	return nil
}

// normalizeModes makes the file modes independent of the umask.
func normalizeModes(root string) error {
	return filepath.WalkDir(root, func(path string, entry os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() || filepath.Base(path) == "spokedns" {
			return os.Chmod(path, 0o755)
		}
		return os.Chmod(path, 0o644)
	})
}

// assemble builds the Dockerfile with buildah. It uses temporary storage, so that other builds and the machine's containers cannot affect
// the result.
func (o Options) assemble(ctx context.Context, program, arch string) (v1.Image, error) {
	work, err := os.MkdirTemp("", "spokedns-image-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(work) }()
	layout := filepath.Join(o.outputDir(), "layout", program+"-"+arch)
	if err := os.RemoveAll(layout); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(layout), 0o755); err != nil {
		return nil, err
	}

	const ref = "localhost/image"
	for _, args := range [][]string{
		{
			"build", "--quiet", "--format", "oci", "--platform", "linux/" + arch, "--identity-label=false",
			"--timestamp", strconv.FormatInt(o.Source.Time.Unix(), 10), "--tag", ref,
			"--file", filepath.Join(o.Root, "Dockerfile"), "--ignorefile", filepath.Join(o.Root, ".dockerignore"),
			"--build-context", "content=" + filepath.Dir(o.Executable(program, arch)),
			"--build-arg", "PROGRAM=" + program, "--build-arg", "VERSION=" + o.Source.Version,
			"--build-arg", "REVISION=" + o.Source.Revision, "--build-arg", "CREATED=" + o.Source.created(),
			o.Dir,
		},
		{"push", "--quiet", ref, "oci:" + layout},
	} {
		if err := buildah(ctx, work, args...); err != nil {
			return nil, err
		}
	}
	return onlyImage(layout)
}

// buildah runs buildah with a storage of its own in dir.
func buildah(ctx context.Context, dir string, args ...string) error {
	program, err := stack.System("buildah", "buildah")
	if err != nil {
		return err
	}
	storage := []string{"--root", filepath.Join(dir, "root"), "--runroot", filepath.Join(dir, "run"), "--storage-driver", "vfs"}
	if out, err := exec.CommandContext(ctx, program, append(storage, args...)...).CombinedOutput(); err != nil {
		return fmt.Errorf("buildah %s: %w:\n%s", args[0], err, out)
	}
	return nil
}
