package webhook_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

const (
	doctorProgram = "SPOKEDNS_TEST_DOCTOR" // variable with the webhook's path; set only inside the network namespace
	doctorSecret  = "c3Bva2VkbnMgc3Bva2VkbnMgc3Bva2VkbnMgc3Bva2U="
	rootServer    = "198.51.100.1"
	orgServer     = "198.51.100.2"
	firstServer   = "198.51.100.3"
	secondServer  = "198.51.100.4"
)

// TestDoctor makes mistakes on purpose. It runs in a network namespace with its own root zone, whose servers need port 53.
func TestDoctor(t *testing.T) {
	if os.Getenv(doctorProgram) == "" {
		t.Parallel()
		rerunInNetworkNamespace(t)
		return
	}
	s := stack.ForTest(t)
	startZonesForDoctor(t, s)
	t.Run("BIND", doctorChecksBIND)
	t.Run("delegations", func(t *testing.T) { doctorAgreesWithAResolver(t, s) })
	t.Run("kind of zone", doctorChecksTheKindOfZone)
	t.Run("secondaries", func(t *testing.T) { explainWaitsForSecondaries(t, s) })
	t.Run("interruption", doctorDeletesItsRecordAfterAnInterruption)
	t.Run("clouds", doctorChecksClouds)
	t.Run("etcd", func(t *testing.T) { doctorChecksEtcd(t, s) })
	t.Run("provider", func(t *testing.T) { doctorChecksAProvider(t, s) })
	t.Run("cluster", func(t *testing.T) { doctorChecksTheCluster(t, s) })
}

// rerunInNetworkNamespace runs TestDoctor in a child process, whose loopback device has the addresses of all servers.
func rerunInNetworkNamespace(t *testing.T) {
	again := exec.CommandContext(t.Context(), "unshare", "--net", "sh", "-ec",
		`ip link set lo up; for i in 1 2 3 4 5; do ip address add 198.51.100.$i/32 dev lo; done
			exec "$0" -test.run='^TestDoctor$' -test.v`,
		os.Args[0])
	again.Env = append(os.Environ(), doctorProgram+"="+stack.WebhookProgram(t))
	out, err := again.CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Fatal(err)
	}
}

func doctorCommand(t *testing.T, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), os.Getenv(doctorProgram), "doctor", "--write", "--below=", "--resolver="+rootServer)
	cmd.Args = append(cmd.Args, args...)
	cmd.Env = []string{"HOME=" + t.TempDir()}
	return cmd
}

// doctorCheck is one result in doctor's report.
type doctorCheck struct{ Status, Zone, Check, Message, Fix string }

func (c doctorCheck) matches(expectation string) bool {
	text, ok := strings.CutPrefix(expectation, c.Status+" "+c.Check+": ")
	return ok && strings.Contains(c.Message+" "+c.Fix, text)
}

// wantDoctor checks that doctor fails and warns exactly as expected. Each expectation is "STATUS CHECK: TEXT IN MESSAGE OR FIX".
func wantDoctor(t *testing.T, cmd *exec.Cmd, want ...string) []doctorCheck {
	t.Helper()
	cmd.Args = append(cmd.Args, "--output=json")
	out, err := cmd.CombinedOutput()
	var report struct {
		Checks []doctorCheck
	}
	if err := json.Unmarshal(out, &report); err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}

	for _, c := range report.Checks {
		t.Log(c)
		isProblem := c.Status == "fail" || c.Status == "warn"
		isExpectedWithFix := slices.ContainsFunc(want, c.matches) && c.Fix != ""
		if isProblem && !isExpectedWithFix {
			t.Errorf("unexpected, or without a fix: %+v", c)
		}
	}

	missing := slices.Clone(want)
	for _, c := range report.Checks {
		missing = slices.DeleteFunc(missing, c.matches)
	}
	hasFailedCheck := slices.ContainsFunc(report.Checks, func(c doctorCheck) bool { return c.Status == "fail" })
	exitedWithError := err != nil
	if len(missing) > 0 || exitedWithError != hasFailedCheck {
		t.Errorf("got %v, and the report lacks %q", err, missing)
	}
	return report.Checks
}

