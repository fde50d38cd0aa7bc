package backends_test

import (
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
	"github.com/spokedns/spokedns/webhook/backend/clouddns/clouddnstest"
	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

// cloud is a fake cloud DNS service with the empty zone cloudZone.
type cloud struct {
	section string                 // backend section of the webhook's configuration
	env     []string               // of the webhook
	records func() []backend.RRset // the zone's records, except SOA and NS
	// These functions turn a fault on or off: throttling all requests, refusing writes, and denying all requests.
	throttle, refuseWrites, deny func(on bool)
}

// clouds are the services, by name.
func clouds() map[string]func(t *testing.T) *cloud {
	return map[string]func(t *testing.T) *cloud{
		"azuredns": publicAzure, "azuredns private": privateAzure, "clouddns": google, "route53": aws, "gandi": gandi,
	}
}

func publicAzure(t *testing.T) *cloud { return azure(t, azurednstest.Public) }

func privateAzure(t *testing.T) *cloud { return azure(t, azurednstest.Private) }

// azure authenticates with a service principal for public zones, and with a workload identity for private zones.
func azure(t *testing.T, kind azurednstest.Kind) *cloud {
	t.Helper()
	const subscription = "33333333-3333-3333-3333-333333333333"
	fake := azurednstest.New(azurednstest.Options{}.WithQuota())
	zone := fake.AddZone(subscription, "dns", cloudZone, kind)
	injector := &faultInjector{Handler: fake}
	server := injector.serve(t, (*httptest.Server).StartTLS)
	ca := stack.TempFile(t, "ca.crt", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	auth := fmt.Sprintf("{method: clientSecret, clientSecretFile: %q}", stack.TempFile(t, "secret", []byte(azurednstest.ClientSecret)))
	if kind == azurednstest.Private {
		auth = fmt.Sprintf("{method: workloadIdentity, tokenFile: %q}", stack.TempFile(t, "token", []byte(azurednstest.FederatedToken)))
	}

	return &cloud{
		section: fmt.Sprintf(`azuredns:
  subscriptions: [%s]
  resourceGroups: [dns]
  type: %s
  endpoint: %s
  authority: %s
  tls: {caFile: %q}
  auth: %s`,
			subscription, kind, server.URL, server.URL, ca, auth),
		env:     []string{"AZURE_TENANT_ID=" + azurednstest.Tenant, "AZURE_CLIENT_ID=" + azurednstest.ClientID},
		records: func() []backend.RRset { return fake.Records(zone) },
		throttle: injector.toggle("/subscriptions/", allRequests, http.StatusTooManyRequests,
			`{"error": {"code": "TooManyRequests", "message": "The request was throttled."}}`),
		refuseWrites: injector.toggle("/subscriptions/", onlyWrites, http.StatusForbidden,
			`{"error": {"code": "AuthorizationFailed", "message": "The client does not have authorization."}}`),
		deny: func(on bool) {
			if on {
				fake.Deny("/subscriptions/" + subscription)
			} else {
				fake.Allow()
			}
		},
	}
}

// google authenticates with a key file.
func google(t *testing.T) *cloud {
	t.Helper()
	const project, zone = "platform-test", "cloud"
	fake, err := clouddnstest.New()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = fake.Close() })
	fake.AddZone(clouddnstest.Zone{Project: project, Name: zone, DNSName: cloudZone})
	const always = 1 << 30
	failing := func(f clouddnstest.Fault) func(on bool) {
		return func(on bool) {
			if on {
				fake.Fail(f)
			} else {
				fake.Heal()
			}
		}
	}

	return &cloud{
		section: fmt.Sprintf(`clouddns:
  projects: [%s]
  endpoint: %s
  credentialsFile: %q`,
			project, fake.URL(), stack.TempFile(t, "key.json", fake.KeyFile(project))),
		records: func() []backend.RRset {
			var all []backend.RRset
			for _, r := range fake.Records(project, zone) {
				all = append(all, stack.CanonicalRRsets(t, r.Name, r.Type, r.Rrdatas)...)
			}
			return all
		},
		throttle: failing(clouddnstest.Throttled(always)),
		refuseWrites: failing(clouddnstest.Fault{
			Operation: "changes.create", Times: always, Status: http.StatusForbidden, Reason: "forbidden", Message: "Forbidden",
		}),
		deny: fake.Deny,
	}
}

