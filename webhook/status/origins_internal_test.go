package status

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
)

// origins gives one hint for each easily overlooked cause of a record. The keys of the table are parts of the expected hints.
func TestOrigins(t *testing.T) {
	const host = "www.example.org"
	const noHint = ""
	// Only annotations of external-dns may be shown, so the second one must never cause a hint.
	annotations := map[string]string{"external-dns.kubernetes.io/target": "10.0.0.1", "example.org/ttl": "confidential"}
	for want, objects := range map[string][]*claim.Claim{
		noHint: {{Ref: claim.Ref{Kind: "httproute"}, Annotations: annotations}, {}}, // the annotation target has no effect on a route
		`target="10.0.0.1", which external-dns uses instead of its status`: {{Annotations: annotations}},
		"until its finalizers are removed":                                 {{IsTerminating: true}},
		"has this name only in spec.tls":                                   {{OnlyInTLS: []string{host}}},
		"the addresses of nodes":                                           {{ServiceType: "NodePort"}},
		"the default class public applies":                                 {{IngressClass: "public", HasDefaultClass: true}},
		"is one of 2 objects with this name, and requests 10.0.0.2":        {{}, {Targets: []string{"10.0.0.2"}}},
	} {
		wantCount := 1
		if want == noHint {
			wantCount = 0
		}
		got := origins(objects, host)
		if len(got) != wantCount || !strings.Contains(strings.Join(got, ""), want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
