package backend

// Expirer is implemented by backends that keep a cached listing across their own writes.
type Expirer interface {
	// Expire makes the next List of each zone wait for a listing, for example because another replica has written. It makes no request.
	Expire()
}

// ZoneExpirer is implemented by a ZoneFinder that caches the list of zones.
type ZoneExpirer interface {
	// ExpireZones makes the next FindZones read the list again. It makes no request.
	ExpireZones()
}
