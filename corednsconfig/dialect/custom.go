package dialect

import (
	"bytes"
	"maps"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// customTarget is our own key in a ConfigMap that the Corefile imports.
type customTarget struct {
	dialect *Dialect
	source  Source
	file    string // the path of the key in the pods
}

func (t *customTarget) serves(zone string) bool { return t.dialect.Cluster.servesZone(zone) }

func (t *customTarget) forwarded() []string {
	return ourZones(TextOf(t.dialect.facts.configMap(t.source.Namespace, t.source.Name), t.source.Key), t.dialect.Cluster.Site)
}

func (t *customTarget) rights() []Right {
	return []Right{ownConfigMap(t.source.Namespace, t.source.Name)}
}

func (t *customTarget) plan(want []corefile.Forward) (targetChange, error) {
	s := &t.dialect.Cluster
	cm := t.dialect.facts.configMap(t.source.Namespace, t.source.Name)
	before := TextOf(cm, t.source.Key)
	next, err := corefile.Edit(before, want, s.Site)
	if err != nil {
		return targetChange{}, inFile(err, t.file)
	}
	if len(bytes.TrimSpace(next)) == 0 {
		next = nil // removes our key
	}

	var change targetChange
	if change.candidate, change.findings, err = t.candidate(next, want); err != nil {
		return targetChange{}, err
	}
	if cm != nil {
		change.owners = owners(t.source.ref(), cm, "f:data", "f:"+t.source.Key)
	}
	if SameText(next, before) {
		return change, nil
	}

	e := Edit{Ref: t.source.ref(), Key: t.source.Key, Before: before, After: next}
	err = t.completeEdit(&e, cm)
	change.edits = []Edit{e}
	return change, err
}

// completeEdit specifies how our key is written. cm is nil if the ConfigMap does not exist.
func (t *customTarget) completeEdit(e *Edit, cm *corev1.ConfigMap) (err error) {
	if cm != nil {
		e.ResourceVersion = cm.ResourceVersion
	}
	removesKey := e.After == nil
	switch {
	case cm != nil && !appliedByUs(cm, "f:data", "f:"+t.source.Key):
		// Another program has also written our key, for example by restoring a backup. An apply would fail or not remove it.
		e.How = Update
		e.Object, err = withKey(cm, t.source.Key, e.After)
		return err
	case removesKey && onlyOurKey(cm):
		e.How = Delete
		return nil
	case removesKey:
		// An apply removes everything that we have applied before and now omit.
		e.How = Apply
		e.Object = e.Ref.emptyObject()
		return nil
	}

	e.How = Apply
	e.Object = e.Ref.emptyObject()
	isCreatedByUs := cm == nil || cm.Annotations[createdAnnotation] != ""
	if isCreatedByUs { // every apply must repeat the annotation to keep it
		e.Object.SetAnnotations(map[string]string{createdAnnotation: "true"})
	}
	return unstructured.SetNestedField(e.Object.Object, string(e.After), "data", t.source.Key)
}

// candidate returns the unchanged Corefile with its future imports, and checks it. ourText is nil if our key is removed.
func (t *customTarget) candidate(ourText []byte, want []corefile.Forward) (*Candidate, findings, error) {
	s := &t.dialect.Cluster
	c := &Candidate{Corefile: s.Corefile, Process: s.Process, Site: s.Site}
	c.Process.Imports = maps.Clone(s.Process.Imports)

	textToCheck := s.Corefile
	importsAreUnknown := s.Process.Imports == nil // some of them do not come from ConfigMaps
	switch {
	case importsAreUnknown: // the check then ignores all imports, so it needs our text in the Corefile itself
		textToCheck = bytes.Join([][]byte{s.Corefile, ourText}, []byte("\n"))
	case ourText == nil:
		delete(c.Process.Imports, t.file)
	default:
		c.Process.Imports[t.file] = ourText
	}
	found, err := t.dialect.checkCorefile(textToCheck, c.Process, want, s.Site)
	return c, found, err
}
