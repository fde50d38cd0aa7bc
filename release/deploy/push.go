package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/v1/remote"

	"github.com/spokedns/spokedns/release/images"
)

// push builds and pushes the images, and returns their tag.
//
// It also moves the charts' default tag, so that the user's own Helm commands find the images. Other clusters may use that tag, so it
// keeps its architectures.
func push(ctx context.Context, build images.Options) (string, error) {
	if len(build.Programs) == 0 {
		return "", nil
	}
	destination, err := images.Open(ctx, build.Registry, build.Programs, remote.DefaultTransport)
	if err != nil {
		return "", err
	}
	isFirstPush := false
	for _, program := range build.Programs {
		existing, err := destination.Architectures(ctx, program, build.Source.Release)
		if err != nil {
			return "", err
		}
		build.Architectures = append(build.Architectures, existing...)
		isFirstPush = isFirstPush || len(existing) == 0
	}
	if len(build.Architectures) == 0 { // only joining clusters use the images
		build.Architectures = strings.Fields(usualArchitectures)
	}
	if isFirstPush {
		fmt.Println(images.PullAdvice(build.Registry))
	}
	build.Architectures = slices.Compact(slices.Sorted(slices.Values(build.Architectures)))

	built, err := buildImages(ctx, build)
	if err != nil {
		return "", err
	}
	return destination.PushBuild(ctx, built, build.Source.Version, []string{build.Source.Release}, os.Stdout)
}

func buildImages(ctx context.Context, build images.Options) ([]images.Image, error) {
	heading("images of %s for %s", strings.Join(build.Programs, ", "), strings.Join(build.Architectures, ", "))
	fmt.Println("The first build for an architecture takes about five minutes on two cores, and later ones seconds.")
	return images.Build(ctx, build)
}
