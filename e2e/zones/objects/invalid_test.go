package objects

import (
	"fmt"
	"strings"
)

// invalidSpec is a spec and the texts that its error must contain.
type invalidSpec struct {
	spec    string
	wantErr []string
}

// invalidSpecs returns specs that the API server must reject, by kind.
func invalidSpecs() map[string]map[string]invalidSpec {
	return map[string]map[string]invalidSpec{"DNSServer": invalidServers(), "DNSZone": invalidZones(), "DNSRecord": invalidRecords()}
}

func invalidServers() map[string]invalidSpec {
	cases := map[string]invalidSpec{
		"no address":    {"role: Primary", []string{"spec.address", "Required"}},
		"no role":       {"address: 10.0.0.53", []string{"spec.role"}},
		"role":          {"address: 10.0.0.53\nrole: Master", []string{"spec.role", "Master", "Primary", "Secondary"}},
		"empty control": {primary("control: {}"), []string{"spec.control", "none of rndc, knot and catalog: must be exactly one"}},
		"two controls": {
			primary("control: {knot: {socket: /run/knot.sock}, rndc: {address: 10.0.0.53, key: {name: a}}}"),
			[]string{"spec.control", "more than one of rndc, knot and catalog"},
		},
		"catalog on primary": {
			primary("control: {catalog: {zone: catalog.invalid}}"),
			[]string{
				"spec.control",
				"catalog on a primary: must be on secondaries, which create the zones of a catalog themselves (RFC 9432); " +
					"a primary must have rndc, knot or no control",
			},
		},
		"catalog zone": {
			"address: 10.0.0.53\nrole: Secondary\ncontrol: {catalog: {zone: Catalog.}}",
			[]string{"spec.control.catalog.zone", `"Catalog.": must be a domain name in lower case`},
		},
		"relative socket": {
			primary("control: {knot: {socket: knot.sock}}"), []string{"spec.control.knot.socket", `"knot.sock": must be the absolute path`},
		},
		"rndc key": {
			primary("control: {rndc: {address: 10.0.0.53, key: {name: A_B}}}"),
			[]string{"spec.control.rndc.key.name", `"A_B": must be the name of an object`},
		},
		"rndc without key": {primary("control: {rndc: {address: 10.0.0.53}}"), []string{"spec.control.rndc.key", "Required"}},
		"rndc address": {
			primary("control: {rndc: {address: '10.0.0.53:x', key: {name: a}}}"),
			[]string{"spec.control.rndc.address", `"10.0.0.53:x": must be an IP address`, ":953"},
		},
		"rotation": {
			primary("control: {rndc: {address: 10.0.0.53, key: {name: a}, rotateAfter: 30m}}"),
			[]string{"spec.control.rndc.rotateAfter", `"30m": must be a time from 1h to 8760h`},
		},
		"view": {
			primary("control: {rndc: {address: 10.0.0.53, key: {name: a}, view: 'a; b'}}"),
			[]string{"spec.control.rndc.view", `"a; b": must be the name of a view`},
		},
		"tsig": {primary("tsig: {name: ''}"), []string{"spec.tsig.name"}},
		"namespace": {
			primary("allowedNamespaces: [team-a, Team_B]"), []string{"spec.allowedNamespaces", `"Team_B": must be the name of a namespace`},
		},
		"zone names": {
			primary("zoneNames: [{names: ['Team-A.example.org.']}]"),
			[]string{
				"spec.zoneNames[0].names",
				`"Team-A.example.org.": must be a name in lower case without a dot at the end`,
				"*.{{namespace}}.example.org",
			},
		},
		"placeholder": {
			primary("zoneNames: [{names: ['a.org', '{{ namespace}}.org']}]"),
			[]string{"spec.zoneNames[0].names", `"{{ namespace}}.org": must be a name`},
		},
		"other placeholder":  {primary("zoneNames: [{names: ['{{name}}.org']}]"), []string{`"{{name}}.org": must be a name`}},
		"rule without names": {primary("zoneNames: [{namespaces: [a]}]"), []string{"spec.zoneNames[0].names", "Required"}},
		"rule with an invalid namespace": {
			primary("zoneNames: [{namespaces: [Team_A], names: ['*']}]"),
			[]string{"spec.zoneNames[0].namespaces", `"Team_A": must be the name of a namespace, in which * matches any characters`},
		},
		"namespace twice": {primary("allowedNamespaces: [a, a]"), []string{"spec.allowedNamespaces[1]", "Duplicate"}},
	}
	for _, a := range []string{
		"10.0.0", "10.0.0.256", "10.0.0.53:0", "10.0.0.53:65536", "ns1.example.org", "2001:db8::53:x",
		"[2001:db8::53]", "[10.0.0.53]:53", "tcp://10.0.0.53", "10.0.0.0/24", "a b:53",
	} {
		cases["address "+a] = invalidSpec{
			fmt.Sprintf("address: %q\nrole: Primary", a), []string{"spec.address", `"` + a + `": must be an IP address, with or without a port`},
		}
	}
	return cases
}