// aws authenticates like a pod that exchanges its projected token for a role's credentials.
func aws(t *testing.T) *cloud {
	t.Helper()
	const role, token = "arn:aws:iam::" + route53test.Account + ":role/dns", "projected-token"
	fake := route53test.New(route53test.Options{}.WithQuota())
	t.Cleanup(fake.Close)
	fake.AddRole(role, "", "*")
	fake.AddToken(token, role)
	zone := fake.AddZone(route53test.Zone{Name: cloudZone})
	injector := &faultInjector{Handler: fake}
	server := injector.serve(t, (*httptest.Server).Start)
	errorResponse := func(code string) string {
		return `<ErrorResponse xmlns="https://route53.amazonaws.com/doc/2013-04-01/"><Error><Type>Sender</Type><Code>` + code +
			`</Code><Message>no</Message></Error><RequestId>1</RequestId></ErrorResponse>`
	}

	return &cloud{
		section: fmt.Sprintf(`route53:
  region: eu-central-1
  endpoint: %s
  stsEndpoint: %s
  webIdentity: {role: %q, tokenFile: %q}`,
			server.URL, server.URL, role, stack.TempFile(t, "token", []byte(token))),
		env: []string{
			"AWS_CONFIG_FILE=" + stack.TempFile(t, "config", nil),
			"AWS_SHARED_CREDENTIALS_FILE=" + stack.TempFile(t, "credentials", nil),
		},
		records: func() []backend.RRset {
			var all []backend.RRset
			for _, r := range fake.Records(zone) {
				all = append(all, stack.CanonicalRRsets(t, r.Name, r.Type, r.Values)...)
			}
			return all
		},
		throttle:     injector.toggle("/2013-04-01/", allRequests, http.StatusBadRequest, errorResponse("Throttling")),
		refuseWrites: injector.toggle("/2013-04-01/", onlyWrites, http.StatusForbidden, errorResponse("AccessDenied")),
		deny:         injector.toggle("/2013-04-01/", allRequests, http.StatusForbidden, errorResponse("AccessDenied")),
	}
}

// gandi authenticates with a personal access token.
func gandi(t *testing.T) *cloud {
	t.Helper()
	fake, err := ganditest.New(ganditest.Options{Domains: []string{cloudZone}}.WithQuota())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = fake.Close() })
	injector := &faultInjector{Handler: fake}
	server := injector.serve(t, (*httptest.Server).Start)
	errorResponse := func(status int, object string) string {
		return fmt.Sprintf(`{"code": %d, "object": %q, "message": "no", "cause": %q}`, status, object, http.StatusText(status))
	}
	throttledBody := errorResponse(http.StatusTooManyRequests, "HTTPTooManyRequests")
	forbiddenBody := errorResponse(http.StatusForbidden, "HTTPForbidden")

	return &cloud{
		section: fmt.Sprintf(`gandi:
  endpoint: %s
  personalAccessTokenFile: %q`,
			server.URL, stack.TempFile(t, "token", []byte(ganditest.Token))),
		records: func() []backend.RRset {
			var all []backend.RRset
			for _, r := range fake.Records(cloudZone) {
				name := strings.TrimPrefix(r.Name+"."+cloudZone, "@.") // Gandi's names are relative, and "@" is the apex
				all = append(all, stack.CanonicalRRsets(t, name, r.Type, r.Values)...)
			}
			return all
		},
		throttle:     injector.toggle("/v5/", allRequests, http.StatusTooManyRequests, throttledBody),
		refuseWrites: injector.toggle("/v5/", onlyWrites, http.StatusForbidden, forbiddenBody),
		deny:         fake.Expire,
	}
}

// faultInjector passes requests to a service, or responds with an injected error.
type faultInjector struct {
	http.Handler
	fault atomic.Pointer[fault]
}

// fault is the error response for requests below the path api. If writes is set, GET requests are not affected.
type fault struct {
	api    string
	writes bool
	status int
	body   string
}

func (f *fault) affects(r *http.Request) bool {
	if f.writes && r.Method == http.MethodGet {
		return false
	}
	return strings.HasPrefix(r.URL.Path, f.api)
}

// ServeHTTP implements http.Handler.
func (g *faultInjector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	active := g.fault.Load()
	if active == nil || !active.affects(r) {
		g.Handler.ServeHTTP(w, r)
		return
	}

	contentType := "application/json"
	if strings.HasPrefix(active.body, "<") {
		contentType = "text/xml"
	}
	w.Header().Set("Content-Type", contentType)
	if active.status == http.StatusTooManyRequests {
		w.Header().Set("Retry-After", "1")
	}
	w.WriteHeader(active.status)
	_, _ = io.WriteString(w, active.body)
}

// The requests that a fault affects, as values of fault.writes.
const (
	allRequests = false
	onlyWrites  = true
)

// toggle returns a function that turns this fault on or off.
func (g *faultInjector) toggle(api string, writes bool, status int, body string) func(on bool) {
	return func(on bool) {
		if on {
			g.fault.Store(&fault{api, writes, status, body})
		} else {
			g.fault.Store(nil)
		}
	}
}

// serve starts an HTTP server that runs until the test ends.
func (g *faultInjector) serve(t *testing.T, start func(*httptest.Server)) *httptest.Server {
	t.Helper()
	server := httptest.NewUnstartedServer(g)
	start(server)
	t.Cleanup(func() {
		server.CloseClientConnections()
		server.Close()
	})
	return server
}
