package images

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"
)

// versionLabel is the label of an image with the version that its program prints.
const versionLabel = "org.opencontainers.image.version"

// CheckRegistry reports why images cannot have references in a registry and path, or, with push, why they cannot be pushed there.
func CheckRegistry(registry string, push bool) error {
	ref, err := name.NewTag(registry + "/webhook:check")
	if err != nil || strings.Contains(registry, "://") {
		return fmt.Errorf("REGISTRY: %q: must be a host and a path without https://, such as registry.example.org/dns", registry)
	}
	if !push {
		return nil
	}
	if err := remote.CheckPushPermission(ref, authn.DefaultKeychain, http.DefaultTransport); err != nil {
		return fmt.Errorf("REGISTRY: images cannot be pushed to %s: %w", registry, err)
	}
	return nil
}

// Push pushes the image in the archive under all its references, with the login of `docker` or `podman`. It does not replace a release,
// because nodes that have its image do not fetch another one with the same tag.
func (i Image) Push(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "spokedns-push-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if out, err := exec.CommandContext(ctx, "tar", "-xf", i.Archive, "-C", dir).CombinedOutput(); err != nil {
		return fmt.Errorf("unpack %s: %w: %s", i.Archive, err, out)
	}
	all, err := layout.ImageIndexFromPath(dir)
	if err != nil {
		return err
	}
	index, err := all.ImageIndex(i.Digest)
	if err != nil {
		return err
	}

	for _, ref := range i.Refs {
		to, err := name.ParseReference(ref)
		if err != nil {
			return err
		}
		if err := checkReplaceable(ctx, to, i.Digest); err != nil {
			return err
		}
		if err := remote.WriteIndex(to, index, remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain)); err != nil {
			return fmt.Errorf("push %s: %w", ref, err)
		}
	}
	return nil
}

// checkReplaceable returns an error if a tag belongs to a release that is not the image with the digest.
func checkReplaceable(ctx context.Context, tag name.Reference, digest v1.Hash) error {
	existing, err := remote.Get(tag, remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain))
	if response, ok := errors.AsType[*transport.Error](err); ok && response.StatusCode == http.StatusNotFound {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the existing %s: %w", tag, err)
	}
	if existing.Digest == digest {
		return nil
	}

	image, err := anyImage(existing)
	if err != nil {
		return fmt.Errorf("read the existing %s: %w", tag, err)
	}
	config, err := image.ConfigFile()
	if err != nil {
		return fmt.Errorf("read the existing %s: %w", tag, err)
	}
	isRelease := config.Config.Labels[versionLabel] == tag.Identifier()
	if isRelease {
		return fmt.Errorf("%s is a release already, with other content: choose another VERSION", tag)
	}
	return nil
}

// anyImage returns the image itself, or the first image of an index.
func anyImage(existing *remote.Descriptor) (v1.Image, error) {
	if !existing.MediaType.IsIndex() {
		return existing.Image()
	}
	index, err := existing.ImageIndex()
	if err != nil {
		return nil, err
	}
	manifest, err := index.IndexManifest()
	if err != nil {
		return nil, err
	}
	if len(manifest.Manifests) == 0 {
		return nil, errors.New("it contains no image")
	}
	return index.Image(manifest.Manifests[0].Digest)
}
