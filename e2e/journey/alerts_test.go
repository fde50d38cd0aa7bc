package journey_test

import (
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/alerttest"
)

// A webhook that works gets a wrong TSIG key, and then exits.
func TestAlertsForAWrongKey(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	own := s.ownBIND()
	c := setup{views: []view{{name: "public", backend: own.backend, rules: hubRules}}}
	s.start(c, stack.ExternalDNSConfig{})
	denied := alerttest.Watch(t, "webhook", "SpokednsDenied", s.webhook.Status)
	notSynced := alerttest.Watch(t, "webhook", "SpokednsNotSynced", s.webhook.Status)
	s.apply(shopIngress())
	own.answers("shop", "A", hub4)
	s.settle()
	denied.Silent()
	notSynced.Silent()
	alerttest.Served(t, "webhook", "external_dns_", s.dns.URL)
	alerttest.Served(t, "webhook", "process_|spokedns_(last|config|records|changes|request|backend|failovers)", s.webhook.Status)

	c.views[0].backend = strings.Replace(own.backend, own.secret, wrongTSIGSecret, 1)
	s.reload(c)
	s.awaitErrors()
	notSynced = alerttest.Watch(t, "webhook", "SpokednsNotSynced", s.webhook.Status) // begins after the last success
	s.awaitErrors()
	denied.Fires()
	notSynced.Fires()

	s.webhook.Kill()
	notSynced.Fires()
}

// A name is held until the ConfigMap with the site's address exists.
func TestAlertForAnUnknownSiteAddress(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	s.apply(shopIngress())
	s.startAtWAN(atWAN{backend: s.bind()}, stack.ExternalDNSConfig{})
	alerttest.Served(t, "webhook", "spokedns_decisions", s.webhook.Status)
	unknown := alerttest.Watch(t, "webhook", "SpokednsSiteAddressUnknown", s.webhook.Status)
	unknown.Fires()

	s.writeWAN(firstWAN4, noWAN6, time.Now())
	alerttest.Served(t, "webhook", "spokedns_wan_ip_(known|confirmed)", s.webhook.Status)
	unknown.Silent()
}

// The server of one view stops, while the other view works.
func TestAlertForOneStoppedView(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	own := s.ownEtcd(stack.EtcdConfig{})
	s.start(setup{views: []view{
		{name: "public", backend: s.bind(), rules: hubRules}, {name: "internal", backend: own.backend, rules: "- action: keep"},
	}}, stack.ExternalDNSConfig{})
	stopped := alerttest.Watch(t, "webhook", "SpokednsViewStopped", s.webhook.Status)
	s.apply(shopIngress())
	s.settle()
	stopped.Silent()
	own.stop()
	stopped.Fires()
	own.restart()
	stopped.Silent()
}
