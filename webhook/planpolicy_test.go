package main

import "testing"

func TestPlanShowsAChangeBesideARecordThatThePolicyKeeps(t *testing.T) {
	const (
		object = "{apiVersion: externaldns.k8s.io/v1alpha1, kind: DNSEndpoint, metadata: {name: a}, spec: {endpoints: ["
		record = "{dnsName: a.example.org, recordType: "
	)
	checkPullRequests(t, map[string]pullRequest{"upsert-only": {
		old:     object + record + "A, targets: [10.0.0.1], recordTTL: 60}, " + record + "MX, targets: [10 mx.example.net]}]}}",
		changed: object + record + "A, targets: [10.0.0.1], recordTTL: 90}]}}",
		flags:   "-- --policy=upsert-only --managed-record-types=A --managed-record-types=MX", status: 2, want: "1 to change",
	}})
}
