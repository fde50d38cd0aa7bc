package backend_test

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

func TestAUnitHasTheStageOfTheRoomThatItNeeds(t *testing.T) {
	t.Parallel()
	one, two := &backend.RRset{Values: []string{"a"}}, &backend.RRset{Values: []string{"a", "b"}}
	for name, c := range map[string]struct {
		unit []backend.Change
		want backend.Stage
	}{
		"a deletion":      {[]backend.Change{{Old: two}, {Old: one}}, backend.OnlyDeleting},
		"fewer values":    {[]backend.Change{{Old: two, New: one}}, backend.NeedingNoRoom},
		"a replacement":   {[]backend.Change{{Old: one}, {New: one}}, backend.NeedingNoRoom},
		"a further value": {[]backend.Change{{Old: one, New: two}}, backend.ExtendingName},
		"a further RRset": {[]backend.Change{{Old: one, New: one}, {New: one}}, backend.ExtendingName},
		"a new name":      {[]backend.Change{{New: one}, {New: two}}, backend.AddingName},
	} {
		if got := backend.StageOf(c.unit); got != c.want {
			t.Errorf("%s has the stage %d, want %d", name, got, c.want)
		}
	}
}
