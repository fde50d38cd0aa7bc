package charts_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// alertCase has samples for which an alert fires, and samples for which it is silent, one per minute in promtool's notation. The chart's
// common labels replace %s in the series.
//
// "7x120" stays at 7 for 120 minutes. "0+60x120" starts at 0 and grows by 60 each minute, like the time in seconds.
type alertCase struct{ alert, series, fires, silent string }

// untested takes the place of the samples if a case checks only that the alert fires, or only that it is silent.
const untested = ""

// alertCases returns the cases for a chart's alerts.
func alertCases(chart string) []alertCase {
	c := map[string]struct {
		labels string
		table  []alertCase
	}{
		"webhook": {`namespace="dns"`, []alertCase{
			{"SpokednsNotSynced", `spokedns_last_success_timestamp_seconds{operation="list", %s}`, "0x120", "0+60x120"},
			{"SpokednsNotSynced", `spokedns_build_info{%s}`, "1x120", untested}, // nothing was ever read
			{"SpokednsSoftErrors", `external_dns_controller_consecutive_soft_errors{%s}`, "3x120", "0x120"},
			{"SpokednsViewStopped", `spokedns_problems{problem="ZoneUnreadable", view="v", %s}`, "1x120", "0x120"},
			{"SpokednsViewStopped", `spokedns_problems{problem="ObjectsUnreadable", %s}`, "1x120", "0x120"},
			{"SpokednsViewStopped", `spokedns_problems{problem="RequestsFail", view="v", %s}`, untested, "1x120"},
			{"SpokednsErrors", `spokedns_problems{view="v", zone="z", operation="list", kind="denied", %s}`, "1x120", "0x120"},
			{"SpokednsDegraded", `spokedns_degraded{view="v", server="s", %s}`, "1x120", "0x120"},
			{"SpokednsDeletionsRefused", `spokedns_problems{problem="DeletionsRefused", view="v", zone="z", %s}`, "1x120", "0x120"},
			{"SpokednsThrottled", `spokedns_problems{problem="Throttled", view="v", backend="b", %s}`, "1x120", "0x120"},
			{"SpokednsDenied", `spokedns_problems{problem="AccessDenied", view="v", backend="b", %s}`, "1x120", "0x120"},
			{"SpokednsDenied", `spokedns_problems{problem="ChangesFail", view="v", backend="b", %s}`, untested, "1x120"},
			{"SpokednsTargetAddressUnknown", `spokedns_target_address_known{target="hub", object="o", %s}`, "0x120", "1x120"},
			{"SpokednsChangesRepeat", `spokedns_problems{problem="ChangesRepeat", view="v", zone="z", %s}`, "1x120", "0x120"},
			{"SpokednsNamesWait", `spokedns_decisions{view="v", action="hold", %s}`, "3x120", "0x120"},
			{"SpokednsOwnerSilent", `spokedns_silent_owner_names{view="v", zone="z", owner="spoke-2", %s}`, "2x120", "0x120"},
			{"SpokednsClusterLost", `spokedns_problems{problem="ClusterLost", view="v", zone="z", %s}`, "1x120", "0x120"},
			{"SpokednsNamesLeftAlone", `spokedns_names_left_alone{view="v", reason="without owner", %s}`, "2x120", "0x120"},
			{"SpokednsNamesRefused", `spokedns_problems{problem="NamesRefused", view="v", %s}`, "1x120", "0x120"},
			{"SpokednsNamesFailing", `spokedns_names_failing{view="v", %s}`, "2x120", "0x120"},
			{"SpokednsEndpointsRefused", `spokedns_endpoints_refused{view="v", reason="invalid", %s}`, "3x120", "0x120"},
			{"SpokednsZonesWait", `spokedns_zones{view="v", state="waiting", %s}`, "1x120", "0x120"},
			{"SpokednsSiteAddressUnknown", `spokedns_wan_ip_known{target="site", family="ipv4", %s}`, "0x120", "1x120"},
			{"SpokednsSiteAddressFallback", `spokedns_wan_ip_fallback{target="site", family="ipv4", %s}`, "1x120", "0x120"},
			{"SpokednsFailoverIncomplete", `spokedns_failover_records_left{%s}`, "3x120", "0x120"},
			{"SpokednsFailoverFails", `spokedns_problems{problem="FailoverFailed", kind="error", %s}`, "1x120", "0x120"},
			{
				"SpokednsCertificateExpires", `spokedns_certificate_expiry_timestamp_seconds{view="v", backend="b", certificate="client", %s}`,
				"1e6x120", "2e6x120",
			},
			{"SpokednsConfigurationRefused", `spokedns_config_last_reload_success{%s}`, "0x120", "1x120"},
		}},
		"ipcontroller": {`namespace="dns", job="site"`, []alertCase{
			{"SpokednsWANAddressUnknown", `spokedns_wan_ip_known{family="ipv4", %s}`, "0x120", "1x120"},
			{"SpokednsWANLeaderAbsent", `spokedns_wan_ip_leader{%s}`, "0x120", "1x120"},
			{"SpokednsWANLeaderAbsent", `spokedns_wan_ip_known{family="ipv4", %s}`, "1x120", untested}, // no replica runs
			{"SpokednsWANAmbiguous", `spokedns_wan_ip_status{family="ipv4", status="Ambiguous", %s}`, "1x120", "0x120"},
			{"SpokednsWANSourceDisagrees", `spokedns_wan_ip_source_healthy{family="ipv4", source="a", %s}`, "0x120", "1x120"},
			{"SpokednsWANAddressFlaps", `spokedns_wan_ip_changes_total{family="ipv4", %s}`, "0+1x120", "7x120"},
			{"SpokednsWANNotWritten", `spokedns_wan_ip_write_failing{%s}`, "1x120", "0x120"},
			{"SpokednsWANUpdateURLFails", `spokedns_wan_ip_url_failing{secret="duckdns", %s}`, "1x120", "0x120"},
			{"SpokednsWANBehindCGNAT", `spokedns_wan_ip_behind_cgnat{%s}`, "1x120", "0x120"},
		}},
		"corednsconfig": {`namespace="dns", job="forwarding"`, []alertCase{
			{"SpokednsForwardingLeaderAbsent", `spokedns_corednsconfig_leader{%s}`, "0x120", "1x120"},
			{"SpokednsForwardingLeaderAbsent", `spokedns_build_info{%s}`, "1x120", untested}, // no replica exports the leader metric
			{"SpokednsForwardingRolledBack", `spokedns_corednsconfig_rollback_total{%s}`, "0+1x120", "7x120"},
			{"SpokednsForwardingRolledBack", `spokedns_corednsconfig_clusters{state="RolledBack", %s}`, "1x120", "0x120"},
			{"SpokednsForwardingUndone", `spokedns_corednsconfig_drift_total{%s}`, "0+1x120", "7x120"},
			{"SpokednsForwardingNotResolving", `spokedns_corednsconfig_last_success{cluster="c", %s}`, "0x120", "0+60x120"},
			{
				"SpokednsForwardingCertificateExpires", `spokedns_corednsconfig_certificate_expiry_timestamp_seconds{cluster="c", %s}`,
				"1e6x120", "2e6x120",
			},
			{
				"SpokednsJoiningCertificateExpires", `spokedns_corednsconfig_central_expiry_timestamp_seconds{certificate="CA", %s}`,
				"1e6x120", "2e6x120",
			},
			{
				"SpokednsJoiningCertificateExpires", `spokedns_corednsconfig_credential_expiry_timestamp_seconds{cluster="c", %s}`,
				"1e6x120", "2e6x120",
			},
			{"SpokednsForwardingExternalDNSFails", `spokedns_corednsconfig_external_dns_clusters{reason="HelmFailed", %s}`, "1x120", "0x120"},
			{"SpokednsForwardingExternalDNSFails", `spokedns_corednsconfig_external_dns_clusters{reason="Installing", %s}`, untested, "1x120"},
			{"SpokednsForwardingHeldUp", `spokedns_corednsconfig_clusters{state="Unresolved", %s}`, "1x120", "0x120"},
		}},
		"zonecontroller": {`namespace="dns", job="zones"`, []alertCase{
			{"SpokednsZoneLeaderAbsent", `spokedns_zone_leader{%s}`, "0x120", "1x120"},
			{"SpokednsZoneLeaderAbsent", `spokedns_build_info{%s}`, "1x120", untested}, // no replica exports the leader metric
			{"SpokednsZoneNotServed", `spokedns_zone_servers{state="Failed", %s}`, "1x120", "0x120"},
			{"SpokednsZoneSlow", `spokedns_zone_servers{state="Provisioned", %s}`, "1x120", "0x120"},
			{"SpokednsZoneRecordsNotReady", `spokedns_zone_records{ready="false", %s}`, "1x120", "0x120"},
			{"SpokednsZoneChangesFail", `spokedns_zone_failing_changes{operation="create", result="refused", %s}`, "1x120", "0x120"},
			{"SpokednsZoneServerAway", `spokedns_zone_failing_servers{answer="unreachable", %s}`, "1x120", "0x120"},
			{"SpokednsZoneLost", `spokedns_zone_heals_total{%s}`, "0+1x120", "7x120"},
			{"SpokednsZoneDegraded", `spokedns_zone_degraded{reason="PrimariesDiffer", %s}`, "1x120", "0x120"},
			{"SpokednsZoneDegraded", `spokedns_zone_degraded{reason="ServersFailing", %s}`, untested, "1x120"}, // has alerts of its own
			{"SpokednsZoneOrphaned", `spokedns_zone_orphaned_total{%s}`, "0+1x120", "7x120"},
		}},
		"central-dns": {`namespace="dns"`, []alertCase{
			{"SpokednsCentralDNSDown", `up{job="center-metrics", %s}`, "0x120", "1x120"},
			{"SpokednsCentralDNSFails", `coredns_dns_responses_total{zone="z", rcode="SERVFAIL", job="center-metrics", %s}`, "0+60x120", "7x120"},
			{"SpokednsCentralDNSStale", `coredns_cache_served_stale_total{job="center-metrics", %s}`, "0+1x120", "7x120"},
			{"SpokednsCentralDNSConfigurationRefused", `coredns_reload_failed_total{job="center-metrics", %s}`, "0+1x120", "7x120"},
			{"SpokednsCentralEtcdWithoutLeader", `etcd_server_has_leader{job="center-etcd-members", %s}`, "0x120", "1x120"},
			{"SpokednsCentralEtcdMemberDown", `up{job="center-etcd-members", %s}`, "0x120", "1x120"},
			{"SpokednsCentralEtcdWithoutUsers", `etcd_debugging_auth_revision{job="center-etcd-members", %s}`, "1x120", "9x120"},
			{"SpokednsCentralEtcdFull", `etcd_mvcc_db_total_size_in_bytes{job="center-etcd-members", %s}`, "2e9x120", "1e9x120"},
			{
				"SpokednsCentralCertificateExpires", `certmanager_certificate_expiration_timestamp_seconds{name="center-etcd", %s}`,
				"1e6x120", "2e6x120",
			},
		}},
	}[chart]
	for i, tc := range c.table {
		c.table[i].series = fmt.Sprintf(tc.series, c.labels)
	}
	return c.table
}

