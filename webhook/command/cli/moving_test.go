package cli

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
	"github.com/spokedns/spokedns/webhook/backend/clouddns/clouddnstest"
	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
	"github.com/spokedns/spokedns/webhook/dryrun"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// A user migrates from another operator, with its environment variables and its unowned records. The hub's address has changed since.
func TestMovingInFromOtherOperators(t *testing.T) {
	others := []string{"example.org 3600 MX 10 mail.example.net", "example.org 300 TXT \"v=spf1 -all\"", "byhand.example.org 300 A 192.0.2.7"}
	hub := []string{
		"example.org 300 A 203.0.113.10", "www.example.org 300 A 203.0.113.10", "*.apps.example.org 300 A 203.0.113.10",
		"old.example.org 300 CNAME hub.example.net",
	}

	for _, c := range []struct {
		name     string
		service  func(t *testing.T) map[string]string // starts a fake service, and returns the operator's environment
		others   []string                             // records that no object requests
		existing []string                             // records of the other operator, whose hosts the objects request
	}{
		{"hub and spoke on Azure", onAzure, others, hub},
		{"hub and spoke on Google", onGoogle, others, hub},
		{"hub and spoke on AWS", onAWS, others, hub},
		{"ESDDNS", onGandi, []string{"nas.home.example.org 300 A 192.0.2.7"}, []string{"home.example.org 300 A 203.0.113.10"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			for name, value := range c.service(t) {
				t.Setenv(name, value)
			}
			t.Setenv("CUSTOM_IP", "203.0.113.20")
			hosts := hostsOf(c.existing)
			cluster := clusterRequesting(t, hosts...)
			webhook := startPublisher(t, cluster)
			webhook.put(t, slices.Concat(c.others, c.existing))

			webhook.synchronize(t)
			webhook.require(t, "external-dns does not change unowned records", c.others, c.existing)

			if output, err := runTakeover(t, cluster, chartFlags()...); err != nil {
				t.Fatalf("%v\n%s", err, output)
			}
			webhook.require(t, "takeover writes only ownership records", c.others, c.existing, ownershipOf(c.existing))

			webhook.synchronize(t)
			moved := addressRecords(hosts, "203.0.113.20")
			webhook.require(t, "names have the current address", c.others, moved, ownershipOf(moved))

			t.Setenv("DELETE_AFTER", "0s")
			clusterWithoutHosts := clusterRequesting(t)
			startPublisher(t, clusterWithoutHosts).synchronize(t)
			webhook.require(t, "names are deleted with their objects", c.others)
		})
	}
}

// hostsOf returns the names of records, which have the form "NAME TTL TYPE VALUE".
func hostsOf(records []string) (hosts []string) {
	for _, r := range records {
		hosts = append(hosts, strings.Fields(r)[0])
	}
	return hosts
}

func addressRecords(hosts []string, address string) (records []string) {
	for _, host := range hosts {
		records = append(records, host+" 300 A "+address)
	}
	return records
}

// ownershipOf returns the ownership records that external-dns writes with chartFlags, each as "NAME of OWNER".
func ownershipOf(records []string) (ownershipRecords []string) {
	for _, r := range records {
		fields := strings.Fields(r)
		host, typ := fields[0], fields[2]
		name := "_owner-" + strings.ToLower(typ) + "." + strings.Replace(host, "*", "any", 1)
		ownershipRecords = append(ownershipRecords, name+" of default")
	}
	return ownershipRecords
}

// With external-dns's default empty prefix, the ownership record of the apex would be outside the zone.
func TestImpossibleTakeoverFailsWithoutAsking(t *testing.T) {
	for name, value := range onGandi(t) {
		t.Setenv(name, value)
	}
	cluster := clusterRequesting(t, "home.example.org")
	startPublisher(t, cluster).put(t, []string{"home.example.org 300 A 203.0.113.10"})
	output, err := runTakeover(t, cluster)
	if err == nil || !strings.Contains(output, "set external-dns's --txt-prefix") || strings.Contains(output, "Take them over?") {
		t.Errorf("got %v, want an error without a question:\n%s", err, output)
	}
}

