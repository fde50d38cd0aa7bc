package view

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/limit"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// This file protects against wrong edits of the configuration. An edit is dangling if it gives a rule or filter a condition that selects no
// object, such as a misspelled ingress class, or leaves a rule no address to publish. To find such edits, the rules are compared with the
// earlier ones in a ruleedit.Memory.

// edits is what a Provider stores about earlier configurations, so that a wrong edit is recognized and can be reverted.
type edits struct {
	Rules    ruleedit.Memory     `json:"rules,omitzero"`
	Records  deletion.Revertible `json:"records,omitzero"`
	Versions []version           `json:"versions,omitempty"`
}

// ruleEdits has the earlier rules, and the edits that were dangling in the last synchronization.
type ruleEdits struct {
	mu       sync.Mutex
	memory   ruleedit.Memory
	dangling []ruleedit.Dangling
	versions versions
}

func (e *ruleEdits) get() (ruleedit.Memory, []ruleedit.Dangling) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.memory, e.dangling
}

func (e *ruleEdits) set(memory ruleedit.Memory, dangling []ruleedit.Dangling) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.memory, e.dangling = memory, dangling
}

// accept ends the suspicion of an edit.
func (e *ruleEdits) accept(edit ruleedit.Dangling) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.memory = e.memory.Accepting(edit)
	e.dangling = slices.DeleteFunc(slices.Clone(e.dangling), func(d ruleedit.Dangling) bool { return d.Problem() == edit.Problem() })
}

func (p *Provider) storedEdits() edits {
	memory, _ := p.ruleEdits.get()
	return edits{memory, p.deletions.Revertible(), p.ruleEdits.versions.toStore()}
}

func (p *Provider) restoreEdits(stored edits) {
	if stored.Records.Configuration == "" && stored.Rules.Accepted == nil { // a standby replica keeps its own until the leader has some
		return
	}
	_, dangling := p.ruleEdits.get()
	p.ruleEdits.set(stored.Rules, dangling)
	p.ruleEdits.versions.restore(stored.Versions)
	p.deletions.RestoreRevertible(stored.Records)
}

// EarlierRules returns the rules with which the current ones are compared.
func (p *Provider) EarlierRules() []ruleedit.Rule {
	memory, _ := p.ruleEdits.get()
	return slices.Concat(memory.Accepted, p.ruleEdits.versions.selections())
}

// editMonitor compares the rules of one configuration with the earlier ones.
type editMonitor struct {
	rules     *policy.Policy
	views     *zones.Views
	limit     limit.Limit
	earlier   *ruleEdits
	deletions *deletion.Tracker
	log       *slog.Logger
	save      func(ctx context.Context) // see Config.Save
}

// find returns the edits that are dangling now, and hold names.
func (m *editMonitor) find(facts policy.Facts) []ruleedit.Dangling {
	dangling, _ := m.compare(facts)
	return dangling
}

// compare returns the dangling edits, and the memory for the next comparison. It stores nothing.
func (m *editMonitor) compare(facts policy.Facts) ([]ruleedit.Dangling, ruleedit.Memory) {
	memory, _ := m.earlier.get()
	// Before a cluster is removed, its records are deleted by turning the deletion limit off, and setting a filter that selects nothing. That
	// filter is no mistake.
	if m.limit.Share >= 1 {
		memory = m.rules.AcceptFilters(memory)
	}
	return m.rules.InParts(facts).Edits(memory)
}

// accept remembers the configuration of a synchronization, and warns once of each dangling edit.
func (m *editMonitor) accept(ctx context.Context, facts policy.Facts) {
	now := time.Now()
	m.deletions.NoteConfiguration(m.rules.Fingerprint(), now)
	m.earlier.versions.use(m.rules, now)
	alreadyWarned := m.problems()
	dangling, nextMemory := m.compare(facts)
	m.earlier.set(nextMemory, dangling)
	for _, p := range m.problems() {
		if slices.Contains(alreadyWarned, p) {
			continue
		}
		m.log.WarnContext(ctx, "an edit of the configuration looks like a mistake", "view", p.View, "reason", p.Message)
	}
}

// saveRevertible stores which names are about to be created because of an edit, so that they are known if the edit is reverted. They are
// stored before they are created, because the webhook may be killed in between.
func (m *editMonitor) saveRevertible(ctx context.Context, jobs []*write.Job, snapshot *zones.Snapshot, out *write.Outcome, f *factSource) {
	editOf := m.earlier.versions.causes(time.Now(), func() policy.Facts { return f.of(f.objects(), snapshot) })
	if editOf == nil {
		return
	}
	hasNew := false
	for _, j := range jobs {
		byEdit := map[deletion.Edit][]deletion.Key{}
		for c := range out.RecordChanges(j.Entries) {
			if !c.IsNewRecord(snapshot) {
				continue
			}
			if edit, found := editOf(c); found {
				byEdit[edit], hasNew = append(byEdit[edit], deletion.GroupOf(c.View, c.Key)), true
			}
		}
		for edit, created := range byEdit {
			m.deletions.NotePublished(j.View.Name, j.Zone, edit, created)
		}
	}
	if hasNew && m.save != nil {
		m.save(ctx)
	}
}

// problems returns the dangling edits of the last synchronization.
func (m *editMonitor) problems() (all []problem.Problem) {
	_, dangling := m.earlier.get()
	for _, d := range dangling {
		message := d.String()
		if m.emptiesLocalView(d) {
			message = d.Effect() + ", except in the own name server of a new pod: " + d.Remedy()
		}
		all = append(all, problem.Problem{Kind: problem.EditSelectsNothing, View: d.Rule.View, Message: message, Cause: d.Problem()})
	}
	return slices.Compact(all)
}

// emptiesLocalView reports whether a new replica lacks the names of an edit: former filters and targets cannot be applied.
func (m *editMonitor) emptiesLocalView(edit ruleedit.Dangling) bool {
	return slices.ContainsFunc(m.views.All, func(v *zones.View) bool {
		return v.Local && (edit.IsOfFilters() || edit.IsOfTarget() && edit.Rule.View == v.Name)
	})
}
