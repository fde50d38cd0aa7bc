package intree

import "testing"

func TestProviderOf(t *testing.T) {
	for property, want := range map[string]string{
		"aws/weight": "aws", "azure/tags": "azure", "coredns/group": "coredns", "scw/priority": "scaleway",
		"cloudflare/proxied": "cloudflare", "external-dns.alpha.kubernetes.io/cloudflare-proxied": "cloudflare",
		"webhook/aws-weight": "", "alias": "",
	} {
		if got := ProviderOf(property); got != want {
			t.Errorf("%s belongs to %q, want %q", property, got, want)
		}
	}
}
