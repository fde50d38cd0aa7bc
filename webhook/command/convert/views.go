package convert

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// newView is a view of the new release. It replaces one instance of external-dns, or several that write to the same zones.
type newView struct {
	name      string
	instances []*instance
	scope     scope  // the zones and names that it manages
	kind      string // of the backend
	backend   tree
	settings  tree // ttl and addresses
}

// convertViews returns the views that replace an instance.
func (in *instance) convertViews() []*newView {
	in.scope = in.readScope()
	v := &newView{name: in.name, instances: []*instance{in}, scope: in.scope, settings: tree{}}
	in.checkSources()
	in.convertFilters(v.settings)
	v.kind, v.backend = in.convertProvider()
	if !v.mayHaveBothZoneTypes() {
		return []*newView{v}
	}
	if in.storesOwnersElsewhere() {
		in.note("If you have a public and a private hosted zone for one name, set zoneType in the backend of view %s.", in.name)
		return []*newView{v}
	}
	return []*newView{v.withZoneType("public"), v.withZoneType("private")}
}

// mayHaveBothZoneTypes reports whether the view can find both public and private hosted zones at Route 53.
func (v *newView) mayHaveBothZoneTypes() bool {
	if v.kind != "route53" || !v.scope.findsZonesAtService() {
		return false
	}
	selectsOneType := v.backend["zoneType"] != nil
	selectsOneZone := len(v.backendList("zoneIDs")) == 1
	return !selectsOneType && !selectsOneZone
}

// backendList returns a setting of the backend that is a list. It returns nil if the setting is missing, or is a single value.
func (v *newView) backendList(key string) []string {
	list, _ := v.backend[key].([]string)
	return list
}

// withZoneType returns a copy of the view for one type of hosted zones.
func (v newView) withZoneType(zoneType string) *newView {
	const maxPrefixLength = 22 // leaves room for "-private"
	prefix := fmt.Sprintf("%.*s", maxPrefixLength, v.name)
	v.name = strings.TrimRight(prefix, "-") + "-" + zoneType
	v.backend, v.settings = maps.Clone(v.backend), maps.Clone(v.settings)
	v.backend["zoneType"] = zoneType
	return &v
}

// addView adds a view, or merges it into one with the same zones. Two views in one zone would delete each other's records.
func (c *conversion) addView(v *newView) {
	for _, earlier := range c.views {
		if !v.mayShareService(earlier) || !v.scope.mayShareZone(earlier.scope) {
			continue
		}
		difference := earlier.merge(v)
		if isMerged := difference == ""; isMerged {
			return
		}
		v.instances[0].problem("It can write to the same zones as %s, but one view cannot replace both, because %s. "+
			"Make that equal, select different zones, or %s.",
			earlier.instances[0].object, difference, ownRelease)
	}
	for slices.ContainsFunc(c.views, func(earlier *newView) bool { return earlier.name == v.name }) {
		v.name += strconv.Itoa(len(c.views) + 1)
	}
	c.views = append(c.views, v)
}

var awsAccountID = regexp.MustCompile(`::\d+:`) // in an ARN such as arn:aws:iam::123456789012:role/dns

// account returns the AWS account of the view, or "" if it is unknown.
func (v *newView) account() string {
	firstRole := cmp.Or(v.backendList("roles")...)
	return awsAccountID.FindString(cmp.Or(firstRole, v.instances[0].identity))
}

// mayShareService reports whether the backends of two views can reach the same zones.
func (v *newView) mayShareService(other *newView) bool {
	if v.kind != other.kind || v.kind == "memory" || v.account() != other.account() {
		return false
	}
	const (
		serviceSettings = "servers endpoints prefix url provider profile type sharingID"
		zoneSelectors   = "zoneIDs zoneType zoneTags projects visibility managedZones subscriptions resourceGroups zones"
	)
	for setting := range strings.FieldsSeq(serviceSettings) {
		if !reflect.DeepEqual(v.backend[setting], other.backend[setting]) {
			return false
		}
	}
	for selector := range strings.FieldsSeq(zoneSelectors) {
		if !v.overlapsIn(selector, other) {
			return false
		}
	}
	return true
}

// overlapsIn reports whether the values that two views have for a selector, such as zoneType or zoneIDs, can select the same zone.
func (v *newView) overlapsIn(selector string, other *newView) bool {
	if v.backend[selector] == nil || other.backend[selector] == nil { // a missing selector selects all zones
		return true
	}
	if reflect.DeepEqual(v.backend[selector], other.backend[selector]) {
		return true
	}
	isInOtherList := func(value string) bool { return slices.Contains(other.backendList(selector), value) }
	return slices.ContainsFunc(v.backendList(selector), isInOtherList)
}

// merge adds the instance of another view. If that is impossible, it returns why.
func (v *newView) merge(other *newView) (difference string) {
	if key := cmp.Or(differingKey(v.backend, other.backend), differingKey(v.settings, other.settings)); key != "" {
		return "they need different values for " + key
	}

	combined, canCombine := v.scope.union(other.scope)
	// The rules of the instances follow each other, and the first match decides. If only one instance excludes a domain, its rules begin
	// with one that drops the domain, which would also hide it from later instances. So only the last instance can have such exclusions.
	var withoutExclusions, withExclusions []*instance
	for _, in := range slices.Concat(v.instances, other.instances) {
		if len(in.ownExclusions(combined)) > 0 {
			withExclusions = append(withExclusions, in)
		} else {
			withoutExclusions = append(withoutExclusions, in)
		}
	}
	if !canCombine || len(withExclusions) > 1 {
		return "their domain filters cannot be combined"
	}

	v.scope = combined
	v.instances = slices.Concat(withoutExclusions, withExclusions)
	other.instances[0].sharesView = true
	return ""
}

// differingKey returns the first setting that has different values, or "". It ignores those that do not select or change records.
func differingKey(a, b tree) string {
	keysOfA, keysOfB := slices.Sorted(maps.Keys(a)), slices.Sorted(maps.Keys(b))
	for _, key := range slices.Concat(keysOfA, keysOfB) {
		if !slices.Contains([]string{"cache", "zoneCache", "listZones"}, key) && !reflect.DeepEqual(a[key], b[key]) {
			return key
		}
	}
	return ""
}

// ownExclusions returns the domains that the instance excludes, and its view does not.
func (in *instance) ownExclusions(ofView scope) []string {
	return slices.DeleteFunc(slices.Clone(in.scope.filter.Exclude), func(domain string) bool { return !ofView.contains(domain) })
}

// viewList returns the views as the chart passes them to the webhook.
func (c *conversion) viewList() (list []tree) {
	for _, v := range c.views {
		entry := v.values()
		entry["name"] = v.name
		list = append(list, entry)
	}
	return list
}

// values returns the settings of the view, without its name.
func (v *newView) values() tree {
	out := tree{"backend": tree{v.kind: v.backend}}
	maps.Copy(out, v.settings)
	v.scope.writeTo(out)
	for _, in := range v.instances {
		if excluded := hostsOf(in.ownExclusions(v.scope)); excluded != nil {
			out.add("rules", tree{"match": tree{"hosts": excluded}, "action": "drop"})
		}
		for _, match := range in.matches {
			rule := maps.Clone(in.action)
			match := maps.Clone(match)
			if !slices.Equal(in.scope.domains(), v.scope.domains()) { // the view also has the domains of other instances
				match.set("hosts", hostsOf(in.scope.domains()))
			}
			rule["match"] = match
			out.add("rules", rule)
		}
	}
	out.add("rules", tree{"action": "drop"})
	return out
}
