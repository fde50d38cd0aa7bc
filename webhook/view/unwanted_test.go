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
		label          string // replaces the object in the ownership record
		isFromTemplate bool
		isDeleted      bool
		wantClusters   int // how many clusters still have records for the name
	}{
		"the object exists":              {wantClusters: 2},
		"the object is deleted":          {isDeleted: true, wantClusters: 1},
		"the host comes from a template": {isFromTemplate: true, wantClusters: 2},
		"the kind is not watched":        {label: "node//one", isFromTemplate: true, wantClusters: 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				all := sharingClusters(t, "blue", "green")
				blue, green := &all[0], &all[1]
				blue.setObjects([]object{blue.ingress("www", host, "203.0.113.1")})
				blue.runCycle(t)

				// Green shares the name as a standby, so its records are stored, but are not in the answer.
				green.setShare(t, &policy.Share{Mode: policy.ShareFirst, Priority: 20})
				standby := green.ingress("www", host, "203.0.113.2")
				if c.isFromTemplate {
					standby.claim.Hosts = nil // external-dns generates the host, so the object does not contain it
				}
				if c.label != "" {
					standby.endpoints[0].Labels[endpoint.ResourceLabelKey] = c.label
				}
				green.setObjects([]object{standby})
				green.runCycle(t)

				// From now on, green's webhook runs without its external-dns.
				if c.isDeleted {
					green.setObjects(nil)
				}
				if err := green.webhook.UpdateSharedNames(t.Context()); err != nil {
					t.Fatal(err)
				}
				blue.runCycle(t)
				if parts := blue.rig.Explain(host)[0].Parts; len(parts) != c.wantClusters {
					t.Errorf("the name has the records %v, want those of %d clusters", parts, c.wantClusters)
				}
			})
		})
	}
}
