// Command make implements `make dist`: it builds a release of this checkout in dist/, and optionally pushes its images and charts.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/spokedns/spokedns/release/checkout"
	"github.com/spokedns/spokedns/release/dist"
	"github.com/spokedns/spokedns/release/images"
)

func main() {
	version := flag.String("version", "", "version of the release (default: the version of the charts, followed by the commit)")
	platforms := flag.String("platforms", "", "GOOS/GOARCH of the programs, separated by spaces; images are built only for Linux")
	registry := flag.String("registry", images.Registry, "host and path of the images")
	push := flag.Bool("push", false, "push the images and charts to the registry, too")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, *version, strings.Fields(*platforms), strings.TrimSuffix(*registry, "/"), *push)
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "dist: %v\n", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, version string, platforms []string, registry string, push bool) error {
	root := checkout.Root()
	source, err := images.SourceOf(ctx, root, os.Getenv)
	if err != nil {
		return err
	}
	platformsErr := dist.CheckPlatforms(ctx, platforms)
	registryErr := images.CheckRegistry(registry)
	if err := cmp.Or(platformsErr, registryErr); err != nil {
		return err
	}
	isLinux := func(platform string) bool { return strings.HasPrefix(platform, "linux/") }
	if push && !slices.ContainsFunc(platforms, isLinux) {
		return errors.New("PLATFORMS: must include linux/amd64 or linux/arm64 with PUSH=1, because charts need images")
	}
	if push {
		if err := dist.CheckPush(ctx, root, registry); err != nil {
			return err
		}
	}

	before := source.Release
	if source, err = dist.Versioned(source, version); err != nil {
		return err
	}
	isPrerelease := strings.Contains(source.Release, "-")
	if !isPrerelease {
		if err := raise(ctx, root, before, source.Release); err != nil {
			return err
		}
	}

	built, err := dist.Make(ctx, dist.Options{
		Root: root, Dir: filepath.Join(root, "dist"), Platforms: platforms, Registry: registry, Source: source,
	})
	if err != nil {
		return err
	}
	fmt.Printf("release %s is in dist/\n", source.Release)
	if !push {
		for _, image := range built {
			fmt.Println(image.Refs[0] + "@" + image.Digest.String())
		}
		return nil
	}

	dir := filepath.Join(root, "dist")
	pushed, err := dist.Push(ctx, dir, registry, built, source)
	if err != nil {
		return err
	}
	fmt.Println("pushed:\n" + strings.Join(pushed, "\n"))
	return os.WriteFile(filepath.Join(dir, "pushed"), []byte(strings.Join(pushed, "\n")+"\n"), 0o644) // a pipeline signs these
}

// raise checks the release's version and writes it into the checkout.
func raise(ctx context.Context, root, before, version string) error {
	if os.Getenv("REVISION") == "" { // REVISION is set where there is no git history to compare with
		if err := dist.Newer(ctx, root, version); err != nil {
			return err
		}
	}
	if version == before {
		return nil
	}
	if err := dist.Raise(ctx, root, version); err != nil {
		return err
	}
	fmt.Printf("the charts of this checkout have version %s now: commit them with the release\n", version)
	return nil
}
