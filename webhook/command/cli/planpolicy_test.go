package cli

import "testing"

// The edit changes the TTL of the A record, and removes the MX record. upsert-only keeps the MX record, which must not hide the change.
func TestPlanShowsAChangeBesideARecordThatThePolicyKeeps(t *testing.T) {
	const (
		address      = "{dnsName: a.example.org, recordType: A, targets: [10.0.0.1], recordTTL: 60}"
		withOtherTTL = "{dnsName: a.example.org, recordType: A, targets: [10.0.0.1], recordTTL: 90}"
		mail         = "{dnsName: a.example.org, recordType: MX, targets: [10 mx.example.net]}"
	)
	objectWith := func(records string) string {
		return "{apiVersion: externaldns.k8s.io/v1alpha1, kind: DNSEndpoint, metadata: {name: a}, spec: {endpoints: [" + records + "]}}"
	}
	checkPullRequests(t, map[string]pullRequest{
		"upsert-only": {
			old:     objectWith(address + ", " + mail),
			changed: objectWith(withOtherTTL),
			flags:   "-- --policy=upsert-only --managed-record-types=A --managed-record-types=MX",
			status:  exitChanges,
			want:    []string{"1 to change"},
		},
	})
}
