package main

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The samples are shared with `spokedns demo`.
const (
	sampleFolder = "webhook/command/demo/samples"
	rulesFile    = "rules.yaml" // the webhook's configuration, not a manifest
	traefikFile  = "blog.yaml"  // these clusters do not have the CRDs of Traefik
)

// samples returns the manifests as one YAML stream. The API server ignores their statuses; the simulated cloud writes them later.
func samples() (string, error) {
	files, err := filepath.Glob(filepath.Join(stack.Root(), sampleFolder, "*.yaml"))
	if err != nil {
		return "", err
	}
	var texts []string
	for _, file := range files {
		if name := filepath.Base(file); name == rulesFile || name == traefikFile {
			continue
		}
		text, err := os.ReadFile(file)
		if err != nil {
			return "", err
		}
		texts = append(texts, string(text))
	}
	return strings.Join(texts, "---\n"), nil
}

// rules returns the webhook's configuration with real backends, which are given as YAML.
func rules(publicBackend, internalBackend string) (string, error) {
	text, err := os.ReadFile(filepath.Join(stack.Root(), sampleFolder, rulesFile))
	if err != nil {
		return "", err
	}
	// The file has the public view first and the internal view second, each with this backend.
	const memoryBackend = "memory: {}"
	config := strings.Replace(string(text), memoryBackend, publicBackend, 1)
	return strings.Replace(config, memoryBackend, internalBackend, 1), nil
}
