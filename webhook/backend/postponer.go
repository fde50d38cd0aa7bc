package backend

// Postponer is implemented by backends whose Apply repeats a unit less often if it keeps failing. A caller that makes requests of its own
// before a change, such as Refresh, can omit them for such a unit.
type Postponer interface {
	// Postponed returns the changes that Apply would attempt now, and the errors that it would return for the others. It makes no request.
	Postponed(zone string, changes []Change) (due []Change, err error)
}
