package uses_test

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/spokedns/spokedns/e2e/stack"
)

// zonesAsObjects creates the first zone of docs/zones.md, which has only an SOA and a selector, and then changes and deletes its objects.
func (s *suite) zonesAsObjects() {
	const example = "zones-as-objects"
	s.install(example)
	objects, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "examples", "zones", "first.yaml"))
	s.must(err)
	s.must(s.Apply(s.Context(), strings.ReplaceAll(string(objects), "namespace: dns", "namespace: "+example)))
	s.kubectl("wait", "--namespace", example, "--for=condition=Ready", "dnszones,dnsrecords", "--all", "--timeout="+waitTimeout.String())
	server, err := s.Addr(s.Context(), example, "dns-public-dns")
	s.must(err)
	s.awaitAnswers(server, answers{
		"example.com NS":         "ns1.example.com.",
		"example.com TXT":        `"v=spf1 mx -all"`,
		"www.example.com A":      "203.0.113.80",
		"blog.example.com CNAME": "www.example.com.",
		"blog.example.com A":     "203.0.113.80 www.example.com.",
		"missing.example.com A":  "NXDOMAIN",
		"example.net A":          "REFUSED",
	})

	s.kubectl("patch", "dnsrecord/web", "--namespace", example, "--type=merge", `--patch={"spec":{"values":["203.0.113.81"]}}`)
	s.kubectl("delete", "dnsrecord/blog", "--namespace", example)
	s.awaitAnswers(server, answers{"www.example.com A": "203.0.113.81", "blog.example.com A": "NXDOMAIN"})

	s.kubectl("delete", "dnszone/example.com", "--namespace", example)
	s.awaitAnswers(server, answers{"www.example.com A": "REFUSED"})
}
