package release

import (
	"context"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	ociregistry "github.com/google/go-containerregistry/pkg/registry"

	"github.com/spokedns/spokedns/release/dist"
	"github.com/spokedns/spokedns/release/images"
)

// publish pushes the releases to a registry that only the host and the cluster reach. The node uses it as a mirror of images.Registry.
func (e *Environment) publish(ctx context.Context) error {
	dir := filepath.Join(e.Dir, "registry")
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", net.JoinHostPort(e.Cluster.HostIP.String(), "0"))
	if err != nil {
		return err
	}
	blobs := ociregistry.NewDiskBlobHandler(dir)
	e.registry = &http.Server{
		Handler:           ociregistry.New(ociregistry.WithBlobHandler(blobs), ociregistry.Logger(log.New(io.Discard, "", 0))),
		ReadHeaderTimeout: time.Minute,
	}
	go func() { _ = e.registry.Serve(listener) }()

	host, path, _ := strings.Cut(images.Registry, "/")
	if err := e.Cluster.Mirror(host, listener.Addr().String()); err != nil {
		return err
	}
	e.chartPrefix = listener.Addr().String() + "/" + path + "/charts/"
	for _, b := range e.built {
		if _, err := dist.Push(ctx, b.dir, listener.Addr().String()+"/"+path, b.images, b.source); err != nil {
			return err
		}
	}
	return nil
}
