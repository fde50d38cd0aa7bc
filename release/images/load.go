package images

import (
	"fmt"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

// WriteForNodes writes the images of a build for one architecture into one archive, and returns the tag that only this build has. They
// also get the charts' default tag. The format is that of `docker save`, because minikube's nodes can have a Docker that reads no other.
func (o Options) WriteForNodes(file string, built []Image) (string, error) {
	own := tagOf(o.Source.Version, built)
	all := map[name.Reference]v1.Image{}
	for _, b := range built {
		image, err := onlyImage(b.index)
		if err != nil {
			return "", fmt.Errorf("image %s: %w", b.Program, err)
		}
		for _, tag := range []string{own, o.Source.Release} {
			ref, err := name.NewTag(o.Registry + "/" + b.Program + ":" + tag)
			if err != nil {
				return "", err
			}
			all[ref] = image
		}
	}
	return own, tarball.MultiRefWriteToFile(file, all)
}

func onlyImage(index v1.ImageIndex) (v1.Image, error) {
	manifest, err := index.IndexManifest()
	if err != nil {
		return nil, err
	}
	if n := len(manifest.Manifests); n != 1 {
		return nil, fmt.Errorf("it has %d architectures: must have one", n)
	}
	return index.Image(manifest.Manifests[0].Digest)
}
