package plan

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/internal/dryrun"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/preview"
)

// input returns how manifests are read for a dry run.
func (opts *flags) input(settings *dryrun.Settings) manifest.Input {
	in := manifest.Input{Namespace: opts.Namespace}
	if settings.Release != nil {
		in.Release = settings.Release.Objects
	}
	return in
}

// readObjects sets the cluster or the manifests of a dry run. found only has the messages about the manifests; objects without errors
// are planned. With old manifests, the old objects of an invalid file are kept.
func (opts *flags) readObjects(f *config.File, stdin io.Reader, settings *dryrun.Settings, old *base) (found preview.Plan, err error) {
	if len(opts.File) == 0 {
		return found, settings.UseCluster(f)
	}
	input := opts.input(settings)
	input.Paths = opts.File
	input.Stdin = stdin
	if old.objects != nil {
		input.Previous = old.objects.MovedTo(old.manifests.name, opts.File[0])
	}
	objects, problems := manifest.Read(input)
	settings.UseManifests(objects)
	f.Kubernetes.Enabled = true

	for _, warning := range objects.Warnings {
		failsStrictPlan := opts.Strict && !old.hasMistake(warning)
		isError := failsStrictPlan || len(problems) > 0 // the warning may be the cause of the problems
		switch {
		case warning.Serious && isError:
			found.Errors = append(found.Errors, warning.Error())
		case warning.Serious:
			found.Warnings = append(found.Warnings, warning.Error())
		default:
			found.Notes = append(found.Notes, warning.Error())
		}
	}
	for _, problem := range problems {
		found.Errors = append(found.Errors, problem.Error())
	}
	if objects.Count == 0 && len(found.Errors) > 0 {
		return found, errors.New(strings.Join(found.Errors, "\n"))
	}

	if old.objects != nil {
		for _, chart := range objects.UnrenderedChanges(old.objects) {
			found.Warnings = append(found.Warnings, fmt.Sprintf("host names in the values of %s have changed, which this plan does not show: "+
				"add the output of helm template to the manifests", chart))
		}
	}
	return found, nil
}