// A cluster without objects is probably the wrong one, and all shared names of the other owner would be deleted.
func TestTakeoverRefusesAClusterWithoutHostNames(t *testing.T) {
	for name, value := range onGandi(t) {
		t.Setenv(name, value)
	}
	if out, err := runTakeover(t, clusterWith(t, nil)); err == nil || !strings.Contains(err.Error(), "no object requests a host name") {
		t.Errorf("got %v, want an error about the missing objects:\n%s", err, out)
	}
}

// runTakeover runs takeover and confirms its question.
func runTakeover(t *testing.T, kubeconfig string, flags ...string) (output string, err error) {
	t.Helper()
	var out bytes.Buffer
	err = run(t.Context(), testVersion, append([]string{"takeover", "--kubeconfig=" + kubeconfig, "--"}, flags...),
		strings.NewReader("y\n"), &out, io.Discard)
	return out.String(), err
}

func onAzure(t *testing.T) map[string]string {
	t.Helper()
	s, err := azurednstest.Start(azurednstest.Options{}.WithQuota())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	const subscription = "11111111-2222-3333-4444-555555555555"
	s.AddZone(subscription, "dns", "example.org", azurednstest.Public)
	env := map[string]string{
		"CLOUD_PROVIDER": "azure", "AZURE_SUBSCRIPTION_ID": subscription, "AZURE_DNS_ZONE": "example.org", "AZURE_DNS_RESOURCE_GROUP": "dns",
		"MANAGED_IDENTITY_CLIENT_ID": azurednstest.ClientID,
		"AZUREDNS_ENDPOINT":          s.URL(), "AZUREDNS_TLS_CA_FILE": s.CAFile(),
		"AZUREDNS_AUDIENCE": s.URL(), // the SDK keeps one token per audience for the whole process
	}
	for _, identity := range s.IdentityEnvironment() {
		name, value, _ := strings.Cut(identity, "=")
		env[name] = value
	}
	return env
}

func onGoogle(t *testing.T) map[string]string {
	t.Helper()
	s, err := clouddnstest.New()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	s.AddZone(clouddnstest.Zone{Project: "platform-prod", Name: "example-org", DNSName: "example.org"})
	return map[string]string{
		"CLOUD_PROVIDER": "gcp", "GCP_PROJECT_ID": "platform-prod", "GCP_MANAGED_ZONE": "example-org", "GCP_DNS_ZONE": "example.org.",
		"GOOGLE_APPLICATION_CREDENTIALS": tempFile(t, "key.json", string(s.KeyFile("platform-prod"))),
		"CLOUDDNS_ENDPOINT":              s.URL(), "GCE_METADATA_HOST": s.Host(),
	}
}

func onAWS(t *testing.T) map[string]string {
	t.Helper()
	s := route53test.New(route53test.Options{}.WithQuota())
	t.Cleanup(s.Close)
	return map[string]string{
		"CLOUD_PROVIDER":     "aws",
		"AWS_HOSTED_ZONE_ID": s.AddZone(route53test.Zone{Name: "example.org"}),
		"AWS_DNS_ZONE":       "example.org",
		"AWS_REGION":         "eu-central-1",
		"AWS_ACCESS_KEY_ID":  route53test.AccessKeyID, "AWS_SECRET_ACCESS_KEY": route53test.SecretAccessKey,
		"AWS_ENDPOINT_URL": s.URL, "ROUTE53_REQUESTS_PER_SECOND": "1000",
	}
}

func onGandi(t *testing.T) map[string]string {
	t.Helper()
	s, err := ganditest.New(ganditest.Options{Domains: []string{"example.org"}}.WithQuota())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return map[string]string{
		"BACKEND": "gandi", "API_KEY": ganditest.APIKey, "TARGET_DOMAIN_FQDN": "example.org", "RECORD_NAME_ROOT": "home", "RECORD_TTL": "300",
		"GANDI_ENDPOINT": s.URL(),
	}
}