func TestAlertsFireWhenTheyShould(t *testing.T) {
	for _, chart := range alertCharts() {
		t.Run(chart, func(t *testing.T) {
			t.Parallel()
			known, tried := []string{}, []string{}
			defined := alerts(t, chart)
			for _, a := range defined {
				known = append(known, a.Alert)
			}
			tests := map[string][]ruleTest{}
			for _, tc := range alertCases(chart) {
				tried = append(tried, tc.alert)
				tests[tc.alert] = append(tests[tc.alert], tc.ruleTests()...)
			}
			slices.Sort(known)
			slices.Sort(tried)
			if diff := cmp.Diff(known, slices.Compact(tried)); diff != "" {
				t.Errorf("alerts -, tried +:\n%s", diff)
			}
			for _, a := range defined { // one by one, because promtool evaluates all given rules in each test
				if err := promtool(t, []alert{a}, time.Minute, tests[a.Alert]); err != nil {
					t.Error(err)
				}
			}
		})
	}
}

// ruleTests returns tests that count the firing alerts after two hours of the case's samples.
func (c alertCase) ruleTests() (tests []ruleTest) {
	add := func(samples string, want []sample) {
		if samples != untested {
			check := queryCheck{Expr: "count(" + firing(c.alert) + ")", At: "2h", Want: want}
			tests = append(tests, ruleTest{Input: []inputSeries{{c.series, samples}}, Checks: []queryCheck{check}})
		}
	}
	add(c.fires, only(1))
	add(c.silent, nil)
	return tests
}

