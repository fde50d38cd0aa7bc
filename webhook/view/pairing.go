package view

import (
	"cmp"
	"errors"
	"slices"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/view/write"
)

// Pairing says which external-dns does not belong to a configuration. The webhook reloads its settings, whereas external-dns keeps its
// flags. It would write the zones of one environment with the owner ID of another, and nobody would ever update these records.
//
// The zero value accepts every external-dns, because the configuration need not repeat its flags.
type Pairing struct {
	// Former has the ownership settings that this process has had together with other views or targets.
	Former []ownership.Registry
	// IsForAnotherPod means that this process has started with the configuration of another pod, so it knows no former settings.
	IsForAnotherPod bool
}

var errUnpaired = errors.New("nothing is changed, because external-dns runs with the owner ID or TXT prefix of another configuration: " +
	"restart it with the flags that the setting externalDNS repeats, or correct that setting")

// check returns errUnpaired if changes come from an external-dns that belongs to another configuration than the one with this registry.
func (p Pairing) check(configured ownership.Registry, entries []*write.Entry) error {
	if !p.IsForAnotherPod && len(p.Former) == 0 {
		return nil
	}
	for _, x := range entries {
		isOfFormer := func(former ownership.Registry) bool { return mayComeFrom(former, x) }
		if !mayComeFrom(configured, x) && (p.IsForAnotherPod || slices.ContainsFunc(p.Former, isOfFormer)) {
			return errUnpaired
		}
	}
	return nil
}

// mayComeFrom reports whether an external-dns with a registry could request a change.
func mayComeFrom(r ownership.Registry, x *write.Entry) bool {
	if createsOwnership := x.IsOwnership && x.Old == nil && x.New != nil; !createsOwnership || !r.UsesTXTRecords() {
		return !r.IsOtherOwner(cmp.Or(x.Owner, r.Owner()))
	}
	isItsName := func(typ string) bool { return r.TextName(x.Unit, typ) == x.Key.Name }
	return slices.ContainsFunc(ownership.Types(), isItsName) || r.UntypedTextName(x.Unit) == x.Key.Name
}
