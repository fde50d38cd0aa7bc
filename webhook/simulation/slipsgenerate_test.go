package simulation

import (
	"math/rand/v2"
	"slices"
	"time"
)

// slipHistory is a cluster with the default settings and many names, and what goes wrong in it. Each step ends with all objects restored.
type slipHistory struct {
	Apps, HostsPerApp int  `shrink:"never"`
	KeepsAddresses    bool // the public view has the objects' own addresses, and not the hub's
	Elected           bool
	DeploysAfterEdit  bool            // the objects arrive just after a harmless edit
	Foreign           []foreignRecord `shrink:"whole"`
	Steps             []slip
}

// slip has one of its fields, besides Edit.
type slip struct {
	Mistake  *massMistake
	Restore  *clusterRestore
	Edit     bool // a harmless edit comes first
	Dropped  bool // a rule that is too wide drops all names
	Mistyped bool // an edit misspells the class in the public rule
	Copy     bool // a second cluster gets the same values
}

// massMistake is a change that a pipeline applies to one object after the other.
type massMistake struct {
	Causes  []cause // the objects take turns
	Apps    int     `shrink:"never"`
	Gap     time.Duration
	Lasting bool // the webhook has found the records, and so their names are not short-lived
	Pause   bool // afterwards, the last object is paused and resumed
	Restart bool // afterwards, the webhook restarts
}

type cause string

const (
	wrongClass     cause = "wrong class"
	privateAddress cause = "private address"
	deletedObject  cause = "deleted"
)

// clusterRestore is the loss of all objects. The webhook's pod returns first.
type clusterRestore struct {
	IsNewCluster bool          // namespace kube-system has another UID
	HasLease     bool          // the Lease is restored before the pod
	Delay, Gap   time.Duration // before the first object, and between objects
	Missing      int           // how many objects the backup lacks
	Rival        bool          // an older object in another namespace requests a name, and is restored first
	Restart      bool          // the webhook restarts before the objects arrive
}

func (h *slipHistory) String() string { return compact(slipFields(*h)) }

// slipFields is a slipHistory without the method String.
type slipFields slipHistory

func (h *slipHistory) valid() bool {
	return !slices.ContainsFunc(h.Steps, func(s slip) bool {
		m := s.Mistake
		return m != nil && (len(m.Causes) == 0 || slices.Contains(m.Causes, privateAddress) && !h.KeepsAddresses)
	})
}

func generateSlips(seed uint64) *slipHistory {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 11))}
	h := &slipHistory{Apps: 2 + g.IntN(11), HostsPerApp: pick(g, 1, 3, 3, 4, 6), KeepsAddresses: g.chance(50), Elected: g.chance(15)}
	for _, server := range some(g, g.IntN(3), internalServer, publicServer) {
		h.Foreign = append(h.Foreign, pick(g,
			foreignRecord{server, slipHost(0, 0), "TXT", "site-verification=1"},
			foreignRecord{server, "manual." + parentZone, "A", "198.18.0.1"},
			foreignRecord{server, textHost, "A", "198.18.0.1"},
		))
	}

	causes := []cause{wrongClass, deletedObject}
	if h.KeepsAddresses {
		causes = append(causes, privateAddress)
	}
	gap := func() time.Duration { return time.Duration(pick(g, 0, 0, 1, 5, 20, 35)) * time.Second }
	for range pick(g, 1, 1, 2) {
		wrong := slip{Mistake: &massMistake{
			Causes: some(g, pick(g, 1, 1, 2), causes...), Apps: pick(g, h.Apps, 1+g.IntN(h.Apps)), Gap: gap(),
			Pause: g.chance(30), Restart: g.chance(20),
		}}
		restored := slip{Restore: &clusterRestore{
			IsNewCluster: g.chance(15), HasLease: g.chance(30), Delay: pick(g, 0, 75*time.Second, 3*time.Minute), Gap: gap() / 2,
			Missing: pick(g, 0, 0, 0, 1), Rival: g.chance(40), Restart: g.chance(25),
		}}
		copied := slip{Copy: g.chance(60)}
		h.Steps = append(h.Steps, pick(g, wrong, wrong, wrong, wrong, restored, restored, restored, slip{Mistyped: true}, copied))
	}
	for i := range h.Steps {
		s := &h.Steps[i]
		if s.Mistake != nil {
			s.Mistake.Lasting = g.chance(60)
		}
		if s.Edit = g.chance(40); s.Mistake == nil && s.Restore == nil && !s.Mistyped && !s.Copy || s.Mistyped && g.chance(50) {
			s.Dropped, s.Mistyped = true, false
		}
	}
	h.DeploysAfterEdit = g.chance(40)
	return h
}
