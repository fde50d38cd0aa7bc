package main

import (
	corev1 "k8s.io/api/core/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/gauge"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/ipcontroller/internal/updateurl"
	"github.com/spokedns/spokedns/ipcontroller/page"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// newCallers returns a Caller for each update URL.
func (p *controller) newCallers(cluster *rest.Config) ([]*updateurl.Caller, error) {
	targets, err := updateurl.ParseTargets(p.settings.UpdateURLs, p.settings.UpdateURLRefresh)
	if err != nil {
		return nil, err
	}
	// The callers have their own client, so that they cannot use up the rate limit for the address. They limit their requests themselves.
	cluster = rest.CopyConfig(cluster)
	cluster.QPS = -1
	core, err := coreclient.NewForConfig(cluster)
	if err != nil {
		return nil, err
	}
	return updateurl.NewCallers(updateurl.Config{
		Targets: targets, Secrets: core.Secrets(p.settings.Namespace),
		ConfigMaps: core.ConfigMaps(p.settings.Namespace), ConfigMap: p.settings.ConfigMap,
		UserAgent: "spokedns ipcontroller/" + program.Version(version) + " https://github.com/spokedns/spokedns", // No-IP's format
		MayCall:   func(writer wanip.Leader) bool { return p.leading() && writer.Holder == p.settings.Identity },
		Called:    p.urlCalled, Checked: p.urlChecked,
	}), nil
}

func (p *controller) wakeCallers() {
	for _, c := range p.callers {
		c.Wake()
	}
}

// urlCalled records a call in the metrics, and as an Event if it was accepted.
func (p *controller) urlCalled(secret string, result updateurl.Status) {
	p.metrics.urlCalls.WithLabelValues(secret, string(result.State)).Inc()
	if result.State == updateurl.Accepted {
		p.events.url(corev1.EventTypeNormal, "UpdateURLCalled", secret, result.Detail)
	}
}

// urlChecked records the status of a URL in the metrics and the log, and as an Event if it is a failure.
func (p *controller) urlChecked(secret string, previous, current updateurl.Status) {
	isFailure := current.State.IsFailure()
	p.metrics.urlFailing.WithLabelValues(secret).Set(gauge.OneIf(isFailure))
	if isFailure && p.leading() { // also without a change, because this replica may have become the leader since
		p.events.url(corev1.EventTypeWarning, "UpdateURLFailed", secret, current.Detail)
	}
	if current == previous {
		return
	}
	if isFailure || previous.State.IsFailure() {
		sleep.Wake(p.urlChanged)
	}
	log := p.log.Info
	if isFailure {
		log = p.log.Warn
	}
	log("update URL", "secret", secret, "state", current.State, "detail", current.Detail)
}

// warnings returns what the readers of the ConfigMap tell their users, who may see neither the metrics nor the Events of ipcontroller.
func (p *controller) warnings(last wanip.State) (lines []string) {
	if last.BehindCGNAT {
		lines = append(lines, p.settings.subject()+" is behind carrier-grade NAT, so clients on the Internet cannot reach its IPv4 address")
	}
	for _, c := range p.callers {
		if s := c.Status(); s.State.IsFailure() {
			lines = append(lines, "the update URL in Secret "+c.Secret()+" fails: "+s.Detail)
		}
	}
	return lines
}

// urls returns what the page shows of the update URLs.
func (p *controller) urls() (out []page.URL) {
	for _, c := range p.callers {
		s := c.Status()
		url := page.URL{Secret: c.Secret(), State: string(s.State), Detail: s.Detail}
		switch {
		case s.State == updateurl.Accepted:
			url.Mark = page.Good
		case s.State.IsFailure():
			url.Mark = page.Bad
		}
		out = append(out, url)
	}
	return out
}
