package doctor

import (
	"strings"
	"testing"
)

func TestNoTakeoverIsAdvisedForTheNameOfADNSRecord(t *testing.T) {
	const (
		takeover = "run `spokedns takeover`"
		removal  = "dnsrecord/shop/www manages www. Remove such a name from the object that requests it, or delete its DNSRecord"
	)
	for hosts, want := range map[string]string{
		"mail":     takeover,
		"www":      removal,
		"mail www": removal + ". After that, for the other names: " + takeover,
	} {
		r := &report{Checks: []result{{Status: warning, Hosts: strings.Fields(hosts), Fix: takeover}}}
		r.protectDNSRecords(func() map[string]string { return map[string]string{"www": "dnsrecord/shop/www"} })
		if got := r.Checks[0].Fix; got != want {
			t.Errorf("%s: got %q, want %q", hosts, got, want)
		}
	}
}
