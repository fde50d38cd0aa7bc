// Package check implements `spokedns --check`: it reports mistakes in a configuration, and describes its rules.
package check

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/commandline"
	"github.com/spokedns/spokedns/webhook/view"
)

// Run returns the mistakes in a configuration, or prints warnings and a description of its rules.
func Run(ctx context.Context, in *commandline.Invocation, f *config.File, stdout io.Writer) error {
	if currentJob() == installedJob {
		return checkInstalled(ctx, f, leaderOf(in, f), stdout)
	}
	warnings, mistake := chartFindings()
	if mistake != "" {
		return errors.New(mistake)
	}
	fmt.Fprint(stdout, warnings)
	absent, err := checkFiles(f, stdout)
	if err != nil {
		return err
	}
	for _, file := range absent {
		fmt.Fprintln(stdout, describeAbsent(file, os.Getenv("SECRET_MOUNTS")))
	}
	for _, warning := range slices.Concat(f.Doubts(), f.Policy().UnusedTargets(nil)) {
		fmt.Fprintf(stdout, "WARNING: %v\n", warning)
	}
	if err := checkAccess(ctx, f, stdout); err != nil {
		return err
	}
	description := f.Describe()
	if currentJob() != outsideJob { // Helm prints the output as one line of its log
		description = "The configuration is valid.\n"
	}
	_, err = io.WriteString(stdout, description)
	return err
}

// checkFiles opens the backends, and returns errors in the files that they read, and in rules that they do not support. It ignores other
// errors, such as a missing environment variable, because the webhook may run elsewhere. absent are files that do not exist here.
func checkFiles(f *config.File, stdout io.Writer) (absent []string, err error) {
	log := slog.New(slog.DiscardHandler)
	var noneInUse []backendkind.Opened
	backends, err := new(backendkind.Opener).OpenAll(f.Views, noneInUse, view.NewMetrics(prometheus.NewRegistry()), log)
	defer backendkind.Close(backends, noneInUse, log)
	if err == nil {
		return nil, backendkind.CheckSharing(f, backends)
	}
	absent, err = splitFileErrors(err)
	if err != nil && currentJob() == lenientJob {
		fmt.Fprintf(stdout, "WARNING: %v. This release may correct that. Run spokedns doctor afterwards.\n", err)
		return absent, nil
	}
	return absent, err
}

// splitFileErrors divides the errors about files, and drops all others. If a file's directory is empty or missing, the file is only absent.
// If the directory has files, the error is a mistake: the file is invalid, or has another name.
func splitFileErrors(err error) (absent []string, mistakes error) {
	if all, ok := err.(interface{ Unwrap() []error }); ok {
		var found []error
		for _, sub := range all.Unwrap() {
			more, subErr := splitFileErrors(sub)
			absent = append(absent, more...)
			found = append(found, subErr)
		}
		return absent, errors.Join(found...)
	}
	mistake, ok := errors.AsType[*setting.Error](err)
	isAboutFile := ok && strings.HasSuffix(mistake.Field, "File") && mistake.Value != ""
	if !isAboutFile {
		return nil, nil
	}
	path := mistake.Value
	if !hasFiles(filepath.Dir(path)) && secret.Shown(mistake.Field, path) == path { // the secret itself is no absent file
		return []string{path}, nil
	}
	_, statErr := os.Stat(path)
	if name := secretOf(path, os.Getenv("SECRET_MOUNTS")); name != "" && errors.Is(statErr, fs.ErrNotExist) {
		want := fmt.Sprintf("Secret %s must have the key %s: %s", name, filepath.Base(path), mistake.Want)
		return nil, &setting.Error{Field: mistake.Field, Value: path, Want: want}
	}
	return nil, mistake
}

// secretOf returns the Secret that should have a file, or "". mounts are the Secrets mounted by the chart, as NAME=DIRECTORY separated by
// spaces.
func secretOf(file, mounts string) string {
	for mount := range strings.FieldsSeq(mounts) {
		if name, dir, _ := strings.Cut(mount, "="); strings.HasPrefix(file, strings.TrimSuffix(dir, "/")+"/") {
			return name
		}
	}
	return ""
}

// describeAbsent formats the message about an absent file.
func describeAbsent(file, mounts string) string {
	if name := secretOf(file, mounts); name != "" {
		return fmt.Sprintf("WARNING: Secret %s does not exist: create it, unless this release does. The webhook starts only when it can read %s",
			name, file)
	}
	return file + " was not checked, because it does not exist here"
}

// hasFiles reports whether a directory has files. If not, its Secret may be created later. The volume of an empty Secret only has names
// that begin with two dots.
func hasFiles(dir string) bool {
	entries, _ := os.ReadDir(dir) // a missing directory has no files
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return !strings.HasPrefix(e.Name(), "..") })
}
