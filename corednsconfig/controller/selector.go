package controller

import (
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/fleet"
	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/spelling"
)

// maxQuote limits the bytes of a selector or a list of labels in a message.
const maxQuote = 120

// sourcesKey stands for the field sources. It is not a valid key of a label.
const sourcesKey = "(sources)"

// unmatched is a selector, or a part of one, that matches no cluster.
type unmatched struct {
	what         string // the source, label or selector that matches nothing
	field        string // its path in the spec
	suggestion   string // a hint for the end of the message
	key          string // the key of the label; sourcesKey for a source; empty for the whole selector
	installIndex int    // index in spec.externalDNS.installs
}

func (u unmatched) String() string {
	return "no cluster matches " + u.what + " in " + u.field + secret.Clipped(u.suggestion, maxQuote)
}

// unmatchedClusters returns what matches no cluster in spec.clusterSelector.
func unmatchedClusters(spec *v1alpha1.DNSForwardingSpec, clusters []fleet.Cluster) []unmatched {
	if spec == nil {
		return nil
	}
	return unmatchedIn("spec.clusterSelector", spec.ClusterSelector, clusters)
}

// unmatchedInstalls returns what matches no cluster in the selectors of the installs.
func unmatchedInstalls(spec *v1alpha1.DNSForwardingSpec, clusters []fleet.Cluster) (all []unmatched) {
	for i, install := range installsOf(spec) {
		field := fmt.Sprintf("spec.externalDNS.installs[%d].clusterSelector", i)
		for _, u := range unmatchedIn(field, install.ClusterSelector, clusters) {
			u.installIndex = i
			all = append(all, u)
		}
	}
	return all
}

func installsOf(spec *v1alpha1.DNSForwardingSpec) []v1alpha1.Install {
	if spec == nil || spec.ExternalDNS == nil {
		return nil
	}
	return spec.ExternalDNS.Installs
}

// selectorsOf returns the selectors of a spec for the status, or nil without a spec.
func selectorsOf(spec *v1alpha1.DNSForwardingSpec) *v1alpha1.Selectors {
	if spec == nil {
		return nil
	}
	all := &v1alpha1.Selectors{ClusterSelector: spec.ClusterSelector}
	for _, install := range installsOf(spec) {
		all.Installs = append(all.Installs, v1alpha1.InstallSelector{ClusterSelector: install.ClusterSelector})
	}
	return all.DeepCopy()
}

// specWith is the reverse of selectorsOf. The other fields of the spec are empty.
func specWith(all *v1alpha1.Selectors) *v1alpha1.DNSForwardingSpec {
	spec := &v1alpha1.DNSForwardingSpec{ClusterSelector: all.ClusterSelector, ExternalDNS: &v1alpha1.ExternalDNS{}}
	for _, install := range all.Installs {
		spec.ExternalDNS.Installs = append(spec.ExternalDNS.Installs, v1alpha1.Install{ClusterSelector: install.ClusterSelector})
	}
	return spec
}

func sameSelectors(a, b *v1alpha1.DNSForwardingSpec) bool {
	return equality.Semantic.DeepEqual(selectorsOf(a), selectorsOf(b))
}

// unmatchedIn returns the required sources and labels that no cluster has, and then the selector itself if it selects nothing.
func unmatchedIn(field string, s *v1alpha1.ClusterSelector, clusters []fleet.Cluster) (all []unmatched) {
	if s == nil || len(clusters) == 0 {
		return nil
	}
	selector, err := metav1.LabelSelectorAsSelector(&s.LabelSelector)
	if err != nil {
		return nil // an invalid selector is reported elsewhere, and changes nothing
	}

	all = missingRequirements(field, s, clusters)
	isSelected := func(c fleet.Cluster) bool {
		hasSource := len(s.Sources) == 0 || slices.Contains(s.Sources, c.Source)
		return hasSource && selector.Matches(labels.Set(c.Labels))
	}
	if !slices.ContainsFunc(clusters, isSelected) {
		conditions := append(toStrings(s.Sources), selector.String())
		all = append(all, unmatched{what: secret.Clipped(fmt.Sprint(conditions), maxQuote), field: field})
	}
	return all
}

