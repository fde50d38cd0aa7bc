package objects

import (
	"fmt"
	"strings"
)

// zone is the spec of a DNSZone. Each name server is a host name, or YAML fields such as "hostname: ns1.example.org, ttl: 60".
func zone(name string, servers ...string) string {
	var list strings.Builder
	for _, s := range servers {
		if !strings.Contains(s, ":") {
			s = "hostname: " + s
		}
		fmt.Fprintf(&list, "- {%s}\n", s)
	}
	return "zoneName: " + name + "\nsoa: {primaryNS: ns1.example.net, adminEmail: hostmaster@example.org}\n" +
		"serverSelector: {matchLabels: {dns: main}}\nnameServers:\n" + list.String()
}

// record is the spec of a DNSRecord; values are YAML.
func record(name, typ string, values ...string) string {
	return fmt.Sprintf("zone: {name: main}\nname: %q\ntype: %s\nvalues: [%s]\n", name, typ, strings.Join(values, ", "))
}

// primary is the spec of a primary DNSServer with further YAML fields.
func primary(rest string) string { return "address: 10.0.0.53\nrole: Primary\n" + rest }

// validSpecs returns specs that the API server must accept, by kind.
func validSpecs() map[string]map[string]string {
	// The counts and lengths below are at or near the limits of DNS and of the CRDs.
	longestLabel := strings.Repeat("a", 63)
	longName := strings.Join([]string{longestLabel, longestLabel, longestLabel, strings.Repeat("b", 57)}, ".")
	// numbered(2, "ns%d") returns "ns0, ns1".
	numbered := func(n int, format string) string {
		var all []string
		for i := range n {
			all = append(all, fmt.Sprintf(format, i))
		}
		return strings.Join(all, ", ")
	}
	const withoutSOA = "zoneName: example.org\nnameServers: [{hostname: ns1.example.net}]\nserverSelector: {matchLabels: {dns: main}}\n"
	minimal := zone("example.org", "ns1.example.net")
	return map[string]map[string]string{
		"DNSServer": {
			"minimal":        "address: 10.0.0.53\nrole: Primary",
			"port":           "address: 10.0.0.53:5353\nrole: Secondary\ntransferAddress: '[2001:db8::53]:5353'",
			"IPv6":           "address: 2001:db8::53\nrole: Primary",
			"host name":      "address: ns1.dns.svc.cluster.local:53\nrole: Primary",
			"rndc":           primary("tsig: {name: main-tsig}\ncontrol: {rndc: {address: 10.0.0.53, key: {name: main-rndc}, view: inside}}"),
			"rotated key":    primary("control: {rndc: {address: 10.0.0.53, key: {name: a}, rotateAfter: 720h}}"),
			"rndc with port": primary("control: {rndc: {address: 'bind-0.bind:953', key: {name: main-rndc}}}"),
			"knot":           primary("control: {knot: {socket: /run/knot/knot.sock}}"),
			"catalog":        "address: 10.0.0.54\nrole: Secondary\ncontrol: {catalog: {zone: catalog.invalid}}",
			"namespaces":     primary("allowedNamespaces: [team-a, team-b]"),
			"all namespaces": primary("allowedNamespaces: ['*']"),
			"zone names": primary(
				"zoneNames: [{names: ['{{namespace}}.example.org', '*.{{namespace}}.example.org']}, {namespaces: [team-a, 'infra-*'], names: ['*']}]",
			),
			"many names": primary("zoneNames: [" + numbered(32, "{namespaces: [team-%d], names: [a"+longestLabel+"]}") + "]"),
		},
		"DNSZone": {
			"no name servers": "zoneName: example.org\nsoa: {primaryNS: ns1.example.org, adminEmail: hostmaster@example.org}\n" +
				"serverSelector: {matchLabels: {dns: main}}",
			"minimal": minimal,
			"glue": zone("example.org", "hostname: ns1.example.org, ipv4Addresses: [192.0.2.53], ipv6Addresses: ['2001:DB8::53']",
				"hostname: NS2.Example.org., ipv4Addresses: [192.0.2.54], ttl: 86400"),
			"update keys":       minimal + "updateKeys: [{name: DHCP_KEY, names: ['@'], subdomains: [lab], types: [A, DHCID], transfer: true}]",
			"glue at the apex":  zone("example.org", "hostname: example.org, ipv4Addresses: [192.0.2.53]"),
			"reverse":           zone("2.0.192.in-addr.arpa", "ns1.example.net"),
			"reverse IPv6":      zone("8.b.d.0.1.0.0.2.ip6.arpa", "ns1.example.net"),
			"classless reverse": zone("0/25.2.0.192.in-addr.arpa", "ns1.example.net"),
			"one label":         zone("corp", "ns1.example.net"),
			"underscore":        zone("_tcp.example.org", "ns1.example.net"),
			"longest name":      zone(longName, "ns1.example.net"),
			"SOA": withoutSOA + `
soa:
  primaryNS: ns1.example.net.
  adminEmail: first.last@example.org
  serial: 4294967295
  refresh: 7200
  retry: 900
  expire: 1209600
  negativeTTL: 0
  ttl: 3600`,
			"mailbox as a name": withoutSOA + `soa: {primaryNS: ns1.example.net, adminEmail: 'first\.last.example.org'}`,
			"expressions": `
zoneName: example.org
soa: {primaryNS: ns1.example.net, adminEmail: hostmaster@example.org}
nameServers: [{hostname: ns1.example.net}]
serverSelector:
  matchLabels: {a: b}
  matchExpressions:
  - {key: a, operator: In, values: [b, c]}
  - {key: d, operator: NotIn, values: [e]}
  - {key: f, operator: Exists}
  - {key: g, operator: DoesNotExist}`,
			"lists": minimal + `
dnssecPolicy: default
allowTransfer: [10.0.0.54, 10.1.0.0/16, '2001:db8::/32']
alsoNotify: [10.0.0.54, '10.0.0.55:5353', '[2001:db8::54]:53']
recordNamespaces: ['*']
orphanAfter: 0s
ttl: 60
deletionPolicy: Retain`,
			"name rules": minimal + `
childNamespaces: [team-a]
recordNames:
- names: ['{{namespace}}', '*.{{ namespace }}']
- namespaces: [mail]
  names: ['@', '_dmarc', '*._domainkey']`,
			"shared names": minimal + `
sharedNames:
- {namespaces: [blog], names: ['@', '*.apps', _dmarc, www.example.org.], types: [TXT, A]}
- {namespaces: ['*']}`,
			"record selectors": minimal + `
recordsFrom:
- selector:
    matchLabels: {dns: public}
- selector:
    matchExpressions:
    - {key: a, operator: In, values: [b]}
    - {key: c, operator: Exists}`,
			"many selectors": minimal + "recordsFrom: [" + numbered(16, "{selector: {matchLabels: {a%d: b}}}") + "]",
			"sixteen":        zone("example.org", strings.Split(numbered(16, "ns%d.example.net"), ", ")...),
			"longest lists":  minimal + "allowTransfer: [" + numbered(64, "10.0.0.%d") + "]\nrecordNamespaces: [" + numbered(128, "team-%d") + "]",
		},
		"DNSRecord": {
			"A":              record("www", "A", "192.0.2.1", "192.0.2.2"),
			"AAAA":           record("www", "AAAA", "'2001:DB8::1'"),
			"no zone":        "name: www\ntype: A\nvalues: [192.0.2.1]",
			"apex":           record("@", "A", "192.0.2.1"),
			"whole name":     record("www.example.org.", "A", "192.0.2.1"),
			"case":           record("WWW", "A", "192.0.2.1"),
			"wildcard":       record("*.apps", "A", "192.0.2.1"),
			"only a star":    record("*", "CNAME", "host.example.org"),
			"CNAME":          record("www", "CNAME", "Host.Example.org."),
			"CNAME to a TLD": record("www", "CNAME", "localhost."),
			"TXT":            record("@", "TXT", "'v=spf1 -all'", `'"quoted \"text\" \200" "in two"'`, "''"),
			"long TXT":       record("@", "TXT", strings.Repeat("k", 4096)),
			"MX":             record("@", "MX", "10 mail.example.org", "20 backup.example.net."),
			"no mail":        record("@", "MX", "0 ."),
			"NS":             record("child", "NS", "ns1.child.example.org."),
			"SRV":            record("_sip._tcp", "SRV", "0 5 5060 sip.example.org.", "0 0 0 ."),
			"CAA":            record("@", "CAA", `'0 issue "ca.example; account=1"'`, `'128 iodef "mailto:a@example.org"'`, `'0 issuewild ";"'`),
			"PTR of DNS-SD":  record("_ipp._tcp", "PTR", `'front\032desk._ipp._tcp.example.org.'`),
			"PTR":            record("1", "PTR", "host.example.org."),
			"HTTPS":          record("@", "HTTPS", `'1 . alpn="h2,h3" ipv4hint=192.0.2.1'`, "0 other.example.org."),
			"SVCB":           record("_dns", "SVCB", "1 ns1.example.net. port=853"),
			"TLSA":           record("_443._tcp", "TLSA", "3 1 1 "+strings.Repeat("0aF9", 16)),
			"SSHFP":          record("host", "SSHFP", "4 2 "+strings.Repeat("0aF9", 16)),
			"DS": record("child", "DS", "12345 13 2 "+strings.Repeat("0aF9", 16),
				"65535 255 1 "+strings.Repeat("0aF9", 10), "0 8 4 "+strings.Repeat("0aF9", 24)),
			"NAPTR": record("enum", "NAPTR", `'100 10 "u" "E2U+sip" "!^\\+44(.*)$!sip:\\1@a \"b\"!" .'`,
				`'65535 0 "s" "SIP+D2U" "" _sip._udp.example.org.'`),
			"TTL, namespace":  "zone: {name: example.org, namespace: dns}\nname: a\ntype: A\nvalues: [192.0.2.1]\nttl: 2147483647",
			"hundred values":  record("many", "A", numbered(100, "10.0.0.%d")),
			"hundred long":    record("many", "TXT", numbered(100, strings.Repeat("x", 4000)+"%d")),
			"hundred targets": record("many", "SRV", numbered(100, "1 1 %d "+longName+".")),
		},
	}
}
