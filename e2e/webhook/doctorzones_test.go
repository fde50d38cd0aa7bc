package webhook_test

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
)

// doctorZone is a zone of a BIND: its statements, and its records besides the SOA record.
type doctorZone struct{ statements, records string }

// startZonesForDoctor starts a small Internet: two name servers (one.test and two.test), the server of org, and a root server.
func startZonesForDoctor(t *testing.T, s *stack.Stack) {
	t.Helper()
	const (
		oneNS    = "@ NS one.test.\n"
		bothNS   = oneNS + "@ NS two.test.\n"
		writable = "allow-update { key k; };"
	)
	// www belongs to blue, the ownership record of old has the prefix "x-", and that of any.y could also mean the wildcard.
	const owned = `www A 10.0.0.1
a-www TXT heritage=external-dns,external-dns/owner=blue
old A 10.0.0.2
x-a-old TXT heritage=external-dns,external-dns/owner=default
*.y A 10.0.0.3
any.y A 10.0.0.4
a-any.y TXT heritage=external-dns,external-dns/owner=default
`
	const key = "@ DNSKEY 257 3 15 " + doctorSecret + "\n" // doctor compares digests, and checks no signatures
	startBINDForDoctor(t, s, firstServer, map[string]doctorZone{
		// no fault
		"good.org": {writable, bothNS},
		// the second server has a copy that is never updated
		"stale.org": {writable, bothNS},
		// the second server does not serve it
		"lame.org": {writable, bothNS},
		// allows no updates
		"readonly.org": {records: oneNS},
		// org delegates it to the second server only
		"moved.org": {writable, oneNS},
		// org does not delegate it
		"unknown.org": {writable, oneNS},
		// has more NS records than its delegation
		"more.org": {writable, bothNS},
		// has records of other owners
		"owned.org": {writable, oneNS + owned},
		// org lacks the address of ns
		"glueless.org": {writable, "@ NS ns\nns A " + firstServer + "\n"},
		// org delegates it to a CNAME
		"alias.org": {writable, oneNS},
		// more.org does not delegate it
		"sub.more.org": {writable, oneNS},
		// writable only below apps
		"limited.org": {"update-policy { grant k subdomain apps.limited.org. ANY; };", oneNS},
		// no fault: the DS record matches
		"signed.org": {writable, oneNS + key},
		// its DS record has the digest of signed.org
		"bogus.org": {writable, oneNS + key},

		"spokes.org": {writable, oneNS + recordsOfSpokes()},
	})
	startBINDForDoctor(t, s, secondServer, map[string]doctorZone{
		"good.org":  {statements: "type secondary; primaries { " + firstServer + "; };"},
		"stale.org": {records: bothNS},
	})

	startBINDForDoctor(t, s, orgServer, map[string]doctorZone{"org": {records: recordsOfOrg(dsOfSignedZone(t))}})

	root := fmt.Sprintf(`@ NS root.test.
org NS org.test.
root.test A %s
org.test A %s
one.test A %s
two.test A %s
alias.test CNAME one.test.
`, rootServer, orgServer, firstServer, secondServer)
	startBINDForDoctor(t, s, rootServer, map[string]doctorZone{".": {records: root}})
}

// recordsOfOrg returns the delegations and DS records of the parent zone.
func recordsOfOrg(signedDS string) string {
	org := `@ NS org.test.
glueless NS ns.glueless
alias NS alias.test.
limited NS one.test.
`
	bogusDS := strings.Replace(signedDS, "signed", "bogus", 1)
	org += signedDS + "\n" + bogusDS + "\n"
	for server, zones := range map[string][]string{
		"one.test.": {"good", "stale", "lame", "readonly", "more", "owned", "signed", "bogus"},
		"two.test.": {"good", "stale", "lame", "moved"},
	} {
		for _, zone := range zones {
			org += zone + " NS " + server + "\n"
		}
	}
	return org + "example NS ns1-01.azure-dns.com.\nexample NS ns2-01.azure-dns.net.\n" // for doctorChecksClouds
}

// dsOfSignedZone returns the DS record for the key that the first server has in signed.org.
func dsOfSignedZone(t *testing.T) string {
	t.Helper()
	var ds *dns.DS
	if err := stack.Eventually(t.Context(), time.Minute, func(ctx context.Context) error {
		m, err := dns.ExchangeContext(ctx, new(dns.Msg).SetQuestion("signed.org.", dns.TypeDNSKEY), firstServer+":53")
		if err != nil || len(m.Answer) == 0 {
			return errors.Join(err, errors.New("no key"))
		}
		ds = m.Answer[0].(*dns.DNSKEY).ToDS(dns.SHA256)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return ds.String()
}

// startBINDForDoctor starts a BIND on port 53 of the address. It serves the zones, and those that other subtests need on this server.
// A zone with records becomes a primary zone.
func startBINDForDoctor(t *testing.T, s *stack.Stack, address string, zones map[string]doctorZone) {
	t.Helper()
	named, err := stack.System("named", "bind9")
	if err != nil {
		t.Fatal(err)
	}
	addGeneratedDelegations(address, zones)
	addSecondaries(address, zones)
	dir := t.TempDir()
	conf := fmt.Sprintf(`key k { algorithm hmac-sha256; secret %q; }; controls {};
			options { directory %q; pid-file none; session-keyfile none; listen-on { %s; }; listen-on-v6 { none; }; recursion no;
			dnssec-validation no; notify explicit; notify-delay 0; notify-source %[3]s; also-notify { %s; }; allow-transfer { any; }; };`,
		doctorSecret, dir, address, secondServer)
	for name, z := range zones {
		if z.records != "" {
			file := stack.TempFile(t, "zone", []byte("$TTL 60\n@ SOA a. b. 1 60 60 600 60\n"+z.records))
			z.statements += fmt.Sprintf("type primary; file %q;", file)
		}
		conf += fmt.Sprintf("zone %q { %s };\n", name, z.statements)
	}

	serves := func(ctx context.Context) error {
		for name := range zones {
			m, err := dns.ExchangeContext(ctx, new(dns.Msg).SetQuestion(dns.Fqdn(name), dns.TypeNS), address+":53")
			if err != nil || len(m.Answer) == 0 {
				return errors.Join(err, errors.New(name+" is not served"))
			}
		}
		return nil
	}
	cmd := exec.Command(named, "-g", "-n", "1", "-c", stack.TempFile(t, "conf", []byte(conf)))
	if _, err := s.Start(t.Context(), address, serves, cmd); err != nil {
		t.Fatal(err)
	}
}
