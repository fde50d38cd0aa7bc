package cli

import (
	"strings"
	"testing"
)

func TestPlanSaysHowToContinueWithoutTheSecretOfThePod(t *testing.T) {
	const mountPath = "/var/run/spokedns-test/0"
	mounted := strings.NewReplacer(
		"volumes: [", "volumes: [{name: secret-0, secret: {secretName: my-key}}, ",
		"volumeMounts: [", "volumeMounts: [{name: secret-0, mountPath: "+mountPath+"}, ",
		"/none", mountPath+"/secret",
	).Replace(renderedRelease)
	release := tempFile(t, "release.yaml", mounted)
	like := []string{"--like=" + release, "--kubeconfig=" + clusterRequesting(t, "shop.example.org")}

	wantPlan(t, noStdin, like, exitError, "has the Secret my-key", "--empty-zones", "--diff=", "dryRun", absent(mountPath))
	wantPlan(t, noStdin, append(like, "--empty-zones"), exitChanges, "+ shop.example.org")
	wantPlan(t, noStdin, append(like, "--diff="+release), exitUnchanged, "1 unchanged")

	// A path that is in no Secret is the user's own, and may be wrong.
	like[0] = "--like=" + tempFile(t, "release.yaml", renderedRelease)
	wantPlan(t, noStdin, like, exitError, "/none", absent("Secret"))

	withoutKey := strings.Replace(renderedRelease, ", tsig: {name: k, secretFile: /none}", "", 1)
	like[0] = "--like=" + tempFile(t, "release.yaml", withoutKey)
	wantPlan(t, noStdin, like, exitError, "127.0.0.1:1", "--empty-zones")
}
