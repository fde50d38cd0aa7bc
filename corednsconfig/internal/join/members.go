package join

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"
)

// state is the state of a member.
type state string

const (
	joined  state = "Joined"  // its user must exist in etcd
	leaving state = "Leaving" // its user and its names must be deleted, and then its entry
)

// member is the cluster that has a subdomain.
type member struct {
	Cluster string `json:"cluster"` // its ID in the fleet
	User    string `json:"user"`    // in etcd
	State   state  `json:"state"`
	// Successor is another ID under which the fleet has a cluster with this user's certificate, as after its Secret was renamed.
	Successor string `json:"successor,omitempty"`
	// Expires is the day on which its certificate expires. It is stored, because renewals fail in clusters that cannot be reached.
	Expires string `json:"expires,omitempty"`
}

// members has the members by subdomain. Its methods are pure.
type members map[string]member

// parseMembers decodes the data of the ConfigMap. One entry that it does not understand makes all unusable.
func parseMembers(data map[string]string) (members, error) {
	all := members{}
	for _, subdomain := range slices.Sorted(maps.Keys(data)) {
		var m member
		err := json.Unmarshal([]byte(data[subdomain]), &m)
		if err != nil || m.Cluster == "" || m.User == "" || !slices.Contains([]state{joined, leaving}, m.State) {
			return nil, fmt.Errorf("data.%s is %q: must be JSON with cluster, user and the state %s or %s",
				subdomain, data[subdomain], joined, leaving)
		}
		all[subdomain] = m
	}
	return all, nil
}

func (all members) encode() map[string]string {
	data := map[string]string{}
	for subdomain, m := range all {
		text, _ := json.Marshal(m) // cannot fail for strings
		data[subdomain] = string(text)
	}
	return data
}

// rival returns the other cluster that has joined with a subdomain, or "".
func (all members) rival(subdomain, cluster string) string {
	if m := all[subdomain]; m.State == joined && m.Cluster != cluster {
		return m.Cluster
	}
	return ""
}

// withMember gives a cluster a subdomain and a new user. Its former subdomain is then leaving. It fails if the subdomain is another
// cluster's, or still has the names of one that is leaving.
func (all members) withMember(subdomain, cluster, user string) (members, error) {
	if m, exists := all[subdomain]; exists && (m.Cluster != cluster || m.State == leaving) {
		return nil, fmt.Errorf("subdomain %s still belongs to cluster %s", subdomain, m.Cluster)
	}
	next := all.withLeaving(cluster)
	next[subdomain] = member{Cluster: cluster, User: user, State: joined}
	return next, nil
}

// withUser gives the member of a subdomain a user without a certificate.
func (all members) withUser(subdomain, user string) members {
	next := maps.Clone(all)
	if m, exists := next[subdomain]; exists {
		m.User, m.Expires = user, ""
		next[subdomain] = m
	}
	return next
}

// withExpiry notes when the certificate of a user expires.
func (all members) withExpiry(subdomain, user string, end time.Time) members {
	next := maps.Clone(all)
	if m := next[subdomain]; m.User == user {
		m.Expires = dayOf(end)
		next[subdomain] = m
	}
	return next
}

func dayOf(t time.Time) string { return t.UTC().Format(time.DateOnly) }

// withSuccessor notes that a cluster has the credential of another one's subdomain.
func (all members) withSuccessor(subdomain, cluster string) members {
	next := maps.Clone(all)
	if m := next[subdomain]; all.rival(subdomain, cluster) != "" {
		m.Successor = cluster
		next[subdomain] = m
	}
	return next
}

// withLeaving passes the subdomain of a cluster to its successor, or else marks it as leaving.
func (all members) withLeaving(cluster string) members {
	next := members{}
	for subdomain, m := range all {
		switch {
		case m.Successor == cluster:
			m.Successor = ""
		case m.Cluster == cluster && m.Successor != "":
			m.Cluster, m.Successor = m.Successor, ""
		case m.Cluster == cluster:
			m.State = leaving
		}
		next[subdomain] = m
	}
	return next
}

// withoutLeft frees a subdomain if it is leaving.
func (all members) withoutLeft(subdomain string) members {
	next := maps.Clone(all)
	if next[subdomain].State == leaving {
		delete(next, subdomain)
	}
	return next
}

// in returns the sorted subdomains in a state.
func (all members) in(s state) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(subdomain string) bool { return all[subdomain].State != s })
}
