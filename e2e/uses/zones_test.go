package uses_test

import (
	"net"
	"strings"
)

// zonesAsObjects follows the tutorial docs/zones.md. Its zone has only an SOA and a selector.
func (s *suite) zonesAsObjects() {
	const example, objects, shownAddress = "zones-as-objects", "docs/examples/zones/first.yaml", "203.0.113.53"
	s.install(example)
	s.must(s.Address(s.Context(), example, "service/dns-public-dns", shownAddress))
	server, err := s.Addr(s.Context(), example, "dns-public-dns")
	s.must(err)
	host, port, err := net.SplitHostPort(server)
	s.must(err)
	here := []string{"-n dns", "-n " + example, "@" + shownAddress, "-r @" + host + " -p " + port}
	r := newReader(s.T, "zones.md", s.Cluster.Kubeconfig)
	r.write(objects, strings.ReplaceAll(r.read(objects), "namespace: dns", "namespace: "+example))

	r.follow("1. Install the controller and the servers", here...)
	r.follow("2. Create a zone with records", here...)
	s.kubectl("wait", "--namespace", example, "--for=condition=Ready", "dnszones,dnsrecords", "--all", "--timeout="+waitTimeout.String())
	r.follow("3. Query the records", here...)
	s.awaitAnswers(server, answers{
		"example.com NS":         "ns1.example.com.",
		"example.com TXT":        `"v=spf1 mx -all"`,
		"www.example.com A":      "203.0.113.80",
		"blog.example.com CNAME": "www.example.com.",
		"blog.example.com A":     "203.0.113.80 www.example.com.",
		"missing.example.com A":  "NXDOMAIN",
		"example.net A":          "REFUSED",
	})

	r.follow("4. Change a record", here...)
	r.follow("5. Delete a record", here...)
	s.awaitAnswers(server, answers{"www.example.com A": "203.0.113.81", "blog.example.com A": "NXDOMAIN"})

	r.follow("6. Delete the zone", here...)
	s.awaitAnswers(server, answers{"www.example.com A": "REFUSED"})
}
