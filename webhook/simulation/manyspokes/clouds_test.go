package manyspokes

import (
	"context"
	"encoding/json"
	"encoding/xml"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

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

// The values of isLimited, which says whether a fake throttles requests. The peer runs without a limit, so that its retries do not count.
const (
	withRateLimit    = true
	withoutRateLimit = false
)

// zoneKey identifies a zone of a cloud. subzone is "", or the labels before the usual zone's name with a dot at the end.
func zoneKey(kind, subzone string) string { return subzone + kind }

// cloud is a fake service with a public and a private zone, and those that are added. The argument key is a zoneKey.
type cloud struct {
	http.Handler
	counts  func() map[string]int // the number of requests by operation
	addZone func(kind, subzone string)
	put     func(key string, r backend.RRset)
	remove  func(key string, r backend.Key)
	records func(key string) []backend.RRset // without TTLs
	// written returns the zoneKey and the names of a request that changes records. It returns no names for other requests.
	written func(path string, body []byte) (key string, names []string)
	denial  string // the body of the response to a request that lacks a permission
	// rejectNext makes the next write fail as invalid. label is the first one of its host.
	rejectNext func(label string)
	// opener returns how one spoke opens its backends. It adds only the endpoint and credentials to their settings.
	opener func(http.RoundTripper, apicall.Observer) func(config.View) backend.Backend
	peer   func(kind string, c *upstream.Config) provider.Provider // external-dns's own provider
	// peerListing is the requests of that provider for a small zone, if it does not run here.
	peerListing int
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

// clouds returns the constructors of the fakes by the name of their example.
func clouds() map[string]func(t *testing.T, isLimited bool) *cloud {
	return map[string]func(*testing.T, bool) *cloud{"aws": newRoute53, "azure": newAzure, "google": newGoogle}
}

// newRoute53 returns a fake with the token bucket that AWS documents for an account.
func newRoute53(t *testing.T, isLimited bool) *cloud {
	t.Helper()
	o := route53test.Options{MaxRecordSets: -1} // 5,000 names need a higher quota
	if isLimited {
		o = o.WithQuota()
	}
	s := route53test.New(o)
	t.Cleanup(s.Close)
	s.AddRole("arn:aws:iam::444455556666:role/dns", "", "*")
	ids := &zoneIDs{ids: map[string]string{
		public: s.AddZone(route53test.Zone{Name: zone}), private: s.AddZone(route53test.Zone{Name: zone, Private: true}),
	}}
	setenv(t, "AWS_CA_BUNDLE=", "AWS_PROFILE=", "AWS_CONFIG_FILE="+os.DevNull, "AWS_SHARED_CREDENTIALS_FILE="+os.DevNull,
		"AWS_EC2_METADATA_DISABLED=true", "AWS_REGION=us-east-1", "AWS_ENDPOINT_URL="+s.URL, "AWS_SESSION_TOKEN=",
		"AWS_ACCESS_KEY_ID="+route53test.AccessKeyID, "AWS_SECRET_ACCESS_KEY="+route53test.SecretAccessKey)

	return &cloud{
		Handler: s, counts: s.Counts,
		addZone: func(kind, subzone string) {
			ids.set(zoneKey(kind, subzone), s.AddZone(route53test.Zone{Name: subzone + zone, Private: kind == private}))
		},
		put: func(key string, r backend.RRset) {
			s.Put(ids.of(key), route53test.RecordSet{Name: r.Name, Type: r.Type, TTL: new(int64(r.TTL.Seconds())), Values: quoted(r)})
		},
		remove: func(key string, r backend.Key) { s.Remove(ids.of(key), r.Name, r.Type, "") },
		rejectNext: func(string) {
			s.Inject(route53test.Fault{Operation: "ChangeResourceRecordSets", Status: http.StatusBadRequest, Code: "InvalidChangeBatch"})
		},
		records: func(key string) (all []backend.RRset) {
			for _, r := range s.Records(ids.of(key)) {
				all = append(all, rrset(r.Name, r.Type, r.Values...))
			}
			return all
		},
		written: func(path string, body []byte) (string, []string) {
			var request struct {
				Names []string `xml:"ChangeBatch>Changes>Change>ResourceRecordSet>Name"`
			}
			if key := ids.keyIn(path); key != "" {
				mustSucceed(xml.Unmarshal(body, &request))
				return key, request.Names
			}
			return "", nil
		},
		denial: `<ErrorResponse><Error><Type>Sender</Type><Code>AccessDenied</Code><Message>` + notPermitted +
			`</Message></Error></ErrorResponse>`,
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
		o = azurednstest.Options{ChangesPerMinute: 60}.WithQuota()
	}
	s := must(azurednstest.Start(o))
	t.Cleanup(func() { _ = s.Close() })
	ids := &zoneIDs{ids: map[string]string{}}
	addZone := func(kind, subzone string) {
		kinds := map[string]azurednstest.Kind{public: azurednstest.Public, private: azurednstest.Private}
		ids.set(zoneKey(kind, subzone), s.AddZone(subscription, "dns", subzone+zone, kinds[kind]))
	}
	addZone(public, "")
	addZone(private, "")
	setenv(t, append(s.IdentityEnvironment(), "SSL_CERT_FILE="+s.CAFile())...)

	return &cloud{
		Handler: s, counts: s.Counts,
		addZone:    addZone,
		put:        func(key string, r backend.RRset) { s.Put(ids.of(key), r) },
		remove:     func(key string, r backend.Key) { s.Remove(ids.of(key), r) },
		rejectNext: func(label string) { s.Refuse("A/"+label, http.StatusBadRequest) },
		records:    func(key string) []backend.RRset { return s.Records(ids.of(key)) },
		written: func(path string, _ []byte) (string, []string) {
			if key := ids.keyIn(path); key != "" {
				parts := strings.Split(path, "/") // The path ends with the zone, the type and the relative name.
				return key, []string{parts[len(parts)-1] + "." + parts[len(parts)-3]}
			}
			return "", nil
		},
		denial: `{"error": {"code": "AuthorizationFailed", "message": "` + notPermitted + `"}}`,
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

// googleProjects returns the projects of the example, by the kind of their zones.
func googleProjects() map[string]string {
	return map[string]string{public: "dns-public-1234", private: "hub-network-1234"}
}

// newGoogle returns a fake that limits the size of pages and changes, but not the rate of requests.
func newGoogle(t *testing.T, _ bool) *cloud {
	t.Helper()
	s := must(clouddnstest.New())
	t.Cleanup(func() { _ = s.Close() })
	s.Limit(func(l *clouddnstest.Limits) { l.SetsPerZone = 0 }) // 5,000 names need a higher quota
	projects := googleProjects()
	projectOf := func(key string) string { return projects[key[strings.LastIndex(key, ".")+1:]] }
	ids := &zoneIDs{ids: map[string]string{}}
	addZone := func(kind, subzone string) {
		name := strings.ReplaceAll(zoneKey(kind, subzone), ".", "-")
		ids.set(zoneKey(kind, subzone), name)
		s.AddZone(clouddnstest.Zone{Project: projects[kind], Name: name, DNSName: subzone + zone, Visibility: kind})
	}
	addZone(public, "")
	addZone(private, "")
	setenv(t, "GCE_METADATA_HOST="+s.Host(), "GOOGLE_APPLICATION_CREDENTIALS="+fileWith(t, s.KeyFile(projects[public])))

	return &cloud{
		Handler: s, counts: s.Counts,
		addZone: addZone,
		put: func(key string, r backend.RRset) {
			record := clouddnstest.Record{Name: r.Name + ".", Type: r.Type, TTL: int64(r.TTL.Seconds()), Rrdatas: quoted(r)}
			s.Put(projectOf(key), ids.of(key), record)
		},
		remove: func(key string, r backend.Key) { s.Remove(projectOf(key), ids.of(key), r.Name+".", r.Type) },
		rejectNext: func(string) {
			s.Fail(clouddnstest.Fault{Operation: "changes.create", Status: http.StatusBadRequest, Reason: "invalid", Message: "Invalid value"})
		},
		records: func(key string) (all []backend.RRset) {
			for _, r := range s.Records(projectOf(key), ids.of(key)) {
				all = append(all, rrset(r.Name, r.Type, r.Rrdatas...))
			}
			return all
		},
		written: func(path string, body []byte) (key string, names []string) {
			if key = ids.keyIn(path); key != "" {
				var request struct{ Additions, Deletions []clouddnstest.Record }
				mustSucceed(json.Unmarshal(body, &request))
				for _, r := range slices.Concat(request.Additions, request.Deletions) {
					names = append(names, r.Name)
				}
			}
			return key, names
		},
		denial: `{"error": {"code": 403, "message": "` + notPermitted + `", "errors": [{"reason": "forbidden"}]}}`,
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

// hosts returns the names that have an A record.
func (c *cloud) hosts(key string) map[string]bool {
	hosts := map[string]bool{}
	for _, r := range c.records(key) {
		if r.Type == "A" {
			hosts[r.Name] = true
		}
	}
	return hosts
}

// rrset returns an RRset with the default TTL. It removes the dots at the end of the name and the values.
func rrset(name, typ string, values ...string) backend.RRset {
	r := backend.RRset{Key: backend.Key{Name: strings.TrimSuffix(name, "."), Type: typ}, TTL: 5 * time.Minute}
	for _, value := range values {
		r.Values = append(r.Values, strings.TrimSuffix(value, "."))
	}
	return r
}

// zoneIDs has what identifies each zone in the paths of a service, by zoneKey.
type zoneIDs struct {
	mu  sync.Mutex
	ids map[string]string
}

func (z *zoneIDs) set(key, id string) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.ids[key] = id
}

func (z *zoneIDs) of(key string) string {
	z.mu.Lock()
	defer z.mu.Unlock()
	return z.ids[key]
}

// keyIn returns the key of the zone that a path leads into, or "".
func (z *zoneIDs) keyIn(path string) string {
	z.mu.Lock()
	defer z.mu.Unlock()
	for key, id := range z.ids {
		if strings.Contains(strings.ToLower(path), "/"+strings.ToLower(strings.TrimPrefix(id, "/"))+"/") {
			return key
		}
	}
	return ""
}

// quoted returns the only value of an RRset as in a zone file.
func quoted(r backend.RRset) []string {
	if r.Type == "TXT" {
		return []string{strconv.Quote(r.Values[0])}
	}
	if r.Type == "CNAME" {
		return []string{r.Values[0] + "."}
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
