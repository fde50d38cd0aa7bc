package nameserver

import (
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/keyfile/clause"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/rndc"
)

// bindZone is the state of a zone on a BIND server.
type bindZone struct {
	conf      []clause.Statement // the zone's configuration; nil if the zone does not exist
	serving   bool
	fetched   bool   // a secondary that does not answer has a file with its content
	loadError string // the server's error if one of our primary zones is not loaded
	unapplied bool   // the server still uses the previous configuration of a primary
}

func (z bindZone) exists() bool { return z.conf != nil }

// step is the next action for a zone.
type step string

const (
	nothing step = "nothing" // the zone is configured as specified
	keep    step = "keep"    // the zone is not ours, and is kept unchanged
	fill    step = "fill"    // create it as a secondary of the seed, the controller's server for initial content
	promote step = "promote" // it has the content from the seed; change it to a primary
	discard step = "discard" // delete the zone, but keep its files
	reopen  step = "reopen"  // create it again from the existing file
	restart step = "restart" // continue with its file, but without its journal
	modify  step = "modify"  // change its configuration
	add     step = "add"     // create it as a secondary of its primaries
	fetch   step = "fetch"   // tell a secondary without content to transfer it
	stuck   step = "stuck"   // the zone is not served, but is kept because its content may be recoverable
)

// plan returns the next step. It only changes zones that we have created, and only discards the content of a primary if
// the server reports that it is lost. desired returns the specified configuration for a zone with that file.
//
// A new primary takes two steps: fill creates it as a secondary, which transfers the initial content, and promote makes it a primary.
func plan(current bindZone, z ZoneConfig, role v1alpha1.Role, view string, desired func(file string) []clause.Statement) step {
	wantPrimary := role == v1alpha1.Primary
	if !current.exists() {
		if wantPrimary {
			return fill
		}
		return add
	}
	file := fileOf(current.conf)
	if !ours(file, z.Zone, view) {
		return keep
	}
	switch {
	case wantPrimary && !isPrimary(current.conf):
		if hasContent := current.serving || current.fetched; hasContent {
			return promote
		}
		return discard // the next step is fill
	case wantPrimary && current.unapplied:
		return reopen
	case wantPrimary && !current.serving:
		return repairStep(current.loadError)
	case !wantPrimary && isPrimary(current.conf):
		return discard // the next step is add
	}
	if !clause.Same(current.conf, withExistingState(desired(file), current.conf, z)) {
		return modify
	}
	if !current.serving {
		return fetch
	}
	return nothing
}

func isPrimary(conf []clause.Statement) bool {
	typ, _ := clause.Find(conf, "type")
	return typ.Value() == "primary" || typ.Value() == "master"
}

// repairStep returns the step for a primary zone that fails to load with the given error. Other errors than the listed ones are temporary
// or need an administrator: a limit, a missing permission, a full disk, an unknown record type, or a mistake in a manually edited file.
func repairStep(loadError string) step {
	switch loadError {
	case rndc.FileNotFound, "unexpected end of input", "unbalanced parentheses": // the file is incomplete
		return discard
	case rndc.Dynamic: // the zone is complete, but its signed copy is not
		return reopen
	case "no more", "out of range", rndc.NotFound: // the journal is incomplete, or does not match the file
		return restart
	}
	return stuck
}
