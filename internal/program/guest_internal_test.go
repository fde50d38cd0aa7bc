package program

import "testing"

func TestAGuestGetsWhatTheOthersLeaveFree(t *testing.T) {
	for name, c := range map[string]struct {
		used, held, live, heapLimit uint64
		isFull                      bool
	}{
		"alone":                            {used: 20, held: 30, live: 10, heapLimit: 392},
		"beside a server":                  {used: 228, held: 100, live: 50, heapLimit: 280},
		"it needs more than is free":       {used: 428, held: 300, live: 281, heapLimit: 280, isFull: true},
		"the server has grown":             {used: 449, held: 49, live: 20, heapLimit: 42, isFull: true},
		"the server fills the whole limit": {used: 500, held: 10, live: 5, heapLimit: 0, isFull: true},
	} {
		if heapLimit, isFull := guestLimit(512, c.used, c.held, c.live); heapLimit != c.heapLimit || isFull != c.isFull {
			t.Errorf("%s: got %d and %t, want %d and %t", name, heapLimit, isFull, c.heapLimit, c.isFull)
		}
	}
}
