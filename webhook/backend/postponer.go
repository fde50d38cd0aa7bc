package backend

// Postponer is implemented by backends whose Apply repeats a unit less often if it keeps failing. A caller that makes requests of its own
// before a change, such as Refresh, can omit them for such a unit.
type Postponer interface {
	// Postponed returns the last error of a change whose unit is not attempted again yet, or nil. It makes no request.
	Postponed(zone string, c Change) *Error
}
