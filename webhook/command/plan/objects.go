package plan

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
)

// input returns how manifests are read for a dry run.
func (opts *flags) input(settings *dryrun.Settings) manifest.Input {
	in := manifest.Input{Namespace: opts.Namespace}
	if settings.Release != nil {
		in.Release = settings.Release.Objects
	}
	return in
}

// readObjects stores in settings where the dry run gets its objects: from the manifests of --file, or else from the cluster. The result
// only has the errors, warnings and notes about the manifests. Valid objects are planned despite errors. old is what --diff compares with.
func (opts *flags) readObjects(f *config.File, stdin io.Reader, settings *dryrun.Settings, old *base) (messages preview.Plan, err error) {
	if len(opts.File) == 0 {
		return messages, settings.UseCluster(f)
	}
	input := opts.input(settings)
	input.Paths = opts.File
	input.Stdin = stdin
	if old.objects != nil {
		// An invalid file keeps its old objects. They are found by their file, so the old paths are translated to the current ones.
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
			messages.Errors = append(messages.Errors, preview.Printable(warning.Error()))
		case warning.Serious:
			messages.Warnings = append(messages.Warnings, warning.Error())
		default:
			messages.Notes = append(messages.Notes, warning.Error())
		}
	}
	for _, problem := range problems {
		messages.Errors = append(messages.Errors, preview.Printable(problem.Error()))
	}
	if objects.Count == 0 && len(messages.Errors) > 0 {
		return messages, errors.New(strings.Join(messages.Errors, "\n"))
	}

	if old.objects != nil {
		for _, chart := range objects.UnrenderedChanges(old.objects) {
			messages.Warnings = append(messages.Warnings, fmt.Sprintf("host names in the values of %s have changed, which this plan does not show: "+
				"add the output of helm template to the manifests", chart))
		}
	}
	return messages, nil
}
