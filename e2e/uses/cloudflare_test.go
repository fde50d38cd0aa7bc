package uses_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack/cloudflaretest"
)

// cloudflare replaces gandi with cloudflare in the example for dynamic DNS. Each name that is taken over keeps its proxy setting.
func (s *suite) cloudflare() {
	const example, zone = "cloudflare", "proxy.example"
	text, err := os.ReadFile(filepath.Join(s.Package.Dir, "examples", "dynamic-dns.yaml"))
	s.must(err)
	text = []byte(strings.ReplaceAll(string(text), "gandi", "cloudflare"))
	s.must(os.WriteFile(filepath.Join(s.Package.Dir, "examples", example+".yaml"), text, 0o600))

	service := cloudflaretest.New(zone)
	s.must(service.Add(zone,
		cloudflaretest.Record{Name: "www." + zone, Type: "A", Content: "93.184.215.14", TTL: 1, Proxied: true, Comment: "shop"},
		cloudflaretest.Record{Name: "vpn." + zone, Type: "A", Content: "93.184.215.14", TTL: 1},
		cloudflaretest.Record{Name: "blog." + zone, Type: "CNAME", Content: "www." + zone, TTL: 1, Proxied: true},
		cloudflaretest.Record{Name: "nas." + zone, Type: "A", Content: "93.184.215.14", TTL: 1},
	))
	awaitRecords := func(want ...string) {
		s.Helper()
		s.eventually(func(context.Context) error {
			var got []string
			for _, r := range service.Records(zone) {
				if r.Type != "TXT" {
					got = append(got, strings.TrimSpace(fmt.Sprintln(strings.TrimSuffix(r.Name, "."+zone), r.Content, r.Proxied, r.Comment)))
				}
			}
			if diff := cmp.Diff(want, slices.Sorted(slices.Values(got))); diff != "" {
				return fmt.Errorf("-want +got\n%s", diff)
			}
			return nil
		})
	}
	ca := s.newAuthority()
	s.must(s.Namespace(s.Context(), example))
	s.must(s.Secret(s.Context(), example, "cloudflare", map[string][]byte{"token": []byte(cloudflaretest.Token), "ca.crt": ca.PEM}))
	values := []string{
		`webhook.zones=["proxy.example"]`, `webhook.hosts=["www.proxy.example","vpn.proxy.example"]`, `webhook.customIP="93.184.215.14"`,
		`webhook.providers.cloudflare.secrets=[{"secretName":"cloudflare","mountPath":"/etc/fake"}]`,
		fmt.Sprintf(`webhook.providers.cloudflare.env=[{"name":"SSL_CERT_FILE","value":"/etc/fake/ca.crt"},`+
			`{"name":"CLOUDFLARE_BASE_URL","value":%q}]`, s.serveToPods(ca, service)+"/"),
	}

	s.ingress("blog."+zone, "traefik", "192.168.1.10")
	s.installAndTakeOver(release.Scenario{Namespace: example, Example: example, Set: values}, "www."+zone, "vpn."+zone, "blog."+zone)
	awaitRecords("blog 93.184.215.14 true", "nas 93.184.215.14 false", "vpn 93.184.215.14 false", "www 93.184.215.14 true shop")

	// The provider's default only applies to new names, and an annotation to all.
	s.install(example, append(values, `webhook.customIP="93.184.215.15"`, `webhook.providers.cloudflare.args=["--cloudflare-proxied"]`)...)
	s.awaitPods(example, 1)
	s.ingress("new."+zone, "traefik", "192.168.1.10")
	s.kubectl("annotate", "ingress", "blog."+zone, "external-dns.kubernetes.io/cloudflare-proxied=false")
	awaitRecords(
		"blog 93.184.215.15 false", "nas 93.184.215.14 false", "new 93.184.215.15 true", "vpn 93.184.215.15 false", "www 93.184.215.15 true shop",
	)
	s.expectQuiet(example)
}
