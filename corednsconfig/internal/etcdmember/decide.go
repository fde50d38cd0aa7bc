package etcdmember

import (
	"errors"
	"fmt"
	"slices"
)

// peerState is the outcome of a request to another member.
type peerState int

const (
	unreachable peerState = iota // its name does not resolve, or its address does not respond
	stopped                      // its pod runs, but etcd does not
	unreadable                   // etcd runs, but has not listed the members
	answered
)

// report is what another member says about the cluster.
type report struct {
	state   peerState
	members []listedMember
	err     error
}

// listedMember is an entry of a peer's list.
type listedMember struct {
	ID         uint64   `json:"id"`
	Name       string   `json:"name"` // empty if it was added later, and has not started yet
	PeerURLs   []string `json:"peerURLs"`
	ClientURLs []string `json:"clientURLs"` // empty until it has been part of a quorum
}

// clusterToRejoin decides how the member at peerURL starts without data, given a report of each other member. It returns the endpoints
// of the cluster in which the member must be replaced, or none if it starts as an initial member. After an error, it must wait.
func clusterToRejoin(peerURL string, reports []report) ([]string, error) {
	count := map[peerState]int{}
	var errs []error
	for _, r := range reports {
		if r.state == answered && !r.awaitsInitialMember(peerURL) {
			return r.endpointsWithout(peerURL)
		}
		count[r.state]++
		errs = append(errs, r.err)
	}
	if count[unreadable] > 0 {
		return nil, fmt.Errorf("a running member does not say whether a cluster exists: %w", errors.Join(errs...))
	}
	size := len(reports) + 1 // with this member
	reachesMajority := size-count[unreachable] > size/2
	if !reachesMajority {
		return nil, fmt.Errorf("%d of %d members are unreachable: %w", count[unreachable], size, errors.Join(errs...))
	}
	return nil, nil
}

// awaitsInitialMember reports whether the cluster was created with this member, which has never joined it.
func (r report) awaitsInitialMember(peerURL string) bool {
	return slices.ContainsFunc(r.members, func(m listedMember) bool {
		return slices.Contains(m.PeerURLs, peerURL) && m.Name != "" && len(m.ClientURLs) == 0
	})
}

// endpointsWithout returns the client URLs of all other members.
func (r report) endpointsWithout(peerURL string) ([]string, error) {
	var endpoints []string
	for _, m := range r.members {
		if !slices.Contains(m.PeerURLs, peerURL) {
			endpoints = append(endpoints, m.ClientURLs...)
		}
	}
	if len(endpoints) == 0 {
		return nil, errors.New("a cluster exists, but no other member serves clients")
	}
	return endpoints, nil
}
