package simulation

import (
	"fmt"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// The functions in this file turn the spec of an intentHistory into objects, a configuration and flags of external-dns.

// The DNS servers of the two views.
const (
	publicSide   = permanentServer
	internalSide = 1
)

// All workloads have the label team with the value teamName, by which the public rule and --label-filter select them.
const (
	teamName     = "storefront"
	mistypedTeam = "storefrnot"
)

// base returns a history without steps that has the flags of external-dns for a spec.
func (h *intentHistory) base(s spec) *history {
	in := h.Installation
	in.StateLease = !in.TwoReplicas // two replicas store their state in the Lease of the election
	in.LabelFilter = "tier!=back,team=" + s.teamUnless(mistypedFilter)
	return &history{Installation: in, Config: h.configuration(s)}
}

// teamUnless returns the name of the team, which is misspelled if the spec has this mistake.
func (s spec) teamUnless(m mistake) string {
	if s.mistake == m {
		return mistypedTeam
	}
	return teamName
}

func (h *intentHistory) configuration(s spec) configuration {
	const ttl = 10 * time.Second
	public := viewSettings{Name: "public", Server: publicSide, TTL: ttl, Rules: h.publicRules(s)}
	c := configuration{Rails: &h.Rails, Names: policy.Names{Exclusive: &h.Exclusive}}
	if h.Rewrites {
		public.Addresses = policy.Addresses{"public"}
		c.Targets = tree.Targets{"hub": {Static: []string{s.hubAddress()}}}
	}
	c.Views = []viewSettings{public, {Name: "internal", Server: internalSide, TTL: ttl}}
	return c
}

func (s spec) hubAddress() string {
	switch {
	case s.mistake == privateTarget:
		return "10.5.0.10"
	case s.hasMovedHub:
		return "203.0.113.11"
	}
	return "203.0.113.10"
}

func (h *intentHistory) publicRules(s spec) []policy.Rule {
	rules := []policy.Rule{dropInternal(), {Match: policy.Match{Labels: map[string]string{"audience": "staff"}}, Action: policy.Drop}}
	publish := policy.Rule{Action: policy.Keep}
	if h.Rewrites {
		publish = toHub()
	}
	publish.Match.Labels = map[string]string{"team": s.teamUnless(mistypedRule)}
	if h.ListsPublic {
		publish.Match.Hosts = slices.DeleteFunc(h.hosts(), func(host string) bool { return slices.Contains(s.hiddenHosts, host) })
	} else if len(s.hiddenHosts) > 0 {
		rules = append(rules, policy.Rule{Match: policy.Match{Hosts: s.hiddenHosts}, Action: policy.Drop})
	}
	return append(rules, publish, policy.Rule{Action: policy.Drop})
}

func (h *intentHistory) world(s spec) world {
	w := world{config: h.configuration(s), addresses: initialAddresses(), faults: map[fault]bool{}}
	for i, workload := range s.workloads {
		if workload.Deleted {
			continue
		}
		w.objects = append(w.objects, workload.object(i+1))
		if workload.lacksAddress() {
			w.faults[fault{addressLost, workload.Name}] = true
		}
	}
	return w
}

// object returns the object of a workload. Its addresses end with the number.
func (w workload) object(number int) object {
	o := object{
		Name: w.Name, Kind: w.Kind, Namespace: w.Namespace, Hosts: []string{w.host()},
		Labels: map[string]string{"team": teamName}, Annotations: map[string]string{},
	}
	gateway := "outer"
	if w.Readdressed {
		gateway = "inner"
		number += 100
	}
	o.Addresses = []string{fmt.Sprintf("10.1.0.%d", number)}
	if w.DualStack {
		o.Addresses = append(o.Addresses, fmt.Sprintf("2001:db8:1::%d", number))
	}

	switch w.Kind {
	case "ingress":
		o.Class = "nginx"
	case "httproute":
		o.Addresses, o.Gateways = nil, []string{gateway}
	case "service":
		o.NodePort = w.ServiceType == "NodePort"
		o.ClusterIP = w.ServiceType == "ClusterIP"
		if w.ServiceType == "ExternalName" {
			o.ExternalName = fmt.Sprintf("service%d.example.net", number)
		}
	}

	switch {
	case w.HiddenBy == byAnnotation:
		o.Annotations[prefix+"webhook-view"] = "internal"
	case w.HiddenBy == byClass && w.Kind == "ingress":
		o.Class = "nginx-internal"
	case w.HiddenBy != "":
		o.Labels["audience"] = "staff"
	}
	if w.Filtered {
		o.Labels["tier"] = "back"
	}
	if w.Paused {
		o.Annotations[prefix+"webhook-pause"] = "incident"
	}
	return o
}
