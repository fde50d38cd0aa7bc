package check

import "os"

// job is the mode of the chart's Job, which checks a configuration before Helm installs it.
type job string

const (
	outsideJob job = ""
	strictJob  job = "fail"
	lenientJob job = "warn" // the release may be about to replace the credentials and files, so their errors are only warnings
)

// currentJob returns the mode that the chart has set in the environment.
func currentJob() job {
	if j := job(os.Getenv("CHECK_ACCESS")); j == strictJob || j == lenientJob {
		return j
	}
	return outsideJob
}
