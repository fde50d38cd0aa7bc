package move_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
	"github.com/spokedns/spokedns/webhook/backend/clouddns/clouddnstest"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

const (
	healthCheck  = "11111111-2222-3333-4444-555555555555"
	subscription = "33333333-3333-3333-3333-333333333333"
	project      = "platform-test"
)

// cloud is what the sites in this file have in common. Each site is one copy of the zones, in a fake of a DNS service.
type cloud struct {
	t        *testing.T
	zones    []zone
	ids      []string // of the zones
	file     string   // path of the provider's configuration or key, if it has one
	platform []string // environment variables that direct programs to the fake
}

type route53Site struct {
	cloud
	fake *route53test.Server
}

func newRoute53(t *testing.T, zones []zone) *route53Site {
	// The comparison runs many synchronizations of both programs without a pause, so the fake has no quota.
	s := &route53Site{cloud{t: t, zones: zones}, route53test.New(route53test.Options{})}
	t.Cleanup(s.fake.Close)
	s.fake.AddHealthCheck(healthCheck)
	s.platform = append(withoutInternet(t, nil), "AWS_EC2_METADATA_DISABLED=true", "AWS_ENDPOINT_URL="+s.fake.URL)
	for i, z := range zones {
		hosted := route53test.Zone{Name: z.name, ID: fmt.Sprint("ZONE", i), Private: z.visibility == private}
		if z.name != otherZone { // so that --aws-zone-tags=managed=yes excludes one zone
			hosted.Tags = map[string]string{"managed": "yes"}
		}
		s.ids = append(s.ids, s.fake.AddZone(hosted))
	}
	return s
}

func (s *route53Site) access(visibility string) access {
	return access{
		flags:    []string{"--provider=aws", "--aws-zone-type=" + visibility, "--aws-batch-change-interval=0s"},
		platform: s.platform,
		env: []string{
			"AWS_REGION=us-east-1", "AWS_ACCESS_KEY_ID=" + route53test.AccessKeyID, "AWS_SECRET_ACCESS_KEY=" + route53test.SecretAccessKey,
		},
	}
}

// emptyFieldOrQuote matches the parts of JSON that the details of a record omit.
var emptyFieldOrQuote = regexp.MustCompile(`"\w+":(null|""),?|"`)

func (s *route53Site) records() (all []record) {
	for i, z := range s.zones {
		for _, r := range s.fake.Records(s.ids[i]) {
			values, details := s.valuesAndDetails(r)
			for _, value := range values {
				all = append(all, record{z, r.Name, r.Type, value, details})
			}
		}
	}
	return all
}

// valuesAndDetails returns a record set's values, or the target of an alias. The details are a text with all other fields that are set,
// except the name and the type.
func (s *route53Site) valuesAndDetails(r route53test.RecordSet) (values []string, details string) {
	values = r.Values
	if r.AliasTarget != nil {
		alias := *r.AliasTarget // a copy, so that the fake's record is unchanged
		values = []string{alias.DNSName}
		alias.DNSName = ""
		r.AliasTarget = &alias
	}
	r.Name, r.Type, r.Values = "", "", nil
	encoded, err := json.Marshal(r)
	check(s.t, err)
	return values, emptyFieldOrQuote.ReplaceAllString(string(encoded), "")
}

func (s *route53Site) clone() site {
	c := newRoute53(s.t, s.zones)
	for _, id := range s.ids {
		for _, r := range s.fake.Records(id) {
			c.fake.Put(id, r)
		}
	}
	return c
}

type azureSite struct {
	cloud
	fake *azurednstest.Server
}

