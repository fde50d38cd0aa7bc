// Package dist builds the files of a release: the programs, their images, the charts, a bill of materials and the checksums.
// Installing from these files needs no checkout.
//
// The same commit, Go and helm make the same files, byte for byte.
package dist

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/release/images"
)

// Options are the source, the platforms and the destination of a release.
type Options struct {
	Root      string   // the checkout
	Dir       string   // the output directory, which is replaced when the release is complete
	Platforms []string // GOOS/GOARCH of the programs; images are built only for Linux
	Registry  string   // the host and path of the images
	Source    images.Source
}

// Make builds a release: programs/, images/, charts/, the bill of materials, and SHA256SUMS.
func Make(ctx context.Context, o Options) ([]images.Image, error) {
	if err := CheckPlatforms(ctx, o.Platforms); err != nil {
		return nil, err
	}

	// The release is built beside its directory, so that a failure keeps the earlier release.
	staging := o
	staging.Dir += ".new"
	defer func() { _ = os.RemoveAll(staging.Dir) }() // after a failure
	built, err := staging.build(ctx)
	if err != nil {
		return nil, err
	}
	for i := range built {
		built[i].Archive = filepath.Join(o.Dir, "images", filepath.Base(built[i].Archive))
	}
	return built, errors.Join(os.RemoveAll(o.Dir), os.Rename(staging.Dir, o.Dir))
}

// CheckPlatforms reports platforms for which Go cannot build.
func CheckPlatforms(ctx context.Context, platforms []string) error {
	if len(platforms) == 0 {
		return errors.New("PLATFORMS: must be set, for example to linux/amd64")
	}
	known, err := exec.CommandContext(ctx, "go", "tool", "dist", "list").Output()
	if err != nil {
		return fmt.Errorf("ask Go for its platforms: %w", err)
	}
	for _, platform := range platforms {
		if !slices.Contains(strings.Fields(string(known)), platform) {
			return fmt.Errorf("PLATFORMS: %q: must be a system and an architecture of Go, such as linux/amd64 or darwin/arm64", platform)
		}
	}
	return nil
}

func (o Options) build(ctx context.Context) ([]images.Image, error) {
	work := filepath.Join(o.Dir, "work")
	if err := errors.Join(os.RemoveAll(o.Dir), os.MkdirAll(work, 0o755)); err != nil {
		return nil, err
	}
	if err := copySource(o.Root, work, o.Source.Release); err != nil {
		return nil, err
	}
	if err := relocate(work, o.Registry); err != nil {
		return nil, err
	}
	if err := o.packageCharts(ctx, work); err != nil {
		return nil, err
	}

	build := images.Options{Root: work, Dir: work, Registry: o.Registry, Source: o.Source}
	var err error
	if build.Programs, err = images.Programs(work); err != nil {
		return nil, err
	}
	for _, platform := range o.Platforms {
		if arch, ok := strings.CutPrefix(platform, "linux/"); ok {
			build.Architectures = append(build.Architectures, arch)
		}
	}
	built, err := o.buildImages(ctx, build)
	if err != nil {
		return nil, err
	}
	executables, err := o.archivePrograms(ctx, build)
	if err != nil {
		return nil, err
	}

	bom, err := images.Materials(o.Source, executables...)
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(o.Dir, o.withVersion("spokedns")+".cdx.json"), bom, 0o644); err != nil {
		return nil, err
	}
	if err := os.RemoveAll(work); err != nil {
		return nil, err
	}
	return built, writeChecksums(o.Dir)
}

// copySource copies the source of the programs, images and charts, and writes the version into the copy. The chart that corednsconfig
// embeds therefore uses the images of the same release.
func copySource(root, dir, version string) error {
	entries, err := os.ReadDir(root)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		isExcluded := slices.Contains([]string{".git", ".tools", "bin", "dist", "dist.new", "e2e", "release"}, entry.Name())
		if isExcluded {
			continue
		}
		from, to := filepath.Join(root, entry.Name()), filepath.Join(dir, entry.Name())
		if entry.IsDir() {
			err = os.CopyFS(to, os.DirFS(from))
		} else {
			err = copyFile(from, to)
		}
		if err != nil {
			return err
		}
	}
	return writeVersion(dir, version)
}

