package webhook

import (
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// external-dns shares a zone with DNSRecords. It neither overwrites nor deletes records without its ownership record, whichever type an
// object requests at the same name.
func TestExternalDNSKeepsUnownedRecords(t *testing.T) {
	for _, version := range []string{"v0.20", "v0.24"} {
		t.Run("external-dns "+version, func(t *testing.T) {
			t.Parallel()
			testUnownedRecords(t, version)
		})
	}
}

func testUnownedRecords(t *testing.T, version string) {
	f := newFixture(t, []string{"one.test"}, zoneCRD())
	f.addUnmanaged("one.test",
		"mail.one.test. 300 A 192.0.2.25",
		"mail.one.test. 300 MX 10 mail.one.test.",
		"alias.one.test. 300 CNAME mail.one.test.",
		"six.one.test. 300 A 192.0.2.26",
		"text.one.test. 300 TXT \"by hand\"",
		"pinned.one.test. 300 TLSA 3 1 1 aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
		"one.test. 300 CAA 0 issue \"ca.invalid\"",
		"www.one.test. 300 CAA 0 issue \"ca.invalid\"",
		"www.one.test. 300 SSHFP 4 2 aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
	)
	f.version = version

	intact := func() {
		t.Helper()
		f.checkAnswer("mail.one.test", "A", "192.0.2.25")
		f.checkAnswer("mail.one.test", "MX", "10 mail.one.test")
		f.checkAnswer("alias.one.test", "CNAME", "mail.one.test")
		f.checkAnswer("six.one.test", "A", "192.0.2.26")
		f.checkAbsent("six.one.test", "AAAA")
		f.checkAnswer("text.one.test", "TXT", "by hand")
		f.checkAbsent("pinned.one.test", "CNAME")
		f.checkExists("pinned.one.test", "TLSA")
		f.checkExists("one.test", "CAA")
		f.checkExists("www.one.test", "CAA")
		f.checkExists("www.one.test", "SSHFP")
	}

	f.start(f.view("public", "zonesFrom: {}"), expectReady, stack.ReadZones())
	f.apply(zone("one.test", "any: thing"))
	endpoints := []string{
		dnsEndpoint("mail.one.test", "A", "192.0.2.99"),
		dnsEndpoint("alias.one.test", "A", "192.0.2.99"),
		dnsEndpoint("six.one.test", "AAAA", "2001:db8::99"),
		dnsEndpoint("text.one.test", "TXT", "by external-dns"),
		dnsEndpoint("pinned.one.test", "CNAME", "elsewhere.test"),
		dnsEndpoint("www.one.test", "A", "192.0.2.80"),
	}
	f.apply(endpoints...)
	f.awaitAnswer("www.one.test", "A", "192.0.2.80") // next to types that external-dns does not manage
	f.awaitSyncs(5)
	intact()

	// Deleting the DNSEndpoints deletes only the records that external-dns owns.
	f.remove(endpoints...)
	f.awaitNoAddress("www.one.test")
	f.awaitSyncs(5)
	intact()
	f.awaitIdle()
}
