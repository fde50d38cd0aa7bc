package dialect

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// kubeDNSPeriod is the interval in which kube-dns reads its settings.
const kubeDNSPeriod = 10 * time.Second

// stubAnnotation lists our entries of stubDomains, because JSON has no comments.
const stubAnnotation = "dns.spokedns.io/stub-domains"

// managedStubs is the content of stubAnnotation.
type managedStubs struct {
	// Zones that we added, with their servers.
	Zones map[string][]string `json:"zones"`
	// Original is the previous value of the key if it was not a JSON object, and otherwise nil.
	Original *string `json:"was,omitempty"`
	// Absent: the key did not exist.
	Absent bool `json:"absent,omitempty"`
}

// stubTarget is the ConfigMap of kube-dns. The same key has entries of users, so the whole object is replaced under
// resourceVersion.
type stubTarget struct {
	dialect *Dialect
	source  Source
}

func (t *stubTarget) configMap() *corev1.ConfigMap {
	return t.dialect.facts.configMap(t.source.Namespace, t.source.Name)
}

func (t *stubTarget) rights() []Right {
	return []Right{ownConfigMap(t.source.Namespace, t.source.Name)}
}

func (t *stubTarget) serves(zone string) bool {
	m, err := parseStubs(TextOf(t.configMap(), t.source.Key))
	_, ok := m.find(zone)
	return ok && err == nil
}

func (t *stubTarget) forwarded() []string {
	managed, _ := readManagedStubs(t.configMap()) // plan reports the error
	return slices.Collect(maps.Keys(managed.Zones))
}

func (t *stubTarget) plan(want []corefile.Forward) (targetChange, error) {
	change := targetChange{}
	want, change.warnings = withoutLog(want, t.source.ref())
	normalized, err := t.normalize(want)
	if err != nil {
		return change, err
	}
	if len(want) > 0 {
		change.warnings = append(change.warnings,
			"where Cloud DNS serves a GKE cluster, kube-dns runs without queries and stub domains have no effect: "+
				"a zone that stays unresolved needs a forwarding zone in Cloud DNS")
	}

	cm := t.configMap()
	managed, err := readManagedStubs(cm)
	if err != nil {
		return change, inFile(err, t.source.ref().String()+" annotation "+stubAnnotation)
	}
	before := TextOf(cm, t.source.Key)
	if cm != nil {
		change.owners = owners(t.source.ref(), cm, "f:data", "f:"+t.source.Key)
	}
	next, nextManaged, warnings, err := mergeStubs(before, managed, normalized)
	if err != nil {
		return change, inFile(err, t.source.String())
	}
	change.warnings = append(change.warnings, warnings...)
	change.doubts = t.doubts(before)

	e := Edit{Ref: t.source.ref(), Key: t.source.Key, Before: before, After: next}
	if err := t.completeEdit(&e, cm, nextManaged); err != nil {
		return change, err
	}
	if needsWrite := e.How != ""; needsWrite {
		change.edits = []Edit{e}
	}
	return change, nil
}

// normalize returns the forwarding rules in canonical form, or an error if they are invalid. The checks for all clusters need a
// Corefile. kube-dns has none, so they get a minimal one.
func (t *stubTarget) normalize(want []corefile.Forward) ([]corefile.Forward, error) {
	site := corefile.Site{Port: 53}
	text, err := corefile.Edit([]byte(".:53 {\n    errors\n}\n"), want, site)
	if err != nil {
		return nil, err
	}
	if _, err = t.dialect.checkCorefile(text, corefile.Process{}, want, site); err != nil {
		return nil, err
	}
	normalized, err := corefile.Settle(want)
	for _, f := range normalized {
		for _, zone := range f.Zones {
			if problem := invalidStub(zone, nil); problem != "" {
				err = errors.Join(err, &corefile.Fault{File: t.source.String(), Reason: corefile.Zone, Ours: true, Text: problem})
			}
		}
	}
	return normalized, err
}

// doubts returns invalid entries of others, for which kube-dns would also ignore ours.
func (t *stubTarget) doubts(text []byte) []string {
	m, _ := parseStubs(text) // mergeStubs returns the error
	var all []string
	for _, s := range m.entries {
		if problem := invalidStub(s.key, s.servers); problem != "" {
			fault := &corefile.Fault{File: t.source.String(), Line: m.line(s), Text: problem}
			all = append(all, fault.Error())
		}
	}
	return all
}

// mergeStubs adds the entries in want to the text, and removes all others that we manage.
func mergeStubs(text []byte, managed managedStubs, want []corefile.Forward) (
	next []byte, nextManaged managedStubs, warnings []string, err error,
) {
	if len(want) == 0 && len(managed.Zones) == 0 {
		return text, managed, nil, nil
	}
	m, err := parseStubs(text)
	if err != nil {
		return nil, managed, nil, err
	}

	nextManaged = managed.afterWriting(m, want)
	m, err = m.withSpecified(managed, nextManaged)
	if err != nil {
		return nil, managed, nil, err
	}
	m, warnings, err = m.withoutObsolete(managed, nextManaged)
	if err != nil {
		return nil, managed, nil, err
	}

	removesAllOurs := len(nextManaged.Zones) == 0 && len(managed.Zones) > 0
	if removesAllOurs && len(m.entries) == 0 {
		return managed.originalText(m.text), nextManaged, warnings, nil
	}
	return m.text, nextManaged, warnings, nil
}

