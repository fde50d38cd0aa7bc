package controller

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

// Every serial is later than 0, which means unknown.
func TestLaterSerialFollowsRFC1982(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := rapid.Uint32().Draw(t, "a"), rapid.Uint32().Draw(t, "b")
		later := laterSerial(a, b)
		isNeither := later != a && later != b
		aIsNewer := a != 0 && rfc2136.Newer(a, later)
		const halfRange = 1 << 31 // serials at this distance have no defined order
		haveOrder := b-a != halfRange
		bIsNewer := b != 0 && haveOrder && rfc2136.Newer(b, later)
		if isNeither || aIsNewer || bIsNewer {
			t.Errorf("laterSerial(%d, %d) is %d", a, b, later)
		}
	})
}

func TestOvertakeSkipsSerialZero(t *testing.T) {
	for ahead, want := range map[uint32]uint32{7: 8, math.MaxUint32 - 1: math.MaxUint32, math.MaxUint32: 1} {
		z := &zoneState{serial: ahead - 2} // any serial below that of the secondary
		z.overtake([]*zoneServer{{serverState: &serverState{serial: ahead}}})
		if z.serial != want {
			t.Errorf("beyond %d is %d, want %d", ahead, z.serial, want)
		}
	}
}
