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
	outsideResolver = "198.51.100.5"
	silentAddress   = "198.51.100.99"
)

// generatedServer is a name server in a generated delegation.
type generatedServer struct {
	inZone    bool   // its name is in the zone, and needs glue
	addresses string // separated by spaces; published as glue, or in the zone that has the server's name
	flaw      string // empty for a healthy server
}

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

// addGeneratedDelegations adds the records of the generated delegations to the zones of a server.
func addGeneratedDelegations(server string, zones map[string]doctorZone) {
	add := func(onServer, zone, name, typ, value string) {
		if onServer == server {
			zones[zone] = doctorZone{records: zones[zone].records + name + ". " + typ + " " + value + "\n"}
		}
	}
	for zone, servers := range generatedDelegations() {
		for i, s := range servers {
			name := fmt.Sprintf("ns%d.%s", i, zone)
			parentServer, parent := orgServer, "org"
			if s.inZone {
				add(firstServer, zone, name, "A", firstServer)
			} else {
				name += ".test"
				parentServer, parent = rootServer, "."
			}
			add(firstServer, zone, zone, "NS", name+".")
			add(orgServer, "org", zone, "NS", name+".")
			for address := range strings.FieldsSeq(s.addresses) {
				typ := "A"
				if strings.Contains(address, ":") {
					typ = "AAAA"
				}
				add(parentServer, parent, name, typ, address)
			}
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

func doctorAgreesWithAResolver(t *testing.T, s *stack.Stack) {
	startOutsideResolver(t, s)
	zones := generatedDelegations()
	config := doctorConfig(t, "public", strings.Join(slices.Sorted(maps.Keys(zones)), ","), doctorBIND, "")
	// The command fails, because most delegations are flawed. Only its report matters.
	out, _ := doctorCommand(t, config, "--write=false", "--output=json", startSiteResolver(t, rootServer)).CombinedOutput()
	var report struct {
		Checks []struct{ Status, Zone, Check, Message string }
	}
	if err := json.Unmarshal(out, &report); err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}

	for zone, servers := range zones {
		flaws := map[string]int{}
		messagesByStatus := map[string][]string{}
		for _, server := range servers {
			flaws[server.flaw]++
		}
		for _, c := range report.Checks {
			if c.Zone == zone && c.Check == "delegation" {
				messagesByStatus[c.Status] = append(messagesByStatus[c.Status], c.Message)
			}
		}
		err := resolveFromOutside(t.Context(), zone)
		mayBeFirewall := flaws["silent"] == len(servers)
		isUnresolvable := err != nil && !mayBeFirewall
		mustFail := flaws["lame"] > 0 || isUnresolvable
		mustBeClean := flaws[""] == len(servers)
		fails := messagesByStatus["fail"] != nil
		isClean := messagesByStatus["ok"] != nil && !fails && messagesByStatus["warn"] == nil
		if fails != mustFail || isClean != mustBeClean {
			t.Errorf("%s with %v: BIND returns %v, and doctor %q", zone, servers, err, messagesByStatus)
		}
	}

	// In place of the root server, the first answers from its cache, and the second refuses the query.
	for _, root := range []string{outsideResolver, secondServer} {
		cmd := doctorCommand(t, doctorConfig(t, "public", "lame.org", doctorBIND, ""), startSiteResolver(t, root))
		wantDoctor(t, cmd, "skip delegation: redirected", "skip answers: two.test")
	}
}

func doctorChecksTheKindOfZone(t *testing.T) {
	for _, c := range []struct {
		addresses string
		isPrivate bool
		want      string
	}{
		{addresses: "private", want: "warn zones: zoneType: private"},
		{addresses: "[10.0.0.0/8]", want: "warn zones: zoneType: private"},
		{addresses: "public", isPrivate: true, want: "warn zones: zoneType: public"},
		{addresses: "private", isPrivate: true, want: "ok write: "},
		{addresses: "[public, private]", isPrivate: true, want: "ok write: "},
	} {
		aws := route53test.New(route53test.Options{})
		t.Cleanup(aws.Close)
		aws.AddZone(route53test.Zone{Name: "example.org", Private: c.isPrivate})
		backend := fmt.Sprintf("route53: {region: us-east-1, endpoint: %q, accessKeyID: %q, secretKey: %q}",
			aws.URL, route53test.AccessKeyID, route53test.SecretAccessKey)
		wantDoctor(t, doctorCommand(t, doctorConfig(t, c.addresses, "example.org", backend, "")), c.want)
	}
}
