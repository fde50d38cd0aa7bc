package diagnosis

import (
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/view"
)

// alert is an alert of the chart, with its default thresholds, and without the time for which its condition must last.
type alert struct {
	name    string
	status  Status // Failed if it is critical
	meaning string
	causes  []Series // the series because of which it fires; one without a name stands for the whole webhook
	ended   bool     // it only fires for events of the last ten minutes, whose cause is gone
}

const (
	certificateWarning = 14 * 24 * time.Hour
	throttledPerSecond = 0.1
	maxExamples        = 3 // of the series of an alert
)

// alerts returns all alerts. A test compares them with those of the chart.
func (s *State) alerts() []alert {
	isPositive := func(m Series) bool { return m.Value > 0 }
	isZero := func(m Series) bool { return m.Value == 0 }
	hasIncreased := func(m Series) bool { return m.Increase > 0 }
	isDenied := func(m Series) bool {
		return m.Increase > 0 && (m.Labels["kind"] == "denied" || m.Labels["result"] == "denied")
	}
	isThrottled := func(m Series) bool {
		return m.Labels["result"] == "throttled" && m.Increase > throttledPerSecond*window.Seconds()
	}
	isHeld := func(m Series) bool { return m.Labels["action"] == "hold" && m.Value > 0 }
	isUnpublished := func(m Series) bool { return m.Labels["state"] != "published" && m.Value > 0 }
	isFailure := func(m Series) bool { return m.Labels["result"] != "success" && m.Increase > 0 }
	expiresSoon := func(m Series) bool { return m.asTime().Sub(s.Now) < certificateWarning }
	replacesIPController := func(m Series) bool {
		isNeverWritten := func(written Series) bool { return written.Labels["target"] == m.Labels["target"] && written.Value == 0 }
		return m.Value > 0 && len(s.where("wan_ip_written", isNeverWritten)) == 0
	}

	isStale := s.cannotList() || s.ago(s.lastListing()) > maxSilence
	worksNow := !s.isFailing() && s.Counts[view.Failed] == 0 && !slices.ContainsFunc(s.Zones, isUnavailable)
	noDeletionIsBlocked := len(s.Health.Stopped) == 0
	denied := slices.Concat(s.where("errors_total", isDenied), s.where("api_requests_total", isDenied))
	return []alert{
		{
			name: "SpokednsNotSynced", status: Failed, meaning: "the zones are not read",
			causes: wholeWebhookIf(isStale),
		},
		{
			name: "SpokednsSoftErrors", status: Warning, meaning: "synchronizations fail",
			causes: wholeWebhookIf(s.isFailing()),
		},
		{
			name: "SpokednsErrors", status: Warning, meaning: "requests to a DNS service fail",
			causes: s.where("errors_total", hasIncreased), ended: worksNow,
		},
		{
			name: "SpokednsDegraded", status: Warning, meaning: "a server is down or outdated",
			causes: s.where("degraded", isPositive),
		},
		{
			name: "SpokednsDeletionsRefused", status: Failed, meaning: "deletions are blocked",
			causes: s.where("deletions_refused_total", hasIncreased), ended: noDeletionIsBlocked,
		},
		{
			name: "SpokednsThrottled", status: Warning, meaning: "a DNS service limits the requests",
			causes: s.where("api_requests_total", isThrottled),
		},
		{
			name: "SpokednsDenied", status: Failed, meaning: "a DNS service rejects the credentials",
			causes: denied, ended: worksNow,
		},
		{
			name: "SpokednsChangesRepeat", status: Warning, meaning: "a change was undone repeatedly",
			causes: s.where("repeated_changes_total", hasIncreased),
		},
		{
			name: "SpokednsNamesWait", status: Warning, meaning: "names are held",
			causes: s.where("decisions", isHeld),
		},
		{
			name: "SpokednsNamesLeftAlone", status: Warning, meaning: "names are not owned by external-dns",
			causes: s.where("names_left_alone", isPositive),
		},
		{
			name: "SpokednsOwnerSilent", status: Warning, meaning: "a silent owner has names",
			causes: s.where("silent_owner_names", isPositive),
		},
		{
			name: "SpokednsNamesFailing", status: Warning, meaning: "an address fails its check, or has no ready endpoints",
			causes: s.where("names_failing", isPositive),
		},
		{
			name: "SpokednsEndpointsRefused", status: Warning, meaning: "records are rejected",
			causes: s.where("endpoints_refused", isPositive),
		},
		{
			name: "SpokednsZonesWait", status: Warning, meaning: "zones are not used",
			causes: s.where("zones", isUnpublished),
		},
		{
			name: "SpokednsSiteAddressUnknown", status: Failed, meaning: "a site's address is unknown",
			causes: s.where("wan_ip_known", isZero),
		},
		{
			name: "SpokednsTargetAddressUnknown", status: Failed, meaning: "a target's address is unknown",
			causes: s.where("target_address_known", isZero),
		},
		{
			name: "SpokednsSiteAddressFallback", status: Warning, meaning: "ipcontroller gives no address",
			causes: s.where("wan_ip_fallback", replacesIPController),
		},
		{
			name: "SpokednsFailoverIncomplete", status: Warning, meaning: "names get new addresses late",
			causes: s.where("failover_records_left", isPositive),
		},
		{
			name: "SpokednsFailoverFails", status: Warning, meaning: "names got a new address late",
			causes: s.where("failovers_total", isFailure), ended: worksNow,
		},
		{
			name: "SpokednsConfigurationRefused", status: Warning, meaning: "the configuration is invalid",
			causes: s.where("config_last_reload_success", isZero),
		},
		{
			name: "SpokednsCertificateExpires", status: Warning, meaning: "a certificate expires",
			causes: s.where("certificate_expiry_timestamp_seconds", expiresSoon),
		},
	}
}

func (s *State) where(metric string, matches func(Series) bool) (found []Series) {
	for _, m := range s.Metrics {
		if m.Name == metric && matches(m) {
			found = append(found, m)
		}
	}
	return found
}

func wholeWebhookIf(fires bool) []Series {
	if fires {
		return []Series{{}}
	}
	return nil
}

func runbook(alert string) string { return "docs/runbooks/" + alert + ".md" }

func (s *State) checkAlerts() (all []Result) {
	for _, a := range s.alerts() {
		if len(a.causes) == 0 {
			continue
		}
		r := Result{Status: a.status, Check: "alert", Message: a.name + ": " + a.meaning, Fix: "see " + runbook(a.name)}
		if a.ended {
			r = Result{Status: Passed, Check: "alert", Message: a.name + " can fire for up to ten more minutes, but its cause has ended"}
		}
		var labels []string
		for _, m := range a.causes[:min(len(a.causes), maxExamples)] {
			labels = append(labels, m.labelText())
		}
		if text := strings.Join(labels, "; "); text != "" {
			r.Message += " (" + text + ")"
		}
		all = append(all, r)
	}
	return all
}
