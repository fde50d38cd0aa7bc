package ownership

// Blind is IgnoresZones.
//
// Deprecated: Use IgnoresZones.
func (r Registry) Blind() bool { return r.IgnoresZones() }

// Takes is OwnsAllRecords.
//
// Deprecated: Use OwnsAllRecords.
func (r Registry) Takes() bool { return r.OwnsAllRecords() }

// Apart is HasUnderscoreNames.
//
// Deprecated: Use HasUnderscoreNames.
func (r Registry) Apart() bool { return r.HasUnderscoreNames() }

// Room is CheckNameLength.
//
// Deprecated: Use CheckNameLength.
func (r Registry) Room(name, typ string) error { return r.CheckNameLength(name, typ) }
