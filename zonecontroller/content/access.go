package content

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/dnsname/suffix"
	"github.com/spokedns/spokedns/internal/pattern"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// Claim is a DNSZone that selects a server or exists on it.
type Claim struct {
	*v1alpha1.DNSZone
	// There is true if the server may already have the zone.
	There bool
}

// compareClaims orders claims. Existing zones come before new ones, independent of their age. By age alone, an older DNSZone
// that could not be published before would replace a served one.
func compareClaims(a, b Claim) int {
	switch {
	case a.There && !b.There:
		return -1
	case b.There && !a.There:
		return 1
	}
	return Older(a, b)
}

// Admit returns why a DNSZone may not be on a server, or nil. others are the server's claims for the same zone name, or for its parent
// domains.
//
//   - First, its namespace must be allowed to use the name, see Fenced.
//   - If several zones have the same name, the earliest one gets the server.
//
// A zone that is not allowed to use its name does not affect others, unless it already exists.
func Admit(s *v1alpha1.DNSServer, z Claim, others []Claim) *Fault {
	if f := Fenced(s, z, others); f != nil {
		return f
	}
	first := z
	for _, o := range allowedClaims(s, others) {
		if o.Spec.ZoneName == z.Spec.ZoneName && idOf(o) != idOf(z) && compareClaims(o, first) < 0 {
			first = o
		}
	}
	if idOf(first) == idOf(z) {
		return nil
	}
	return fault(v1alpha1.ReasonDuplicateZone, "",
		"DNSZone %s has the name %s on the same servers, and was there first or is older: delete one of them, or specify another serverSelector",
		idOf(first), z.Spec.ZoneName)
}

// Fenced returns why the namespace of a DNSZone may not use the zone's name on a server, or nil. The server's own namespace may use all
// names. Other namespaces may use the names in the server's zoneNames. Below an earlier zone of another namespace, they must also be in
// that zone's childNamespaces. On a server without zoneNames, a zone that is already served needs no such permission.
func Fenced(s *v1alpha1.DNSServer, z Claim, others []Claim) *Fault {
	return checkAccess(s, z, allowedClaims(s, others))
}

// checkAccess implements Fenced. above must be filtered by allowedClaims.
func checkAccess(s *v1alpha1.DNSServer, z Claim, above []Claim) *Fault {
	if z.Namespace == s.Namespace {
		return nil
	}
	if want, ok := allowedByRules(s.Spec.ZoneNames, z.Namespace, z.Spec.ZoneName); !ok {
		return fault(v1alpha1.ReasonNameNotAllowed, "spec.zoneName",
			"%q is not allowed for DNSZones of the namespace %q by spec.zoneNames of DNSServer %s: %s",
			z.Spec.ZoneName, z.Namespace, idOf(s), want)
	}
	parent := parentOf(s, z, above)
	if parent.DNSZone == nil || Allows(parent.Namespace, parent.Spec.ChildNamespaces, z.Namespace) {
		return nil
	}
	if len(s.Spec.ZoneNames) == 0 && (z.There || shareServer(s.Namespace, z, parent)) {
		return nil
	}
	return fault(v1alpha1.ReasonNameNotAllowed, "spec.zoneName",
		"%q is below %s of DNSZone %s, which was there first or is older: add the namespace %q to its spec.childNamespaces, "+
			"or choose another name",
		z.Spec.ZoneName, parent.Spec.ZoneName, idOf(parent), z.Namespace)
}

// shareServer reports whether two zones are together on a DNSServer of a namespace. A further server then takes no name from either.
func shareServer(namespace string, a, b Claim) bool {
	return slices.ContainsFunc(a.Status.Servers, func(s v1alpha1.ZoneServer) bool {
		isSame := func(other v1alpha1.ZoneServer) bool { return other.Name == s.Name }
		return strings.HasPrefix(s.Name, namespace+"/") && slices.ContainsFunc(b.Status.Servers, isSame)
	})
}

// parentOf returns the closest earlier zone above a zone. Without zoneNames, a public suffix only counts in the server's namespace, because
// any team could otherwise block all new domains with a DNSZone for org.
func parentOf(s *v1alpha1.DNSServer, z Claim, above []Claim) (parent Claim) {
	for _, o := range above {
		if !isBelow(z.Spec.ZoneName, o.Spec.ZoneName) || compareClaims(o, z) >= 0 {
			continue
		}
		if len(s.Spec.ZoneNames) == 0 && o.Namespace != s.Namespace && suffix.IsPublic(o.Spec.ZoneName) {
			continue
		}
		if parent.DNSZone == nil || closestFirst(o, parent) < 0 {
			parent = o
		}
	}
	return parent
}

// closestFirst orders the zones above a name: longer names first, and then earlier claims.
func closestFirst(a, b Claim) int {
	return cmp.Or(len(b.Spec.ZoneName)-len(a.Spec.ZoneName), compareClaims(a, b))
}

func isBelow(name, zone string) bool { return name != zone && backend.InZone(name, zone) }

// allowedClaims returns the claims that are allowed to use their names. This depends only on zones above, so shorter names
// come first.
func allowedClaims(s *v1alpha1.DNSServer, claims []Claim) []Claim {
	shortestFirst := func(a, b Claim) int { return len(a.Spec.ZoneName) - len(b.Spec.ZoneName) }
	var admitted []Claim
	for _, c := range slices.SortedStableFunc(slices.Values(claims), shortestFirst) {
		if c.There || checkAccess(s, c, admitted) == nil {
			admitted = append(admitted, c)
		}
	}
	return admitted
}

// allowedByRules reports whether the rules allow a name for a namespace, and otherwise what would be valid. Without rules,
// all names are allowed.
func allowedByRules(rules []v1alpha1.NameRule, namespace, name string) (want string, ok bool) {
	var names []string
	for _, r := range rules {
		if !appliesTo(r, namespace) {
			continue
		}
		for _, n := range r.Names {
			names = append(names, pattern.In(namespace, n))
		}
	}
	switch {
	case len(rules) == 0 || pattern.Any(pattern.ParseAll(names), name):
		return "", true
	case len(names) == 0:
		return "add a rule there for the namespace", false
	}
	return "must match " + someOf(names), false
}

func appliesTo(r v1alpha1.NameRule, namespace string) bool {
	return len(r.Namespaces) == 0 || pattern.Any(pattern.ParseAll(r.Namespaces), namespace)
}
