package status

// HostCounts has the numbers of a Listing in host names. A host name counts once for each state that it has in any view.
type HostCounts struct {
	Found  int           `json:"found"`
	Before int           `json:"before"`
	States map[State]int `json:"states"`
	All    map[State]int `json:"all"`
}

// numberHosts sets the hostIndex of all names, so that a query counts hosts without a map. It returns the number of hosts.
func numberHosts(chunks [][]listed) int {
	indexes := map[string]int32{}
	for _, chunk := range chunks {
		for i := range chunk {
			n := &chunk[i]
			index, isKnown := indexes[n.host]
			if !isKnown {
				index = int32(len(indexes))
				indexes[n.host] = index
			}
			n.hostIndex = index
		}
	}
	return len(indexes)
}

// tally counts names and their hosts by state.
type tally struct {
	names, hosts []int    // by index in States()
	seen         []uint16 // by hostIndex, with a bit for each state
}

func newTally(hostCount int) *tally {
	return &tally{names: make([]int, len(States())), hosts: make([]int, len(States())), seen: make([]uint16, hostCount)}
}

func (t *tally) add(n *listed) {
	t.names[n.state]++
	if bit := uint16(1) << n.state; t.seen[n.hostIndex]&bit == 0 {
		t.seen[n.hostIndex] |= bit
		t.hosts[n.state]++
	}
}