// doctorBIND is a backend that writes to the first server.
const doctorBIND = `rfc2136: {servers: ["` + firstServer + `:53"], tsig: {name: k, secret: "` + doctorSecret + `"}}`

// doctorConfig returns the flag for a configuration with one view, followed by more lines of YAML.
func doctorConfig(t *testing.T, addresses, zone, backend string, more ...string) string {
	t.Helper()
	return "--config=" + stack.TempFile(t, "config.yaml",
		fmt.Appendf(nil, "views: [{name: v, addresses: %s, zones: [%s], backend: {%s}}]\n%s", addresses, zone, backend, strings.Join(more, "\n")))
}

// Most of these zones have one fault each, which startZonesForDoctor describes.
func doctorChecksBIND(t *testing.T) {
	for zone, want := range map[string][]string{
		"good.org":     {"ok delegation: one.test, two.test", "ok answers: two.test", "ok write: deleted"},
		"signed.org":   {"ok dnssec: one.test"},
		"bogus.org":    {"fail dnssec: no DS record"},
		"stale.org":    {"fail answers: missing on two.test", "ok write: deleted"},
		"lame.org":     {"fail delegation: two.test (" + secondServer + "): it does not serve"},
		"glueless.org": {"fail delegation: no glue"},
		"alias.org":    {"warn delegation: other NS records", "fail delegation: is a CNAME"},
		"sub.more.org": {"fail delegation: zone more.org does not delegate it"},
		"limited.org":  {"fail write: --below"},
		"readonly.org": {"fail write: REFUSED"},
		"moved.org":    {"fail delegation: set the NS records to one.test"},
		"unknown.org":  {"fail delegation: zone org does not delegate it"},
		"more.org":     {"warn delegation: other NS records"},
		"absent.org":   {"fail access: absent.org"},
		"owned.org":    {`fail owners: txtPrefix to "x-"`, "ok owners: it is unknown whether it still runs", "warn zones: (10.0.0.3)"},
	} {
		cmd := doctorCommand(t, doctorConfig(t, "public", zone, doctorBIND), "--timeout=4s")
		if zone != "good.org" { // the other zones have no secondary to wait for
			cmd.Args = append(cmd.Args, "--wait=0s")
		}
		wantDoctor(t, cmd, want...)
	}

	config := doctorConfig(t, "public", "limited.org", doctorBIND)
	wantDoctor(t, doctorCommand(t, config, "--below=Apps.limited.org."), "ok write: .apps.")

	// This is how make deploy ends. It does not wait for the secondary of stale.org.
	for zone, want := range map[string]string{
		"stale.org":    "ok write: deleted",
		"readonly.org": "fail write: allow key k updates",
		"limited.org":  "fail write: domainFilter",
	} {
		wantDoctor(t, doctorCommand(t, doctorConfig(t, "public", zone, doctorBIND), "--write=false", "--try-write"), want)
	}

	// This appends a second address to the list of servers.
	twoPrimaries := strings.Replace(doctorBIND, `"]`, `", "`+secondServer+`:53"]`, 1)
	config = doctorConfig(t, "private", "stale.org", twoPrimaries)
	wantDoctor(t, doctorCommand(t, config, "--wait=0s"), "fail write: server "+secondServer, "fail answers: two.test")

	config = doctorConfig(t, "private", "unknown.org", doctorBIND)
	wantDoctor(t, doctorCommand(t, config), "ok answers: one")
	if out, err := doctorCommand(t, config).CombinedOutput(); err != nil || strings.Contains(string(out), "delegation") {
		t.Errorf("got %v, want no line about the delegation of an internal zone:\n%s", err, out)
	}

	config = doctorConfig(t, "public", "moved.org", doctorBIND, "dryRun: true")
	wantDoctor(t, doctorCommand(t, config, "--resolver=127.0.0.1:1"), "skip delegation: cannot be checked", "skip write: dryRun")

	// "c3B" is the beginning of doctorSecret.
	wrongKey := strings.Replace(doctorBIND, "c3B", "AAA", 1)
	config = doctorConfig(t, "public", "good.org", wrongKey)
	wantDoctor(t, doctorCommand(t, config), "fail access: TSIG")

	wrongAlgorithm := strings.Replace(doctorBIND, "name: k,", "name: k, algorithm: hmac-sha512,", 1)
	config = doctorConfig(t, "public", "good.org", wrongAlgorithm)
	wantDoctor(t, doctorCommand(t, config), "fail access: the algorithm hmac-sha512 (BADKEY) set tsig.name and tsig.algorithm")
}

