package images

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// file is a file of an image, or a directory if its name ends with a slash. It belongs to root.
type file struct {
	name    string
	mode    int64
	content []byte
}

// configOf returns the configuration of a program's image. TestDockerfile compares it with the Dockerfile's.
func configOf(program, arch string, source Source) *v1.ConfigFile {
	return &v1.ConfigFile{
		OS: "linux", Architecture: arch, Created: v1.Time{Time: source.Time}, RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{
			User:       "65532:65532",
			Entrypoint: []string{"/spokedns"},
			// A kubeconfig can name a credential plugin that users add to the image.
			Env: []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"},
			Labels: map[string]string{
				"org.opencontainers.image.title":       "spokedns-" + program,
				"org.opencontainers.image.description": "spokedns: DNS for Kubernetes behind hubs, firewalls and changing addresses",
				"org.opencontainers.image.source":      "https://github.com/spokedns/spokedns",
				"org.opencontainers.image.licenses":    "Apache-2.0",
				"org.opencontainers.image.revision":    source.Revision,
				"org.opencontainers.image.created":     source.created(),
				versionLabel:                           source.Version,
			},
		},
	}
}

// assemble returns an OCI image with the files in one layer.
func assemble(config *v1.ConfigFile, files []file) (v1.Image, error) {
	var compressed bytes.Buffer
	compressor := gzip.NewWriter(&compressed)
	archive := tar.NewWriter(compressor)
	for _, f := range files {
		header := &tar.Header{Name: f.name, Mode: f.mode, Size: int64(len(f.content)), ModTime: config.Created.Time}
		if err := archive.WriteHeader(header); err != nil {
			return nil, err
		}
		if _, err := archive.Write(f.content); err != nil {
			return nil, err
		}
	}
	if err := errors.Join(archive.Close(), compressor.Close()); err != nil {
		return nil, err
	}
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(compressed.Bytes())), nil }
	layer, err := tarball.LayerFromOpener(open, tarball.WithMediaType(types.OCILayer))
	if err != nil {
		return nil, err
	}

	scratch := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	base, err := mutate.ConfigFile(scratch, config)
	if err != nil {
		return nil, err
	}
	return mutate.Append(base, mutate.Addendum{Layer: layer, History: v1.History{Created: config.Created}})
}
