package controller

import "github.com/spokedns/spokedns/webhook/backend/rfc2136"

// laterSerial returns the later of two serials (RFC 1982). 0 means that a serial is unknown.
func laterSerial(a, b uint32) uint32 {
	if a == 0 {
		return b
	}
	if b != 0 && rfc2136.Newer(b, a) {
		return b
	}
	return a
}

// nextSerial increments a serial, and skips 0.
func nextSerial(serial uint32) uint32 { return max(serial+1, 1) }

// noteSerial raises the zone's highest known serial to a server's serial.
func (z *zoneState) noteSerial(serial uint32) { z.serial = laterSerial(z.serial, serial) }

// maxOvertakes limits how often overtake raises the serial, because a secondary that signs the zone itself keeps raising its own.
const maxOvertakes = 3

// overtake raises the zone's serial above any secondary that is ahead of all primaries. Such a secondary would ignore their changes.
func (z *zoneState) overtake(secondaries []*zoneServer) {
	ahead := false
	for _, s := range secondaries {
		if s.hasServed() && rfc2136.Newer(s.serial, z.serial) && z.overtakes < maxOvertakes {
			z.serial = nextSerial(s.serial)
			ahead = true
		}
	}
	if ahead {
		z.overtakes++
	}
}
