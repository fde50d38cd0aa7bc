// Package zonelock serializes the work of DNSZones that have the same zone name.
package zonelock

import "sync"

// Locks has a mutex for each name of a zone.
type Locks struct{ byName sync.Map }

// Lock waits for the mutex of a zone name.
func (l *Locks) Lock(zone string) (unlock func()) {
	mutex, _ := l.byName.LoadOrStore(zone, &sync.Mutex{})
	mutex.(*sync.Mutex).Lock()
	return mutex.(*sync.Mutex).Unlock
}
