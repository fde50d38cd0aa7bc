package dialect

import "testing"

func TestVersionInAnImage(t *testing.T) {
	for image, want := range map[string]string{
		"registry.k8s.io/coredns/coredns:v1.12.1":       "1.12.1",
		"coredns/coredns:latest":                        "unknown",
		"registry.k8s.io/dns/k8s-dns-node-cache:1.26.4": "unknown",
		"registry.k8s.io/dns/k8s-dns-node-cache:1.26.5": "1.12.2",
		"example.org/dns:1.26.5":                        "unknown",
	} {
		if got := versionIn(image).String(); got != want {
			t.Errorf("%s has CoreDNS %s, want %s", image, got, want)
		}
	}
}
