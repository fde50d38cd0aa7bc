package controller

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/fleet"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
)

// revisionOf returns the revision that a DNSForwarding specifies. A new value of its retry annotation creates a new
// revision.
func revisionOf(f *v1alpha1.DNSForwarding) v1alpha1.Revision {
	r := v1alpha1.Revision{Attempt: f.Annotations[v1alpha1.RetryAnnotation]}
	for _, rule := range f.Spec.Rules {
		r.Rules = append(r.Rules, v1alpha1.RevisionRule{Zones: toStrings(rule.Zones), Upstreams: toStrings(rule.Upstreams), Log: rule.Log})
	}
	r.Name = digest(r)
	return r
}

func toStrings[S ~string](in []S) []string {
	var out []string
	for _, s := range in {
		out = append(out, string(s))
	}
	return out
}

// digest returns a hash of a value.
func digest(v any) string {
	text, _ := json.Marshal(v) // strings, numbers and addresses cannot fail
	sum := sha256.Sum256(text)
	const digestBytes = 6
	return hex.EncodeToString(sum[:digestBytes])
}

func zonesOf(r v1alpha1.Revision) []string {
	var zones []string
	for _, rule := range r.Rules {
		zones = append(zones, rule.Zones...)
	}
	return zones
}

// contribution contains the rules and settings of one DNSForwarding for a cluster.
type contribution struct {
	revision  v1alpha1.Revision
	moving    []v1alpha1.RevisionRule // earlier rules for zones that another DNSForwarding will write
	probes    []v1alpha1.Domain
	gate      string // a rollout.GateMode: whether a change is tested before it is written
	isLeaving bool   // the rules are about to be removed from the cluster
}

// isSuperseded reports whether the contribution is leaving, and one that stays has the zone.
func (c contribution) isSuperseded(zone string, all []contribution) bool {
	return c.isLeaving && slices.ContainsFunc(all, func(other contribution) bool {
		return !other.isLeaving && slices.Contains(zonesOf(other.revision), zone)
	})
}

// mergedWish merges all contributions into the desired state of a cluster.
// If several have the same zone, the first one that is not leaving is used.
func mergedWish(contributions []contribution) rollout.Wish {
	forwards, zones := mergedForwards(withMovingRules(contributions))
	return rollout.Wish{
		Forwards: forwards,
		Probe:    probesIn(zones, contributions),
		Attempt:  joinedAttempts(contributions),
		Gate:     strictest(contributions),
	}
}

// mergedForwards returns the rules of all contributions with each zone once, and the set of these zones.
func mergedForwards(contributions []contribution) (forwards []corefile.Forward, zones map[string]bool) {
	zones = map[string]bool{}
	for _, c := range contributions {
		for _, rule := range c.revision.Rules {
			f := corefile.Forward{Log: rule.Log, Upstreams: upstreamsOf(rule)}
			for _, zone := range rule.Zones {
				if !zones[zone] && !c.isSuperseded(zone, contributions) {
					zones[zone] = true
					f.Zones = append(f.Zones, zone)
				}
			}
			if len(f.Zones) > 0 && len(f.Upstreams) > 0 {
				forwards = append(forwards, f)
			}
		}
	}
	return forwards, zones
}

func upstreamsOf(rule v1alpha1.RevisionRule) (upstreams []netip.AddrPort) {
	for _, text := range rule.Upstreams {
		if upstream, err := ParseUpstream(text); err == nil { // the CRD only allows valid ones
			upstreams = append(upstreams, upstream)
		}
	}
	return upstreams
}

// probesIn returns the probes that are in one of the zones, without duplicates.
func probesIn(zones map[string]bool, contributions []contribution) (probes []string) {
	for _, c := range contributions {
		for _, probe := range c.probes {
			if !slices.Contains(probes, string(probe)) && inAnyZone(string(probe), zones) {
				probes = append(probes, string(probe))
			}
		}
	}
	return probes
}

// joinedAttempts combines the values of the retry annotations. The result is empty if none is set.
func joinedAttempts(contributions []contribution) string {
	var attempts []string
	for _, c := range contributions {
		attempts = append(attempts, c.revision.Attempt)
	}
	return strings.Trim(strings.Join(attempts, "\n"), "\n")
}

func inAnyZone(name string, zones map[string]bool) bool {
	if zones[name] {
		return true
	}
	_, parent, hasParent := strings.Cut(name, ".")
	return hasParent && inAnyZone(parent, zones)
}

// strictest returns the strictest of the load gates.
func strictest(contributions []contribution) rollout.GateMode {
	allOff := len(contributions) > 0
	for _, c := range contributions {
		if c.gate == string(rollout.GateRequire) {
			return rollout.GateRequire
		}
		allOff = allOff && c.gate == string(rollout.GateOff)
	}
	if allOff {
		return rollout.GateOff
	}
	return rollout.GateAuto
}

// ParseUpstream parses an upstream of a DNSForwarding. The default port is 53.
func ParseUpstream(text string) (netip.AddrPort, error) {
	if addr, err := netip.ParseAddr(text); err == nil {
		return netip.AddrPortFrom(addr, 53), nil
	}
	return netip.ParseAddrPort(text)
}

// baseDomain returns the annotation for a cluster with this revision of a DNSForwarding.
func baseDomain(f *v1alpha1.DNSForwarding, r v1alpha1.Revision, c fleet.Cluster) string {
	if template := f.Spec.BaseDomain; template != "" {
		return strings.NewReplacer("<cluster.name>", c.Name, "<cluster.namespace>", c.Namespace).Replace(template)
	}
	for _, zone := range zonesOf(r) {
		if !strings.HasSuffix(zone, ".arpa") {
			return zone
		}
	}
	return ""
}

// compareAge orders DNSForwardings by age, and then by name.
func compareAge(a, b *v1alpha1.DNSForwarding) int {
	return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), strings.Compare(a.Name, b.Name))
}

// conflictingZone returns the first of our zones that an older DNSForwarding also has, and the name of that DNSForwarding.
func conflictingZone(ours v1alpha1.Revision, olderOnes []*forwarding) (zone, by string) {
	for _, other := range olderOnes {
		theirs := zonesOf(other.newest)
		for _, zone := range zonesOf(ours) {
			if slices.Contains(theirs, zone) {
				return zone, other.object.Name
			}
		}
	}
	return "", ""
}
