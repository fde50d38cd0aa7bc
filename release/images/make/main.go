// Command make implements `make images`: it builds the images of this checkout, prints their sizes, and optionally pushes them.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"

	"github.com/google/go-containerregistry/pkg/v1/remote"

	"github.com/spokedns/spokedns/release/checkout"
	"github.com/spokedns/spokedns/release/images"
)

func main() {
	programs := flag.String("programs", "", "comma-separated programs to build (default: all)")
	architectures := flag.String("arch", runtime.GOARCH, "comma-separated architectures of the images, as in GOARCH")
	registry := flag.String("registry", images.Registry, "host and path of the images")
	push := flag.Bool("push", false, "push the images to the registry, too")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, images.SplitList(*programs), images.SplitList(*architectures), *registry, *push)
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "images: %v\n", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, programs, architectures []string, registry string, push bool) (err error) {
	registry = strings.TrimSuffix(registry, "/")
	if err := images.CheckRegistry(registry); err != nil {
		return err
	}
	root := checkout.Root()
	if len(programs) == 0 {
		if programs, err = images.Programs(root); err != nil {
			return err
		}
	}
	source, err := images.SourceOf(ctx, root, os.Getenv)
	if err != nil {
		return err
	}

	build := images.Options{Root: root, Dir: root, Programs: programs, Architectures: architectures, Registry: registry, Source: source}
	if err := build.Check(); err != nil {
		return err
	}
	var destination images.Destination
	if push {
		if destination, err = images.Open(ctx, registry, programs, remote.DefaultTransport); err != nil {
			return err
		}
		fmt.Println(images.PullAdvice(registry))
	}

	built, err := images.Build(ctx, build)
	if err != nil {
		return err
	}
	for _, image := range built {
		releaseRef, versionRef := image.Refs[0], image.Refs[1]
		fmt.Printf("%s\n", releaseRef)
		fmt.Printf("    also %s\n    %s\n", versionRef, image.Digest)
		for _, arch := range architectures {
			fmt.Printf("    %-6s %5.1f MB compressed\n", arch, float64(image.Sizes[arch])/1e6)
		}
	}

	if !push {
		fmt.Printf("archives and bills of materials are in bin/images; PUSH=1 REGISTRY=... pushes\n")
		return nil
	}
	_, err = destination.PushBuild(ctx, built, source.Version, source.Tags(), os.Stdout)
	return err
}
