package content_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// server returns a DNSServer in the namespace dns with these rules.
func server(rules ...v1alpha1.NameRule) *v1alpha1.DNSServer {
	return &v1alpha1.DNSServer{ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: "main"}, Spec: v1alpha1.DNSServerSpec{ZoneNames: rules}}
}

func names(patterns ...string) v1alpha1.NameRule { return v1alpha1.NameRule{Names: patterns} }

// claim returns a DNSZone that selects the server, created at this second, with these childNamespaces. The object has the zone's name.
func claim(namespace, zoneName string, second int, children ...string) content.Claim {
	return content.Claim{DNSZone: &v1alpha1.DNSZone{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: zoneName, CreationTimestamp: metav1.NewTime(time.Unix(int64(second), 0))},
		Spec:       v1alpha1.DNSZoneSpec{ZoneName: zoneName, ChildNamespaces: children},
	}}
}

// existing marks a zone as already being on the server.
func existing(c content.Claim) content.Claim {
	c.There = true
	return c
}

// on lists a DNSServer in the status of a zone.
func on(server string, c content.Claim) content.Claim {
	c.Status.Servers = append(c.Status.Servers, v1alpha1.ZoneServer{Name: server})
	return c
}

func TestZonesAreAdmittedByRulesAndAge(t *testing.T) {
	t.Parallel()
	own := names("{{namespace}}.example.org", "*.{{namespace}}.example.org")
	everything := names("*")
	for name, c := range map[string]struct {
		server *v1alpha1.DNSServer
		zone   content.Claim
		others []content.Claim
		want   string // the reason, and a part of the message; empty if the zone is admitted
	}{
		"every free name without rules": {
			server: server(),
			zone:   claim("a", "www.example.net", 2),
			others: []content.Claim{claim("dns", "example.org", 1)},
		},
		"below another namespace's zone without rules": {
			server: server(),
			zone:   claim("a", "www.example.org", 2),
			others: []content.Claim{claim("dns", "example.org", 1)},
			want:   `NameNotAllowed DNSZone dns/example.org, which was there first or is older: add the namespace "a" to its spec.childNamespaces`,
		},
		"below a team's top-level domain": {
			server: server(),
			zone:   claim("a", "example.com", 2),
			others: []content.Claim{existing(claim("b", "com", 1))},
		},
		"below a team's public suffix": {
			server: server(),
			zone:   claim("a", "example.co.uk", 2),
			others: []content.Claim{claim("b", "uk", 1), claim("b", "co.uk", 1)},
		},
		"below a top-level domain of the server's namespace": {
			server: server(),
			zone:   claim("a", "www.dev", 2),
			others: []content.Claim{claim("dns", "dev", 1)},
			want:   `NameNotAllowed DNSZone dns/dev`,
		},
		"below a private top-level domain": {
			server: server(),
			zone:   claim("a", "www.lan", 2),
			others: []content.Claim{claim("b", "lan", 1)},
			want:   `NameNotAllowed DNSZone b/lan`,
		},
		"below home.arpa": {
			server: server(),
			zone:   claim("a", "www.home.arpa", 2),
			others: []content.Claim{claim("b", "home.arpa", 1)},
			want:   `NameNotAllowed DNSZone b/home.arpa`,
		},
		"a served child without rules": {
			server: server(),
			zone:   existing(claim("a", "www.example.org", 2)),
			others: []content.Claim{existing(claim("dns", "example.org", 1))},
		},
		"a served child with rules": {
			server: server(everything),
			zone:   existing(claim("a", "www.example.org", 2)),
			others: []content.Claim{existing(claim("dns", "example.org", 1))},
			want:   "NameNotAllowed",
		},
		"a served child gets a further server": {
			server: server(),
			zone:   on("dns/other", claim("a", "www.example.org", 2)),
			others: []content.Claim{existing(on("dns/other", claim("dns", "example.org", 1)))},
		},
		"a child that is served without its parent": {
			server: server(),
			zone:   on("dns/other", claim("a", "www.example.org", 2)),
			others: []content.Claim{existing(on("dns/main", claim("dns", "example.org", 1)))},
			want:   "NameNotAllowed",
		},
		"a child that is served with its parent on its own server": {
			server: server(),
			zone:   on("a/own", claim("a", "www.example.org", 2)),
			others: []content.Claim{existing(on("a/own", claim("dns", "example.org", 1)))},
			want:   "NameNotAllowed",
		},
		"an older zone with the name": {
			server: server(),
			zone:   claim("a", "example.org", 2),
			others: []content.Claim{claim("b", "example.org", 1)},
			want:   `DuplicateZone DNSZone b/example.org has the name example.org`,
		},
		"several older zones": {
			server: server(),
			zone:   claim("a", "example.org", 3),
			others: []content.Claim{claim("b", "example.org", 2), claim("c", "example.org", 1)},
			want:   `DuplicateZone DNSZone c/example.org`,
		},
		"a younger zone with the name": {
			server: server(),
			zone:   claim("a", "example.org", 1),
			others: []content.Claim{claim("b", "example.org", 2)},
		},
		"an existing zone with the name": {
			server: server(),
			zone:   claim("a", "example.org", 1),
			others: []content.Claim{existing(claim("b", "example.org", 2))},
			want:   `DuplicateZone DNSZone b/example.org has the name example.org`,
		},
		"the zone exists already": {
			server: server(),
			zone:   existing(claim("a", "example.org", 2)),
			others: []content.Claim{claim("b", "example.org", 1)},
		},
		"both exist": {
			server: server(),
			zone:   existing(claim("a", "example.org", 2)),
			others: []content.Claim{existing(claim("b", "example.org", 1))},
			want:   "DuplicateZone",
		},

		"the namespace's name": {server: server(own), zone: claim("a", "a.example.org", 1)},
		"the namespace's name with blanks": {
			server: server(names("{{ namespace }}.example.org")),
			zone:   claim("a", "a.example.org", 1),
		},
		"below the namespace's name": {server: server(own), zone: claim("a", "x.y.a.example.org", 1)},
		"another namespace's name": {
			server: server(own),
			zone:   claim("a", "b.example.org", 1),
			want: `NameNotAllowed spec.zoneName: "b.example.org" is not allowed for DNSZones of the namespace "a" by ` +
				`spec.zoneNames of DNSServer dns/main: must match ["a.example.org" "*.a.example.org"]`,
		},
		"a name with the same end": {
			server: server(own),
			zone:   claim("a", "ba.example.org", 1),
			want:   "NameNotAllowed",
		},
		"the name above all": {
			server: server(own),
			zone:   claim("a", "example.org", 1),
			want:   "NameNotAllowed",
		},
		"the server's own namespace": {server: server(own), zone: claim("dns", "example.org", 1)},
		"rules for other namespaces": {
			server: server(v1alpha1.NameRule{Namespaces: []string{"b", "team-*"}, Names: []string{"*"}}),
			zone:   claim("a", "a.org", 1),
			want:   "NameNotAllowed add a rule there for the namespace",
		},
		"a rule with a pattern": {
			server: server(own, v1alpha1.NameRule{Namespaces: []string{"b", "team-*"}, Names: []string{"*.org"}}),
			zone:   claim("team-a", "a.org", 1),
		},
		"below another namespace's zone": {
			server: server(everything),
			zone:   claim("a", "www.example.org", 2),
			others: []content.Claim{claim("dns", "example.org", 1)},
			want: `NameNotAllowed "www.example.org" is below example.org of DNSZone dns/example.org, which was there first or ` +
				`is older: add the namespace "a" to its spec.childNamespaces`,
		},
		"far below": {
			server: server(everything),
			zone:   claim("a", "x.y.example.org", 2),
			others: []content.Claim{claim("b", "example.org", 1)},
			want:   "NameNotAllowed",
		},
		"below a zone of the same namespace": {
			server: server(everything),
			zone:   claim("a", "www.example.org", 2),
			others: []content.Claim{claim("a", "example.org", 1)},
		},
		"below a zone that allows it": {
			server: server(everything),
			zone:   claim("a", "www.example.org", 2),
			others: []content.Claim{claim("dns", "example.org", 1, "b", "a")},
		},
		"below a zone that allows all": {
			server: server(everything),
			zone:   claim("a", "www.example.org", 2),
			others: []content.Claim{claim("dns", "example.org", 1, "*")},
		},
		"below a zone that allows others": {
			server: server(everything),
			zone:   claim("a", "www.example.org", 2),
			others: []content.Claim{claim("dns", "example.org", 1, "b")},
			want:   "NameNotAllowed",
		},
		"childNamespaces without rules": {
			server: server(),
			zone:   claim("a", "www.example.org", 2),
			others: []content.Claim{claim("b", "example.org", 1, "b")},
			want:   "NameNotAllowed",
		},
		"below a younger zone": {
			server: server(everything),
			zone:   claim("a", "www.example.org", 1),
			others: []content.Claim{claim("dns", "example.org", 2)},
		},
		"below an existing zone": {
			server: server(everything),
			zone:   claim("a", "www.example.org", 1),
			others: []content.Claim{existing(claim("dns", "example.org", 2))},
			want:   "NameNotAllowed",
		},
		"a zone with the same suffix": {
			server: server(everything),
			zone:   claim("a", "myexample.org", 2),
			others: []content.Claim{claim("dns", "example.org", 1)},
		},
		"the closest zone allows it": {
			server: server(everything),
			zone:   claim("c", "x.b.org", 3),
			others: []content.Claim{claim("a", "org", 1, "b"), claim("b", "b.org", 2, "c")},
		},
		"the closest zone forbids it": {
			server: server(everything),
			zone:   claim("c", "x.b.org", 3),
			others: []content.Claim{claim("a", "org", 1, "*"), claim("b", "b.org", 2)},
			want:   "NameNotAllowed DNSZone b/b.org",
		},

		"an older zone may not use the name": {
			server: server(own),
			zone:   claim("a", "a.example.org", 2),
			others: []content.Claim{claim("b", "a.example.org", 1)},
		},
		"an existing zone that may not use the name": {
			server: server(own),
			zone:   claim("a", "a.example.org", 2),
			others: []content.Claim{existing(claim("b", "a.example.org", 1))},
			want:   "DuplicateZone",
		},
		"below a zone that may not use its name": {
			server: server(own),
			zone:   claim("a", "a.example.org", 2),
			others: []content.Claim{claim("b", "example.org", 1)},
		},
		"below a zone that may not be below another": {
			server: server(everything),
			zone:   claim("c", "x.b.org", 3),
			others: []content.Claim{claim("a", "org", 1, "c"), claim("b", "b.org", 2)},
		},
		"the parent forbids an older duplicate": {
			server: server(everything),
			zone:   claim("c", "c.org", 3),
			others: []content.Claim{claim("a", "org", 1, "c"), claim("b", "c.org", 2)},
		},
		"the parent forbids an existing duplicate": {
			server: server(everything),
			zone:   claim("c", "c.org", 3),
			others: []content.Claim{claim("a", "org", 1, "c"), existing(claim("b", "c.org", 2))},
			want:   "DuplicateZone",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := content.Admit(c.server, c.zone, append(c.others, c.zone))
			if c.want == "" {
				if f != nil {
					t.Errorf("not allowed: %s %s", f.Reason, f)
				}
				return
			}
			reason, message, _ := strings.Cut(c.want, " ")
			if f == nil || f.Reason != reason || !strings.Contains(f.Error(), message) {
				t.Errorf("%+v, want %s", f, c.want)
			}
		})
	}
}

