package doctor

import (
	"strings"
	"testing"
)

func TestAnInternalViewNeedsPrivateAddresses(t *testing.T) {
	// Each key is the name of a view, followed by its addresses.
	for view, warnings := range map[string]int{
		"internal public":         1,
		"internal public private": 0,
		"internal private":        0,
		"world public":            0,
	} {
		words := strings.Fields(view)
		z := &zone{report: &report{}}
		z.View.Name, z.View.Addresses = words[0], words[1:]
		z.checkZoneKind()
		if len(z.Checks) != warnings {
			t.Errorf("%s: got %v, want %d warnings", view, z.Checks, warnings)
		}
	}
}
