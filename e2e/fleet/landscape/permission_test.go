package landscape_test

import (
	"testing"
	"time"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/e2e/fleet/landscape"
)

// A cluster's status names a missing permission, and the rollout continues once it is granted.
func TestAPermissionIsMissing(t *testing.T) {
	f := newFleet(t)
	c := f.Clusters[landscape.East]
	role, err := c.Kubectl(t.Context(), "", "get", "role", "spokedns-corednsconfig", "--namespace=kube-system", "--output=yaml")
	f.must(err)
	const rulesWithoutSecrets = `[{"apiGroups": [""], "resources": ["configmaps", "services", "pods"], "verbs": ["get", "list"]}]`
	_, err = c.Kubectl(t.Context(), "", "patch", "role", "spokedns-corednsconfig", "--namespace=kube-system", "--type=json",
		`--patch=[{"op": "replace", "path": "/rules", "value": `+rulesWithoutSecrets+`}]`)
	f.must(err)

	f.forwardZones(westZone)
	f.awaitReady(westID)
	f.awaitState(eastID, v1alpha1.StateUnreachable, `cannot get resource "secrets"`)

	_, err = c.Kubectl(t.Context(), role, "replace", "--force", "--filename", "-")
	f.must(err)
	granted := time.Now()
	f.awaitReady(eastID)
	t.Logf("ready %s after the permission was granted", time.Since(granted).Round(time.Second))
	f.stopAndCheckLookups(landscape.West)
	f.stopAndCheckLookups(landscape.East)
}
