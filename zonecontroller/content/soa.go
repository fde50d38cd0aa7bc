package content

import (
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

// SOA returns the SOA value that a server should have. desired is the value from the objects (see Zone), with serial 0 if
// any serial is allowed. live is the server's current value, or "". floor is the lowest allowed serial, or 0.
//
// If live has all desired fields, it is returned unchanged. Otherwise the result has a serial that is higher than live's
// according to RFC 1982, and not below the desired one or floor, so that secondaries transfer the change.
func SOA(desired, live string, floor uint32) (string, error) {
	next, err := rfc2136.ParseSOA(desired)
	if err != nil {
		return "", err
	}
	isBelowFloor := floor != 0 && rfc2136.Newer(floor, next.Serial)
	if next.Serial == 0 || isBelowFloor {
		next.Serial = floor
	}
	if live == "" {
		next.Serial = max(next.Serial, 1)
		return next.Value(), nil
	}

	current, err := rfc2136.ParseSOA(live)
	if err != nil {
		return "", err
	}
	raisesSerial := next.Serial != 0 && rfc2136.Newer(next.Serial, current.Serial)
	if !raisesSerial {
		if current.Same(next) {
			return live, nil
		}
		next.Serial = max(current.Serial+1, 1) // skip 0 after an overflow, because it means any serial
	}
	return next.Value(), nil
}