// missingRequirements returns the sources and labels that a selector requires, and that no cluster has.
func missingRequirements(field string, s *v1alpha1.ClusterSelector, clusters []fleet.Cluster) (all []unmatched) {
	sources, keys, pairs := sets.New[string](), sets.New[string](), sets.New[string]()
	for _, c := range clusters {
		sources.Insert(string(c.Source))
		for key, value := range c.Labels {
			keys.Insert(key)
			pairs.Insert(key + "=" + value)
		}
	}

	addIfMissing := func(part, key, value string, existing sets.Set[string]) {
		if !existing.Has(value) {
			suggestion := spelling.Suggest(value, sets.List(existing))
			all = append(all, unmatched{what: value, key: key, field: field + part, suggestion: suggestion})
		}
	}
	for _, source := range s.Sources {
		addIfMissing(".sources", sourcesKey, string(source), sources)
	}
	for _, key := range slices.Sorted(maps.Keys(s.MatchLabels)) {
		addIfMissing(".matchLabels", key, key+"="+s.MatchLabels[key], pairs)
	}
	for _, e := range s.MatchExpressions {
		switch e.Operator {
		case metav1.LabelSelectorOpExists:
			addIfMissing(".matchExpressions", e.Key, e.Key, keys)
		case metav1.LabelSelectorOpIn:
			for _, value := range e.Values {
				addIfMissing(".matchExpressions", e.Key, e.Key+"="+value, pairs)
			}
		}
	}

	return all
}

// introduced returns the unmatched parts that an edit has added. Parts that matched nothing before the edit are no mistake, merely unused.
func introduced(before, after []unmatched) []unmatched {
	added := map[string]int{}
	for _, u := range after {
		added[u.what]++
	}
	for _, u := range before {
		added[u.what]--
	}
	return slices.DeleteFunc(slices.Clone(after), func(u unmatched) bool { return added[u.what] <= 0 })
}

// possibleCauses returns the mistakes that may have deselected a cluster. added are the unmatched parts that an edit has introduced,
// and former is the selector before the edit. hasAlternative reports whether another selector selects the cluster now.
//
// If it finds no cause, the edit has narrowed the selection on purpose, for example to revert a selector that was too wide.
func possibleCauses(added []unmatched, former *v1alpha1.ClusterSelector, c fleet.Cluster, hasAlternative bool) (causes []unmatched) {
	// A part is suspicious if it looks like a misspelled label of the cluster, or replaces a value of the former selector.
	for _, u := range added {
		if u.isWholeSelector() {
			continue
		}
		if u.resemblesLabelOf(c) || restricts(former, u.key) {
			causes = append(causes, u)
		}
	}
	if len(causes) > 0 {
		return causes
	}

	selectsNothing := slices.ContainsFunc(added, unmatched.isWholeSelector)
	if selectsNothing && !hasAlternative {
		return added // any part can be the mistake
	}
	return nil
}

func (u unmatched) isWholeSelector() bool { return u.key == "" }

func (u unmatched) resemblesLabelOf(c fleet.Cluster) bool {
	for key, value := range c.Labels {
		if spelling.IsTypoOfLabel(u.what, key) || spelling.IsTypoOfLabel(u.what, key+"="+value) {
			return true
		}
	}
	return false
}

// restricts reports whether a selector has a condition for the key.
func restricts(s *v1alpha1.ClusterSelector, key string) bool {
	if s == nil {
		return false
	}
	if key == sourcesKey {
		return len(s.Sources) > 0
	}
	_, hasLabel := s.MatchLabels[key]
	return hasLabel || slices.ContainsFunc(s.MatchExpressions, func(e metav1.LabelSelectorRequirement) bool { return e.Key == key })
}
