package controller

import "sync"

// zoneLocks has a mutex for each name of a zone.
type zoneLocks struct{ byName sync.Map }

func (l *zoneLocks) lock(zone string) (unlock func()) {
	mutex, _ := l.byName.LoadOrStore(zone, &sync.Mutex{})
	mutex.(*sync.Mutex).Lock()
	return mutex.(*sync.Mutex).Unlock
}