func doctorDeletesItsRecordAfterAnInterruption(t *testing.T) {
	const testRecord = "_spokedns-doctor-37a8eec1.stale.org" // 37a8eec1 begins the SHA-256 hash of the owner ID "default"
	config := doctorConfig(t, "public", "stale.org", doctorBIND)
	exists := func(ctx context.Context) error {
		if values, err := stack.Query(ctx, firstServer+":53", testRecord, "TXT"); len(values) == 0 {
			return errors.Join(err, errors.New("the test record does not exist"))
		}
		return nil
	}
	for _, signal := range []os.Signal{os.Interrupt, syscall.SIGHUP, os.Kill} {
		cmd := doctorCommand(t, config, "--wait=10m")
		errStart := cmd.Start()
		errRecord := stack.Eventually(t.Context(), time.Minute, exists)
		errSignal := cmd.Process.Signal(signal)
		if err := errors.Join(errStart, errRecord, errSignal); err != nil {
			t.Fatal(err)
		}
		if cmd.Wait() == nil {
			t.Errorf("%s: doctor reports success", signal)
		}
		if signal == os.Kill {
			// A killed doctor cannot delete its record, so the next run must.
			wantDoctor(t, doctorCommand(t, config, "--wait=0s"), "fail answers: two.test")
		}
		if exists(t.Context()) == nil {
			t.Errorf("%s: the test record is left", signal)
		}
	}
}

// Zone org delegates example.org to Azure, whose name servers do not exist here.
func doctorChecksClouds(t *testing.T) {
	for _, c := range []struct {
		dropIn
		identity   string // part of the message about access
		delegation string // the expected result of that check
		mistake    string // a variable with which access fails
	}{
		{
			dropIn:     onAzure(t),
			identity:   "as the managed identity ",
			delegation: "fail delegation: no address",
			mistake:    "AZURE_SUBSCRIPTION_ID=44444444-4444-4444-4444-444444444444",
		},
		{
			dropIn:     onGoogle(t),
			identity:   "gserviceaccount.com",
			delegation: "fail delegation: googledomains",
			mistake:    "GCP_PROJECT_ID=another-project",
		},
		{dropIn: onAWS(t), identity: "as arn:aws:", delegation: "fail delegation: awsdns", mistake: "AWS_HOSTED_ZONE_ID=Z0OTHER"},
		{dropIn: onGandi(t), identity: "as the owner", delegation: "fail delegation: gandi.net", mistake: "API_KEY=wrong"},
	} {
		if aws := c.hosts["route53.amazonaws.com"]; aws != nil {
			c.hosts["sts.us-east-1.amazonaws.com"] = aws // the same fake reports the caller's identity
		}
		internet, err := stack.NewDivert(t.TempDir(), c.hosts)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(internet.Close)

		before := len(c.records())
		right := doctorCommand(t)
		wrong := doctorCommand(t)
		const customIP = "CUSTOM_IP=203.0.113.10" // without it, a public zone would get the cluster's own addresses, and a warning
		right.Env = slices.Concat(right.Env, internet.Env(), []string{customIP}, c.env)
		wrong.Env = append(slices.Clone(right.Env), c.mistake)
		wantDoctor(t, right, "ok access: "+c.identity, c.delegation, "ok write: deleted")
		wantDoctor(t, wrong, "fail access: "+c.identity)
		if after := c.records(); len(after) != before {
			t.Errorf("records are left: %v", after)
		}
	}
}

