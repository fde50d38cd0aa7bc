package view

import "github.com/spokedns/spokedns/webhook/internal/publishing/zones"

// The values for the parameter renew of zones.Lister.List.
const (
	renewZones = true // also updates which zones the views have
	sameZones  = false
)

// listingOf returns the records of a zone, or nil if the snapshot is nil or lacks the zone.
func listingOf(snapshot *zones.Snapshot, zone zones.ViewZone) *zones.Content {
	const firstGuess = 0 // the index at which the search begins
	return snapshot.At(zone, firstGuess)
}

// hasUnusedZones reports whether a view has a zone that is not updated now, for example because it cannot be read.
func hasUnusedZones(zoning *zones.Zoning) bool {
	updatedZones, allZones := zoning.Places, zoning.Of
	return len(updatedZones) < len(allZones)
}
