// Package treetest builds the states of targets for tests.
package treetest

import (
	"encoding/json"
	"errors"
	"net/netip"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// Reading returns a Tree whose sources all have one reading. It continues before, which may be nil.
func Reading(targets tree.Targets, r tree.Reading, before *tree.Tree) *tree.Tree {
	return tree.New(targets, tree.Input{Read: func(string) tree.Reading { return r }, Now: time.Now()}, before)
}

// NeverAnswered is the state of an address that has failed all its checks.
const NeverAnswered = health.Unchecked

// Checked returns a Tree whose addresses have these states. A failed check has the error "refused".
func Checked(targets tree.Targets, states map[string]health.State) *tree.Tree {
	histories := map[health.State][]bool{
		health.Up: {true}, health.Down: {true, false}, health.Recovering: {true, false, true}, NeverAnswered: {false},
	}
	results := map[string]health.Result{}
	for address, state := range states {
		group, addr := health.Group{Failures: 1}, netip.MustParseAddr(address)
		for _, passes := range histories[state] {
			group.Record(map[netip.Addr]error{addr: map[bool]error{false: errors.New("refused")}[passes], addr.Next(): nil}, time.Now())
		}
		results[address] = group.Results()[address]
	}
	checks := func(string) tree.CheckResults { return tree.CheckResults{ByAddress: results} }
	var passed tree.Memory // the checks of all families have passed before
	for name := range targets {
		_ = json.Unmarshal([]byte(`{"`+name+`": {"hasPassed": [true, true]}}`), &passed) // the text is valid
	}
	return tree.New(targets, tree.Input{Checks: checks, Now: time.Now()}, new(tree.Tree).With(passed))
}
