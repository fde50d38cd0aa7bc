package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The samples are shared with `spokedns demo`.
const (
	sampleFolder = "webhook/internal/command/demo/samples"
	rulesFile    = "rules.yaml"
	traefikFile  = "blog.yaml" // these clusters do not have the CRDs of Traefik
)

// samples returns the manifests. The API server ignores their statuses; cloud writes them.
func samples() (string, error) {
	files, err := filepath.Glob(filepath.Join(stack.Root(), sampleFolder, "*.yaml"))
	if err != nil {
		return "", err
	}
	var texts []string
	skipped := func(file string) bool { return filepath.Base(file) == rulesFile || filepath.Base(file) == traefikFile }
	for _, file := range slices.DeleteFunc(files, skipped) {
		text, err := os.ReadFile(file)
		if err != nil {
			return "", err
		}
		texts = append(texts, string(text))
	}
	return strings.Join(texts, "---\n"), nil
}

// rules returns the webhook's configuration, with these backends instead of the views' memory backends.
func rules(backends ...string) (string, error) {
	text, err := os.ReadFile(filepath.Join(stack.Root(), sampleFolder, rulesFile))
	config := string(text)
	for _, backend := range backends {
		config = strings.Replace(config, "memory: {}", backend, 1)
	}
	return config, err
}
