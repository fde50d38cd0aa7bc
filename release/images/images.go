// Package images builds container images of our programs, tags them, and pushes them. It needs no base image, daemon or root.
//
// The same commit and the same Go make the same image, byte for byte, in any directory: every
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
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// Registry is the registry in the charts' examples and the documentation. With it, the examples work unchanged.
const Registry = "registry.example.org/spokedns"

// Options configure Build.
type Options struct {
	Root          string   // the checkout
	Dir           string   // the output is written to its bin/images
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

	index v1.ImageIndex
}

// SplitList returns the programs or architectures in a variable of make, in which commas or spaces separate them.
func SplitList(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' })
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

// Check rejects unknown programs and invalid versions. At some registries, even Open would create a repository for a misspelled program.
func (o Options) Check() error {
	known, err := Programs(o.Root)
	if err != nil {
		return err
	}
	for _, program := range o.Programs {
		if !slices.Contains(known, program) {
			return fmt.Errorf("program %q: there is none of that name; must be one of %s", program, strings.Join(known, ", "))
		}
	}
	return o.Source.check()
}

// Build builds the images, one after the other: <Dir>/bin/images/PROGRAM.tar, and beside it PROGRAM-ARCHITECTURE.cdx.json,
// which the image also contains.
func Build(ctx context.Context, o Options) ([]Image, error) {
	if err := o.Check(); err != nil {
		return nil, err
	}
	var out []Image
	for _, program := range o.Programs {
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
	for _, tag := range o.Source.Tags() {
		image.Refs = append(image.Refs, fmt.Sprintf("%s/%s:%s", o.Registry, program, tag))
	}
	if len(o.Architectures) == 0 {
		return image, errors.New("no architecture is given")
	}

	built := map[string]v1.Image{}
	for _, arch := range o.Architectures {
		archImage, err := o.buildFor(ctx, program, arch)
		if err != nil {
			return image, err
		}
		if image.Sizes[arch], err = compressedSize(archImage); err != nil {
			return image, err
		}
		built[arch] = archImage
	}

	image.index = indexOf(built)
	var err error
	if image.Digest, err = image.index.Digest(); err != nil {
		return image, err
	}
	return image, writeArchive(image, o.Source.Time)
}

func (o Options) outputDir() string { return filepath.Join(o.Dir, "bin", "images") }

// buildFor compiles a program for one architecture, writes its bill of materials, and returns its image.
func (o Options) buildFor(ctx context.Context, program, arch string) (v1.Image, error) {
	executable := o.Executable(program, arch)
	if err := o.Compile(ctx, program, "linux", arch, executable); err != nil {
		return nil, err
	}
	content, err := os.ReadFile(executable)
	if err != nil {
		return nil, err
	}
	bom, err := imageSBOM(executable, content, program, o.Source)
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(o.outputDir(), program+"-"+arch+".cdx.json"), bom, 0o644); err != nil {
		return nil, err
	}
	return assemble(configOf(program, arch, o.Source), []file{
		{name: "etc/", mode: 0o755},
		{name: "etc/ssl/", mode: 0o755},
		{name: "etc/ssl/certs/", mode: 0o755},
		{name: "etc/ssl/certs/ca-certificates.crt", mode: 0o644, content: rootCertificates()},
		{name: "sbom.cdx.json", mode: 0o644, content: bom},
		{name: "spokedns", mode: 0o755, content: content},
	})
}

// Executable is the path of the program that Build puts into the image for the architecture.
func (o Options) Executable(program, arch string) string {
	return filepath.Join(o.outputDir(), "programs", program+"-"+arch, "spokedns")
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