// originalText returns the value of the key before our first entry, or nil if there was no key. emptyObject is the text that is left
// after the removal of all entries.
func (managed managedStubs) originalText(emptyObject []byte) []byte {
	switch {
	case managed.Absent:
		return nil
	case managed.Original != nil:
		return []byte(*managed.Original)
	}
	return emptyObject // the users have written its braces
}

// afterWriting returns the content of stubAnnotation after want is written to m.
func (managed managedStubs) afterWriting(m stubMap, want []corefile.Forward) managedStubs {
	zones := serversByZone(want)
	if len(managed.Zones) > 0 {
		return managedStubs{Zones: zones, Original: managed.Original, Absent: managed.Absent}
	}

	// These are our first entries. Record what their removal has to restore.
	switch {
	case m.text == nil:
		return managedStubs{Zones: zones, Absent: true}
	case m.open == noBraces: // the text is blank
		return managedStubs{Zones: zones, Original: new(string(m.text))}
	}
	return managedStubs{Zones: zones}
}

func serversByZone(want []corefile.Forward) map[string][]string {
	byZone := map[string][]string{}
	for _, f := range want {
		var servers []string
		for _, u := range f.Upstreams {
			servers = append(servers, upstreamText(u))
		}
		for _, zone := range f.Zones {
			byZone[zone] = servers
		}
	}
	return byZone
}

// withSpecified adds or updates the entries of nextManaged. It returns an error if users have other servers for one of the zones.
func (m stubMap) withSpecified(managed, nextManaged managedStubs) (stubMap, error) {
	// Each new entry becomes the first one, so adding them backwards leaves them sorted.
	for _, zone := range slices.Backward(slices.Sorted(maps.Keys(nextManaged.Zones))) {
		servers := nextManaged.Zones[zone]
		existing, exists := m.find(zone)
		_, ours := managed.Zones[zone]
		switch {
		case exists && slices.Equal(existing.servers, servers):
			continue
		case exists && !ours:
			return m, &corefile.Fault{Reason: corefile.UserZone, Ours: true, Line: m.line(existing),
				Text: fmt.Sprintf(
					"zone %q already has servers that corednsconfig did not create: delete the entry, or remove the zone from the DNSForwarding",
					zone,
				)}
		default:
			others, err := m.without(zone)
			if err != nil {
				return m, err
			}
			m, err = others.with(zone, servers)
			if err != nil {
				return m, err
			}
		}
	}
	return m, nil
}

// withoutObsolete removes our entries that are no longer specified. Those that others have changed are kept, with a warning.
func (m stubMap) withoutObsolete(managed, nextManaged managedStubs) (_ stubMap, warnings []string, err error) {
	for zone, servers := range managed.Zones {
		existing, exists := m.find(zone)
		if _, wanted := nextManaged.Zones[zone]; wanted || !exists {
			continue
		}
		if !slices.Equal(existing.servers, servers) {
			warnings = append(
				warnings,
				fmt.Sprintf(
					"zone %q is no longer specified, but its entry in stubDomains was changed by another program or user and is kept unchanged",
					zone,
				),
			)
			continue
		}
		if m, err = m.without(zone); err != nil {
			return m, nil, err
		}
	}
	return m, warnings, nil
}

func readManagedStubs(cm *corev1.ConfigMap) (managedStubs, error) {
	var r managedStubs
	if cm == nil || cm.Annotations[stubAnnotation] == "" {
		return r, nil
	}
	if err := json.Unmarshal([]byte(cm.Annotations[stubAnnotation]), &r); err != nil {
		return r, &corefile.Fault{
			Reason: corefile.Altered, Ours: true,
			Text: "it lists corednsconfig's entries and cannot be read (" + err.Error() + "): delete the annotation, or the entries",
		}
	}
	return r, nil
}

// completeEdit specifies how the text and the annotation are written. How remains empty if nothing changes.
func (t *stubTarget) completeEdit(e *Edit, cm *corev1.ConfigMap, managed managedStubs) error {
	annotation := ""
	if len(managed.Zones) > 0 {
		content, err := json.Marshal(managed)
		if err != nil {
			return err
		}
		annotation = string(content)
	}

	if cm == nil {
		if e.After == nil {
			return nil
		}
		e.How = Apply
		e.Object = e.Ref.emptyObject()
		e.Object.SetAnnotations(map[string]string{stubAnnotation: annotation, createdAnnotation: "true"})
		return unstructured.SetNestedField(e.Object.Object, string(e.After), "data", e.Key)
	}

	e.ResourceVersion = cm.ResourceVersion
	if SameText(e.Before, e.After) && cm.Annotations[stubAnnotation] == annotation {
		return nil
	}
	if e.After == nil && onlyOurKey(cm) {
		e.How = Delete
		return nil
	}

	next := cm.DeepCopy()
	metav1.SetMetaDataAnnotation(&next.ObjectMeta, stubAnnotation, annotation)
	if annotation == "" { // we have no entries left, and leave the ConfigMap to its other writers
		delete(next.Annotations, stubAnnotation)
		delete(next.Annotations, createdAnnotation)
	}
	var err error
	e.How = Update
	e.Object, err = withKey(next, e.Key, e.After)
	return err
}
