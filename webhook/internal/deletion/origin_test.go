package deletion

import (
	"strings"
	"testing"
)

func TestDeletionErrorByOrigin(t *testing.T) {
	for _, c := range []struct {
		name      string
		past      origin
		elsewhere bool
		remedy    string // "": it is deleted
	}{
		{"requested", originRequested, false, ""},
		{"requested, and another object had it before", originRequested, true, ""},
		{"initial", originInitial, false, ""},
		{"initial, in another namespace", originInitial, true, "start this webhook with --external-dns-namespace= (empty)"},
		{"of another program", originOther, false, "restart this webhook"},
		{"of another program, in another namespace", originOther, true, "start this webhook with --external-dns-namespace= (empty)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := c.past.deletionError("spoke-1", "ingress/a/www", c.elsewhere)
			if (err == nil) != (c.remedy == "") || err != nil && !strings.Contains(err.Error(), "If there is only one instance, "+c.remedy) {
				t.Errorf("got %v, want %q", err, c.remedy)
			}
		})
	}
}
