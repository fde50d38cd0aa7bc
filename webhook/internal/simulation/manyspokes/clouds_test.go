package manyspokes

import (
	"context"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/oauth2"
	"sigs.k8s.io/external-dns/endpoint"
	upstream "sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/provider"
	"sigs.k8s.io/external-dns/provider/aws"
	"sigs.k8s.io/external-dns/provider/azure"
	"sigs.k8s.io/external-dns/provider/google"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/azuredns"
	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
	"github.com/spokedns/spokedns/webhook/backend/clouddns"
	"github.com/spokedns/spokedns/webhook/backend/clouddns/clouddnstest"
	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
	"github.com/spokedns/spokedns/webhook/config"
)

// The zone's name, and its two kinds.
const (
	zone    = "example.org"
	public  = "public"
	private = "private"
)

// The values of isLimited, which says whether a fake throttles requests.
const (
	withRateLimit    = true
	withoutRateLimit = false
)

// cloud is a fake service with a public and a private zone.
type cloud struct {
	http.Handler
	counts func() map[string]int // the number of requests by operation
	put    func(kind string, r backend.RRset)
	remove func(kind, host string)
	// rejectNext makes the next write fail as invalid. label is the first one of its host.
	rejectNext func(label string)
	hosts      func(kind string) map[string]bool // those with an A record
	// opener returns how one spoke opens its backends. It adds only the endpoint and credentials to their settings.
	opener func(http.RoundTripper, apicall.Observer) func(config.View) backend.Backend
	peer   func(kind string, c *upstream.Config) provider.Provider // external-dns's own provider
}

// requests returns the number of requests so far, except those for credentials.
func (c *cloud) requests() (n int) {
	for operation, count := range c.counts() {
		if operation != "Token" && operation != "AssumeRole" {
			n += count
		}
	}
	return n
}

// newRoute53 returns a fake with the token bucket that AWS documents for an account.
func newRoute53(t *testing.T, isLimited bool) *cloud {
	t.Helper()
	var o route53test.Options
	if isLimited {
		o = route53test.Options{PerSecond: 10, Burst: 50}
	}
	s := route53test.New(o)
	t.Cleanup(s.Close)
	s.AddRole("arn:aws:iam::444455556666:role/dns", "", "*")
	ids := map[string]string{
		public: s.AddZone(route53test.Zone{Name: zone}), private: s.AddZone(route53test.Zone{Name: zone, Private: true}),
	}
	setenv(t, "AWS_CA_BUNDLE=", "AWS_PROFILE=", "AWS_CONFIG_FILE="+os.DevNull, "AWS_SHARED_CREDENTIALS_FILE="+os.DevNull,
		"AWS_EC2_METADATA_DISABLED=true", "AWS_REGION=us-east-1", "AWS_ENDPOINT_URL="+s.URL, "AWS_SESSION_TOKEN=",
		"AWS_ACCESS_KEY_ID="+route53test.AccessKeyID, "AWS_SECRET_ACCESS_KEY="+route53test.SecretAccessKey)

	return &cloud{
		Handler: s, counts: s.Counts,
		put: func(kind string, r backend.RRset) {
			s.Put(ids[kind], route53test.RecordSet{Name: r.Name, Type: r.Type, TTL: new(int64(r.TTL.Seconds())), Values: quoted(r)})
		},
		remove: func(kind, host string) { s.Remove(ids[kind], host, "A", "") },
		rejectNext: func(string) {
			s.Inject(route53test.Fault{Operation: "ChangeResourceRecordSets", Status: http.StatusBadRequest, Code: "InvalidChangeBatch"})
		},
		hosts: func(kind string) map[string]bool {
			return hostsOf(s.Records(ids[kind]), func(r route53test.RecordSet) (string, string) { return r.Name, r.Type })
		},
		opener: func(through http.RoundTripper, observe apicall.Observer) func(config.View) backend.Backend {
			budgets := &route53.Budgets{Transport: through}
			return func(v config.View) backend.Backend {
				return must(budgets.New(settingsOf[route53.Config](v), observe, nil))
			}
		},
		peer: func(kind string, c *upstream.Config) provider.Provider {
			c.AWSZoneType = kind
			c.AWSBatchChangeInterval = 0
			return must(aws.New(t.Context(), c, &endpoint.DomainFilter{}))
		},
	}
}

