package webhook_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

const (
	outsideResolver = "198.51.100.5"  // a recursive BIND, which sees the zones as the Internet does
	silentAddress   = "198.51.100.99" // no server has it
)

// generatedServer is a name server in a generated delegation.
type generatedServer struct {
	inZone    bool   // its name is in the zone, and needs glue
	addresses string // separated by spaces; published as glue, or in the zone that has the server's name
	flaw      string // noFlaw for a healthy server
}

const noFlaw = ""

// generatedDelegations returns a zone for each kind of name server, and for each pair.
func generatedDelegations() map[string][]generatedServer {
	kinds := []generatedServer{
		{inZone: true, addresses: firstServer},
		{addresses: firstServer},
		{addresses: firstServer + " 2001:db8::53"},
		{inZone: true, addresses: secondServer, flaw: "lame"},
		{addresses: firstServer + " " + secondServer, flaw: "lame"},
		{inZone: true, addresses: "10.0.0.53", flaw: "private"},
		{addresses: "10.0.0.53", flaw: "private"},
		{inZone: true, addresses: silentAddress, flaw: "outdated"},
		{addresses: silentAddress, flaw: "silent"},
		{flaw: "misspelled"},
	}
	all := map[string][]generatedServer{}
	for i, first := range kinds {
		all[fmt.Sprintf("g%d.org", i)] = []generatedServer{first}
		for j, second := range kinds[:i] {
			all[fmt.Sprintf("g%d-%d.org", i, j)] = []generatedServer{first, second}
		}
	}
	return all
}

// placedRecord is a record with the server and the zone that must have it.
type placedRecord struct{ server, zone, name, typ, value string }

// records returns the records that make s a name server of the zone. The zone itself is always on the first server.
func (s generatedServer) records(zone string, index int) (all []placedRecord) {
	name := fmt.Sprintf("ns%d.%s", index, zone)
	addressServer, addressZone := orgServer, "org" // where resolvers find s.addresses
	if s.inZone {
		// The zone itself has the right address, whatever the glue says.
		all = append(all, placedRecord{firstServer, zone, name, "A", firstServer})
	} else {
		name += ".test"
		addressServer, addressZone = rootServer, "."
	}
	all = append(all,
		placedRecord{firstServer, zone, zone, "NS", name + "."},
		placedRecord{orgServer, "org", zone, "NS", name + "."},
	)
	for address := range strings.FieldsSeq(s.addresses) {
		typ := "A"
		if strings.Contains(address, ":") {
			typ = "AAAA"
		}
		all = append(all, placedRecord{addressServer, addressZone, name, typ, address})
	}
	return all
}

// addGeneratedDelegations adds the records of the generated delegations to the zones of a server.
func addGeneratedDelegations(server string, zones map[string]doctorZone) {
	var all []placedRecord
	for zone, servers := range generatedDelegations() {
		for i, s := range servers {
			all = append(all, s.records(zone, i)...)
		}
	}
	for _, r := range all {
		if r.server == server {
			line := fmt.Sprintf("%s. %s %s\n", r.name, r.typ, r.value)
			zones[r.zone] = doctorZone{records: zones[r.zone].records + line}
		}
	}
}

// startSiteResolver starts a resolver that names a root server, and has an internal address for all other names.
func startSiteResolver(t *testing.T, root string) (flag string) {
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	answer := func(w dns.ResponseWriter, q *dns.Msg) {
		name := q.Question[0].Name
		var data string
		switch name {
		case ".":
			data = "NS root.test."
		case "root.test.":
			data = "A " + root
		default:
			data = "A 10.0.0.53"
		}
		record, _ := dns.NewRR(name + " " + data)
		response := new(dns.Msg).SetReply(q)
		response.Answer = []dns.RR{record}
		_ = w.WriteMsg(response)
	}
	go func() { _ = dns.ActivateAndServe(nil, conn, dns.HandlerFunc(answer)) }()
	return "--resolver=" + conn.LocalAddr().String()
}

func resolveFromOutside(ctx context.Context, zone string) error {
	client := dns.Client{Timeout: time.Minute}
	response, _, err := client.ExchangeContext(ctx, new(dns.Msg).SetQuestion(zone+".", dns.TypeSOA), outsideResolver+":53")
	if err == nil && len(response.Answer) == 0 {
		return fmt.Errorf("the response is %s", dns.RcodeToString[response.Rcode])
	}
	return err
}