// drawClaims generates zones with a few namespaces and names, so that there are conflicts.
func drawClaims(t *rapid.T) []content.Claim {
	namespace := rapid.SampledFrom([]string{"a", "b", "c", "dns"})
	n := rapid.IntRange(1, 7).Draw(t, "zones")
	var all []content.Claim
	for i := range n {
		owner := namespace.Draw(t, "namespace")
		zoneName := rapid.SampledFrom([]string{"org", "a.org", "b.org", "x.a.org", "y.x.a.org"}).Draw(t, "zone")
		second := rapid.IntRange(1, 4).Draw(t, "age")
		children := rapid.SliceOfNDistinct(namespace, 0, 2, rapid.ID).Draw(t, "children")
		c := claim(owner, zoneName, second, children...)
		c.Name = fmt.Sprint("z", i)
		c.There = rapid.IntRange(0, 3).Draw(t, "there") == 0 // one in four
		all = append(all, c)
	}
	return all
}

func drawRules(t *rapid.T) []v1alpha1.NameRule {
	return rapid.SampledFrom(
		[][]v1alpha1.NameRule{
			nil, {names("*")}, {names("{{namespace}}.org", "*.{{namespace}}.org")}, {{Namespaces: []string{"a", "b"}, Names: []string{"*"}}},
		},
	).Draw(t, "rules")
}

