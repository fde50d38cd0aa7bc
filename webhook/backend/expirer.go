package backend

// Expirer is implemented by backends that keep a cached listing across their own writes.
type Expirer interface {
	// Expire makes the next List of each zone wait for a listing, for example because another replica has written. It makes no request.
	Expire()
}
