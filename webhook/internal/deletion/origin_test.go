package deletion

import (
	"strings"
	"testing"
)

func TestTheOriginDecidesWhetherARecordMayBeDeleted(t *testing.T) {
	for _, c := range []struct {
		name      string
		origin    origin
		elsewhere bool
		remedy    string // empty if the record may be deleted
	}{
		{"requested", originRequested, false, ""},
		{"requested, in another namespace", originRequested, true, ""},
		{"existed at the start", originInitial, false, ""},
		{"existed at the start, in another namespace", originInitial, true, "start this webhook with --external-dns-namespace= (empty)"},
		{"created by another program", originOther, false, "restart this webhook"},
		{"created by another program, in another namespace", originOther, true, "start this webhook with --external-dns-namespace= (empty)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := c.origin.deletionError("spoke-1", "ingress/a/www", c.elsewhere)
			if (err == nil) != (c.remedy == "") || err != nil && !strings.Contains(err.Error(), "If there is only one instance, "+c.remedy) {
				t.Errorf("got %v, want %q", err, c.remedy)
			}
		})
	}
}
