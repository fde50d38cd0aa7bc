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

	isStale := s.cannotList() || s.ago(s.lastListing()) > maxSilence
	works := !s.isFailing() && s.Counts[view.Failed] == 0 && !slices.ContainsFunc(s.Zones, isUnavailable)
	deletes := len(s.Health.Stopped) == 0
	denied := slices.Concat(s.where("errors_total", isDenied), s.where("api_requests_total", isDenied))
	return []alert{
		{"SpokednsNotSynced", Failed, "the zones are not read", wholeWebhookIf(isStale), false},
		{"SpokednsSoftErrors", Warning, "synchronizations fail", wholeWebhookIf(s.isFailing()), false},
		{"SpokednsErrors", Warning, "requests to a DNS service fail", s.where("errors_total", hasIncreased), works},
		{"SpokednsDegraded", Warning, "a server is down or outdated", s.where("degraded", isPositive), false},
		{"SpokednsDeletionsRefused", Failed, "deletions are blocked", s.where("deletions_refused_total", hasIncreased), deletes},
		{"SpokednsThrottled", Warning, "a DNS service limits the requests", s.where("api_requests_total", isThrottled), false},
		{"SpokednsDenied", Failed, "a DNS service rejects the credentials", denied, works},
		{"SpokednsChangesRepeat", Warning, "a change was undone repeatedly", s.where("repeated_changes_total", hasIncreased), false},
		{"SpokednsNamesWait", Warning, "names are held", s.where("decisions", isHeld), false},
		{"SpokednsNamesLeftAlone", Warning, "names are not owned by external-dns", s.where("names_left_alone", isPositive), false},
		{"SpokednsOwnerSilent", Warning, "a silent owner has names", s.where("silent_owner_names", isPositive), false},
		{"SpokednsNamesFailing", Warning, "an address fails its check, or has no ready endpoints", s.where("names_failing", isPositive), false},
		{"SpokednsEndpointsRefused", Warning, "records are rejected", s.where("endpoints_refused", isPositive), false},
		{"SpokednsZonesWait", Warning, "zones are not used", s.where("zones", isUnpublished), false},
		{"SpokednsSiteAddressUnknown", Failed, "a site's address is unknown", s.where("wan_ip_known", isZero), false},
		{"SpokednsTargetAddressUnknown", Failed, "a target's address is unknown", s.where("target_address_known", isZero), false},
		{"SpokednsSiteAddressFallback", Warning, "ipcontroller gives no address", s.where("wan_ip_fallback", isPositive), false},
		{"SpokednsFailoverIncomplete", Warning, "names get new addresses late", s.where("failover_records_left", isPositive), false},
		{"SpokednsFailoverFails", Warning, "names got a new address late", s.where("failovers_total", isFailure), works},
		{"SpokednsConfigurationRefused", Warning, "the configuration is invalid", s.where("config_last_reload_success", isZero), false},
		{"SpokednsCertificateExpires", Warning, "a certificate expires", s.where("certificate_expiry_timestamp_seconds", expiresSoon), false},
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
