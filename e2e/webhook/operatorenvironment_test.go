package webhook_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	upstream "sigs.k8s.io/external-dns/provider/webhook"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
	"github.com/spokedns/spokedns/webhook/backend/clouddns/clouddnstest"
	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

// dropIn is the environment of an operator that spokedns replaces, with fakes of its cloud services by their real host names.
type dropIn struct {
	env     []string
	hosts   map[string]http.Handler
	records func() []backend.RRset
}

// With the unchanged environment variables of such an operator, the webhook uses the default endpoints, authenticates in the same way, and
// publishes the custom address.
func TestCloudsAcceptTheEnvironmentOfReplacedOperators(t *testing.T) {
	t.Parallel()
	binary := stack.WebhookProgram(t)
	for name, deployed := range map[string]func(t *testing.T) dropIn{
		"azure": onAzure, "gcp": onGoogle, "aws": onAWS, "gandi": onGandi,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := deployed(t)
			internet, err := stack.NewDivert(t.TempDir(), d.hosts)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(internet.Close)

			p := &program{T: t}
			p.webhook, err = stack.ForTest(t).Webhook(t.Context(), stack.WebhookConfig{
				Program: binary,
				Args:    []string{"--no-kubernetes"},
				Env:     slices.Concat(internet.Env(), []string{"CUSTOM_IP=203.0.113.10"}, d.env),
			})
			if err != nil {
				t.Fatal(err)
			}
			p.client, err = upstream.New(t.Context(), &externaldns.Config{
				WebhookProviderURL: p.webhook.API, WebhookProviderReadTimeout: 5 * time.Second, WebhookProviderWriteTimeout: 10 * time.Second}, nil)
			if err != nil {
				t.Fatal(err)
			}

			err = stack.Eventually(t.Context(), stack.Patience, func(ctx context.Context) error {
				if err := p.sync(ctx); err != nil {
					return fmt.Errorf("%w:\n%s", err, p.webhook.LogTail(3))
				}
				for _, r := range d.records() {
					if r.Name == "www.example.org" && r.Type == "A" && slices.Equal(r.Values, []string{"203.0.113.10"}) {
						return nil
					}
				}
				return fmt.Errorf("the service holds %v", d.records())
			})
			if err != nil {
				t.Error(err)
			}
			if requested := internet.Refused(); len(requested) > 0 {
				t.Errorf("requests to unexpected hosts: %v", requested)
			}
		})
	}
}

// onAzure is the hub-and-spoke operator with a managed identity, whose tokens come from the instance metadata service.
func onAzure(*testing.T) dropIn {
	const subscription = "33333333-3333-3333-3333-333333333333"
	fake := azurednstest.New(azurednstest.Options{}.WithQuota())
	zone := fake.AddZone(subscription, "dns", "example.org", azurednstest.Public)
	return dropIn{
		env: []string{
			"CLOUD_PROVIDER=azure", "AZURE_SUBSCRIPTION_ID=" + subscription, "AZURE_DNS_ZONE=example.org", "AZURE_DNS_RESOURCE_GROUP=dns",
			"MANAGED_IDENTITY_CLIENT_ID=" + azurednstest.ClientID,
		},
		hosts:   map[string]http.Handler{"management.azure.com": fake, "169.254.169.254": fake},
		records: func() []backend.RRset { return fake.Records(zone) },
	}
}

// onGoogle is the hub-and-spoke operator with a key file.
func onGoogle(t *testing.T) dropIn {
	t.Helper()
	const project, zone = "platform-test", "example-org"
	fake, err := clouddnstest.New()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = fake.Close() })
	fake.AddZone(clouddnstest.Zone{Project: project, Name: zone, DNSName: "example.org"})
	address, err := url.Parse(fake.URL())
	if err != nil {
		t.Fatal(err)
	}
	return dropIn{
		env: []string{
			"CLOUD_PROVIDER=gcp", "GCP_PROJECT_ID=" + project, "GCP_MANAGED_ZONE=" + zone, "GCP_DNS_ZONE=example.org.",
			"GOOGLE_APPLICATION_CREDENTIALS=" + stack.TempFile(t, "key.json", fake.KeyFile(project)),
		},
		hosts: map[string]http.Handler{"dns.googleapis.com": httputil.NewSingleHostReverseProxy(address)},
		records: func() []backend.RRset {
			var all []backend.RRset
			for _, r := range fake.Records(project, zone) {
				all = append(all, stack.CanonicalRRsets(t, r.Name, r.Type, r.Rrdatas)...)
			}
			return all
		},
	}
}

// onAWS is the hub-and-spoke operator with an access key.
func onAWS(t *testing.T) dropIn {
	t.Helper()
	fake := route53test.New(route53test.Options{}.WithQuota())
	t.Cleanup(fake.Close)
	zone := fake.AddZone(route53test.Zone{Name: "example.org"})
	return dropIn{
		env: []string{
			"CLOUD_PROVIDER=aws", "AWS_HOSTED_ZONE_ID=" + zone, "AWS_DNS_ZONE=example.org", "AWS_REGION=us-east-1",
			"AWS_ACCESS_KEY_ID=" + route53test.AccessKeyID, "AWS_SECRET_ACCESS_KEY=" + route53test.SecretAccessKey,
			"AWS_CONFIG_FILE=" + stack.TempFile(t, "config", nil), "AWS_SHARED_CREDENTIALS_FILE=" + stack.TempFile(t, "credentials", nil),
		},
		hosts: map[string]http.Handler{"route53.amazonaws.com": fake},
		records: func() []backend.RRset {
			var all []backend.RRset
			for _, r := range fake.Records(zone) {
				all = append(all, stack.CanonicalRRsets(t, r.Name, r.Type, r.Values)...)
			}
			return all
		},
	}
}

// onGandi is the dynamic DNS operator with an API key.
func onGandi(t *testing.T) dropIn {
	t.Helper()
	fake, err := ganditest.New(ganditest.Options{Domains: []string{"example.org"}}.WithQuota())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = fake.Close() })
	return dropIn{
		env: []string{
			"BACKEND=gandi", "API_KEY=" + ganditest.APIKey, "TARGET_DOMAIN_FQDN=example.org", "RECORD_NAME_ROOT=www", "RECORD_TTL=300",
		},
		hosts: map[string]http.Handler{"api.gandi.net": fake},
		records: func() []backend.RRset {
			var all []backend.RRset
			for _, r := range fake.Records("example.org") {
				all = append(all, stack.CanonicalRRsets(t, r.Name+".example.org", r.Type, r.Values)...)
			}
			return all
		},
	}
}
