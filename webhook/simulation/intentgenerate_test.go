package simulation

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/config"
)

// workloadNames returns names of which none looks like a typing error of another.
func workloadNames() []string {
	return []string{"grafana", "careers", "billing", "support", "wiki", "download", "metrics", "login", "forum", "checkout"}
}

func teamNamespaces() []string { return []string{"a", "b", "c"} }

// generateIntents returns the intentHistory of a seed. Its limit on deletions is low, so that a few objects can exceed it.
func generateIntents(seed uint64) *intentHistory {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 3))}
	h := &intentHistory{
		Installation: installation{
			Owner:       "spoke",
			TXTPrefix:   maybe(g, 70, "_owner-%{record_type}."),
			Labelled:    g.chance(60),
			Latency:     maybe(g, 20, 900*time.Millisecond),
			MaxWait:     maybe(g, 90, 10*time.Second),
			IdleWait:    maybe(g, 60, 5*time.Minute),
			TwoReplicas: g.chance(15),
		},
		Rails: config.Rails{
			MaxDeleteShare: pick(g, 0.5, 0.5, 0.25),
			MaxDeleteMin:   pick(g, 2, 2, 3),
			DeleteAfter:    pick(g, 10*time.Second, longestDeleteAfter, longestDeleteAfter),
			KeepAddresses:  pick(g, 100*time.Second, 3*time.Minute),
			LeaveOutAfter:  5 * time.Minute,
		},
		Rewrites: g.chance(50), ListsPublic: g.chance(25), Exclusive: g.chance(80),
	}

	kinds := some(g, pick(g, 1, 2, 2), "ingress", "ingress", "service", "service", "httproute", "crd")
	for _, kind := range slices.Compact(slices.Sorted(slices.Values(kinds))) {
		h.Installation.Sources = append(h.Installation.Sources, claim.Source(kind))
	}
	for _, name := range some(g, pick(g, 4, 6, 8, 10), workloadNames()...) {
		h.Workloads = append(h.Workloads, workload{
			Name: name, Kind: pick(g, kinds...), Namespace: pick(g, "a", "a", "a", "b", "b", "c"),
			DualStack: g.chance(10), Deleted: g.chance(8), HiddenBy: maybe(g, 8, byLabel),
		})
	}

	if g.chance(40) { // The later steps happen beside older blocked deletions.
		most := some(g, len(h.Workloads)*2/3+1, namesOf(h.Workloads)...)
		h.Steps = append(h.Steps, intent{Action: deleteObjects, Workloads: most, Wait: pick(g, 0, 150*time.Second)})
	}
	for range pick(g, 2, 3, 4, 5, 6, 8) {
		h.Steps = append(h.Steps, g.intent(h))
	}
	if g.chance(15) { // Nothing in this history may cause a warning.
		h.Steps = slices.DeleteFunc(h.Steps, func(step intent) bool { return !step.isOrdinary() })
		h.Rails.MaxDeleteMin = 100
	}
	return h
}

func namesOf(all []workload) (names []string) {
	for _, w := range all {
		names = append(names, w.Name)
	}
	return names
}

// intent returns a step that can follow those of a history.
func (g *generator) intent(h *intentHistory) intent {
	s := h.specs()[len(h.Steps)]
	var choices []intent
	// offer adds a step with a weight, if there are workloads to which it applies.
	offer := func(weight int, a action, value string, applies func(workload) bool) {
		needsDeleted := a == applyObjects
		candidates := slices.DeleteFunc(slices.Clone(s.workloads), func(w workload) bool { return w.Deleted != needsDeleted || !applies(w) })
		if len(candidates) > 0 {
			choices = append(choices, slices.Repeat([]intent{{Action: a, Value: value, Workloads: g.selection(candidates)}}, weight)...)
		}
	}
	offerIf := func(isPossible bool, weight int, a action, value string) {
		if isPossible {
			choices = append(choices, slices.Repeat([]intent{{Action: a, Value: value}}, weight)...)
		}
	}

	always := func(workload) bool { return true }
	isService := func(w workload) bool { return w.Kind == "service" }
	offer(5, deleteObjects, "", always)
	offer(4, applyObjects, "", always)
	offer(6, makeInternal, string(pick(g, byLabel, byClass, byAnnotation, byHostList)), func(w workload) bool { return !s.isInternal(w) })
	offer(2, makePublic, "", s.isInternal)
	offer(2, readdress, "", always)
	offer(2, rename, "", always)
	offer(2, moveObjects, pick(g, teamNamespaces()...), always)
	offer(4, setServiceType, pick(g, "LoadBalancer", "NodePort", "ClusterIP", "ExternalName"), isService)
	offer(2, filterOut, "", always)
	offer(2, filterIn, "", func(w workload) bool { return w.Filtered })
	offer(2, removeAddress, "", always)
	offer(2, returnAddress, "", func(w workload) bool { return w.Addressless })
	offer(2, pause, "", always)
	offer(3, resume, "", func(w workload) bool { return w.Paused })
	offerIf(h.Rewrites, 1, moveHub, "")
	offerIf(s.mistake == "", 2, makeMistake, string(pick(g, mistypedRule, mistypedRule, mistypedFilter)))
	offerIf(s.mistake == "" && h.Rewrites, 2, makeMistake, string(privateTarget))
	offerIf(s.mistake != "", 4, revertMistake, "")
	offerIf(true, 5, restartLeader, "")
	offerIf(len(h.Steps) > 0, 7, confirm, maybe(g, 50, teamNamespaces()...))

	step := pick(g, choices...)
	if followsConfirmation := len(h.Steps) > 0 && h.Steps[len(h.Steps)-1].Action == confirm; followsConfirmation && g.chance(35) {
		step = intent{Action: restartLeader}
	}
	step.Wait = time.Duration(pick(g, 0, 0, 0, 1, 15, 45, 80, 150, 330)) * time.Second
	return step
}

// selection returns the names of one workload, a few, those of one namespace, or all.
func (g *generator) selection(candidates []workload) []string {
	namespace := pick(g, candidates...).Namespace
	inNamespace := slices.DeleteFunc(slices.Clone(candidates), func(w workload) bool { return w.Namespace != namespace })
	one := some(g, 1, candidates...)
	return namesOf(pick(g, one, one, one, some(g, 2, candidates...), some(g, len(candidates)/2+1, candidates...), inNamespace, candidates))
}
