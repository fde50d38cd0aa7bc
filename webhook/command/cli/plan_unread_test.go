package cli

import (
	"strings"
	"testing"
)

func TestPlanPromisesNoNameInAZoneThatItHasNotRead(t *testing.T) {
	const unread = "the zones were not read"
	manifests := tempFile(t, "shop.yaml", shop)
	release := []string{"--like=" + tempFile(t, "release.yaml", renderedRelease), "--file=" + manifests}
	otherZone := tempFile(t, "old.yaml", strings.Replace(renderedRelease, "example.org", "example.net", 1))
	for _, flag := range []string{"--output=text", "--output=markdown", "--output=json"} {
		wantPlan(t, noStdin, append(release, flag, "--diff="+otherZone), exitChanges, unread)
	}
	wantPlan(t, noStdin, append(release, "--output=markdown"), exitChanges, unread)
	wantPlan(t, noStdin, append(release, "--diff="+manifests), exitUnchanged, absent(unread))
}
