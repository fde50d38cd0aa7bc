package watch

import (
	"encoding/json"
	"fmt"
	"testing"
)

func TestOnlyAnAcceptingParentReportsUnresolvedRefs(t *testing.T) {
	for _, c := range []struct {
		gateway, accepted, resolved string
		want                        bool
	}{
		{"external", "True", "False", true},
		{"external", "True", "True", false},
		{"external", "True", "Unknown", false},
		{"external", "False", "False", false},
		{"former", "True", "False", false}, // the spec no longer names it
	} {
		var status routeStatus
		text := fmt.Sprintf(`{"parents": [{"parentRef": {"name": %q}, "conditions": [
			{"type": "Accepted", "status": %q}, {"type": "ResolvedRefs", "status": %q}]}]}`, c.gateway, c.accepted, c.resolved)
		if err := json.Unmarshal([]byte(text), &status); err != nil {
			t.Fatal(err)
		}
		if _, got := readParents("shop", &routeSpec{ParentRefs: []rawParent{{Name: "external"}}}, &status); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
