package policy_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// A target must be an address or a host name, without a port, a path or other parts of a URL.
func TestATargetIsAnAddressOrAHostNameAlone(t *testing.T) {
	t.Parallel()
	validate := func(value string) string {
		c := hubAndSpoke()
		c.Targets["hub"] = tree.Target{Static: []string{value}}
		invalid := mistakes(c.Validate())
		warnings := mistakes(errors.Join(c.Doubts()...))
		if found := append(invalid, warnings...); len(found) > 0 {
			return found[0].Error()
		}
		return ""
	}

	for _, value := range []string{"203.0.113.10", "2001:db8::1", "hub.example.org", "hub-1.example.org", "xn--mnchen-3ya.example"} {
		// V stands for the value.
		for _, template := range []string{"V/32", "V:443", "V/", "https://V", "https://V:8443/app?x=1#top", "tcp://V", "user@V",
			"https://user:word@V/"} {
			inner := value
			if strings.Contains(value, ":") && strings.Contains(template, "V:") {
				inner = "[" + value + "]"
			}
			wrong := strings.ReplaceAll(template, "V", inner)
			want := `targets.hub.static[0]: "` + strings.Replace(wrong, "user:word@", "(redacted)@", 1) + `": must be ` + value + " alone"
			if got := validate(wrong); !strings.HasPrefix(got, want) {
				t.Errorf("%s: %q, want %q", wrong, got, want)
			}
		}
	}

	for value, want := range map[string]string{
		"[2001:db8::1]":          "must be 2001:db8::1 alone",
		"[::ffff:192.0.2.1]:443": "must be 192.0.2.1 alone",
		"192.0.2.10/24":          "must be 192.0.2.10 alone", // an interface's address with the length of its network
		"192.0.2.0/24":           "not a range of addresses",
		"2001:db8::/64":          "not a range of addresses",
		"203.0.113.300":          "must be an IPv4 address",
		"203.0.113.300:443":      "must be an IPv4 address",
		"203.0.113.10%":          "must be an IPv4 address",
		"hub:443":                "must be an IPv4 address",
		"hub.example.org?":       "must be hub.example.org alone",

		// Without these parts, the target is valid.
		"hub.example.org.": "", "HUB.Example.ORG": "", "_hub._tcp.example.org": "", "*.hub.example.org": "", "1.hub.example.1a": "",
		" 203.0.113.10 ": "",
	} {
		if got := validate(value); !hasMessage(got, want) {
			t.Errorf("%s: %q, want %q", value, got, want)
		}
	}
}

// Annotations can contain anything. A name that no client can look up is not published.
func TestInvalidHostNamesAreHeld(t *testing.T) {
	t.Parallel()
	for name, held := range map[string]bool{
		"https://www.example.org": true, "www:443.example.org": true, "www/path.example.org": true,
		"www.example.org": false, "*.example.org": false, "my_app.example.org": false,
	} {
		in := &endpoint.Endpoint{DNSName: name, RecordType: "A", Targets: endpoint.Targets{"10.0.0.1"}}
		r := adjust(t, oneView(), policy.Facts{Published: records()}, in)
		isHeld := len(r.Endpoints) == 0 && r.Decisions[0].Action == policy.Hold
		if isHeld != held {
			t.Errorf("%s: %v; want it held: %t", name, r.Decisions, held)
		}
	}
	txt := &endpoint.Endpoint{DNSName: "a/b.example.org", RecordType: "TXT", Targets: endpoint.Targets{"text"}}
	if r := adjust(t, oneView(), policy.Facts{}, txt); len(r.Endpoints) != 1 {
		t.Errorf("a TXT record can have any name: %v", r.Decisions)
	}
}

// external-dns creates a CNAME for every target in its annotation that is not an address. If the value is not a host name either, the name
// is held.
func TestACNAMEToAnInvalidHostIsHeld(t *testing.T) {
	t.Parallel()
	for target, held := range map[string]bool{
		"203.0.113.10:443": true, "203.0.113.10/32": true, "203.0.113.300": true, "https://hub.example.org": true, "hub.example.org/app": true,
		"hub": false, "hub.example.org": false, "LB.example.org.": false, "münchen.example": false, "_x.acm-validations.example": false,
		"1.0/25.2.0.192.in-addr.arpa": false, // RFC 2317
	} {
		in := &endpoint.Endpoint{DNSName: "www.example.org", RecordType: "CNAME", Targets: endpoint.Targets{target}}
		r := adjust(t, oneView(), policy.Facts{Published: records(ep("www.example.org A 203.0.113.10"))}, in)
		keepsItsAddress := len(r.Endpoints) == 1 && r.Endpoints[0].RecordType == "A"
		if keepsItsAddress != held {
			t.Errorf("%s: published %v; want it held: %t", target, r.Endpoints, held)
		}
	}
}

func TestReportedTargetsAreNormalizedOrHeld(t *testing.T) {
	for reported, want := range map[string]string{
		"A 10.0.0.1 10.0.0.1":  "IN A  10.0.0.1 [",
		"AAAA fe80::1%eth0":    `"fe80::1%eth0" is no target for a record of type AAAA`,
		"AAAA ::ffff:10.0.0.1": `"::ffff:10.0.0.1" is no target`,
		"A b; A a; A c":        `"a" is no target`,
		"A 10.0.0.1; A b":      `"b" is no target`,
		"A b; A 10.0.0.1":      `"b" is no target`,
	} {
		var in []*endpoint.Endpoint
		for _, text := range elements(reported) {
			in = append(in, ep(wwwHost+" "+text))
		}
		r := adjust(t, oneView(), policy.Facts{Published: records()}, in...)
		if got := fmt.Sprint(r.Endpoints, r.Decisions); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", reported, got, want)
		}
	}
}

func TestWhichNamesCanBeATarget(t *testing.T) {
	for name, want := range map[string]bool{"lb.test": true, "lb": false, "a/b.test": false, "10.0.0.300": false, "lb.1a": true} {
		if got := recordvalue.IsHostName(name); got != want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestEachInvalidNameHasOneDecisionWithoutAView(t *testing.T) {
	got := adjust(t, oneView(), policy.Facts{}, ep("b..test A 10.0.0.1"), ep("a..test A 10.0.0.1"), ep("b..test A 10.0.0.2")).Decisions
	if len(got) != 2 || !strings.HasPrefix(got[0].String(), "a..test: hold; held: ") {
		t.Errorf("got %v", got)
	}
}
