package simulation

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/zonefile"
	"github.com/spokedns/spokedns/webhook/config"
)

// generatePods returns the history of a seed with a local view and two replicas.
// external-dns has --policy=sync, all health checks pass, and no other program writes the zones.
func generatePods(seed uint64) *history {
	h := generate(seed)
	in := &h.Installation
	in.LocalView = true
	in.Policy = "" // with another one, external-dns itself keeps the history
	h.Steps = slices.DeleteFunc(h.Steps, func(s step) bool { return s.Foreign != nil || s.Restore != nil })

	// The owner of a contested name is all that pods must remember, so it needs more histories than generate gives it.
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 2)), history: h}
	if older := h.Objects[0]; g.chance(25) && !older.Excluded {
		h.Config.Names.Exclusive = new(true)
		owner := g.inOtherNamespace(older)
		owner.Name, owner.Addresses = "o150", []string{"10.1.0.150"}
		h.Objects[0].Hosts = []string{"other." + parentZone}
		h.Objects = append(h.Objects, *owner)
		h.Steps = slices.Insert(h.Steps, 0, step{Put: &older, Wait: pick(g, 0, 12*time.Second)})
	}
	for _, s := range h.Steps {
		if s.Put != nil && s.Put.Kind == "ingress" && !s.Put.Templated {
			s.Put.Certificate = maybe(g, 20, "*.apps."+parentZone)
		}
	}
	return h
}

// makeLocal gives a view the backend for a server in the pod, and removes the settings that this backend lacks.
func makeLocal(v *config.View) {
	v.Backend = config.Section{Kind: "file", Settings: &zonefile.Config{Directory: "unused", LocalServer: "ns.*"}}
	v.Zones, v.ZonesFrom = zonesOn(permanentServer), nil
	v.Rules = slices.Clone(v.Rules)
	for i := range v.Rules {
		v.Rules[i].Share = nil
	}
}
