package dist

import (
	"fmt"
	"strings"

	"github.com/Masterminds/semver/v3"

	"github.com/spokedns/spokedns/release/images"
)

// Versioned returns the source with its Version and Release set to version: "1.2.3", "v1.2.3", or the output of git describe.
// The version must not be lower than that of the charts, which is source.Release on entry.
func Versioned(source images.Source, version string) (images.Source, error) {
	// Without tags, git describe prints only a commit, such as "3209993-dirty". The source then keeps its own version,
	// as it does if version is empty.
	commit, _, _ := strings.Cut(version, "-")
	isOnlyACommit := strings.HasPrefix(source.Revision, commit)
	if !isOnlyACommit {
		source.Version = strings.TrimPrefix(version, "v")
	}
	next, err := semver.StrictNewVersion(source.Version)
	if err != nil {
		return source, fmt.Errorf("VERSION: %q: %w; must be a version such as 1.2.3", version, err)
	}

	// The comparison ignores the suffix that git describe adds after a tag, which would count as an earlier prerelease.
	withoutSuffix := semver.New(next.Major(), next.Minor(), next.Patch(), "", "")
	if charts, err := semver.StrictNewVersion(source.Release); err == nil && withoutSuffix.LessThan(charts) {
		return source, fmt.Errorf("VERSION: %q: must not be lower than %s, the version of the charts", version, charts)
	}
	source.Release = source.Version
	return source, nil
}
