package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

const (
	internalServer, publicServer = 0, 1
	fleetServers                 = 2
	hubAddress                   = "203.0.113.10"
	leaveOutAfter                = time.Minute      // the shortest valid time, because simulated time also costs CPU time
	fleetInterval                = 10 * time.Second // external-dns's --interval
)

// historyOf returns a history without steps that only carries the settings of one spoke, so that the fleet can reuse the simulation
// of a single cluster.
func (c fleetSettings) historyOf(s spokeSettings) *history {
	in := installation{
		Sources: []string{"ingress"}, Owner: s.Name, TXTPrefix: c.TXTPrefix, WildcardReplacement: "any",
		Labelled: c.Labelled, Latency: s.Latency, MaxWait: s.MaxWait, StateLease: s.StateLease, TwoReplicas: s.Elected,
	}
	if c.Encrypted {
		in.EncryptionKey = strings.Repeat("k", 32) // the length of an AES-256 key
		in.Labelled = false
	}
	return &history{Installation: in}
}

// inRule converts a priority, "true", "false" or "" to the setting share of a rule, which is nil if the name is not shared.
func (s sharing) inRule() *policy.Share {
	if priority, err := strconv.Atoi(string(s)); err == nil {
		return &policy.Share{Mode: policy.ShareFirst, Priority: priority}
	}
	if s == "true" {
		return &policy.Share{Mode: policy.ShareAll}
	}
	return nil
}

func (s *spoke) configuration() *config.File {
	f := s.common.fileOf(s.spokeSettings, s.state().share)
	if s.state().unlimited {
		f.Rails.MaxDeleteShare = 1
	}
	return f
}

// fileOf returns the configuration of a cluster's webhook.
func (c fleetSettings) fileOf(s spokeSettings, share sharing) *config.File {
	keep := policy.Rule{Action: policy.Keep, Share: share.inRule()}
	public := keep
	public.Match.IngressClasses = []string{bothViews, onlyPublic}
	if c.ToHub {
		public.Action, public.Target = policy.Rewrite, "hub"
	}
	dropPublic := policy.Rule{Match: policy.Match{IngressClasses: []string{onlyPublic}}, Action: policy.Drop}

	f := c.historyOf(s).file(configuration{
		Views: []viewSettings{
			{Name: "internal", Server: internalServer, Rules: []policy.Rule{dropPublic, keep}},
			{Name: "public", Server: publicServer, Rules: []policy.Rule{public, {Action: policy.Drop}}},
		},
		Targets: tree.Targets{"hub": {Static: []string{hubAddress}}},
		Names:   policy.Names{Exclusive: &c.Exclusive}, Overrides: policy.Overrides{Share: new(true)},
	})
	f.Views[internalServer].Zones = []string{parentZone}
	f.Rails.LeaveOutAfter = leaveOutAfter
	if c.LowLimit {
		f.Rails.MaxDeleteMin = 1
	}
	f.Heartbeat = &c.Heartbeat
	return f
}

// addressesOf returns the addresses of an Ingress. No other cluster has them.
func (s *spoke) addressesOf(a app) []string {
	number := slices.Index(spokeNames(), s.Name) + 1
	first := fmt.Sprintf("10.%d.0.1", number)
	switch a.Address {
	case "second":
		return []string{fmt.Sprintf("10.%d.0.2", number)}
	case "dual-stack":
		return []string{first, fmt.Sprintf("2001:db8:%d::1", number)}
	case "CNAME":
		return []string{s.Name + ".example.net"}
	}
	return []string{first}
}

// world returns the objects of the cluster.
func (s *spoke) world() (w world) {
	w.identity = s.identity
	if s.state().lacksAPI {
		w.faults = map[fault]bool{{Kind: apiDown}: true}
	}
	for _, a := range s.state().apps {
		objectName := strings.NewReplacer("*", "any", "_", "").Replace(a.Host)
		o := ingress(objectName, a.Host, s.addressesOf(a)...)
		if s.state().loadBalancer == loadBalancerLost {
			o.Addresses = nil
		}
		o.Namespace = cmp.Or(s.Namespace, "a")
		o.Class = cmp.Or(a.Class, "internal")
		if a.Share != "" {
			o.Annotations = map[string]string{prefix + "webhook-share": string(a.Share)}
		}
		w.objects = append(w.objects, o)
	}
	return w
}

// request is what a cluster would publish for a name if it were alone.
type request struct {
	values []string      // sorted; nil if it does not request the name
	share  *policy.Share // nil if it does not share the name
}

func (r request) exists() bool { return r.values != nil }
func (r request) shares() bool { return r.share != nil }

// requestIn returns what the cluster, in the given state, requests for a host name on one DNS server.
func (s *spoke) requestIn(state spokeState, at name) request {
	i := slices.IndexFunc(state.apps, func(a app) bool { return a.Host == at.host })
	// The internal view drops the class onlyPublic, and the public view drops apps without a class.
	droppedClass := [fleetServers]string{internalServer: onlyPublic, publicServer: ""}
	if i < 0 || state.apps[i].Class == droppedClass[at.server] {
		return request{}
	}
	requested := state.apps[i]
	r := request{values: s.addressesOf(requested), share: cmp.Or(requested.Share, state.share).inRule()}
	if at.server == publicServer && s.common.ToHub {
		r.values = []string{hubAddress}
	}
	return r
}
