package images

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"
)

// versionLabel is the label of an image with the version that its program prints.
const versionLabel = "org.opencontainers.image.version"

// errTagIsTaken is the result of a push to a tag that keeps another image.
var errTagIsTaken = errors.New("the tag keeps its image")

// PushBuild pushes the images of a build between releases with a tag of their own, and returns that. It also moves other tags to them,
// unless these belong to a release or are immutable.
func (d Destination) PushBuild(ctx context.Context, built []Image, version string, otherTags []string, log io.Writer) (string, error) {
	own := tagOf(version, built)
	for _, image := range built {
		existed, err := d.pushIfMissing(ctx, image, own)
		switch {
		case err != nil:
			return "", err
		case existed:
			fmt.Fprintln(log, "the registry already has", d.Ref(image.Program, own))
		default:
			fmt.Fprintln(log, "pushed", d.Ref(image.Program, own))
		}
		for _, tag := range otherTags {
			switch err := d.Push(ctx, image, tag); {
			case errors.Is(err, errTagIsTaken):
				fmt.Fprintf(log, "    %v\n    If you run Helm yourself, set this program's image.tag to %s.\n", err, own)
			case err != nil:
				return "", err
			default:
				fmt.Fprintln(log, "    also as", tag)
			}
		}
	}
	return own, nil
}

// tagOf returns a tag that changes with the content of the images, because nodes do not pull a tag again, and tags can be immutable. All
// images share it, because joining clusters get the webhook with the tag of corednsconfig.
func tagOf(version string, built []Image) string {
	hash := sha256.New()
	for _, image := range built {
		hash.Write([]byte(image.Digest.Hex))
	}
	return fmt.Sprintf("%s-%.4x", version, hash.Sum(nil))
}

// Ref returns the reference of a program's image.
func (d Destination) Ref(program, tag string) string { return d.registry + "/" + program + ":" + tag }

// Push pushes an image with one tag. It does not replace a release, because nodes that have its image do not fetch another one with the
// same tag.
func (d Destination) Push(ctx context.Context, image Image, tag string) error {
	_, err := d.pushIfMissing(ctx, image, tag)
	return err
}

// pushIfMissing is Push, and also reports whether the tag had this image before.
func (d Destination) pushIfMissing(ctx context.Context, image Image, tag string) (existed bool, _ error) {
	r, ref := d.repositories[image.Program], d.Ref(image.Program, tag)
	options, err := r.options(ctx)
	if err != nil {
		return false, err
	}
	existing, err := pushed(r.Tag(tag), options)
	if err != nil {
		return false, err
	}
	if existing != nil {
		if existing.Digest == image.Digest {
			return true, nil
		}
		version, err := versionOf(existing)
		if err != nil {
			return false, fmt.Errorf("read the existing %s: %w", ref, err)
		}
		if isRelease := version == tag && !strings.HasSuffix(tag, "-dirty"); isRelease {
			return false, fmt.Errorf("%s is a release already, with other content, so %w", ref, errTagIsTaken)
		}
	}

	err = remote.WriteIndex(r.Tag(tag), image.index, options...)
	// Each registry has another status and code for an immutable tag.
	response, hasResponded := errors.AsType[*transport.Error](err)
	switch {
	case existing != nil && hasResponded && !response.Temporary():
		return false, fmt.Errorf("%s: %w: %w", ref, errTagIsTaken, err)
	case err != nil:
		return false, fmt.Errorf("push %s: %w", ref, err)
	}
	return false, nil
}

// Architectures returns the architectures in the index that a program has with a tag, if it has one.
func (d Destination) Architectures(ctx context.Context, program, tag string) (architectures []string, err error) {
	r := d.repositories[program]
	options, err := r.options(ctx)
	if err != nil {
		return nil, err
	}
	existing, err := pushed(r.Tag(tag), options)
	if err != nil || existing == nil {
		return nil, err
	}
	index, err := v1.ParseIndexManifest(bytes.NewReader(existing.Manifest))
	if err != nil {
		return nil, fmt.Errorf("read the existing %s: %w", d.Ref(program, tag), err)
	}
	for _, image := range index.Manifests {
		if image.Platform != nil && image.Platform.OS == "linux" {
			architectures = append(architectures, image.Platform.Architecture)
		}
	}
	return architectures, nil
}

// pushed returns what a registry has under a tag, or nil.
func pushed(tag name.Tag, options []remote.Option) (*remote.Descriptor, error) {
	existing, err := remote.Get(tag, options...)
	response, hasResponded := errors.AsType[*transport.Error](err)
	if isMissing := hasResponded && response.StatusCode == http.StatusNotFound; err != nil && !isMissing {
		return nil, fmt.Errorf("read the existing %s: %w", tag, err)
	}
	return existing, nil
}

// versionOf returns the version of the program in an image.
func versionOf(existing *remote.Descriptor) (string, error) {
	image, err := anyImage(existing)
	if err != nil {
		return "", err
	}
	config, err := image.ConfigFile()
	if err != nil {
		return "", err
	}
	return config.Config.Labels[versionLabel], nil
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
