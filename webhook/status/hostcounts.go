package status

// HostCounts has the numbers of a Listing in host names. A host name counts once for each state that it has in any view.
type HostCounts struct {
	Found  int           `json:"found"`
	Before int           `json:"before"`
	States map[State]int `json:"states"`
	All    map[State]int `json:"all"`
}

// tally counts names and their hosts. The names of one host must follow each other.
type tally struct {
	names, hosts int
	lastHost     string
}

func (t *tally) add(host string) {
	t.names++
	if host != t.lastHost {
		t.hosts, t.lastHost = t.hosts+1, host
	}
}

// tallies has a tally for each state that occurs.
type tallies map[State]*tally

func (t tallies) add(n *listed) {
	ofState := t[n.state]
	if ofState == nil {
		ofState = &tally{}
		t[n.state] = ofState
	}
	ofState.add(n.host)
}

func (t tallies) counts() (names, hosts map[State]int) {
	names, hosts = map[State]int{}, map[State]int{}
	for state, counted := range t {
		names[state], hosts[state] = counted.names, counted.hosts
	}
	return names, hosts
}