func doctorChecksEtcd(t *testing.T, s *stack.Stack) {
	etcd, err := s.Etcd(t.Context(), stack.EtcdConfig{RootPassword: "right", NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	for password, want := range map[string]string{"right": "ok write: deleted", "wrong": "fail access: credentials"} {
		backend := fmt.Sprintf("etcd: {endpoints: [%q], username: root, password: %s}", etcd.Endpoint, password)
		wantDoctor(t, doctorCommand(t, doctorConfig(t, "private", "example.org", backend)), want)
	}
}

func doctorChecksAProvider(t *testing.T, s *stack.Stack) {
	const noZones = ""
	config := doctorConfig(t, "public", noZones, `chain: {url: "`+stack.WebhookServerURL+`"}`)
	wantDoctor(t, doctorCommand(t, config, "--timeout=1s"), "fail access: whether it runs")

	externalDNS, err := stack.Tool("external-dns-v0.24")
	if err != nil {
		t.Fatal(err)
	}
	bind := &stack.Server{Addr: firstServer + ":53", Key: stack.TSIGKey{Name: "k", Algorithm: "hmac-sha256", Secret: doctorSecret}}
	args := append(stack.RFC2136Provider(bind, "good.org"), "--webhook-server", "--source=fake", "--policy=sync")
	ready := stack.AnswersOK(http.DefaultClient, stack.WebhookServerURL)
	if _, err := s.Start(t.Context(), "provider", ready, exec.Command(externalDNS, args...)); err != nil {
		t.Fatal(err)
	}

	config = doctorConfig(t, "public", "good.org", `chain: {url: "`+stack.WebhookServerURL+`"}`)
	wantDoctor(t, doctorCommand(t, config), "ok answers: two.test", "ok write: deleted")
	config = doctorConfig(t, "private", "good.org", "chain: {provider: pihole}", "externalDNS: {registry: noop}")
	wantDoctor(t, doctorCommand(t, config), "skip write: TXT")
}

func doctorChecksTheCluster(t *testing.T, s *stack.Stack) {
	api, err := s.APIServer(t.Context(), stack.APIServerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	limited, err := api.Identity(t.Context(), "limited", []rbacv1.PolicyRule{
		{APIGroups: []string{"networking.k8s.io"}, Resources: []string{"*"}, Verbs: []string{"get", "list", "watch"}},
	})
	const www = "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: www}, spec: {rules: [{host: www.owned.org}]}}"
	if err := errors.Join(err, api.ApplyYAML(t.Context(), "---\n"+www)); err != nil {
		t.Fatal(err)
	}

	config := doctorConfig(t, "public", "good.org", doctorBIND,
		"targets: {hub: {static: [203.0.113.10]}, firewall: {nat: {10.20.0.0/29: 203.0.113.0/29}}}")
	wantDoctor(t, doctorCommand(t, config, "--kubeconfig="+api.Kubeconfig), "ok objects: ingresses", "ok target: hub has 203.0.113.10",
		"ok target: firewall has 203.0.113.0/29", "warn target: no rule uses it")

	config = doctorConfig(t, "public", "owned.org", doctorBIND,
		"externalDNS: {txtOwnerID: green}",
		"externalDNSFilters: {sources: [ingress, service, crd]}",
		"targets: {site: {wanIP: {}}, lb: {service: {namespace: a, name: b}}}")
	wantDoctor(t, doctorCommand(t, config, "--kubeconfig="+limited), "fail objects: watch services", "fail objects: watch namespaces",
		"fail objects: remove the source crd", "fail target: site site ", "fail target: target lb ",
		"warn owners: takeover --from-owner=blue",
		"warn zones: (10.0.0.3)", "warn target: no rule uses it", "warn owners: cannot get namespace kube-system")

	takeoverDeletesOnlyWhatIsCertain(t, api)
	doctorListsTheSpokes(t, api)
	takeoverRefusesARunningSpoke(t, api)
	takeoverShowsThatANameBecomesPublic(t, api)
	doctorFindsALateHeartbeat(t, api)
}
