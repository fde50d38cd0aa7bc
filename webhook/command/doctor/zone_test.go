package doctor

import "testing"

// A view that is called internal gets a warning if its setting addresses only allows public ones.
func TestAnInternalViewNeedsPrivateAddresses(t *testing.T) {
	for _, c := range []struct {
		view      string
		addresses []string
		warnings  int
	}{
		{"internal", []string{"public"}, 1},
		{"internal", []string{"public", "private"}, 0},
		{"internal", []string{"private"}, 0},
		{"world", []string{"public"}, 0},
	} {
		z := &zone{report: &report{}}
		z.View.Name, z.View.Addresses = c.view, c.addresses
		z.checkZoneKind()
		if len(z.Checks) != c.warnings {
			t.Errorf("%s %v: got %v, want %d warnings", c.view, c.addresses, z.Checks, c.warnings)
		}
	}
}
