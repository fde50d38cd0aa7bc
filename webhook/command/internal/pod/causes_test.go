package pod

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

// The pod has no API server, so a search for network policies would panic.
func TestTheReleaseIsNotBlamedForTheResponseOfAService(t *testing.T) {
	p := &Pod{Namespace: "dns", replicas: []*corev1.Pod{{}}}
	for text, want := range map[string]int{
		"view public: gandi: list example.org: the API key or token is not accepted (401 Unauthorized)":            0,
		"view public: route53: list example.org: throttled: the requests per second are used up until the timeout": 0,
		"view public: gandi: list example.org: refused (401 Unauthorized)\ningresses: Unauthorized":                1,
	} {
		if got := p.PossibleCauses(t.Context(), text); len(got) != want {
			t.Errorf("%s: got %v, want %d causes", text, got, want)
		}
	}
}