// TestAdmissionIgnoresOrderAndForbiddenZones checks that the order of the claims does not matter, that a zone without permission does not
// affect others unless it exists, and that the server's own namespace may use all names.
func TestAdmissionIgnoresOrderAndForbiddenZones(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s, all := server(drawRules(t)...), drawClaims(t)
		shuffled := rapid.Permutation(all).Draw(t, "shuffled")
		for _, z := range all {
			f := content.Admit(s, z, all)
			if diff := cmp.Diff(f, content.Admit(s, z, shuffled)); diff != "" {
				t.Errorf("%s/%s in another order: %s", z.Namespace, z.Name, diff)
			}
			isForbidden := f != nil && f.Reason == v1alpha1.ReasonNameNotAllowed
			if isForbidden && z.Namespace == s.Namespace {
				t.Errorf("the server's own namespace is not allowed: %s", f)
			}
			if isForbidden && !z.There {
				checkAffectsNoOthers(t, s, z, all)
			}
		}
	})
}

// checkAffectsNoOthers checks that all other zones get the same result with and without a forbidden zone.
func checkAffectsNoOthers(t *rapid.T, s *v1alpha1.DNSServer, forbidden content.Claim, all []content.Claim) {
	others := slices.DeleteFunc(slices.Clone(all), func(o content.Claim) bool { return o.Name == forbidden.Name })
	for _, o := range others {
		if diff := cmp.Diff(content.Admit(s, o, all), content.Admit(s, o, others)); diff != "" {
			t.Errorf("%s, which is not allowed, changes the result for %s: %s", forbidden.Name, o.Name, diff)
		}
	}
}