func newAzure(t *testing.T, zones []zone) *azureSite {
	// The fake has no quota, for the same reason as that of Route 53.
	s := &azureSite{cloud{t: t, zones: zones}, must(azurednstest.Start(azurednstest.Options{}))(t)}
	t.Cleanup(func() { check(t, s.fake.Close()) })
	s.platform = slices.Concat(withoutInternet(t, nil), s.fake.IdentityEnvironment(), []string{"SSL_CERT_FILE=" + s.fake.CAFile()})
	config := fields{
		"cloud":                        "AzureStackCloud",
		"subscriptionId":               subscription,
		"resourceGroup":                "dns",
		"useManagedIdentityExtension":  true,
		"resourceManagerEndpoint":      s.fake.URL(),
		"resourceManagerAudience":      s.fake.URL(),
		"activeDirectoryAuthorityHost": s.fake.URL(),
	}
	s.file = fileWith(t, "azure.json", must(json.Marshal(config))(t))
	for _, z := range zones {
		s.ids = append(s.ids, s.fake.AddZone(subscription, "dns", z.name, azurednstest.Kind(z.visibility)))
	}
	return s
}

func (s *azureSite) access(visibility string) access {
	providers := map[string]string{public: "azure", private: "azure-private-dns"}
	provider := providers[visibility]
	return access{flags: []string{"--provider=" + provider, "--azure-config-file=" + s.file}, file: s.file, platform: s.platform}
}

func (z zone) relative(name string) string {
	labels := strings.TrimSuffix(name, z.name)
	return cmp.Or(strings.TrimSuffix(labels, "."), "@")
}

func (s *azureSite) records() (all []record) {
	for i, z := range s.zones {
		for _, r := range s.fake.Records(s.ids[i]) {
			var properties struct{ Metadata map[string]string }
			raw := s.fake.Raw(s.ids[i], z.relative(r.Name), r.Type)
			check(s.t, json.Unmarshal([]byte(raw), &properties))
			for _, value := range r.Values {
				all = append(all, record{z, r.Name, r.Type, value, fmt.Sprint(r.TTL, properties.Metadata)})
			}
		}
	}
	return all
}

func (s *azureSite) clone() site {
	c := newAzure(s.t, s.zones)
	for i, z := range s.zones {
		for _, r := range s.fake.Records(s.ids[i]) {
			name := z.relative(r.Name)
			raw := s.fake.Raw(s.ids[i], name, r.Type)
			c.fake.PutRaw(c.ids[i], name, r.Type, raw)
		}
	}
	return c
}

type googleSite struct {
	cloud
	fake *clouddnstest.Server
}

func newGoogle(t *testing.T, zones []zone) *googleSite {
	s := &googleSite{cloud{t: t, zones: zones}, must(clouddnstest.New())(t)}
	t.Cleanup(func() { _ = s.fake.Close() })
	api := httputil.NewSingleHostReverseProxy(must(url.Parse(s.fake.URL()))(t))
	s.platform = withoutInternet(t, map[string]http.Handler{"dns.googleapis.com": api})
	s.file = fileWith(t, "key.json", s.fake.KeyFile(project))
	for i, z := range zones {
		s.ids = append(s.ids, fmt.Sprint("zone-", i))
		s.fake.AddZone(clouddnstest.Zone{Project: project, Name: s.ids[i], DNSName: z.name, Visibility: z.visibility})
	}
	return s
}

func (s *googleSite) access(visibility string) access {
	return access{
		flags: []string{
			"--provider=google", "--google-project=" + project, "--google-zone-visibility=" + visibility, "--google-batch-change-interval=0s",
		},
		env:      []string{"GOOGLE_APPLICATION_CREDENTIALS=" + s.file},
		file:     s.file,
		platform: s.platform,
	}
}

func (s *googleSite) records() (all []record) {
	for i, z := range s.zones {
		for _, r := range s.fake.Records(project, s.ids[i]) {
			for _, value := range r.Rrdatas {
				all = append(all, record{z, r.Name, r.Type, value, fmt.Sprint(r.TTL)})
			}
		}
	}
	return all
}

func (s *googleSite) clone() site {
	c := newGoogle(s.t, s.zones)
	for _, id := range s.ids {
		for _, r := range s.fake.Records(project, id) {
			c.fake.Put(project, id, r)
		}
	}
	return c
}
