package controller

import (
	"maps"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
)

type sets = map[backend.Key]*backend.RRset

func anySets(t *rapid.T, label string) sets {
	all := sets{}
	names := rapid.MapOf(rapid.SampledFrom([]string{"a", "b", "c", "d", "e"}), rapid.Bool()).Draw(t, label) // only the keys are used
	for name := range names {
		set := rrset(name+".example.org", "A", rapid.SampledFrom([]string{"192.0.2.1", "192.0.2.2"}).Draw(t, label+name))
		all[set.Key] = &set
	}
	return all
}

func apply(existing sets, changes []backend.Change) sets {
	next := maps.Clone(existing)
	for _, c := range changes {
		if c.New == nil {
			delete(next, c.Key())
		} else {
			next[c.Key()] = c.New
		}
	}
	return next
}

// A server gets the RRsets that only its peer has. Its existing RRsets are kept, even if those of the peer differ.
func TestRestorationAddsOnlyMissingRRsets(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		existing, peer := anySets(t, "has"), anySets(t, "peer")
		after := apply(existing, restoration(existing, peer))
		for key, set := range existing {
			if after[key] != set {
				t.Errorf("%s was changed", key)
			}
		}
		for key := range peer {
			if after[key] == nil {
				t.Errorf("%s is missing", key)
			}
		}
		if again := restoration(after, peer); len(again) > 0 {
			t.Errorf("again: %v", again)
		}
	})
}