// firing returns the selector for the firing alerts with a name.
func firing(name string) string {
	return fmt.Sprintf(`ALERTS{alertname=%q, alertstate="firing"}`, name)
}

// ruleTest is a test in promtool's format.
type ruleTest struct {
	Input  []inputSeries `json:"input_series"`
	Checks []queryCheck  `json:"promql_expr_test"`
}

type inputSeries struct {
	Series string `json:"series"`
	Values string `json:"values"`
}

// queryCheck is the expected result of a query at a time.
type queryCheck struct {
	Expr string   `json:"expr"`
	At   string   `json:"eval_time"`
	Want []sample `json:"exp_samples"`
}

type sample struct {
	Value float64 `json:"value"`
}

// only returns a result with one series without labels.
func only(value float64) []sample { return []sample{{value}} }

// promtool lints the rules and runs the tests. interval is the time between two samples, and between two evaluations of the rules.
func promtool(t *testing.T, rules []alert, interval time.Duration, tests []ruleTest) error {
	t.Helper()
	program, err := stack.Tool("promtool")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	write := func(name string, content any) string {
		text, err := yaml.Marshal(content)
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	rulesFile := write("rules.yaml", map[string]any{"groups": []any{map[string]any{"name": "chart", "rules": rules}}})
	testsFile := write("tests.yaml", map[string]any{
		"rule_files": []string{rulesFile}, "evaluation_interval": interval.String(), "tests": tests,
	})

	for _, args := range [][]string{{"check", "rules", "--lint-fatal", rulesFile}, {"test", "rules", testsFile}} {
		if out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput(); err != nil {
			return fmt.Errorf("promtool %s: %w\n%s", strings.Join(args[:2], " "), err, out)
		}
	}
	return nil
}