// chartFlags returns the flags that the chart passes to external-dns.
func chartFlags() []string {
	return []string{"--source=ingress", "--txt-prefix=_owner-%{record_type}.", "--txt-wildcard-replacement=any"}
}

// clusterRequesting returns a cluster with an Ingress for each host, and another Ingress outside all zones.
func clusterRequesting(t *testing.T, hosts ...string) (kubeconfig string) {
	t.Helper()
	return clusterWith(t, append(hosts, "www.example.net"))
}

// clusterWith returns a cluster that has an Ingress for each host, and no others.
func clusterWith(t *testing.T, hosts []string) (kubeconfig string) {
	t.Helper()
	var text strings.Builder
	text.WriteString("apiVersion: v1\nkind: Namespace\nmetadata: {name: default}\n")
	for i, host := range hosts {
		fmt.Fprintf(
			&text, "---\napiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata: {name: web-%d}\nspec: {rules: [{host: %q}]}\n", i, host,
		)
	}
	return clusterOf(t, text.String())
}

// clusterOf returns a cluster with the objects of some manifests.
func clusterOf(t *testing.T, manifests string) (kubeconfig string) {
	t.Helper()
	objects, problems := manifest.Read(manifest.Input{
		Paths:   []string{"-"},
		Stdin:   strings.NewReader(manifests),
		Address: netip.MustParseAddr("198.51.100.1"), // public zones get no private one
	})
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	return apiServer(t, func(mux *http.ServeMux) {
		const immediately = -1                  // watches must not be buffered
		transport := objects.Config().Transport // responds like an API server with these objects
		proxy := &httputil.ReverseProxy{Rewrite: func(*httputil.ProxyRequest) {}, Transport: transport, FlushInterval: immediately}
		for _, path := range []string{"/api", "/api/", "/apis", "/apis/"} {
			mux.Handle(path, proxy)
		}
	})
}

// publisher is a webhook that writes to the backend's zones, with its external-dns.
type publisher struct{ *dryrun.Session }

func startPublisher(t *testing.T, kubeconfig string) publisher {
	t.Helper()
	in, err := commandline.Parse(serving(testVersion, &serveFlags{}), []string{"--kubeconfig=" + kubeconfig}, io.Discard, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	f, err := in.Configuration()
	if err != nil {
		t.Fatal(err)
	}

	settings := dryrun.Settings{Invocation: in, Flags: chartFlags(), Log: slog.New(slog.DiscardHandler)}
	if err := settings.UseCluster(f); err != nil {
		t.Fatal(err)
	}
	session, err := settings.Start(t.Context(), f)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(session.Stop)
	if err := session.WriteZones(t.Context()); err != nil {
		t.Fatal(err)
	}
	return publisher{session}
}

// put writes records like another client of the zone.
func (p publisher) put(t *testing.T, records []string) {
	t.Helper()
	var changes []backend.Change
	for _, r := range records {
		fields := strings.Fields(r)
		name, seconds, typ := fields[0], fields[1], fields[2]
		value := strings.Join(fields[3:], " ")
		ttl, err := time.ParseDuration(seconds + "s")
		if err != nil {
			t.Fatal(err)
		}
		changes = append(changes, backend.Change{
			New: &backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: ttl, Values: []string{value}},
		})
	}
	if err := p.Backend(0).Apply(t.Context(), p.Configuration().Views[0].CanonicalZones()[0], changes); err != nil {
		t.Fatal(err)
	}
}

