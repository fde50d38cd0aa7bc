package simulation

import (
	"log/slog"
	"testing"
)

// These are shrunk histories in which the simulation of combined targets has found a fault.
func TestFoundHistoriesOfCombinedTargets(t *testing.T) {
	t.Setenv("POD_NAMESPACE", "dns")
	of := func(kind memberKind, number int, members ...member) member {
		return member{Kind: kind, Number: number, Members: members}
	}
	change := func(number int, to sourceCondition) combinedStep {
		return combinedStep{Change: &sourceChange{Number: number, Condition: to}, Wait: timeToFollow}
	}
	unmapped := []ownAddress{unmappedAddress, mappedAddress}
	for name, h := range map[string]*combinedHistory{
		"a name without a mapping keeps its address if the member after nat is down": {
			Target: of(firstMember, 1, of(natMember, 2), of(checkedMember, 3)), Objects: unmapped,
			Steps: []combinedStep{change(3, isDown)},
		},
		"a name without a mapping keeps its address if the member beside nat is down": {
			Target: of(allMember, 1, of(natMember, 2), of(serviceMember, 3)), Objects: unmapped,
			Steps: []combinedStep{change(3, isDeleted)},
		},
		"a failover passes over a reserve that is unknown": {
			Target: of(firstMember, 1, of(firstMember, 2, of(serviceMember, 3), of(lineMember, 4)), of(staticMember, 5)), Objects: unmapped,
			Steps: []combinedStep{change(4, isUnknown), change(3, isDown)},
		},
		"a name without a mapping does not wait for the only member that works again": {
			Target: of(firstMember, 1, of(firstMember, 2, of(natMember, 3), of(serviceMember, 4)), of(serviceMember, 5)), Objects: unmapped,
			Steps: []combinedStep{change(4, isDown), change(4, works), change(5, isDown)},
		},
	} {
		t.Run(name, func(t *testing.T) {
			for _, v := range simulateCombined(t, h, slog.New(slog.DiscardHandler)) {
				t.Errorf("violates %q: %s", v.property, v.message)
			}
		})
	}
}
