package rfc2136

import "fmt"

// zoneMemoryLimit returns how many bytes the records of one zone may use in a program with the given memory limit (0: none). It is a
// third of that limit, because two copies of the zone exist during a full transfer, and the program needs memory for other tasks. The
// maximum of 2 GiB is enough for five million records.
func zoneMemoryLimit(granted uint64) int {
	const maxBytes = 2 << 30
	if granted == 0 {
		return maxBytes
	}
	return int(min(granted/3, maxBytes))
}

// recordMemory estimates how many bytes a record uses: its strings, the RRset and the index entry.
func recordMemory(name, value string) int {
	const rrsetAndIndexEntry = 300
	return rrsetAndIndexEntry + len(name) + len(value)
}

// tooLarge is the error about a transfer that was stopped at the memory limit.
type tooLarge struct {
	addr, zone           string
	records, memoryLimit int
}

func (e *tooLarge) Error() string {
	return fmt.Sprintf("%s has sent %d records of zone %s, which is too large: a zone may use %d MiB, "+
		"at most a third of this program's memory. If the zone is that large, raise the memory limit",
		e.addr, e.records, e.zone, e.memoryLimit>>20)
}
