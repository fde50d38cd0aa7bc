package edittest

import (
	"fmt"
	"math/rand/v2"
)

// restoreOrders is the number of random orders in which a setup is restored.
const restoreOrders = 6

// objectEdits returns the edits that recreate, copy or rename the object at an index. It tries one new name that sorts before the old one,
// and one that sorts after it, because names often break ties.
func objectEdits(setup Setup, index int) []Edit {
	object := setup[index]
	without := setup.replacing(index) // by nothing
	edits := []Edit{{Operation: Recreate, Object: object, Steps: []Setup{without, setup}}}
	for _, name := range []string{"0-" + object.Name, object.Name + "-new"} {
		twin := object
		twin.Name = name
		both := setup.replacing(index, object, twin)
		renamed := setup.replacing(index, twin)
		edits = append(edits,
			Edit{Operation: Copy, Object: object, New: name, Steps: []Setup{both}},
			Edit{Operation: Rename, Object: object, Path: "in two steps", New: name, Steps: []Setup{both, renamed}},
			Edit{Operation: Rename, Object: object, Path: "in one step", New: name, Steps: []Setup{renamed}},
		)
	}
	return edits
}

// restores returns edits whose first step has no object, and whose other steps each add one.
func restores(setup Setup, random *rand.Rand) (edits []Edit) {
	for range restoreOrders {
		order := random.Perm(len(setup))
		steps := []Setup{nil}
		var restored Setup
		for _, index := range order {
			restored = append(restored, setup[index])
			steps = append(steps, restored)
		}
		edits = append(edits, Edit{Operation: Restore, Path: fmt.Sprint(order), Steps: steps})
	}
	return edits
}
