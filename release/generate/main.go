// Command generate regenerates each chart's schema and README table, the chart files that come from the programs, the kustomize bases,
// and the manual's reference lists and copies of files. `make generate` runs it.
package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"

	"github.com/spokedns/spokedns/release/chartdoc"
	"github.com/spokedns/spokedns/release/checkout"
	"github.com/spokedns/spokedns/release/manual"
	"github.com/spokedns/spokedns/release/manual/reference"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "generate:", err)
		os.Exit(1)
	}
}

func run() error {
	charts, err := chartdoc.Charts(checkout.Root())
	if err != nil {
		return err
	}
	files, err := chartdoc.FromPrograms(context.Background(), checkout.Root())
	if err != nil {
		return err
	}
	helm, err := checkout.Tool("helm")
	if err != nil {
		return err
	}
	for _, dir := range charts {
		generated, err := chartdoc.Generated(dir)
		if err != nil {
			return err
		}
		maps.Copy(files, generated)
	}
	// The schemas are written before the bases are rendered, because helm refuses values that a schema does not know.
	if err := write(files); err != nil {
		return err
	}
	base, err := chartdoc.Kustomize(context.Background(), checkout.Root(), helm)
	if err != nil {
		return err
	}
	if err := write(base); err != nil {
		return err
	}
	pages, err := reference.Pages(context.Background(), checkout.Root())
	if err != nil {
		return err
	}
	if err := write(pages); err != nil {
		return err
	}
	return updateShownFiles()
}

func updateShownFiles() error {
	outdated, err := manual.Outdated(os.DirFS(checkout.Root()))
	if err != nil {
		return err
	}
	files := map[string]string{}
	for path, page := range outdated {
		files[filepath.Join(checkout.Root(), path)] = page
	}
	return write(files)
}

func write(files map[string]string) error {
	for path, content := range files {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			return err
		}
	}
	return nil
}