func newAzure(t *testing.T, isLimited bool) *cloud {
	t.Helper()
	const subscription = "00000000-0000-0000-0000-000000000000"
	var o azurednstest.Options
	if isLimited { // the lower limits of the two kinds of zones, as if all spokes had one identity
		o.ListingsPerMinute = 60
		o.Bucket = azurednstest.Bucket{Size: 200, PerSecond: 10}
	}
	s := must(azurednstest.Start(o))
	t.Cleanup(func() { _ = s.Close() })
	ids := map[string]string{
		public: s.AddZone(subscription, "dns", zone, azurednstest.Public), private: s.AddZone(subscription, "dns", zone, azurednstest.Private),
	}
	setenv(t, append(s.IdentityEnvironment(), "SSL_CERT_FILE="+s.CAFile())...)

	return &cloud{
		Handler: s, counts: s.Counts,
		put:        func(kind string, r backend.RRset) { s.Put(ids[kind], r) },
		remove:     func(kind, host string) { s.Remove(ids[kind], backend.Key{Name: host, Type: "A"}) },
		rejectNext: func(label string) { s.Refuse("A/"+label, http.StatusBadRequest) },
		hosts: func(kind string) map[string]bool {
			return hostsOf(s.Records(ids[kind]), func(r backend.RRset) (string, string) { return r.Name, r.Type })
		},
		opener: func(through http.RoundTripper, observe apicall.Observer) func(config.View) backend.Backend {
			return func(v config.View) backend.Backend {
				c := settingsOf[azuredns.Config](v)
				c.Endpoint, c.Authority = s.URL(), s.URL()
				c.Auth = azuredns.Auth{TenantID: azurednstest.Tenant, ClientID: azurednstest.ClientID, ClientSecret: azurednstest.ClientSecret}
				return must(azuredns.NewWithTransport(c, through, observe, nil))
			}
		},
		peer: func(kind string, c *upstream.Config) provider.Provider {
			c.AzureConfigFile = fileWith(t, must(json.Marshal(fields{
				"cloud": "AzureStackCloud", "subscriptionId": subscription, "resourceGroup": "dns", "useManagedIdentityExtension": true,
				"activeDirectoryAuthorityHost": s.URL(), "resourceManagerEndpoint": s.URL(), "resourceManagerAudience": s.URL(),
			})))
			if kind == private {
				return must(azure.NewPrivate(t.Context(), c, &endpoint.DomainFilter{}))
			}
			return must(azure.New(t.Context(), c, &endpoint.DomainFilter{}))
		},
	}
}

// newGoogle returns a fake that limits the size of pages and changes, but not the rate of requests.
func newGoogle(t *testing.T, _ bool) *cloud {
	t.Helper()
	s := must(clouddnstest.New())
	t.Cleanup(func() { _ = s.Close() })
	projects := map[string]string{public: "dns-public-1234", private: "hub-network-1234"}
	for kind, project := range projects {
		s.AddZone(clouddnstest.Zone{Project: project, Name: kind, DNSName: zone, Visibility: kind})
	}
	setenv(t, "GCE_METADATA_HOST="+s.Host(), "GOOGLE_APPLICATION_CREDENTIALS="+fileWith(t, s.KeyFile(projects[public])))

	return &cloud{
		Handler: s, counts: s.Counts,
		put: func(kind string, r backend.RRset) {
			s.Put(projects[kind], kind, clouddnstest.Record{Name: r.Name + ".", Type: r.Type, TTL: int64(r.TTL.Seconds()), Rrdatas: quoted(r)})
		},
		remove: func(kind, host string) { s.Remove(projects[kind], kind, host+".", "A") },
		rejectNext: func(string) {
			s.Fail(clouddnstest.Fault{Operation: "changes.create", Status: http.StatusBadRequest, Reason: "invalid", Message: "Invalid value"})
		},
		hosts: func(kind string) map[string]bool {
			return hostsOf(s.Records(projects[kind], kind), func(r clouddnstest.Record) (string, string) { return r.Name, r.Type })
		},
		opener: func(through http.RoundTripper, observe apicall.Observer) func(config.View) backend.Backend {
			return func(v config.View) backend.Backend {
				return must(clouddns.NewWithTransport(settingsOf[clouddns.Config](v), through, observe, nil))
			}
		},
		peer: func(kind string, c *upstream.Config) provider.Provider {
			c.GoogleProject = projects[kind]
			c.GoogleBatchChangeInterval = 0
			ctx := context.WithValue(t.Context(), oauth2.HTTPClient, &http.Client{Transport: s.Transport()})
			return must(google.New(ctx, c, &endpoint.DomainFilter{}))
		},
	}
}

func settingsOf[C any](v config.View) C {
	c, _ := any(v.Backend.Settings).(*C)
	return *c
}

func hostsOf[R any](records []R, keyOf func(R) (name, typ string)) map[string]bool {
	hosts := map[string]bool{}
	for _, r := range records {
		if name, typ := keyOf(r); typ == "A" {
			hosts[strings.TrimSuffix(name, ".")] = true
		}
	}
	return hosts
}

// quoted returns the only value of an RRset as in a zone file.
func quoted(r backend.RRset) []string {
	if r.Type == "TXT" {
		return []string{strconv.Quote(r.Values[0])}
	}
	return r.Values
}

func setenv(t *testing.T, variables ...string) {
	t.Helper()
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
}

func fileWith(t *testing.T, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file.json")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
