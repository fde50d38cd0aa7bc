package demo

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

//go:embed samples/*.yaml
var samples embed.FS

// Rules is the name of the sample that is the webhook's configuration. The others are manifests.
const Rules = "rules.yaml"

// Write writes the rules to a folder, and the manifests if manifests is set. It keeps existing rules, and writes nothing if there are other
// files, because these are the user's. fresh reports whether the folder now contains exactly the samples.
func Write(folder string, manifests bool) (fresh bool, err error) {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return false, err
	}
	existing, err := os.ReadDir(folder)
	if err != nil {
		return false, err
	}
	all, err := samples.ReadDir("samples")
	if err != nil {
		return false, err
	}

	hasOtherFiles := slices.ContainsFunc(existing, func(file fs.DirEntry) bool { return file.Name() != Rules })
	if hasOtherFiles {
		return manifests && len(existing) == len(all) && hasUnchangedSamples(folder, all), nil
	}

	lacksRules := len(existing) == 0
	for _, file := range all {
		isNeeded := manifests
		if file.Name() == Rules {
			isNeeded = lacksRules
		}
		if !isNeeded {
			continue
		}
		if err := writeSample(folder, file.Name()); err != nil {
			return false, err
		}
	}
	return manifests && hasUnchangedSamples(folder, all), nil
}

func writeSample(folder, name string) error {
	text, err := samples.ReadFile("samples/" + name)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(folder, name), text, 0o644)
}

// hasUnchangedSamples reports whether a folder has all these samples with their original content.
func hasUnchangedSamples(folder string, files []fs.DirEntry) bool {
	for _, file := range files {
		original, sampleErr := samples.ReadFile("samples/" + file.Name())
		inFolder, folderErr := os.ReadFile(filepath.Join(folder, file.Name()))
		if sampleErr != nil || folderErr != nil || !bytes.Equal(inFolder, original) {
			return false
		}
	}
	return true
}

// Check compares the table with the expected answers for the unchanged samples, and returns an error for each difference.
func (t *Table) Check() error {
	var errs []error
	answers := t.answers()
	for _, want := range []struct{ host, recordType, public, internal string }{
		{"admin.example.org", "A", "", "10.20.0.11"},
		{"api.example.org", "A", "203.0.113.10", "10.20.0.20"},
		{"blog.example.org", "A", "203.0.113.10", "10.20.0.40"},
		{"mqtt.example.org", "A", "203.0.113.10", "10.20.0.30"},
		{"mqtt.example.org", "AAAA", "", "fd00:20::30"},
		{"shop.example.org", "A", "203.0.113.10", "10.20.0.10"},
		{"wiki.example.org", "A", "", "10.20.0.21"},
	} {
		byView := answers[rowKey{want.host, want.recordType}]
		if byView == nil {
			errs = append(errs, fmt.Errorf("%s is missing", want.host))
			continue
		}
		for view, values := range map[string]string{"public": want.public, "internal": want.internal} {
			if got := strings.Join(byView[view].Values, " "); got != values {
				errs = append(errs, fmt.Errorf("%s %s: the %s DNS answers %q, want %q", want.host, want.recordType, view, got, values))
			}
		}
	}
	return errors.Join(errs...)
}
