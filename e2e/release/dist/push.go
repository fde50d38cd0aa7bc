package dist

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"helm.sh/helm/v4/pkg/registry"

	"github.com/spokedns/spokedns/e2e/release/images"
)

// Push pushes the images and charts of the release in dir to a registry and path, and returns their references with digests, which a
// pipeline signs.
func Push(ctx context.Context, dir, to string, built []images.Image, source images.Source) (refs []string, err error) {
	for _, image := range built {
		image.Refs = slices.Clone(image.Refs)
		for i, ref := range image.Refs {
			nameAndTag := ref[strings.LastIndex(ref, "/"):] // such as "/webhook:1.2.3"
			image.Refs[i] = to + nameAndTag
		}
		if err := image.Push(ctx); err != nil {
			return refs, err
		}
		refs = append(refs, image.Refs[0]+"@"+image.Digest.String())
	}
	charts, err := pushCharts(dir, to, source)
	return append(refs, charts...), err
}

// pushCharts pushes the charts as OCI artifacts, with the login that the images use. Their path has charts/, because a chart and an
// image can have the same name.
func pushCharts(dir, to string, source images.Source) (refs []string, err error) {
	repository, err := name.NewRepository(to + "/charts")
	if err != nil {
		return nil, err
	}
	login, err := authn.DefaultKeychain.Resolve(repository)
	if err != nil {
		return nil, err
	}
	user, err := login.Authorization()
	if err != nil {
		return nil, err
	}
	options := []registry.ClientOption{registry.ClientOptBasicAuth(user.Username, user.Password)}
	if repository.Scheme() == "http" {
		options = append(options, registry.ClientOptPlainHTTP())
	}
	client, err := registry.NewClient(options...)
	if err != nil {
		return nil, err
	}

	archives, err := filepath.Glob(filepath.Join(dir, "charts", "*.tgz"))
	if err != nil {
		return nil, err
	}
	for _, archive := range archives {
		chart, err := os.ReadFile(archive)
		if err != nil {
			return refs, err
		}
		chartName := strings.TrimSuffix(filepath.Base(archive), "-"+source.Release+".tgz")
		ref := repository.Name() + "/" + chartName + ":" + source.Release
		pushed, err := client.Push(chart, ref, registry.PushOptCreationTime(source.Time.UTC().Format(time.RFC3339)))
		if err != nil {
			return refs, fmt.Errorf("push %s: %w", ref, err)
		}
		refs = append(refs, ref+"@"+pushed.Manifest.Digest)
	}
	return refs, nil
}
