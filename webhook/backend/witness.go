package backend

// Witness is implemented by backends that remember which records others have created (see Limits.OwnersInCluster).
type Witness interface {
	// IsManual reports whether somebody else is known to have created a record. It makes no request.
	IsManual(key Key) bool
}

// IsManual reports whether a backend has seen somebody else create a record.
func IsManual(b Backend, key Key) bool {
	witness, ok := b.(Witness)
	return ok && witness.IsManual(key)
}
