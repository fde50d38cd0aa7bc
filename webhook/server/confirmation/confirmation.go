// Package confirmation passes the confirmations of users to the leader, in an annotation of the Lease that has the webhook's state.
//
// So Kubernetes decides who may confirm, and a confirmation survives a change of the leader. The webhook creates that Lease itself, so
// neither Helm nor a GitOps tool sees a difference.
package confirmation

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"

	"github.com/spokedns/spokedns/webhook/server/statelease"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// Name is the confirmation of a host name in a view, for one ground.
type Name = view.Confirmation

// Of returns the confirmations for all grounds of listed names.
func Of(listed []status.Name, seenAt time.Time) (names []Name) {
	for i := range listed {
		names = appendGrounds(names, Name{View: listed[i].View, Host: listed[i].Host, SeenAt: seenAt}, listed[i].Grounds)
	}
	return names
}

func appendGrounds(names []Name, n Name, grounds []string) []Name {
	if len(grounds) == 0 { // version 1 of the confirmations has none, and covers every ground
		grounds = []string{""}
	}
	n.SeenAt = n.SeenAt.UTC() // so that equal names are equal keys
	for _, n.Ground = range grounds {
		names = append(names, n)
	}
	return names
}

// Confirmation is the consent of a user to the suspicious changes of some names.
type Confirmation struct {
	By    string              `json:"by,omitempty"` // the user, as the command has found out; only the audit log proves it
	At    time.Time           `json:"at"`
	Hosts map[string][]string `json:"hosts"`           // by view
	Taken bool                `json:"taken,omitempty"` // a leader has read and reported it

	Grounds map[string][]string `json:"grounds,omitempty"` // for each of Hosts, separated by spaces
	SeenAt  time.Time           `json:"seenAt,omitzero"`

	Target string `json:"target,omitempty"` // instead of names: the target whose return delay ends
}

// Names returns the confirmed names, sorted by view.
func (c Confirmation) Names() (names []Name) {
	for _, v := range slices.Sorted(maps.Keys(c.Hosts)) {
		for i, host := range c.Hosts[v] {
			var grounds []string
			if i < len(c.Grounds[v]) {
				grounds = strings.Fields(c.Grounds[v][i])
			}
			names = appendGrounds(names, Name{View: v, Host: host, SeenAt: c.SeenAt}, grounds)
		}
	}
	return names
}

// with replaces the names. They have the same SeenAt, and the grounds of a host follow each other.
func (c Confirmation) with(names []Name) Confirmation {
	c.Hosts, c.Grounds = map[string][]string{}, map[string][]string{}
	for i, n := range names {
		c.SeenAt = n.SeenAt
		if i > 0 && n.View == names[i-1].View && n.Host == names[i-1].Host {
			c.Grounds[n.View][len(c.Grounds[n.View])-1] += " " + n.Ground
			continue
		}
		c.Hosts[n.View], c.Grounds[n.View] = append(c.Hosts[n.View], n.Host), append(c.Grounds[n.View], n.Ground)
	}
	return c
}

// ErrFull is returned if the Lease has no room for more names.
var ErrFull = statelease.ErrTooLarge

// Store is the confirmations in a Lease.
type Store struct{ lease statelease.Lease }

// NewStore returns the Store in the Lease with this name.
func NewStore(leases coordinationclient.LeaseInterface, name string) *Store {
	return &Store{statelease.Lease{Leases: leases, Name: name, Slot: statelease.Confirmations}}
}

// Add confirms names on behalf of a user.
func (s *Store) Add(ctx context.Context, by string, names []Name) error {
	return s.add(ctx, Confirmation{By: by}.with(names))
}

// Release ends the return delay of a target on behalf of a user.
func (s *Store) Release(ctx context.Context, by, target string) error {
	return s.add(ctx, Confirmation{By: by, Target: target})
}

func (s *Store) add(ctx context.Context, added Confirmation) error {
	added.At = time.Now().UTC()
	return s.lease.Edit(ctx, func(text string) string { return encode(append(decode(text), added)) })
}

// Read returns the confirmations.
func (s *Store) Read(ctx context.Context) ([]Confirmation, error) {
	text, err := s.lease.Read(ctx)
	return decode(text), err
}

// Settle marks the result of Read as Taken, and removes its names except the open ones. It does not change later confirmations.
func (s *Store) Settle(ctx context.Context, read []Confirmation, open []Name) error {
	isOpen := make(map[Name]bool, len(open))
	for _, n := range open {
		isOpen[n] = true
	}
	return s.lease.Edit(ctx, func(text string) string {
		var remaining []Confirmation
		for _, c := range decode(text) {
			if slices.ContainsFunc(read, func(r Confirmation) bool { return r.By == c.By && r.At.Equal(c.At) }) {
				c = c.with(slices.DeleteFunc(c.Names(), func(n Name) bool { return !isOpen[n] }))
				c.Taken = true
			}
			if len(c.Hosts) > 0 || c.Target != "" && !c.Taken {
				remaining = append(remaining, c)
			}
		}
		return encode(remaining)
	})
}

// decode returns the confirmations in a text. One that cannot be read completely confirms nothing.
func decode(text string) (all []Confirmation) {
	if err := json.Unmarshal([]byte(text), &all); err != nil {
		return nil
	}
	return all
}

func encode(all []Confirmation) string {
	if len(all) == 0 {
		return ""
	}
	text, _ := json.Marshal(all) // the type has nothing that cannot be encoded
	return string(text)
}