func invalidZones() map[string]invalidSpec {
	minimal := zone("example.org", "ns1.example.net")
	soa := func(fields string) string {
		return "zoneName: example.org\nnameServers: [{hostname: ns1.example.net}]\n" +
			"serverSelector: {matchLabels: {dns: main}}\nsoa: {" + fields + "}"
	}
	const names = "primaryNS: ns1.example.net, adminEmail: a@example.org"
	selector := func(s string) string {
		return strings.Replace(minimal, "{matchLabels: {dns: main}}", s, 1)
	}
	const expression = "{matchExpressions: [{key: tier, operator: %s}]}"
	cases := map[string]invalidSpec{
		"key without names": {minimal + "updateKeys: [{name: k, types: [A]}]", []string{"spec.updateKeys[0]", "must have names or subdomains"}},
		"key without types": {minimal + "updateKeys: [{name: k, names: [a]}]", []string{"spec.updateKeys[0].types", "Required"}},
		"key name": {
			minimal + "updateKeys: [{name: 'a; b', names: [a], types: [A]}]", []string{"spec.updateKeys[0].name", `"a; b": must be the name`},
		},
		"key with a wildcard": {
			minimal + "updateKeys: [{name: k, names: ['a.*'], types: [A]}]", []string{"spec.updateKeys[0].names[0]", `"a.*": must be @ or`},
		},
		"no SOA": {
			"zoneName: example.org\nnameServers: [{hostname: ns1.example.net}]\nserverSelector: {matchLabels: {a: b}}",
			[]string{"spec.soa", "Required"},
		},
		"no name servers":   {zone("example.org") + "  []", []string{"spec.nameServers", "at least 1"}},
		"name server twice": {zone("example.org", "ns1.example.net", "ns1.example.net"), []string{"spec.nameServers[1]", "Duplicate"}},
		"name server address": {
			zone("example.org", "192.0.2.53"), []string{"spec.nameServers[0].hostname", `"192.0.2.53" is an address: must be the name`},
		},
		"name server label": {zone("example.org", "ns1"), []string{"spec.nameServers[0].hostname", `"ns1": must be the complete name`}},
		"no glue": {
			zone("example.org", "ns1.example.org"), []string{"spec.nameServers", `"ns1.example.org" is in the zone: its addresses must be`},
		},
		"no glue, with a dot": {
			zone("example.org", "NS1.example.org."), []string{"spec.nameServers", `"NS1.example.org." is in the zone: its addresses must be`},
		},
		"glue outside": {
			zone("example.org", "hostname: ns1.example.net, ipv4Addresses: [192.0.2.53]"),
			[]string{"spec.nameServers", `"ns1.example.net" is outside the zone example.org: must have no addresses`},
		},
		"glue outside, alike": {
			zone("example.org", "hostname: ns1.notexample.org, ipv4Addresses: [192.0.2.53]"), []string{`"ns1.notexample.org" is outside the zone`},
		},
		"glue family": {
			zone("example.org", "hostname: ns1.example.org, ipv4Addresses: ['2001:db8::1']"),
			[]string{"spec.nameServers[0].ipv4Addresses", `"2001:db8::1": must be an IPv4 address`},
		},
		"glue family 6": {
			zone("example.org", "hostname: ns1.example.org, ipv6Addresses: [192.0.2.1]"),
			[]string{"spec.nameServers[0].ipv6Addresses", `"192.0.2.1": must be an IPv6 address`},
		},
		"glue TTL": {
			zone("example.org", "hostname: ns1.example.org, ipv4Addresses: [192.0.2.1], ttl: 0"),
			[]string{"spec.nameServers[0].ttl", "greater than or equal to 1"},
		},
		"TTL":          {minimal + "ttl: 2147483648", []string{"spec.ttl", "less than or equal to 2147483647"}},
		"serial 0":     {soa(names + ", serial: 0"), []string{"spec.soa.serial", "greater than or equal to 1"}},
		"serial":       {soa(names + ", serial: 4294967296"), []string{"spec.soa.serial", "less than or equal to 4294967295"}},
		"refresh":      {soa(names + ", refresh: -1"), []string{"spec.soa.refresh", "greater than or equal to 1"}},
		"retry":        {soa(names + ", retry: 0"), []string{"spec.soa.retry", "greater than or equal to 1"}},
		"negative TTL": {soa(names + ", negativeTTL: -1"), []string{"spec.soa.negativeTTL", "greater than or equal to 0"}},
		"expire":       {soa(names + ", refresh: 3600, expire: 3600"), []string{"spec.soa.expire", "must be more than refresh"}},
		"primary": {
			soa("primaryNS: 192.0.2.53, adminEmail: a@example.org"), []string{"spec.soa.primaryNS", `"192.0.2.53" is an address`},
		},
		"email": {
			soa("primaryNS: ns1.example.net, adminEmail: nobody"),
			[]string{"spec.soa.adminEmail", `"nobody": must be an e-mail address like hostmaster@example.org`},
		},
		"email with a space": {
			soa("primaryNS: ns1.example.net, adminEmail: 'a b@example.org'"), []string{"spec.soa.adminEmail", `"a b@example.org"`},
		},
		"empty selector": {selector("{}"), []string{"spec.serverSelector", "selects nothing: must have matchLabels or matchExpressions"}},
		"operator": {
			selector(fmt.Sprintf(expression, "Like")),
			[]string{"spec.serverSelector.matchExpressions", "every operator must be In, NotIn, Exists or DoesNotExist"},
		},
		"In without values": {
			selector(fmt.Sprintf(expression, "In")),
			[]string{
				"spec.serverSelector.matchExpressions", "must have values with the operators In and NotIn, and none with Exists and DoesNotExist",
			},
		},
		"Exists with values": {
			selector(fmt.Sprintf(expression, "Exists, values: [a]")),
			[]string{
				"spec.serverSelector.matchExpressions", "must have values with the operators In and NotIn, and none with Exists and DoesNotExist",
			},
		},
		"policy":         {minimal + "dnssecPolicy: 'a\"; b'", []string{"spec.dnssecPolicy", "must be the name of a dnssec-policy"}},
		"allow-transfer": {minimal + "allowTransfer: [any]", []string{"spec.allowTransfer", `"any": must be an address or a network`}},
		"also-notify": {
			minimal + "alsoNotify: [10.0.0.54, ns2.example.org]", []string{"spec.alsoNotify", `"ns2.example.org": must be an IP address`},
		},
		"record namespaces": {
			minimal + "recordNamespaces: ['team-*']", []string{"spec.recordNamespaces", `"team-*": must be the name of a namespace`},
		},
		"record names": {
			minimal + "recordNames: [{names: [www.example.org.]}]",
			[]string{"spec.recordNames[0].names", `"www.example.org.": must be a name`, "without a dot at the end"},
		},
		"shared names without namespaces": {minimal + "sharedNames: [{names: [www]}]", []string{"spec.sharedNames[0].namespaces", "Required"}},
		"pattern in shared names": {
			minimal + "sharedNames: [{namespaces: [blog], names: ['www*']}]", []string{"spec.sharedNames[0].names[0]", `"www*"`},
		},
		"child namespaces": {
			minimal + "childNamespaces: ['team-*']", []string{"spec.childNamespaces", `"team-*": must be the name of a namespace`},
		},
		"empty record selector": {
			minimal + "recordsFrom: [{selector: {}}]",
			[]string{
				"spec.recordsFrom[0].selector",
				"selects nothing: must have matchLabels or matchExpressions; to select all DNSRecords, use an expression with operator Exists",
			},
		},
		"record selector operator": {
			minimal + "recordsFrom: [{selector: {matchExpressions: [{key: a, operator: Like}]}}]",
			[]string{"spec.recordsFrom[0].selector.matchExpressions", "every operator must be In, NotIn, Exists or DoesNotExist"},
		},
		"orphan after":    {minimal + "orphanAfter: 169h", []string{"spec.orphanAfter", `"169h": must be a time from 0s to 168h`}},
		"deletion policy": {minimal + "deletionPolicy: Keep", []string{"spec.deletionPolicy", `"Retain"`}},
	}
	for _, z := range []string{
		"Example.org", "example.org.", ".", "-a.org", "a-.org", "a..org", "*.example.org",
		"a b", "ü.example", "$a.org", strings.Repeat("a", 64) + ".org",
	} {
		cases["name "+z] = invalidSpec{
			zone(fmt.Sprintf("%q", z), "ns1.example.net"),
			[]string{"spec.zoneName", `"` + z + `": must be a domain name in lower case without a dot at the end`},
		}
	}
	cases["name 192.0.2.0"] = invalidSpec{
		zone("192.0.2.0", "ns1.example.net"), []string{"spec.zoneName", `"192.0.2.0" is an address`, "in-addr.arpa"},
	}
	return cases
}

