package move_test

import (
	"fmt"
	"net/http/httptest"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack/cloudflaretest"
)

// cloudflareSite has its zones in a fake of Cloudflare.
type cloudflareSite struct {
	cloud
	fake *cloudflaretest.Server
}

func newCloudflare(t *testing.T, zones []zone) *cloudflareSite {
	var names []string
	for _, z := range zones {
		names = append(names, z.name)
	}
	s := &cloudflareSite{cloud: cloud{t: t, zones: zones}, fake: cloudflaretest.New(names...)}
	server := httptest.NewServer(s.fake)
	t.Cleanup(server.Close)
	s.platform = append(withoutInternet(t, nil), "CLOUDFLARE_BASE_URL="+server.URL+"/")
	return s
}

func (s *cloudflareSite) access(string) access {
	flags := []string{"--provider=cloudflare", "--batch-change-interval=0s"}
	return access{flags: flags, env: []string{"CF_API_TOKEN=token"}, platform: s.platform}
}

func (s *cloudflareSite) records() (all []record) {
	for _, z := range s.zones {
		for _, r := range s.fake.Records(z.name) {
			all = append(all, record{z, r.Name, r.Type, r.Content, fmt.Sprintf("ttl=%d proxied=%t %s", r.TTL, r.Proxied, r.Comment)})
		}
	}
	return all
}

func (s *cloudflareSite) clone() site {
	c := newCloudflare(s.t, s.zones)
	for _, z := range s.zones {
		if err := c.fake.Add(z.name, s.fake.Records(z.name)...); err != nil {
			s.t.Fatal(err)
		}
	}
	return c
}
