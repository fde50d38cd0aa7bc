package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Import makes the images known to the cluster, where pods find them by their references.
func (c *Cluster) Import(ctx context.Context, images ...Image) error {
	for _, image := range images {
		if err := c.importOne(ctx, image.Write); err != nil {
			return fmt.Errorf("import image %s: %w", image.Ref, err)
		}
	}
	return nil
}

// ImportArchives is like Import, for OCI archives that contain their references.
func (c *Cluster) ImportArchives(ctx context.Context, files ...string) error {
	for _, file := range files {
		err := c.importOne(ctx, func(w io.Writer) error {
			archive, err := os.Open(file)
			if err != nil {
				return err
			}
			defer archive.Close()
			_, err = io.Copy(w, archive)
			return err
		})
		if err != nil {
			return fmt.Errorf("import images of %s: %w", file, err)
		}
	}
	return nil
}

// Mirror makes the node pull the images of a registry (host or host:port) from a plain HTTP mirror at the address.
func (c *Cluster) Mirror(registry, address string) error {
	dir := filepath.Join(c.registries(), registry)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "hosts.toml"), fmt.Appendf(nil, "[host.%q]\n", "http://"+address), 0o644)
}

// registries returns the directory with containerd's registry configuration.
func (c *Cluster) registries() string { return filepath.Join(c.Dir, "registries") }

// importOne pipes the archive that write produces into containerd.
func (c *Cluster) importOne(ctx context.Context, write func(io.Writer) error) error {
	r, w := io.Pipe()
	written := make(chan error, 1)
	go func() {
		err := write(w)
		w.CloseWithError(err)
		written <- err
	}()

	cmd := c.Command(ctx, "ctr", "--namespace", "k8s.io", "images", "import", "-")
	cmd.Stdin = r
	_, err := output(cmd)
	r.Close() // if ctr has exited early, write now fails with io.ErrClosedPipe instead of blocking
	// A write error is more useful than ctr's error about the truncated image.
	if writeErr := <-written; writeErr != nil && !errors.Is(writeErr, io.ErrClosedPipe) {
		return writeErr
	}
	return err
}

// BIND is an image of a BIND server, made of Debian's packages on this machine.
func BIND(ctx context.Context, ref string, version stack.BINDVersion) (Image, error) {
	files, err := version.Files(ctx)
	return Image{Ref: ref, Files: files, Entrypoint: []string{"/named"}, User: "65532:65532"}, err
}

// imageReference is an image in a chart's values.
type imageReference struct{ Repository, Tag string }

// imageValues are the third-party images in the values of all charts.
type imageValues struct {
	ExternalDNS, Coredns, Etcd, Kubectl struct{ Image imageReference }
	// Image is BIND's, from the chart nameserver.
	Image imageReference
}

// readImageValues merges the values of a checkout's charts. A later chart overwrites the values of an earlier one.
func readImageValues(root string) (*imageValues, error) {
	var values imageValues
	for _, chart := range []string{"webhook", "central-dns", "nameserver"} {
		text, err := os.ReadFile(filepath.Join(root, "charts", chart, "values.yaml"))
		if err != nil {
			return nil, err
		}
		if err := yaml.Unmarshal(text, &values); err != nil {
			return nil, fmt.Errorf("values of chart %s: %w", chart, err)
		}
	}
	return &values, nil
}

// ChartImages returns the third-party images of a checkout's charts, with the references from the charts' values. They contain the programs
// of `make tools` and the newest BIND of `make packages`.
func ChartImages(ctx context.Context, root string) ([]Image, error) {
	values, err := readImageValues(root)
	if err != nil {
		return nil, err
	}

	versions, err := stack.BINDVersions(ctx)
	if err != nil {
		return nil, err
	}
	newest := versions[len(versions)-1]
	bind, err := BIND(ctx, values.Image.Repository+":"+values.Image.Tag, newest)
	if err != nil {
		return nil, err
	}

	images := []Image{bind}
	for _, program := range []struct {
		ref        imageReference
		tool, path string
	}{
		{values.ExternalDNS.Image, "external-dns-v0.24", "/external-dns"},
		{values.Coredns.Image, "coredns", "/coredns"},
		{values.Etcd.Image, "etcd-v3.6", "/usr/local/bin/etcd"},
		{values.Kubectl.Image, "kubectl", "/usr/local/bin/kubectl"},
	} {
		image, err := ToolImage(program.ref.Repository+":"+program.ref.Tag, program.tool, program.path)
		if err != nil {
			return nil, err
		}
		images = append(images, image)
	}
	return images, nil
}
