package dist

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/Masterminds/semver/v3"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/release/images"
)

// Last is the commit of the last release. The upgrade test starts from it, and the Makefile reads this line to compare the exported API.
const Last = "2aa01c8571918787c97af012a279c7d16c728646"

// Newer returns an error if programs or charts have changed since the last release, and the version is not higher than that release's.
// Nodes would continue to run the old images.
func Newer(ctx context.Context, root, version string) error {
	if err := ensureCommit(ctx, root, Last); err != nil {
		return err
	}
	chart, err := images.Git(ctx, root, "show", Last+":charts/spokedns/Chart.yaml")
	if err != nil {
		return err
	}
	var last struct{ Version string }
	if err := yaml.Unmarshal([]byte(chart), &last); err != nil {
		return err
	}

	now, err := semver.StrictNewVersion(version)
	if err != nil {
		return fmt.Errorf("version %q: %w", version, err)
	}
	before, err := semver.StrictNewVersion(last.Version)
	if err != nil {
		return err
	}
	if now.GreaterThan(before) {
		return nil
	}

	const exitFilesDiffer = 1
	_, err = images.Git(ctx, root, "diff", "--quiet", Last, "--", ".", ":!e2e", ":!release", ":!docs", ":!*_test.go", ":!*.md")
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == exitFilesDiffer {
		return fmt.Errorf("version %s: programs or charts have changed since release %s (%.7s); want a higher one: make dist VERSION=%s",
			version, before, Last, before.IncMinor())
	}
	return err
}

// Checkout extracts the files of a commit into a directory.
func Checkout(ctx context.Context, root, commit, dir string) error {
	if err := ensureCommit(ctx, root, commit); err != nil {
		return err
	}
	archive := filepath.Join(dir, "commit.tar")
	if _, err := images.Git(ctx, root, "archive", "--output", archive, commit); err != nil {
		return err
	}
	if out, err := exec.CommandContext(ctx, "tar", "-xf", archive, "-C", dir).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", archive, err, out)
	}
	return os.Remove(archive)
}

// LastWebhook builds the webhook of the last release in an empty directory, and returns its path.
func LastWebhook(ctx context.Context, root, dir string) (string, error) {
	if err := Checkout(ctx, root, Last, dir); err != nil {
		return "", err
	}
	program := filepath.Join(dir, "spokedns")
	build := exec.CommandContext(ctx, "go", "build", "-C", dir, "-ldflags=-s -w", "-o", program, "./webhook")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the last release: %w: %s", err, out)
	}
	return program, nil
}

// ensureCommit fetches a commit if the clone does not have it.
func ensureCommit(ctx context.Context, root, commit string) error {
	if _, err := images.Git(ctx, root, "cat-file", "-e", commit+"^{commit}"); err == nil {
		return nil
	}
	if _, err := images.Git(ctx, root, "fetch", "--quiet", "--depth=1", "origin", commit); err != nil {
		return fmt.Errorf("the last release is not in this clone, and cannot be fetched: %w", err)
	}
	return nil
}
