// Package checkout finds the checkout, its tools and its programs.
package checkout

import (
	"fmt"
	"os"
	"path/filepath"
)

// Root is the top of the checkout that the process was started in.
func Root() string {
	const hint = "start this inside a checkout of spokedns"
	dir, err := os.Getwd()
	if err != nil {
		panic(hint)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "release", "go.mod")); err == nil {
			return dir
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			panic(hint)
		}
		dir = parent
	}
}

// Tool is the path of a program that `make tools` built, "etcd" for example.
func Tool(name string) (string, error) {
	path := filepath.Join(Root(), ".tools", name)
	if _, err := os.Stat(path); err != nil {
		return "", fmt.Errorf("%s is missing: run `make tools`: %w", name, err)
	}
	return path, nil
}
