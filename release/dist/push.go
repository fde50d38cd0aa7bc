package dist

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"helm.sh/helm/v4/pkg/registry"
	"oras.land/oras-go/v2/registry/remote/auth"
	"oras.land/oras-go/v2/registry/remote/retry"

	"github.com/spokedns/spokedns/release/chartdoc"
	"github.com/spokedns/spokedns/release/images"
)

// chartPrefix begins the repositories of charts, because a chart and an image can have the same name.
const chartPrefix = "charts/"

// CheckPush reports what users must prepare before the release of a checkout can be pushed to a registry and path.
func CheckPush(ctx context.Context, root, to string) error {
	repositories, err := images.Programs(root)
	if err != nil {
		return err
	}
	charts, err := chartdoc.Charts(root)
	if err != nil {
		return err
	}
	for _, dir := range charts {
		repositories = append(repositories, chartPrefix+filepath.Base(dir))
	}
	_, err = images.Open(ctx, to, repositories, remote.DefaultTransport)
	return err
}

// Push pushes the images and charts of the release in dir to a registry and path, and returns their references with digests, which a
// pipeline signs.
func Push(ctx context.Context, dir, to string, built []images.Image, source images.Source) (refs []string, err error) {
	for _, image := range built {
		destination, err := images.Open(ctx, to, []string{image.Program}, remote.DefaultTransport)
		if err != nil {
			return refs, err
		}
		for _, ref := range image.Refs {
			if err := destination.Push(ctx, image, ref[strings.LastIndex(ref, ":")+1:]); err != nil {
				return refs, err
			}
		}
		refs = append(refs, destination.Ref(image.Program, source.Release)+"@"+image.Digest.String())
	}
	archives, err := filepath.Glob(filepath.Join(dir, "charts", "*.tgz"))
	if err != nil {
		return refs, err
	}
	for _, archive := range archives {
		ref, err := pushChart(ctx, archive, to, source)
		if err != nil {
			return refs, err
		}
		refs = append(refs, ref)
	}
	return refs, nil
}

// pushChart pushes a chart as an OCI artifact, with the logins that the images use.
func pushChart(ctx context.Context, archive, to string, source images.Source) (string, error) {
	chartName := chartPrefix + strings.TrimSuffix(filepath.Base(archive), "-"+source.Release+".tgz")
	destination, err := images.Open(ctx, to, []string{chartName}, remote.DefaultTransport)
	if err != nil {
		return "", err
	}
	login, err := destination.Login(ctx, chartName)
	if err != nil {
		return "", err
	}
	credential := func(context.Context, string) (auth.Credential, error) {
		return auth.Credential{Username: login.Username, Password: login.Password, RefreshToken: login.IdentityToken}, nil
	}
	options := []registry.ClientOption{registry.ClientOptAuthorizer(auth.Client{Client: retry.DefaultClient, Credential: credential})}
	tag, err := name.NewTag(destination.Ref(chartName, source.Release))
	if err != nil {
		return "", err
	}
	if tag.Scheme() == "http" {
		options = append(options, registry.ClientOptPlainHTTP())
	}
	client, err := registry.NewClient(options...)
	if err != nil {
		return "", err
	}

	chart, err := os.ReadFile(archive)
	if err != nil {
		return "", err
	}
	pushed, err := client.Push(chart, tag.Name(), registry.PushOptCreationTime(source.Time.UTC().Format(time.RFC3339)))
	if err != nil {
		return "", fmt.Errorf("push %s: %w", tag, err)
	}
	return tag.Name() + "@" + pushed.Manifest.Digest, nil
}
