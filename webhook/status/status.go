// Package status tells users the state of each name, and the reasons. It changes no record: all its answers follow from a view.Knowledge.
package status

import (
	"sync"

	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/parallel"
)

// Judge describes the names of a Provider.
type Judge struct {
	*view.Provider
	installation finding.Installation
	survey       parallel.Fresh[survey]
}

// NewJudge returns the Judge of a Provider. The installation adds causes to the explanations of names.
func NewJudge(p *view.Provider, installation finding.Installation) *Judge {
	return &Judge{Provider: p, installation: installation}
}

// knowledge is a view.Knowledge with the examiner of its objects.
type knowledge struct {
	*view.Knowledge
	examiner *finding.Examiner
	parents  func() map[view.NameInView]bool // see parentsIn
}

func newKnowledge(k *view.Knowledge, examiner *finding.Examiner) *knowledge {
	return &knowledge{k, examiner, sync.OnceValue(func() map[view.NameInView]bool { return parentsIn(k.Snapshot) })}
}

func (j *Judge) knowledge() *knowledge {
	k := j.Knowledge()
	return newKnowledge(k, finding.NewExaminer(j.installation, k.Rules, nil, k.Facts))
}

// Examiner returns an examiner of all current objects. If flags is nil, it uses those of the installation.
func (j *Judge) Examiner(flags finding.Flags) *finding.Examiner {
	return finding.NewExaminer(j.installation, j.Policy(), flags, j.Objects())
}

// Explain returns the state of a host name in each view that has a zone for it. It only examines the objects that request the name.
func (j *Judge) Explain(host string) []Name {
	return j.Explainer(finding.NewExaminer(j.installation, j.Policy(), nil, nil))(host)
}

// Explainer returns Explain for many names at this moment, with the result of Examiner.
func (j *Judge) Explainer(examiner *finding.Examiner) func(host string) []Name {
	return newKnowledge(j.Knowledge(), examiner).explain
}