// TestServedZonesKeepTheirNames checks that without rules, no served zone is forbidden, and that a new zone of a team needs the permission
// of the served zone above it.
func TestServedZonesKeepTheirNames(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		all := drawClaims(t)
		for _, z := range all {
			if !z.There {
				continue
			}
			if f := content.Fenced(server(), z, all); f != nil {
				t.Errorf("the served zone %s is forbidden: %v", z.Name, f)
			}
		}
		parent := existing(claim("dns", "example.org", rapid.IntRange(1, 4).Draw(t, "age of the parent")))
		child := claim("a", "www.example.org", rapid.IntRange(1, 4).Draw(t, "age of the child"))
		if content.Admit(server(), child, append(all, parent, child)) == nil {
			t.Error("the new zone takes a name from its parent")
		}
	})
}

// TestOneZonePerName checks that without restrictions, exactly one zone of each name is on the server, even if zones learn of
// each other late, and that an existing zone is not replaced by a new one.
func TestOneZonePerName(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s, all := server(), drawClaims(t)
		for _, z := range all {
			z.Spec.ChildNamespaces = []string{"*"}
		}
		for range rapid.IntRange(0, 10).Draw(t, "steps") {
			admitOneWithStaleClaims(t, s, all)
		}

		// From now on, all zones know of each other. A second round must change nothing.
		before := admitAll(t, s, all)
		after := admitAll(t, s, all)
		isUnserved := func(z content.Claim) bool { return after[z.Spec.ZoneName] == "" }
		if !maps.Equal(before, after) || slices.ContainsFunc(all, isUnserved) {
			t.Errorf("first %v, then %v", before, after)
		}
	})
}

// admitOneWithStaleClaims marks a random zone as existing if it is admitted. That zone may not know yet that other zones exist.
func admitOneWithStaleClaims(t *rapid.T, s *v1alpha1.DNSServer, all []content.Claim) {
	chosen := rapid.IntRange(0, len(all)-1).Draw(t, "zone")
	stale := slices.Clone(all)
	for i := range stale {
		if i != chosen && stale[i].There {
			stale[i].There = rapid.Bool().Draw(t, "is known")
		}
	}
	if !all[chosen].There && content.Admit(s, all[chosen], stale) == nil {
		all[chosen] = existing(all[chosen])
	}
}

