package cluster

import (
	"archive/tar"
	"bytes"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"runtime"
	"strings"
	"testing/fstest"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Image is a container image that contains only files of this machine, like a Dockerfile that begins with FROM scratch.
// Use Scratch to create it. The same files result in the same image, byte for byte.
type Image struct {
	Ref        string            // full reference, "localhost/webhook:1"
	Files      map[string]string // absolute path in the image → file on this machine, whose mode it keeps
	Entrypoint []string
	User       string // "65532:65532", or "" for root
}

// Scratch describes an image of the given files. The reference must be complete and have a tag other
// than latest, which the kubelet would try to pull; programs must be statically linked, since there is
// no loader and no library beside them.
func Scratch(ref string, files map[string]string, entrypoint []string, user string) (Image, error) {
	image := Image{Ref: ref, Files: files, Entrypoint: entrypoint, User: user}
	registry, rest, _ := strings.Cut(ref, "/")
	_, tag, _ := strings.Cut(path.Base(rest), ":")
	hasRegistry := strings.ContainsAny(registry, ".:") || registry == "localhost"
	hasFixedTag := tag != "" && tag != "latest"
	if !hasRegistry || !hasFixedTag {
		return image, fmt.Errorf("image %q: want a full reference with a tag that is not latest, such as localhost/webhook:1", ref)
	}
	if len(entrypoint) == 0 {
		return image, fmt.Errorf("image %s: no entrypoint", ref)
	}
	if _, ok := files[entrypoint[0]]; !ok {
		return image, fmt.Errorf("image %s: the entrypoint %s is none of its files", ref, entrypoint[0])
	}
	for imagePath, hostPath := range files {
		if !path.IsAbs(imagePath) || path.Clean(imagePath) != imagePath {
			return image, fmt.Errorf("image %s: %q is not a clean absolute path", ref, imagePath)
		}
		if err := checkStatic(hostPath); err != nil {
			return image, fmt.Errorf("image %s: %w", ref, err)
		}
	}
	return image, nil
}

// ToolImage describes an image that runs a program of `make tools`, stored at the entrypoint, as an unprivileged user.
func ToolImage(ref, tool, entrypoint string) (Image, error) {
	program, err := stack.Tool(tool)
	if err != nil {
		return Image{}, err
	}
	return Scratch(ref, map[string]string{entrypoint: program}, []string{entrypoint}, "65532:65532")
}

// checkStatic refuses a program that needs a dynamic loader; any other file is fine.
func checkStatic(file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	program, err := elf.NewFile(f)
	if _, notELF := errors.AsType[*elf.FormatError](err); notELF || errors.Is(err, io.EOF) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	for _, p := range program.Progs {
		if p.Type == elf.PT_INTERP {
			return fmt.Errorf("%s is dynamically linked: build it with CGO_ENABLED=0 (if it lies in .tools, remove it and run `make tools`)", file)
		}
	}
	return nil
}

// Write writes the image in the format of `docker save`, which `ctr images import` also reads. Its files belong to root and have no
// timestamps.
func (i Image) Write(w io.Writer) error {
	files := fstest.MapFS{}
	for imagePath, hostPath := range i.Files {
		info, err := os.Stat(hostPath)
		if err != nil {
			return fmt.Errorf("image %s: %w", i.Ref, err)
		}
		content, err := os.ReadFile(hostPath)
		if err != nil {
			return fmt.Errorf("image %s: %w", i.Ref, err)
		}
		relativePath := imagePath[1:] // without the leading slash
		files[relativePath] = &fstest.MapFile{Data: content, Mode: info.Mode().Perm()}
	}

	var layer bytes.Buffer
	archive := tar.NewWriter(&layer)
	if err := errors.Join(archive.AddFS(files), archive.Close()); err != nil {
		return fmt.Errorf("image %s: %w", i.Ref, err)
	}

	image, err := mutate.ConfigFile(empty.Image, &v1.ConfigFile{
		Architecture: runtime.GOARCH, OS: "linux",
		Config: v1.Config{User: i.User, Env: []string{"PATH=/:/usr/local/bin"}, Entrypoint: i.Entrypoint, WorkingDir: "/"},
		RootFS: v1.RootFS{Type: "layers"},
	})
	if err != nil {
		return err
	}
	image, err = mutate.AppendLayers(image, static.NewLayer(layer.Bytes(), types.DockerUncompressedLayer))
	if err != nil {
		return err
	}

	ref, err := name.NewTag(i.Ref)
	if err != nil {
		return err
	}
	return tarball.Write(ref, image, w)
}
