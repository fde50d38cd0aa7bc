package images

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"sigs.k8s.io/yaml"
)

// Source identifies the code from which an image is built.
type Source struct {
	Release  string    // the charts' appVersion, such as "0.1.0", which is their default image tag
	Version  string    // what the program prints, and another tag
	Revision string    // the commit, with the suffix "-dirty" if there are uncommitted changes
	Time     time.Time // of the commit
}

// developmentVersion returns the version between releases: the next release and the first twelve digits of the revision.
func developmentVersion(release, revision string) string {
	commit, dirty, _ := strings.Cut(revision, "-")
	version := fmt.Sprintf("%s-%.12s", release, commit)
	if dirty != "" {
		version += "-" + dirty
	}
	return version
}

func (s Source) created() string { return s.Time.UTC().Format(time.RFC3339) }

// Tags returns an image's tags. A release has only one.
func (s Source) Tags() []string { return slices.Compact([]string{s.Release, s.Version}) }

// check rejects versions that are not valid tags.
func (s Source) check() error {
	for _, tag := range s.Tags() {
		if !regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}$`).MatchString(tag) {
			return fmt.Errorf("version %q: want letters, digits, dots, hyphens and underscores, as the tag of an image is made of", tag)
		}
	}
	return nil
}

// SourceOf reads a checkout's version, commit and time. The variables REVISION and SOURCE_DATE_EPOCH (in seconds, see
// reproducible-builds.org) take precedence over git, and are required outside a git checkout.
func SourceOf(ctx context.Context, root string, env func(string) string) (Source, error) {
	release, err := appVersion(filepath.Join(root, "charts", "spokedns", "Chart.yaml"))
	if err != nil {
		return Source{}, err
	}

	s := Source{Release: release, Revision: env("REVISION")}
	if s.Revision == "" {
		// With all tags excluded, git describe prints the full commit, and "-dirty" if there are changes.
		if s.Revision, err = Git(ctx, root, "describe", "--always", "--dirty", "--abbrev=40", "--exclude=*"); err != nil {
			return s, fmt.Errorf("revision: %w; outside of a git checkout give REVISION", err)
		}
	}
	s.Version = developmentVersion(s.Release, s.Revision)

	seconds := env("SOURCE_DATE_EPOCH")
	if seconds == "" {
		if seconds, err = Git(ctx, root, "show", "--no-patch", "--format=%ct", "HEAD"); err != nil {
			return s, fmt.Errorf("time of the commit: %w; outside of a git checkout give SOURCE_DATE_EPOCH", err)
		}
	}
	unix, err := strconv.ParseInt(seconds, 10, 64)
	if err != nil || unix < 0 {
		return s, fmt.Errorf("SOURCE_DATE_EPOCH: %q: want seconds since 1970", seconds)
	}
	s.Time = time.Unix(unix, 0).UTC()
	return s, nil
}

func appVersion(chart string) (string, error) {
	text, err := os.ReadFile(chart)
	if err != nil {
		return "", err
	}
	var c struct{ AppVersion string }
	if err := yaml.Unmarshal(text, &c); err != nil {
		return "", fmt.Errorf("%s: %w", chart, err)
	}
	if c.AppVersion == "" {
		return "", fmt.Errorf("%s: appVersion is not given", chart)
	}
	return c.AppVersion, nil
}

// Git runs git in a checkout and returns its output.
func Git(ctx context.Context, root string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "git", append([]string{"-C", root}, args...)...)
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w", args[0], err)
	}
	return strings.TrimSpace(string(out)), nil
}