// admitAll marks each admitted zone as existing, and returns the admitted object for each zone name. It reports an error if a name is
// admitted twice, or if a new zone replaces an existing one.
func admitAll(t *rapid.T, s *v1alpha1.DNSServer, all []content.Claim) map[string]string {
	objectOf := map[string]string{}
	for i, z := range all {
		if content.Admit(s, z, all) != nil {
			continue
		}
		zoneName := z.Spec.ZoneName
		if other := objectOf[zoneName]; other != "" {
			t.Errorf("%s and %s have %s", other, z.Name, zoneName)
		}
		holdsName := func(o content.Claim) bool { return o.There && o.Spec.ZoneName == zoneName }
		if !z.There && slices.ContainsFunc(all, holdsName) {
			t.Errorf("%s replaces the existing zone %s", z.Name, zoneName)
		}
		objectOf[zoneName] = z.Name
		all[i] = existing(z)
	}
	return objectOf
}

func TestRecordNamesRestrictOtherNamespaces(t *testing.T) {
	t.Parallel()
	own := []v1alpha1.NameRule{names("{{namespace}}", "*.{{namespace}}"), {Namespaces: []string{"team-mail"}, Names: []string{"@", "mail*"}}}
	for _, c := range []struct {
		rules           []v1alpha1.NameRule
		namespace, name string
		allowed         bool
	}{
		{rules: nil, namespace: "team-a", name: "www", allowed: true},
		{rules: own, namespace: "team-a", name: "team-a", allowed: true},
		{rules: own, namespace: "team-a", name: "WWW.Team-A", allowed: true},
		{rules: own, namespace: "team-a", name: "www.team-a.example.org.", allowed: true},
		{rules: own, namespace: "team-a", name: "*.team-a", allowed: true},
		{rules: own, namespace: "team-a", name: "www", allowed: false},
		{rules: own, namespace: "team-a", name: "@", allowed: false},
		{rules: own, namespace: "team-a", name: "*", allowed: false},
		{rules: own, namespace: "team-a", name: "www.team-b", allowed: false},
		{rules: own, namespace: "team-a", name: "xteam-a", allowed: false},
		{rules: own, namespace: "team-mail", name: "@", allowed: true},
		{rules: own, namespace: "team-mail", name: "mail2.sub", allowed: true},
		{rules: own, namespace: "team-mail", name: "www", allowed: false},
		{rules: own, namespace: "dns", name: "www", allowed: true}, // namespace of the zone
		{rules: []v1alpha1.NameRule{names("*.{{ namespace }}")}, namespace: "team-a", name: "www.team-a", allowed: true},
	} {
		z := zone()
		z.Spec.RecordNamespaces, z.Spec.RecordNames = []string{"*"}, c.rules
		r := record("r", 1, c.name, "A", "192.0.2.1")
		r.Namespace, r.Spec.Zone.Namespace = c.namespace, "dns"
		wanted, faults := content.Records(z, []v1alpha1.DNSRecord{r})
		if allowed := len(wanted.Sets) == 1; allowed != c.allowed {
			t.Errorf("%s of %s: allowed %v, %v", c.name, c.namespace, allowed, faults)
		}
		for _, f := range faults {
			if f.Reason != v1alpha1.ReasonNameNotAllowed || f.Field != "spec.name" {
				t.Errorf("%+v", f)
			}
			contains(t, f.Error(), c.name, c.namespace, "spec.recordNames of DNSZone dns/main", "must match")
		}
	}
}

// TestStarMatchesAnyText checks that a pattern matches if each star is replaced by any text.
func TestStarMatchesAnyText(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		pattern := rapid.StringMatching(`[ab.*]{1,8}`).Draw(t, "pattern")
		var name strings.Builder
		for _, c := range pattern {
			if c == '*' {
				name.WriteString(rapid.StringMatching(`[ab.]{0,4}`).Draw(t, "run"))
			} else {
				name.WriteRune(c)
			}
		}
		if f := content.Admit(server(names(pattern)), claim("a", name.String(), 1), nil); f != nil {
			t.Errorf("%q does not match %q: %v", pattern, name.String(), f)
		}
		other := name.String() + "c"
		if !strings.HasSuffix(pattern, "*") && content.Admit(server(names(pattern)), claim("a", other, 1), nil) == nil {
			t.Errorf("%q matches %q", pattern, other)
		}
	})
}
