package view

import (
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
	"github.com/spokedns/spokedns/webhook/view/deletion"
)

const (
	// publishingTime is how long after an edit a new record can be its result.
	publishingTime = time.Hour
	// maxVersions and maxVersionsSize limit the time for a new record, and the bytes in the Lease.
	maxVersions, maxVersionsSize = 10, 16 << 10
)

// version is one configuration of the rules.
type version struct {
	Rules []byte    `json:"rules"`          // see policy.Policy.Encode
	Until time.Time `json:"until,omitzero"` // when an edit has replaced it

	rules *policy.Policy
}

// versions has the rules of the last synchronization, and those before each recent edit. The zero value has none.
type versions struct {
	mu  sync.Mutex
	all []version // the newest first; never modified
}

func (v *versions) get() []version {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.all
}

// use notes the rules of a synchronization.
func (v *versions) use(rules *policy.Policy, now time.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()
	all := slices.Clone(v.all)
	if len(all) == 0 || all[0].rules.Fingerprint() != rules.Fingerprint() {
		if len(all) > 0 {
			all[0].Until = now
		}
		all = slices.Insert(all[:min(len(all), maxVersions-1)], 0, version{Rules: rules.Encode(), rules: rules})
	}
	v.all = slices.DeleteFunc(all, func(former version) bool { return !former.Until.IsZero() && now.Sub(former.Until) > publishingTime })
}

// causes returns a function that finds the edit because of which a record is created: the last one before which the rules would not have
// published it. It returns nil if there is no recent edit.
func (v *versions) causes(now time.Time, facts func() policy.Facts) func(deletion.Change) (_ deletion.Edit, found bool) {
	all := v.get()
	if len(all) < 2 {
		return nil
	}
	formers := sync.OnceValue(func() (parts []policy.Former) {
		known := facts()
		for _, former := range all[1:] {
			if now.Sub(former.Until) <= publishingTime {
				parts = append(parts, former.rules.Before(all[0].rules, known))
			}
		}
		return parts
	})
	return func(c deletion.Change) (deletion.Edit, bool) {
		i := slices.IndexFunc(formers(), func(f policy.Former) bool { return !f.Publishes(c.View.Name, c.Key.Name, c.Key.Type, c.Requester) })
		if i < 0 {
			return deletion.Edit{}, false
		}
		before, after := all[i+1], all[i]
		if names := before.rules.NamesFingerprint(); names != after.rules.NamesFingerprint() { // other edits do not affect its revert
			return deletion.Edit{ChangedAt: before.Until, Previous: names}, true
		}
		return deletion.Edit{ChangedAt: before.Until, Previous: before.rules.Fingerprint()}, true
	}
}

func (v *versions) selections() (all []ruleedit.Rule) {
	for _, one := range v.get() {
		all = append(all, one.rules.Selections()...)
	}
	return all
}

func (v *versions) toStore() []version {
	all, size := v.get(), 0
	for i := range all {
		if size += len(all[i].Rules); size > maxVersionsSize {
			return all[:i]
		}
	}
	return all
}

// restore continues with stored versions, as far as this release understands them.
func (v *versions) restore(stored []version) {
	isSame := func(a, b version) bool { return slices.Equal(a.Rules, b.Rules) && a.Until.Equal(b.Until) }
	if slices.EqualFunc(stored, v.get(), isSame) { // a standby replica reads them again and again
		return
	}
	for i := range stored {
		var err error
		if stored[i].rules, err = policy.Decode(stored[i].Rules); err != nil {
			stored = stored[:i]
			break
		}
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.all = stored
}
