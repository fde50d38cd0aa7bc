package annotation

import (
	"testing"

	upstream "sigs.k8s.io/external-dns/source/annotations"
)

func FuzzIsTTLAgreesWithExternalDNS(f *testing.F) {
	for _, value := range []string{"", "0", "1", "+60", "-1", "5m", "5 min", "1.5s", "999ms", "2147483647", "2147483648", "600000h", " 60"} {
		f.Add(value)
	}
	f.Fuzz(func(t *testing.T, value string) {
		want := upstream.TTLFromAnnotations(map[string]string{upstream.TtlKey: value}, "ingress/shop/front").IsConfigured()
		if IsTTL(value) != want {
			t.Errorf("%q: got %t, want %t", value, !want, want)
		}
	})
}
