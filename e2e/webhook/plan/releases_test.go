// Package plan_test compares the plans of the built program with what the real releases of external-dns do. The program must be built in
// the root module, because this module links another release.
package plan_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/e2e/stack"
)

const configuration = "views: [{name: public, zones: [example.org], backend: {memory: {}}, " +
	"addresses: [public, private], rules: [{action: keep}]}]\n"

// deployment tells plan the release of external-dns and its flags.
const deployment = `apiVersion: apps/v1
kind: Deployment
metadata: {name: dns}
spec:
  template:
    spec:
      containers:
        - {name: external-dns, image: "external-dns:%s.0", args: %s}
`

func TestPlanPredictsEachRelease(t *testing.T) {
	t.Parallel()
	kubeconfig := startCluster(t)
	const template = `--fqdn-template={{if ne .Name "plain"}}{{.Name}}.template.example.org{{end}}`
	for release, sources := range map[string][]string{
		"v0.20": {"gateway-httproute", "ingress", "crd", "traefik-proxy"},
		"v0.24": {"gateway-httproute", "ingress", "crd", "traefik-proxy", "gateway-tcproute"},
	} {
		for name, flags := range map[string][]string{
			"defaults":           nil,
			"template":           {template},
			"combined template":  {template, "--combine-fqdn-annotation"},
			"ignored annotation": {template, "--ignore-hostname-annotation"},
			"filters":            {"--label-filter=!hidden", "--target-net-filter=10.1.0.0/16"},
		} {
			t.Run(release+" "+name, func(t *testing.T) {
				t.Parallel()
				flags = append(flags, "--provider=webhook", "--policy=sync", "--annotation-prefix=external-dns.kubernetes.io/")
				for _, source := range sources {
					flags = append(flags, "--source="+source)
				}
				config := stack.WebhookConfig{ConfigYAML: configuration, Kubeconfig: kubeconfig}
				webhook, err := stack.ForTest(t).Webhook(t.Context(), config)
				must(t, err)
				r := run{webhook: webhook, kubeconfig: kubeconfig, release: release, flags: flags}
				published := r.published(t)
				if len(published) == 0 {
					t.Fatal("external-dns has published nothing")
				}
				if diff := cmp.Diff(published, r.planned(t)); diff != "" {
					t.Errorf("records (-published +planned):\n%s", diff)
				}
			})
		}
	}
}

// startCluster starts an API server with objects that the releases read differently.
func startCluster(t *testing.T) (kubeconfig string) {
	t.Helper()
	gatewayAPI, err := stack.GatewayAPICRDs("standard")
	must(t, err)
	dnsEndpoint, err := stack.DNSEndpointCRD()
	must(t, err)
	traefik, err := stack.TraefikCRDs()
	must(t, err)
	api, err := stack.ForTest(t).APIServer(t.Context(), stack.APIServerConfig{CRDs: []string{gatewayAPI, dnsEndpoint, traefik}})
	must(t, err)
	objects, err := os.ReadFile("testdata/objects.yaml")
	must(t, err)
	// Routes in the file have "status: ACCEPTED", and mark their parent with the YAML anchor &parent, to which *parent refers.
	const accepted = `{parents: [{parentRef: *parent, controllerName: example.org/any, conditions: [
  {type: Accepted, status: "True", reason: Accepted, message: "", lastTransitionTime: "2026-01-01T00:00:00Z"}]}]}`
	must(t, api.ApplyYAML(t.Context(), strings.ReplaceAll(string(objects), "ACCEPTED", accepted)))
	return api.Kubeconfig
}

// run is a release of external-dns with its flags, and a webhook with an empty zone.
type run struct {
	webhook             *stack.Webhook
	kubeconfig, release string
	flags               []string
}

// published returns the records after a synchronization of the real external-dns.
func (r run) published(t *testing.T) (records []string) {
	t.Helper()
	program, err := stack.Tool("external-dns-" + r.release)
	must(t, err)
	once := []string{"--once", "--webhook-provider-url=" + r.webhook.API, "--kubeconfig=" + r.kubeconfig, "--metrics-address=127.0.0.1:0"}
	if out, err := exec.Command(program, slices.Concat(r.flags, once)...).CombinedOutput(); err != nil {
		t.Fatalf("external-dns: %v\n%s", err, out)
	}

	text, err := stack.Get(t.Context(), http.DefaultClient, r.webhook.API+"/records")
	must(t, err)
	var endpoints []struct {
		DNSName, RecordType string
		RecordTTL           int
		Targets             []string
	}
	must(t, json.Unmarshal([]byte(text), &endpoints))
	for _, e := range endpoints {
		if e.RecordType != "TXT" {
			records = append(records, fmt.Sprintln(e.DNSName, e.RecordTTL, e.RecordType, e.Targets))
		}
	}
	slices.Sort(records)
	return records
}

// planned returns the records that plan predicts.
func (r run) planned(t *testing.T) (records []string) {
	t.Helper()
	args, err := json.Marshal(r.flags)
	must(t, err)
	like := filepath.Join(t.TempDir(), "deployment.yaml")
	must(t, os.WriteFile(like, fmt.Appendf(nil, deployment, r.release, args), 0o600))
	cmd := exec.Command(r.webhook.Program, "plan", "--config="+r.webhook.ConfigFile, "--kubeconfig="+r.kubeconfig, "--like="+like, "-o=json")
	out, _ := cmd.CombinedOutput() // the exit status is 2 if there are changes
	var plan struct {
		Views []struct {
			Names []struct {
				Host  string
				After []struct {
					Type   string
					TTL    int
					Values []string
				}
			}
		}
	}
	if err := json.Unmarshal(out, &plan); err != nil {
		t.Fatalf("plan: %v\n%s", err, out)
	}
	for _, n := range plan.Views[0].Names {
		for _, record := range n.After {
			records = append(records, fmt.Sprintln(n.Host, record.TTL, record.Type, record.Values))
		}
	}
	slices.Sort(records)
	return records
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
