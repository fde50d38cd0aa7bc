package backend

// Prefetcher is implemented by backends that list each zone with requests of its own, which a service only allows at a limited rate.
type Prefetcher interface {
	// Prefetch names all zones that the caller uses, the most urgent first. It makes no request, and must be called regularly.
	//
	// If the zones are too many to list while a caller waits, the backend lists them one after the other in the background, and List returns
	// the last result, as with a cache. pending are the zones for which List would still have to wait.
	Prefetch(zones []string) (pending []string)
}
