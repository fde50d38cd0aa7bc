package simulation

import (
	"context"
	"log/slog"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
)

// name is a host name on a DNS server.
type name struct {
	server int
	host   string
}

// settled is the settled state of a world: what a new webhook publishes in empty zones.
type settled struct {
	world
	records map[name]records
	states  map[name]status.Name
	byOwner map[string]*settled // as if only one namespace had objects; see settleWithOwners
}

// hosts returns all host names that occur in the history.
func (h *history) hosts() (all []string) {
	for _, w := range h.worlds() {
		for _, o := range w.objects {
			all = append(all, o.hosts()...)
		}
		all = append(all, w.listedHosts()...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// listedHosts returns the hosts that the configuration itself requests, like one more object.
func (w world) listedHosts() (all []string) {
	for _, v := range w.config.Views {
		for _, r := range v.Rules {
			if r.EvenWithoutObject {
				all = append(all, r.Match.Hosts...)
			}
		}
	}
	return all
}

func (w world) lists(host string) bool { return slices.Contains(w.listedHosts(), host) }

// hosts returns the host names that an object may request.
func (o object) hosts() []string {
	all := slices.Clone(o.Hosts)
	if o.Templated {
		all = []string{o.Name + "." + parentZone}
	}
	if o.Certificate != "" {
		all = append(all, o.Certificate)
	}
	for key, value := range o.Annotations {
		if strings.HasSuffix(key, "/hostname") {
			all = append(all, strings.TrimSuffix(value, "."))
		}
	}
	return all
}

// namesIn returns the names that the views of a configuration can have.
func namesIn(c configuration, hosts []string) (all []name) {
	for _, v := range c.Views {
		for _, host := range hosts {
			if zoneOf(v.Server, host) != "" {
				all = append(all, name{v.Server, host})
			}
		}
	}
	return all
}

// settler computes settled states, each one once.
type settler struct {
	*cluster
	hosts []string
	known []*settled
}

// longestTTL is the longest TTL that views and objects request.
const longestTTL = 20 * time.Second

// maxSynchronizations is how many synchronizations a new webhook may need.
const maxSynchronizations = 5

// settle returns the settled state of a world. Unless that is known, it runs a new webhook on empty zones.
func (s *settler) settle(ctx context.Context, w world) *settled {
	w.stuck = nil
	if len(w.faults) == 0 {
		w.faults = nil // DeepEqual distinguishes nil from an empty map
	}
	if i := slices.IndexFunc(s.known, func(known *settled) bool { return reflect.DeepEqual(known.world, w) }); i >= 0 {
		return s.known[i]
	}

	s.setWorld(w)
	f := s.file(w.config)
	n := newNetwork(s.Installation)
	// This webhook responds at once, needs no election, and has no stored state.
	f.Server.MaxWait = 0
	f.Server.Lease = ""
	f.Server.StateLease = ""
	webhook := s.startWebhook(ctx, n, f, slog.New(slog.DiscardHandler))
	defer webhook.stop()
	const noLatency = 0
	s.connect(func() http.Handler { return webhook.handler }, noLatency)
	time.Sleep(4 * time.Second) // for 3 seconds, the webhook assumes that external-dns may not have seen new objects yet
	if f.Policy().NeedsReadyEndpoints() {
		time.Sleep(longestTTL + time.Second) // for one TTL, the webhook assumes that an address may have failed just before its start
	}

	s.synchronizeUntilSettled(ctx, w)
	must(s.client.Records(ctx)) // begins another synchronization; without that, explain would still expect changes

	state := &settled{world: w, records: map[name]records{}, states: map[name]status.Name{}}
	for _, at := range namesIn(w.config, s.hosts) {
		state.records[at] = n.servers[at.server].records().at(at.host)
		state.states[at] = webhook.explain(w.config, at.server, at.host)
	}
	s.checkAgreement(w, webhook)
	s.known = append(s.known, state)
	return state
}

// synchronizeUntilSettled runs external-dns until it requests no changes. Needing more than maxSynchronizations is a violation.
func (s *settler) synchronizeUntilSettled(ctx context.Context, w world) {
	for count := 1; ; count++ {
		synctest.Wait()
		changes, err := s.externalDNS.Synchronize(ctx)
		if err == nil && !changes.HasChanges() {
			return
		}
		if count < maxSynchronizations {
			continue
		}
		// The DNS service keeps rejecting a host that is requested both with and without a set identifier.
		cannotSettle := slices.ContainsFunc(s.hosts, func(host string) bool { return s.mixesSetIDs(w, host) })
		if !cannotSettle {
			s.fail(settles, "external-dns still requests changes: %v, error: %v; objects: %s", changes, err, compact(w.objects))
		}
		return
	}
}

// checkAgreement compares the host names for which external-dns has reported addresses with those that the webhook expects.
func (s *settler) checkAgreement(w world, webhook *replica) {
	if s.Installation.FiltersUnknown {
		return
	}
	reported, expected := s.reportedHosts(), webhook.expectedHosts()

	// The webhook need not expect a host if it cannot know the name or the addresses of its object.
	isUnknown := func(o object) bool { return o.Templated || s.hasUnknownAddresses(o) }
	reported = slices.DeleteFunc(reported, func(host string) bool {
		return !slices.Contains(expected, host) && slices.ContainsFunc(moment{world: w}.requesting(host), isUnknown)
	})
	if !slices.Equal(reported, expected) {
		s.fail(agreement, "external-dns finds %v, and the webhook %v", reported, expected)
	}
}

// reportedHosts returns the sorted hosts for which external-dns has last reported addresses.
func (s *settler) reportedHosts() (hosts []string) {
	for _, e := range s.client.reported {
		if e.RecordType != "TXT" {
			hosts = append(hosts, e.DNSName)
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// expectedHosts returns the sorted hosts of the watched objects that have addresses, and pass the filters of external-dns.
func (r *replica) expectedHosts() (hosts []string) {
	rules := must(policy.New(r.Configuration().Policy()))
	for c := range claim.All(r.Watcher().Snapshot()) {
		for _, host := range c.Hosts {
			if len(c.TargetsOf(host)) > 0 && rules.FilteredBy(c, host) == "" {
				hosts = append(hosts, host)
			}
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// hasUnknownAddresses reports whether an object has the address of a pod or node, or the default targets, which the webhook does not know.
func (h *history) hasUnknownAddresses(o object) bool {
	hasDefaultTarget := o.Kind == "crd" && len(o.Addresses) == 0 && h.Installation.DefaultTarget != ""
	return o.Kind == "pod" || o.NodePort || hasDefaultTarget
}
