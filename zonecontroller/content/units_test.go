package content_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// parseChanges parses changes: "+www MX" creates, "-www MX" deletes, "=www MX" changes.
func parseChanges(text ...string) []backend.Change {
	var changes []backend.Change
	for _, s := range text {
		name, typ, _ := strings.Cut(s[1:], " ")
		r := set(name, typ, 300, "x")
		c := backend.Change{Old: &r, New: &r}
		switch s[0] {
		case '+':
			c.Old = nil
		case '-':
			c.New = nil
		}
		changes = append(changes, c)
	}
	return changes
}

func TestDependentChangesShareAUnit(t *testing.T) {
	t.Parallel()
	// In together, "|" separates the expected units.
	for name, c := range map[string]struct{ changes, together string }{
		"an address beside an MX":             {"+www A,+www MX,-www TXT", "www A|www MX|www TXT"},
		"both families":                       {"+www A,=www AAAA", "www A|www AAAA"},
		"one family for the other":            {"+www A,+www MX,-www AAAA", "www A www AAAA|www MX"},
		"a CNAME in place of others":          {"+www CNAME,-www A,-www MX,-b A", "www CNAME www A www MX|b A"},
		"others in place of a CNAME":          {"+www A,+www TXT,-www CNAME", "www A www TXT www CNAME"},
		"another target of a CNAME":           {"=www CNAME,+b A", "www CNAME|b A"},
		"a delegation in place of an address": {"+child DS,+child NS,+child TXT,-child A", "child DS child NS child A|child TXT"},
		"a delegation of a signed zone":       {"+child A,+child DS,+child NS", "child A|child DS child NS"},
	} {
		var got []string
		changes := parseChanges(strings.Split(c.changes, ",")...)
		for _, unit := range backend.Units(content.Units(changes)) {
			var keys []string
			for _, change := range unit {
				keys = append(keys, change.Key().String())
			}
			got = append(got, strings.Join(keys, " "))
		}
		if diff := cmp.Diff(c.together, strings.Join(got, "|")); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

// TestEachUnitHasOneName checks that Units does not change the changes, and joins only changes of one name.
func TestEachUnitHasOneName(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		change := rapid.StringMatching(`[-+=](www|b) (A|AAAA|CNAME|MX|NS|DS|TXT)`)
		withoutSign := func(s string) string { return s[1:] }
		changes := parseChanges(rapid.SliceOfDistinct(change, withoutSign).Draw(t, "changes")...)
		grouped := content.Units(changes)
		for _, unit := range backend.Units(grouped) {
			for _, c := range unit {
				if c.Key().Name != unit[0].Key().Name {
					t.Errorf("%s and %s are one unit", c.Key(), unit[0].Key())
				}
			}
		}
		for i := range grouped {
			grouped[i].Unit = ""
		}
		if len(changes) > 0 {
			if diff := cmp.Diff(changes, grouped); diff != "" {
				t.Errorf("(-changes +grouped):\n%s", diff)
			}
		}
	})
}
