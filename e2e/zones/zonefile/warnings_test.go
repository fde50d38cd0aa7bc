package zonefile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
)

// A dynamic update adds a DNS-SD record. import warns that it joins the record's strings, and that the journal has changes which the file
// lacks. It also recognizes BIND's binary files.
func TestImportWarnsAboutDynamicZones(t *testing.T) {
	program, keyFile := programAndKey(t)
	dir := t.TempDir()
	file, journal := filepath.Join(dir, "db"), filepath.Join(dir, "db.jnl")
	if err := os.WriteFile(file, []byte("$TTL 1h\n@ SOA ns1.example.net. root 7 2h 15m 2w 5m\n NS ns1.example.net.\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	runImport := func(args ...string) (objects, log string, err error) {
		return run(t, program, append([]string{"import", "--zone=" + zone, "--selector=dns=main"}, args...)...)
	}
	_, log, err := runImport("--file=" + file)
	if err != nil || log != "" {
		t.Errorf("without a journal: %v\n%s", err, log)
	}

	server := serve(t, stack.ForTest(t), "bind", file, `journal "`+journal+`";`)
	addDNSSDRecord(t, server)

	const joined = "web._http._tcp.example.org TXT: the strings of a record are joined"
	_, log, err = runImport("--server="+server, "--tsig-file="+keyFile)
	if err != nil || !strings.Contains(log, joined) || strings.Contains(log, "unknown") {
		t.Errorf("from the server: %v\n%s", err, log)
	}
	_, log, err = runImport("--file=" + file)
	if err != nil || !strings.Contains(log, journal) || !strings.Contains(log, "rndc sync "+zone) {
		t.Errorf("beside the journal: %v\n%s", err, log)
	}

	raw := filepath.Join(dir, "raw")
	mergeJournalThroughRawFile(t, file, raw)
	_, log, err = runImport("--file=" + file)
	if err != nil || !strings.Contains(log, joined) || strings.Contains(log, "journal") {
		t.Errorf("a file that has all changes of its journal: %v\n%s", err, log)
	}
	for path, want := range map[string]string{raw: " is a zone in BIND's raw format", journal: " is a journal of BIND"} {
		objects, log, err := runImport("--file=" + path)
		if err == nil || objects != "" || !strings.Contains(log, path+want) {
			t.Errorf("%s: %v\n%s", path, err, log)
		}
	}

	secondFile := file + "2"
	if err := os.WriteFile(secondFile+".jnl", []byte("something else"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Link(file, secondFile); err != nil {
		t.Fatal(err)
	}
	_, log, err = runImport("--file=" + secondFile)
	if err != nil || !strings.Contains(log, "the journal of the zone cannot be read") {
		t.Errorf("beside a damaged journal: %v\n%s", err, log)
	}
}

// addDNSSDRecord adds a TXT record with two strings by a dynamic update.
func addDNSSDRecord(t *testing.T, server string) {
	t.Helper()
	update := new(dns.Msg).SetUpdate(zone + ".")
	header := dns.RR_Header{Name: "web._http._tcp." + zone + ".", Rrtype: dns.TypeTXT, Class: dns.ClassINET, Ttl: 60}
	update.Insert([]dns.RR{&dns.TXT{Hdr: header, Txt: []string{"path=/", "u=guest"}}})
	const allowedSkew = 300 // seconds
	update.SetTsig(keyName+".", dns.HmacSHA256, allowedSkew, time.Now().Unix())
	client := dns.Client{Net: "tcp", Timeout: time.Minute, TsigSecret: map[string]string{keyName + ".": keySecret}}
	if reply, _, err := client.ExchangeContext(t.Context(), update, server); err != nil || reply.Rcode != dns.RcodeSuccess {
		t.Fatalf("%v\n%v", err, reply)
	}
}

// mergeJournalThroughRawFile compiles a zone file and its journal to BIND's raw format, and that back to the zone file.
func mergeJournalThroughRawFile(t *testing.T, file, raw string) {
	t.Helper()
	compile, err := stack.System("named-compilezone", "bind9-utils")
	if err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"-j", "-F", "raw", "-o", raw, zone, file}, {"-f", "raw", "-j", "-o", file, zone, raw}} {
		if out, errs, err := run(t, compile, append([]string{"-i", "none"}, args...)...); err != nil {
			t.Fatalf("%v\n%s%s", err, out, errs)
		}
	}
}