// relocate makes the images of this release's registry the default of the charts, and names them in the examples.
func relocate(dir, registry string) error {
	if registry == images.Registry {
		return nil
	}
	return filepath.WalkDir(filepath.Join(dir, "charts"), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		text = bytes.ReplaceAll(text, []byte(images.Registry), []byte(registry))
		if filepath.Base(path) == "values.yaml" {
			text = bytes.Replace(text, []byte(`spokednsRegistry: ""`), []byte("spokednsRegistry: "+registry), 1)
		}
		return os.WriteFile(path, text, 0o644)
	})
}

func copyFile(from, to string) error {
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, content, 0o644)
}

// withVersion appends the release's version to a file name.
func (o Options) withVersion(name string) string { return name + "-" + o.Source.Release }

// buildImages builds the images, if there are any for these platforms.
func (o Options) buildImages(ctx context.Context, build images.Options) ([]images.Image, error) {
	if len(build.Architectures) == 0 {
		return nil, nil
	}
	built, err := images.Build(ctx, build)
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(o.Dir, "images")
	if err := os.Mkdir(dir, 0o755); err != nil {
		return nil, err
	}
	for i, image := range built {
		built[i].Archive = filepath.Join(dir, o.withVersion(image.Program)+".tar")
		if err := os.Rename(image.Archive, built[i].Archive); err != nil {
			return nil, err
		}
	}
	return built, nil
}

// archivePrograms writes an archive for each program and platform, and returns the paths of the executables. Those for Linux are the same
// files as in the images.
func (o Options) archivePrograms(ctx context.Context, build images.Options) (executables []string, err error) {
	for _, platform := range o.Platforms {
		system, arch, _ := strings.Cut(platform, "/")
		for _, program := range build.Programs {
			executable := build.Executable(program, arch)
			if system != "linux" {
				executable = filepath.Join(build.Dir, "bin", system, arch, program)
				if err := build.Compile(ctx, program, system, arch, executable); err != nil {
					return nil, fmt.Errorf("%s for %s: %w", program, platform, err)
				}
			}
			executables = append(executables, executable)
			names := []string{program}
			if program == "webhook" { // people type spokedns, and existing scripts download webhook
				names = append(names, "spokedns")
			}
			for _, name := range names {
				if err := o.archiveProgram(build.Dir, executable, name, system+"-"+arch); err != nil {
					return nil, err
				}
			}
		}
	}
	return executables, nil
}

// archiveProgram writes an archive in which an executable has the name, with the license and the README of the source in work.
func (o Options) archiveProgram(work, executable, name, platform string) error {
	archive := filepath.Join("programs", o.withVersion(name)+"-"+platform)
	contents := map[string]string{name: executable, "LICENSE": filepath.Join(work, "LICENSE"), "README.md": filepath.Join(work, "README.md")}
	if err := linkFiles(filepath.Join(work, archive), contents); err != nil {
		return err
	}
	return o.archive(archive+".tar.gz", filepath.Join(work, archive))
}

// linkFiles creates a directory with hard links to the files.
func linkFiles(dir string, files map[string]string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for name, from := range files {
		if err := os.Link(from, filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}

// archive writes the contents of dir to a compressed tar file of the release.
func (o Options) archive(name, dir string) error {
	path := filepath.Join(o.Dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	out, err := os.Create(path)
	if err != nil {
		return err
	}
	zipped := gzip.NewWriter(out)
	return errors.Join(images.WriteTar(zipped, dir, o.Source.Time), zipped.Close(), out.Close())
}

// writeChecksums writes SHA256SUMS in the format of sha256sum.
func writeChecksums(dir string) error {
	var list strings.Builder
	err := filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		name, err := filepath.Rel(dir, path)
		fmt.Fprintf(&list, "%x  %s\n", sha256.Sum256(content), name)
		return err
	})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "SHA256SUMS"), []byte(list.String()), 0o644)
}
