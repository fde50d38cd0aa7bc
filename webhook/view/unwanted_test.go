package view_test

import (
	"testing"
	"testing/synctest"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/policy"
)

// Without external-dns, records that are not in the answer are only withdrawn if their object is certainly gone.
func TestUnusedRecordsAreOnlyWithdrawnWithoutTheirObject(t *testing.T) {
	const host = "www.example.org"
	for name, c := range map[string]struct {
		label           string // replaces the object in the ownership record
		isFromTemplate  bool
		isDeleted       bool
		remainingOwners int
	}{
		"the object exists":              {remainingOwners: 2},
		"the object is deleted":          {isDeleted: true, remainingOwners: 1},
		"the host comes from a template": {isFromTemplate: true, remainingOwners: 2},
		"the kind is not watched":        {label: "node//one", isFromTemplate: true, remainingOwners: 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				all := sharingClusters(t, "blue", "green")
				blue, green := &all[0], &all[1]
				blue.setObjects([]object{blue.ingress("www", host, "203.0.113.1")})
				blue.runCycle(t)
				green.setShare(t, &policy.Share{Mode: policy.ShareFirst, Priority: 20})
				second := green.ingress("www", host, "203.0.113.2")
				if c.isFromTemplate {
					second.claim.Hosts = nil
				}
				if c.label != "" {
					second.endpoints[0].Labels[endpoint.ResourceLabelKey] = c.label
				}
				green.setObjects([]object{second})
				green.runCycle(t)
				if c.isDeleted {
					green.setObjects(nil)
				}
				if err := green.webhook.UpdateSharedNames(t.Context()); err != nil {
					t.Fatal(err)
				}
				blue.runCycle(t)
				if parts := blue.rig.Explain(host)[0].Parts; len(parts) != c.remainingOwners {
					t.Errorf("the name has the records %v, want those of %d clusters", parts, c.remainingOwners)
				}
			})
		})
	}
}
