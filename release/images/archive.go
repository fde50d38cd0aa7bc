package images

import (
	"archive/tar"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// compressedSize returns the bytes that a node pulls: configuration and layers.
func compressedSize(image v1.Image) (int64, error) {
	manifest, err := image.Manifest()
	if err != nil {
		return 0, err
	}
	size := manifest.Config.Size
	for _, layer := range manifest.Layers {
		size += layer.Size
	}
	return size, nil
}

// indexOf lists the images by architecture.
func indexOf(images map[string]v1.Image) v1.ImageIndex {
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	for _, arch := range slices.Sorted(maps.Keys(images)) {
		index = mutate.AppendManifests(index, mutate.IndexAddendum{
			Add: images[arch], Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: arch}},
		})
	}
	return index
}

// writeArchive writes the image as a tar archive with an OCI image layout, in which it has all its references.
func writeArchive(image Image, when time.Time) error {
	dir, err := os.MkdirTemp("", "spokedns-layout-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()

	ociLayout, err := layout.Write(dir, empty.Index)
	if err != nil {
		return err
	}
	for _, ref := range image.Refs {
		// containerd reads the image's name from the first annotation, other tools from the second.
		names := map[string]string{"io.containerd.image.name": ref, "org.opencontainers.image.ref.name": ref}
		if err := ociLayout.AppendIndex(image.index, layout.WithAnnotations(names)); err != nil {
			return err
		}
	}

	archive, err := os.Create(image.Archive)
	if err != nil {
		return err
	}
	return errors.Join(WriteTar(archive, dir, when), archive.Close())
}

// WriteTar writes a directory as a reproducible tar archive: entries are sorted, have no owner and the same time, and do not depend on the
// umask.
func WriteTar(w io.Writer, dir string, when time.Time) error {
	archive := tar.NewWriter(w)
	err := filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		inside, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}

		mode := int64(0o644)
		isExecutable := info.Mode()&0o100 != 0
		if isExecutable {
			mode = 0o755
		}
		header := &tar.Header{Name: filepath.ToSlash(inside), Mode: mode, Size: int64(len(content)), ModTime: when}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		_, err = archive.Write(content)
		return err
	})
	return errors.Join(err, archive.Close())
}