func startOutsideResolver(t *testing.T, s *stack.Stack) {
	named, err := stack.System("named", "bind9")
	if err != nil {
		t.Fatal(err)
	}
	hints := stack.TempFile(t, "hints", []byte(". 60 NS root.test.\nroot.test. 60 A "+rootServer+"\n"))
	conf := fmt.Appendf(nil, `controls {}; zone "." { type hint; file %q; }; options { directory %q; pid-file none; session-keyfile none;
		listen-on { %s; }; allow-recursion { any; }; dnssec-validation no; max-cache-size 16m; };`, hints, t.TempDir(), outsideResolver)
	ready := func(ctx context.Context) error { return resolveFromOutside(ctx, "org") }
	command := exec.Command(named, "-4", "-g", "-n1", "-c", stack.TempFile(t, "conf", conf))
	if _, err := s.Start(t.Context(), "resolver", ready, command); err != nil {
		t.Fatal(err)
	}
}

// delegationMessages returns doctor's messages about a zone's delegation, by status.
func delegationMessages(checks []doctorCheck, zone string) map[string][]string {
	byStatus := map[string][]string{}
	for _, c := range checks {
		if c.Zone == zone && c.Check == "delegation" {
			byStatus[c.Status] = append(byStatus[c.Status], c.Message)
		}
	}
	return byStatus
}

func countFlaw(servers []generatedServer, flaw string) (count int) {
	for _, server := range servers {
		if server.flaw == flaw {
			count++
		}
	}
	return count
}

// delegationMustFail reports whether doctor must report a failure for a zone with these name servers.
func delegationMustFail(servers []generatedServer, resolves bool) bool {
	if countFlaw(servers, "lame") > 0 {
		return true
	}
	if countFlaw(servers, "silent") == len(servers) {
		return false // for all that doctor knows, a firewall blocks only its own queries
	}
	return !resolves
}

// doctorAgreesWithAResolver compares doctor's verdict on each generated delegation with the result of a real resolver.
func doctorAgreesWithAResolver(t *testing.T, s *stack.Stack) {
	startOutsideResolver(t, s)
	zones := generatedDelegations()
	config := doctorConfig(t, "public", strings.Join(slices.Sorted(maps.Keys(zones)), ","), doctorBIND)
	// The command fails, because most delegations are flawed. Only its report matters.
	out, _ := doctorCommand(t, config, "--write=false", "--output=json", startSiteResolver(t, rootServer)).CombinedOutput()
	var report struct {
		Checks []doctorCheck
	}
	if err := json.Unmarshal(out, &report); err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}

	for zone, servers := range zones {
		messagesByStatus := delegationMessages(report.Checks, zone)
		fails := messagesByStatus["fail"] != nil
		isClean := messagesByStatus["ok"] != nil && !fails && messagesByStatus["warn"] == nil

		err := resolveFromOutside(t.Context(), zone)
		resolves := err == nil
		mustBeClean := countFlaw(servers, noFlaw) == len(servers)
		if fails != delegationMustFail(servers, resolves) || isClean != mustBeClean {
			t.Errorf("%s with %v: BIND returns %v, and doctor %q", zone, servers, err, messagesByStatus)
		}
	}

	// If another server responds in place of the root server, doctor must skip the checks. outsideResolver answers from its cache, and
	// secondServer refuses the query.
	for _, root := range []string{outsideResolver, secondServer} {
		cmd := doctorCommand(t, doctorConfig(t, "public", "lame.org", doctorBIND), startSiteResolver(t, root))
		wantDoctor(t, cmd, "skip delegation: redirected", "skip answers: two.test")
	}
}

// doctor must warn about a view with private addresses in a public zone, and the other way round.
func doctorChecksTheKindOfZone(t *testing.T) {
	for _, c := range []struct {
		addresses     string
		isPrivateZone bool
		want          string
	}{
		{addresses: "private", want: "warn zones: zoneType: private"},
		{addresses: "[10.0.0.0/8]", want: "warn zones: zoneType: private"},
		{addresses: "public", isPrivateZone: true, want: "warn zones: zoneType: public"},
		{addresses: "private", isPrivateZone: true, want: "ok write: "},
		{addresses: "[public, private]", isPrivateZone: true, want: "ok write: "},
	} {
		aws := route53test.New(route53test.Options{}.WithQuota())
		t.Cleanup(aws.Close)
		aws.AddZone(route53test.Zone{Name: "example.org", Private: c.isPrivateZone})
		backend := fmt.Sprintf("route53: {region: us-east-1, endpoint: %q, accessKeyID: %q, secretKey: %q}",
			aws.URL, route53test.AccessKeyID, route53test.SecretAccessKey)
		wantDoctor(t, doctorCommand(t, doctorConfig(t, c.addresses, "example.org", backend)), c.want)
	}
}
