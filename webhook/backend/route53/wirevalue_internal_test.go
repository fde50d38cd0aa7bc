package route53

import "testing"

// A deletion must repeat the stored value exactly. So names get a final dot only where external-dns's own provider writes one.
func TestValuesAreWrittenAsExternalDNSDeletesThem(t *testing.T) {
	for _, c := range []struct{ typ, value, want string }{
		{"CNAME", "lb.example.net", "lb.example.net"},
		{"NS", "ns.example.net", "ns.example.net"},
		{"MX", "10 mail.example.net", "10 mail.example.net"},
		{"MX", "0 .", "0 ."},
		{"SRV", "0 5 443 www.example.net", "0 5 443 www.example.net."},
	} {
		if got := wireValue(c.typ, c.value); got != c.want {
			t.Errorf("%s %s is written as %q, want %q", c.typ, c.value, got, c.want)
		}
	}
}
