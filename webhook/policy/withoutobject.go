package policy

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
)

// A rule with evenWithoutObject makes the configuration itself request the hosts that the rule lists. The configuration then takes part in
// all decisions like an object of an unwatched kind, which has no address of its own, and which only such rules match.

// configurationRef returns the object that stands for the configuration in labels and messages.
func configurationRef() claim.Ref { return claim.Ref{Kind: "config", Name: "hosts"} }

// listedHosts returns the views in which the configuration requests each canonical host name.
func (c Config) listedHosts() map[string][]string {
	views := map[string][]string{}
	for _, v := range c.Views {
		for _, r := range v.Rules {
			if !r.EvenWithoutObject {
				continue
			}
			for _, text := range r.Match.Hosts {
				if host, ok := listedHost(text); ok && !slices.Contains(views[host], v.Name) {
					views[host] = append(views[host], v.Name)
				}
			}
		}
	}
	return views
}

// listedHost returns the canonical form of an entry of hosts. ok is false if no record can have this name.
func listedHost(text string) (host string, ok bool) {
	ascii, _ := idn.ASCII(text) // backend.Name rejects a name that cannot be converted
	host, err := backend.Name(ascii)
	return host, err == nil && recordvalue.CanHaveAddress(host) && !strings.Contains(strings.TrimPrefix(host, "*."), "*")
}

// ListedEndpoints returns the endpoints that the configuration requests. The caller adds them to those of external-dns. covers is
// Facts.Covers.
func (p *Policy) ListedEndpoints(covers func(view, name string) bool) (endpoints []*endpoint.Endpoint) {
	for _, host := range slices.Sorted(maps.Keys(p.listed)) {
		for _, view := range p.listed[host] {
			e := &endpoint.Endpoint{
				DNSName: host, RecordType: endpoint.RecordTypeA, Labels: endpoint.Labels{endpoint.ResourceLabelKey: configurationRef().String()},
			}
			if len(p.views) > 1 {
				if !covers(view, host) {
					continue // other views would take the view's name for the host's own set identifier
				}
				e.SetIdentifier = SetID(view, "")
			}
			endpoints = append(endpoints, e)
		}
	}
	return endpoints
}

// selectsListedHost reports whether a selection has only hosts, and the configuration itself requests one of them.
func (p *Policy) selectsListedHost(r ruleedit.Rule) bool {
	hosts := r.Values("hosts")
	return len(hosts) == len(r.Conditions) && slices.ContainsFunc(hosts, func(text string) bool {
		host, _ := listedHost(text)
		return p.listed[host] != nil
	})
}

func (req *request) isOfConfiguration() bool { return req.claim.Ref == configurationRef() }

// limitToListingViews limits the request of the configuration to the views whose rules list the host.
func (h *host) limitToListingViews(req *request) {
	if req.isOfConfiguration() {
		req.overrides.views = h.run.policy.listed[h.name]
		req.overrides.bySetID = true
	}
}

// validateListing validates a rule with evenWithoutObject.
func (r Rule) validateListing(path string, errs *setting.Errors) {
	hasOnlyHosts := len(r.Match.Hosts) > 0 && reflect.DeepEqual(r.Match, Match{Hosts: r.Match.Hosts})
	if r.Action != Rewrite || !hasOnlyHosts {
		errs.Add(path+".evenWithoutObject", "true", "requires action rewrite, and a match that has hosts and nothing else")
	}
	for i, text := range r.Match.Hosts {
		_, globErr := parseHostGlob(text) // Match.validate reports that
		if _, ok := listedHost(text); !ok && globErr == nil {
			errs.Add(fmt.Sprintf("%s.match.hosts[%d]", path, i), text, "must be a host name to publish, such as home.example.org or *.example.org")
		}
	}
}
