package retention

import "testing"

func TestOnlyAChangeOfTheObjectAddsADrop(t *testing.T) {
	before := Drops{Met: 0b001, Unmet: 0b010}
	for name, c := range map[string]struct {
		now  Drops
		want bool
	}{
		"no change":              {before, false},
		"a further condition":    {Drops{Met: 0b011}, true},
		"another condition":      {Drops{Met: 0b010, Unmet: 0b001}, true},
		"one that was undecided": {Drops{Met: 0b101, Unmet: 0b010}, false},
		"one becomes undecided":  {Drops{Met: 0b001}, false},
		"edited conditions":      {Drops{Conditions: "edited", Met: 0b011}, false},
	} {
		if got := c.now.AddsTo(before); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