// synchronize synchronizes until external-dns plans no more changes.
func (p publisher) synchronize(t *testing.T) {
	t.Helper()
	if err := p.Synchronize(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// require checks the records in the zone. For ownership records, it compares only the owner.
func (p publisher) require(t *testing.T, what string, want ...[]string) {
	t.Helper()
	p.Backend(0).(backend.Expirer).Expire() // other processes write to the zone, too
	zone, err := p.Backend(0).List(t.Context(), p.Configuration().Views[0].CanonicalZones()[0])
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range zone {
		line := fmt.Sprintf("%s %.0f %s %s", r.Name, r.TTL.Seconds(), r.Type, strings.Join(r.Values, " "))
		if owner := ownership.OwnerOf(r.Type, r.Values); owner != "" {
			line = r.Name + " of " + owner
		}
		got = append(got, line)
	}
	slices.Sort(got)
	if diff := cmp.Diff(slices.Sorted(slices.Values(slices.Concat(want...))), got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// The cluster has no object, and the target no IPv6 address at first.
func TestTakeoverOfHostsKeepsTheOtherFamily(t *testing.T) {
	for name, value := range onGandi(t) {
		t.Setenv(name, value)
	}
	t.Setenv("CUSTOM_IP", "203.0.113.20")
	t.Setenv("CUSTOM_IP_HOST", "home.example.org,six.home.example.org")
	hosts := []string{"home.example.org", "six.home.example.org"}
	ipv6 := func(address string) []string {
		return []string{hosts[0] + " 300 AAAA " + address, hosts[1] + " 300 AAAA " + address}
	}
	cluster := clusterWith(t, nil)
	webhook := startPublisher(t, cluster)
	webhook.put(t, append(ipv6("2001:db8::10"), "home.example.org 300 A 203.0.113.10"))
	takeOver := func(want ...string) {
		t.Helper()
		output, err := runTakeover(t, cluster, chartFlags()[1:]...) // without --source, as in the pod
		if err != nil || slices.ContainsFunc(want, func(text string) bool { return !strings.Contains(output, text) }) {
			t.Fatalf("got %v, want %q in:\n%s", err, want, output)
		}
		startPublisher(t, cluster).synchronize(t)
	}

	takeOver("default home.example.org AAAA 2001:db8::10 stays", "six.home.example.org is left", "1 name belongs")
	moved := addressRecords(hosts[:1], "203.0.113.20")
	webhook.require(t, "only the A record follows", ipv6("2001:db8::10"), moved, ownershipOf(moved))

	t.Setenv("CUSTOM_IP", "203.0.113.20,2001:db8::20")
	output, _ := runCommand(t, append([]string{"plan", "--kubeconfig=" + cluster, "--"}, chartFlags()...)...)
	if want := "2 names with no ownership record"; !strings.Contains(output, want) {
		t.Errorf("want %q in:\n%s", want, output)
	}
	takeOver("2 names belong")
	moved = append(addressRecords(hosts, "203.0.113.20"), ipv6("2001:db8::20")...)
	webhook.require(t, "both families follow", moved, ownershipOf(moved))
}

func TestTakeoverDeletesTheOtherFamilyOfAFormerServer(t *testing.T) {
	for name, value := range onGandi(t) {
		t.Setenv(name, value)
	}
	t.Setenv("CUSTOM_IP", "203.0.113.20")
	hosts := []string{"moves.home.example.org", "stays.home.example.org"}
	kept := []string{"stays.home.example.org 300 AAAA 2001:db8::20"}
	cluster := clusterWith(t, hosts)
	webhook := startPublisher(t, cluster)
	webhook.put(t, []string{
		"moves.home.example.org 300 A 203.0.113.10", "moves.home.example.org 300 AAAA 2001:db8::10",
		"stays.home.example.org 300 A 203.0.113.20", kept[0],
	})
	if output, err := runTakeover(t, cluster, chartFlags()...); err != nil {
		t.Fatalf("%v:\n%s", err, output)
	}
	startPublisher(t, cluster).synchronize(t)
	published := addressRecords(hosts, "203.0.113.20")
	webhook.require(t, "after the takeover", kept, published, ownershipOf(published))
}
