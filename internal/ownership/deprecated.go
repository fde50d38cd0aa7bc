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

// Written is UsesTXTRecords.
//
// Deprecated: Use UsesTXTRecords.
func (r Registry) Written() bool { return r.UsesTXTRecords() }

// Doubts is IsOtherOwner.
//
// Deprecated: Use IsOtherOwner.
func (r Registry) Doubts(owner string) bool { return r.IsOtherOwner(owner) }
