package plan

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/internal/manifest"
	"github.com/spokedns/spokedns/webhook/internal/simulation"
)

// base is what --diff compares with: old manifests, an old configuration, both or neither.
type base struct {
	manifests, config string            // paths
	objects           *manifest.Objects // nil without manifests
	errors            []string          // they are only notes of the plan, because the change may correct them
}

// readOld sorts the paths of --diff by their content, and reads the manifests.
func (own *flags) readOld() (*base, error) {
	old := &base{}
	for _, path := range own.Diff {
		slot, kind := &old.config, "configuration files"
		if len(own.File) > 0 && manifest.In(path) {
			slot, kind = &old.manifests, "manifests"
		}
		if *slot != "" {
			return nil, fmt.Errorf("--diff: %s and %s are both taken for %s: must be one configuration file and, with --file, "+
				"one existing folder or file with manifests", *slot, path, kind)
		}
		*slot = path
	}
	if old.manifests == "" {
		return old, nil
	}
	var problems []manifest.Problem
	old.objects, problems = manifest.Read(manifest.Input{
		Paths: []string{old.manifests}, Namespace: own.Namespace, Address: own.Address,
		Previous: &manifest.Objects{}, // a folder may have been empty
	})
	for _, problem := range problems {
		old.errors = append(old.errors, "--diff: "+problem.Error())
	}
	return old, nil
}

// publish publishes old manifests in empty zones, with which the simulation of f then continues. Without old manifests, it returns the
// zones that the old configuration leads to, if there is one.
func (b *base) publish(ctx context.Context, f *config.File, settings *simulation.Settings) (map[string]simulation.Zones, error) {
	switch {
	case b.objects == nil && b.config == "":
		return nil, nil
	case b.objects == nil:
		return settings.ZonesWith(ctx, b.config)
	case b.config == "":
		return nil, settings.ContinueAfter(ctx, b.objects, f, f)
	}
	old, err := settings.Invocation.OtherFile(b.config)
	if mistakes, invalid := errors.AsType[config.Mistakes](err); invalid {
		first, _, _ := strings.Cut(mistakes.Error(), "\n")
		b.errors = append(b.errors, "--diff: the old configuration is empty or invalid, so all names are planned as new: "+first)
		settings.EmptyZones = true
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	old.Kubernetes.Enabled = true
	return nil, settings.ContinueAfter(ctx, b.objects, old, f)
}
