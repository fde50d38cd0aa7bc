package diagnosis

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/view/problem"
)

// alert is an alert of the chart, without the time for which its condition must last.
type alert struct {
	name    string
	status  Status // Failed if it is critical
	meaning string
	causes  []problem.Problem // because of which it fires
}

const maxExamples = 3 // of the causes of an alert

// alerts returns all alerts. A test compares them with those of the chart.
func (s *State) alerts() []alert {
	of := func(kinds ...problem.Kind) []problem.Problem {
		return problem.Where(s.Health.Problems, func(k problem.Kind) bool { return slices.Contains(kinds, k) })
	}
	orIf := func(fires bool, causes []problem.Problem) []problem.Problem {
		if fires && len(causes) == 0 {
			return []problem.Problem{{}}
		}
		return causes
	}
	isStale := s.cannotList() || s.ago(s.LastListing) > MaxSilence
	failedRequests := slices.DeleteFunc(slices.Clone(s.Health.Problems), func(p problem.Problem) bool { return p.Operation == "" })
	stops := of(problem.ZoneUnreadable, problem.ChangesFail, problem.ObjectsUnreadable, problem.SynchronizationFails)
	return []alert{
		{"SpokednsNotSynced", Failed, "the zones are not read", orIf(isStale, of(problem.ExternalDNSSilent))},
		{"SpokednsViewStopped", Failed, "changes are not published", stops},
		{"SpokednsSoftErrors", Warning, "synchronizations fail", orIf(s.isFailing(), nil)},
		{"SpokednsErrors", Warning, "requests to a DNS service fail", failedRequests},
		{"SpokednsDegraded", Warning, "a server is down or outdated", of(problem.Degraded)},
		{"SpokednsDeletionsRefused", Failed, "deletions are blocked", of(problem.DeletionsRefused)},
		{"SpokednsThrottled", Warning, "a DNS service limits the requests", of(problem.Throttled)},
		{"SpokednsDenied", Failed, "a DNS service rejects the credentials", of(problem.AccessDenied)},
		{"SpokednsChangesRepeat", Warning, "a change was undone repeatedly", of(problem.ChangesRepeat)},
		{"SpokednsNamesWait", Warning, "names are held", of(problem.NamesHeld)},
		{"SpokednsNamesLeftAlone", Warning, "names are not owned by external-dns", of(problem.NamesLeftAlone)},
		{"SpokednsOwnerSilent", Warning, "a silent owner has names", of(problem.OwnerSilent)},
		{"SpokednsNamesFailing", Warning, "an address fails its check, or has no ready endpoints", of(problem.NamesFailing)},
		{"SpokednsEndpointsRefused", Warning, "records are rejected", of(problem.RecordsRefused)},
		{"SpokednsZonesWait", Warning, "zones are not used", of(problem.ZoneWaits)},
		{"SpokednsSiteAddressUnknown", Failed, "a site's address is unknown", of(problem.SiteAddressUnknown)},
		{"SpokednsTargetAddressUnknown", Failed, "a target's address is unknown", of(problem.TargetAddressUnknown)},
		{"SpokednsSiteAddressFallback", Warning, "ipcontroller gives no address", of(problem.SiteAddressFallback)},
		{"SpokednsFailoverIncomplete", Warning, "names get new addresses late", of(problem.FailoverIncomplete)},
		{"SpokednsFailoverFails", Warning, "names get a new address late", of(problem.FailoverFailed, problem.FailoverPutOff)},
		{"SpokednsConfigurationRefused", Warning, "the configuration is invalid", of(problem.ConfigurationRefused)},
		{"SpokednsCertificateExpires", Warning, "a certificate expires", of(problem.CertificateExpires)},
	}
}

func runbook(alert string) string { return "docs/runbooks/" + alert + ".md" }

func (s *State) checkAlerts() (all []Result) {
	for _, a := range s.alerts() {
		if len(a.causes) == 0 {
			continue
		}
		r := Result{Status: a.status, Check: "alert", Message: a.name + ": " + a.meaning, Fix: "see " + runbook(a.name)}
		var labels []string
		for _, p := range a.causes {
			if text := labelsOf(p); text != "" && len(labels) < maxExamples && !slices.Contains(labels, text) {
				labels = append(labels, text)
			}
		}
		if len(labels) > 0 {
			r.Message += " (" + strings.Join(labels, "; ") + ")"
		}
		all = append(all, r)
	}
	return all
}

// labelsOf returns the labels that a problem has in its metric.
func labelsOf(p problem.Problem) string {
	var pairs []string
	for _, label := range [][2]string{{"kind", p.Failure}, {"operation", p.Operation}, {"view", p.View}, {"zone", p.Zone}} {
		if label[1] != "" {
			pairs = append(pairs, label[0]+"="+label[1])
		}
	}
	return strings.Join(pairs, " ")
}
