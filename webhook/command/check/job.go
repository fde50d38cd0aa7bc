package check

import (
	"os"
	"strings"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

// The chart configures its Jobs with environment variables, so that --help only has the flags for users.

// job is the mode of a Job of the chart.
type job string

const (
	outsideJob   job = ""
	strictJob    job = "fail"
	lenientJob   job = "warn"      // the release may be about to replace the credentials and files, so their errors are only warnings
	installedJob job = "installed" // the release has been installed, and its webhook is asked
)

// currentJob returns the mode that the chart has set in the environment.
func currentJob() job {
	if j := job(os.Getenv("CHECK_ACCESS")); j == strictJob || j == lenientJob || j == installedJob {
		return j
	}
	return outsideJob
}

// usesOwnServer reports whether a view writes to a server of the release itself, whose keys and zones may be about to change.
func usesOwnServer(v config.View) bool {
	return backendkind.UsesServer(v.Backend.Settings, strings.Fields(os.Getenv("RELEASE_SERVERS")))
}

// releaseCommand returns how users run this program in the release's pod. It is "" in a Job that leaves the names to a later one.
func releaseCommand() string { return os.Getenv("RELEASE_COMMAND") }

// chartFindings returns what the chart has found missing in the cluster, which the Job may not read. The warnings are complete lines.
func chartFindings() (warnings, mistake string) {
	return os.Getenv("CHART_WARNINGS"), os.Getenv("CHART_ERROR")
}
