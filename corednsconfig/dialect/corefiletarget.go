package dialect

import (
	"bytes"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// corefileTarget is a Corefile to which our server blocks are added: that of the cluster DNS, or of the node-local cache.
type corefileTarget struct {
	dialect     *Dialect
	server      *Server
	how         How // Update, or Report if only the owner of the Corefile can change it
	isNodeLocal bool
}

func (t *corefileTarget) serves(zone string) bool { return t.server.servesZone(zone) }

func (t *corefileTarget) forwarded() []string { return ourZones(t.server.Corefile, t.server.Site) }

func (t *corefileTarget) rights() []Right {
	if t.how == Report {
		return nil
	}
	return []Right{updateConfigMaps(t.server.Source.Namespace, t.server.Source.Name)}
}

func (t *corefileTarget) plan(want []corefile.Forward) (targetChange, error) {
	s := t.server
	next, err := corefile.Edit(s.Corefile, want, s.Site)
	if err != nil {
		return targetChange{}, t.withFileName(err)
	}

	change := targetChange{isNodeLocal: t.isNodeLocal}
	if change.candidate, change.findings, err = t.checkedCandidate(next, want); err != nil {
		return targetChange{}, t.withFileName(err)
	}
	cm := t.dialect.facts.configMap(s.Source.Namespace, s.Source.Name)
	change.owners = owners(s.Source.ref(), cm, "f:data", "f:"+s.Source.Key)
	if bytes.Equal(next, s.Corefile) {
		return change, nil
	}

	e, err := t.editFor(cm, next)
	if err != nil {
		return targetChange{}, err
	}
	change.edits = []Edit{e}
	change.warnings = append(change.warnings, t.manualSteps(e)...)
	return change, nil
}

// checkedCandidate returns the configuration that the pods would load from the next Corefile, and checks it.
func (t *corefileTarget) checkedCandidate(next []byte, want []corefile.Forward) (*Candidate, findings, error) {
	s := t.server
	candidate := &Candidate{Corefile: next, Process: s.Process, Site: s.Site}
	site := s.Site
	if t.isNodeLocal {
		// The cache's ConfigMap has a template, from which the cache generates its Corefile.
		candidate.Corefile = t.dialect.expandVariables(next)
		candidate.Derived = true
		site = corefile.Site{Port: s.Site.Port} // the check reads the bind addresses from the expanded text
	}

	// The check names lines of the next Corefile, but users can only look up those of the existing one.
	toExistingLines := corefile.PlacesOf(s.Corefile, next)
	found, err := t.dialect.checkCorefile(candidate.Corefile, s.Process, want, site)
	if err != nil {
		return nil, findings{}, toExistingLines.Faults(err)
	}
	for i, warning := range found.warnings {
		found.warnings[i] = toExistingLines.Text(warning)
	}
	for i, doubt := range found.doubts {
		found.doubts[i] = toExistingLines.Text(doubt)
	}
	return candidate, found, nil
}

// editFor returns the edit that replaces the Corefile in cm by next.
func (t *corefileTarget) editFor(cm *corev1.ConfigMap, next []byte) (Edit, error) {
	s := t.server
	e := Edit{Ref: s.Source.ref(), Key: s.Source.Key, Before: s.Corefile, After: next, ResourceVersion: cm.ResourceVersion, How: t.how}
	if t.how == Update {
		var err error
		if e.Object, err = withKey(cm, s.Source.Key, next); err != nil {
			return Edit{}, err
		}
	}
	if t.belongsToEKSAddon() {
		return addonEdit(e)
	}
	return e, nil
}

// manualSteps returns what users have to do before the edit takes effect.
func (t *corefileTarget) manualSteps(e Edit) []string {
	var steps []string
	if !t.server.Reload.Watched {
		const restart = ": the pods do not load changes automatically (no reload plugin, or mounted by subPath); restart them"
		steps = append(steps, t.server.Source.String()+restart)
	}
	if t.belongsToEKSAddon() {
		steps = append(steps, addonWarning(e))
	}
	return steps
}

func (t *corefileTarget) belongsToEKSAddon() bool {
	return t.dialect.Kind == EKSAddon && !t.isNodeLocal
}

// withFileName names the ConfigMap in errors about the node-local cache. Errors without such a name are about the cluster DNS.
func (t *corefileTarget) withFileName(err error) error {
	if t.isNodeLocal {
		return inFile(err, t.server.Source.String())
	}
	return err
}