func invalidRecords() map[string]invalidSpec {
	valuesPath := "spec.values"
	cases := map[string]invalidSpec{
		"zone without name": {"zone: {}\nname: www\ntype: A\nvalues: [192.0.2.1]", []string{"spec.zone.name", "Required"}},
		"zone name": {
			"zone: {name: Example.org}\nname: www\ntype: A\nvalues: [192.0.2.1]",
			[]string{"spec.zone.name", `"Example.org": must be the name of an object`},
		},
		"zone namespace": {
			"zone: {name: a, namespace: b.c}\nname: www\ntype: A\nvalues: [192.0.2.1]",
			[]string{"spec.zone.namespace", `"b.c": must be the name of a namespace`},
		},
		"type":            {record("www", "SOA", "x"), []string{"spec.type", "SOA", "CNAME"}},
		"no values":       {record("www", "A"), []string{valuesPath, "at least 1"}},
		"too many values": {record("www", "TXT", strings.Fields(strings.Repeat("x ", 101))...), []string{valuesPath, "at most 100"}},
		"value too long":  {record("www", "TXT", strings.Repeat("x", 4097)), []string{"spec.values[0]", "4096"}},
		"TTL 0":           {record("www", "A", "192.0.2.1") + "ttl: 0", []string{"spec.ttl", "greater than or equal to 1"}},
		"TTL":             {record("www", "A", "192.0.2.1") + "ttl: 2147483648", []string{"spec.ttl", "less than or equal to 2147483647"}},
		"CNAME twice": {
			record("www", "CNAME", "a.example.org", "b.example.org"),
			[]string{valuesPath, "several values: must be one, because a CNAME has one value (RFC 1034 §3.6.2)"},
		},
		"CNAME at the apex": {record("@", "CNAME", "a.example.org"), []string{"spec.name", `"@": must be A or AAAA`}},
		"NS at the apex": {
			record("@", "NS", "a.example.org"),
			[]string{"spec.name", `"@": specify the name servers of the zone itself in spec.nameServers of the DNSZone`},
		},
		"DS at the apex": {
			record("@", "DS", "1 13 2 "+strings.Repeat("ab", 32)),
			[]string{"spec.name", `"@": the DS records of the zone itself must be in its parent zone`},
		},
		"DS at a wildcard": {
			record("*.a", "DS", "1 13 2 "+strings.Repeat("ab", 32)),
			[]string{"spec.name", `"*.a": must not be a wildcard, which cannot be delegated (RFC 4592 §4.2)`},
		},
		"NS at a wildcard": {
			record("*.a", "NS", "a.example.org"), []string{"spec.name", `"*.a": must not be a wildcard, which cannot be delegated (RFC 4592 §4.2)`},
		},
		"heritage": {
			record("a-www", "TXT", "'heritage=external-dns,external-dns/owner=a'"),
			[]string{valuesPath, "must not be specified, because external-dns marks its own records like this"},
		},
		"quoted heritage": {
			record("a-www", "TXT", `'"heritage=external-dns,external-dns/owner=a"'`),
			[]string{valuesPath, "must not be specified, because external-dns marks its own records like this"},
		},
	}
	for _, n := range []string{"", "a..b", ".a", "-a", "a-", "a.*.b", "a*", "w w", "ü", "@.a", "a@b", "$a", strings.Repeat("a", 64)} {
		wantErr := `"` + n + `": must be a name relative to the zone`
		if n == "" {
			wantErr = "at least 1"
		}
		cases["name "+n] = invalidSpec{record(n, "A", "192.0.2.1"), []string{"spec.name", wantErr}}
	}
	// For each type, the map has invalid values and a part of their error messages.
	for typ, bad := range map[string]map[string]string{
		"A": {
			"host.example.org": "an IPv4 address",
			"2001:db8::1":      "an IPv4 address",
			"192.0.2.01":       "an IPv4 address",
			"192.0.2.1/32":     "an IPv4 address",
			"::ffff:192.0.2.1": "an IPv4 address",
			"":                 "an IPv4 address",
		},
		"AAAA": {"192.0.2.1": "an IPv6 address", "fe80::1%eth0": "an IPv6 address", "2001:db8::g": "an IPv6 address"},
		"CNAME": {
			"192.0.2.1":   "never to an address",
			"2001:db8::1": "never to an address",
			"host":        "a complete name",
			"a b.org":     "a complete name",
			".":           "a complete name",
		},
		"PTR": {"host": "a complete name", "192.0.2.1": "never to an address"},
		"NS":  {"192.0.2.53": "never to an address", "ns1": "a complete name"},
		"MX": {
			"mail.example.org":       "a preference from 0 to 65535",
			"10":                     "a preference",
			"65536 mail.example.org": "a preference",
			"-1 mail.example.org":    "a preference",
			"10 192.0.2.1":           "never to an address",
			"10 2001:db8::1":         "never to an address",
			"10 mail":                "a complete name",
		},
		"SRV": {
			"0 5 sip.example.org":           "priority, weight and port",
			"0 5 70000 sip.example.org":     "priority, weight and port",
			"0 5 5060 192.0.2.1":            "never to an address",
			"0 5 5060 sip.example.org more": "priority",
		},
		"CAA": {
			"issue ca.example":       "a flag from 0 to 255",
			`256 issue "ca.example"`: "a flag from 0 to 255",
			"0 issue ca.example":     "a value in quotes",
		},
		"TLSA":  {"3 1 1 xyz": "the data in hex", "3 1 1 abc": "the data in hex", "256 1 1 ab": "usage, selector", "3 1 ab": "usage, selector"},
		"SSHFP": {"4 2 xyz": "the fingerprint in hex", "4 ab": "algorithm and fingerprint type", "4 300 ab": "algorithm"},
		"DS": {
			"1 13 2 abcd": "a digest of that type", "1 13 2": "key tag", "1 13 2 " + strings.Repeat("xy", 32): "in hex",
			"1 13 1 " + strings.Repeat("ab", 32): "a digest of that type", "1 13 256 ab": "digest type",
		},
		"NAPTR": {
			`1 1 "u" "E2U+sip" .`:  "expression in quotes",
			`1 1 u "E2U+sip" "" .`: "flags, services and expression in quotes",
			`1 "" "" "" .`:         "order and preference",
			`1 1 "" "" "" host`:    "a complete name or a dot",
		},
		"HTTPS": {". alpn=h2": "a priority from 0 to 65535", "70000 .": "a priority", "1": "a priority"},
	} {
		for v, wantErr := range bad {
			shown := `"` + v + `"`
			cases[typ+" "+v] = invalidSpec{record("www", typ, "'"+v+"'"), []string{valuesPath, shown, wantErr}}
		}
	}
	return cases
}
