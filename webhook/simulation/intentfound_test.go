package simulation

import (
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/config"
)

// sixIngresses returns a history in which more than three deletions exceed the limit. Namespace a has grafana, careers and billing, and
// namespace b has support, wiki and download.
func sixIngresses(steps ...intent) *intentHistory {
	h := &intentHistory{
		Installation: installation{Sources: []string{"ingress"}, Owner: "spoke"},
		Rails: config.Rails{
			MaxDeleteShare: 0.5, MaxDeleteMin: 1, DeleteAfter: longestDeleteAfter, KeepAddresses: 3 * time.Minute, LeaveOutAfter: time.Minute,
		},
		Rewrites: true, Steps: steps,
	}
	for i, name := range workloadNames()[:6] {
		h.Workloads = append(h.Workloads, workload{Name: name, Kind: "ingress", Namespace: namespaces()[i/3]})
	}
	return h
}

func (h *intentHistory) where(change func(*intentHistory)) *intentHistory {
	change(h)
	return h
}

func deleting(names ...string) intent { return intent{Action: deleteObjects, Workloads: names} }

// deletingMost exceeds the limit in both namespaces, and leaves billing and download.
func deletingMost() intent { return deleting("grafana", "careers", "support", "wiki") }

func hidingBy(how hiding, names ...string) intent {
	return intent{Action: makeInternal, Value: string(how), Workloads: names}
}

func editing(m mistake) intent { return intent{Action: makeMistake, Value: string(m)} }

func (step intent) thenWaiting(d time.Duration) intent {
	step.Wait = d
	return step
}

func intentHistories() map[string]*intentHistory {
	const long = 3 * time.Minute // afterwards, a block is no longer recent
	blocked := deletingMost().thenWaiting(long)
	restart, confirmAll, confirmA := intent{Action: restartLeader}, intent{Action: confirm}, intent{Action: confirm, Value: "a"}
	restoreAll := intent{Action: applyObjects, Workloads: workloadNames()}
	hasTwoReplicas := func(h *intentHistory) { h.Installation.TwoReplicas = true }
	hasOneService := func(h *intentHistory) {
		h.Installation.Sources, h.Workloads[4].Kind = []string{"ingress", "service"}, "service"
	}
	toClusterIP := intent{Action: setServiceType, Value: "ClusterIP", Workloads: []string{"wiki"}}
	hasOneRoute := func(h *intentHistory) {
		h.Installation.Sources, h.Rewrites = []string{"gateway-httproute"}, false
		h.Workloads = []workload{{Name: "wiki", Kind: "httproute", Namespace: "a"}}
	}
	deleteAll := deleting(workloadNames()...) // afterwards, no object shows that an edit is wrong
	onWiki := func(a action, value string) intent {
		return intent{Action: a, Value: value, Workloads: []string{"wiki"}}
	}
	return map[string]*intentHistory{
		"an excluded name gets a label": sixIngresses(deleteAll, editing(mistypedRule), restoreAll, hidingBy(byLabel, "wiki")),
		"an excluded name gets an annotation after a restart": sixIngresses(deleteAll, editing(mistypedRule), restoreAll,
			restart.thenWaiting(15*time.Second), hidingBy(byAnnotation, "wiki")),
		"an excluded name gets a drop rule": sixIngresses(deleteAll, editing(mistypedRule), restoreAll, hidingBy(byHostList, "wiki")),
		"a name that was internal during a typing error gets a drop rule": sixIngresses(hidingBy(byLabel, workloadNames()...),
			editing(mistypedRule), onWiki(makePublic, ""), hidingBy(byHostList, "wiki")),
		"a deleted name still counts after its object has returned without it": sixIngresses(onWiki(pause, ""),
			deleting("wiki").thenWaiting(15*time.Second), onWiki(applyObjects, ""),
			intent{Action: rename, Workloads: []string{"support", "download"}}).where(func(h *intentHistory) {
			h.Workloads, h.Rails.MaxDeleteMin, h.Rails.DeleteAfter = h.Workloads[3:], 2, 10*time.Second
			h.Installation.MaxWait, h.Rails.MaxDeleteShare = 10*time.Second, 0.25
		}),
		"a new leader knows the confirmation of waiting deletions": sixIngresses(deleting("grafana", "careers", "support"), confirmAll,
			onWiki(rename, ""), restart).where(hasTwoReplicas).where(func(h *intentHistory) {
			h.Workloads, h.Rails.MaxDeleteMin, h.Installation.MaxWait = slices.Delete(h.Workloads[:5], 2, 3), 3, 10*time.Second
		}),
		"a waiting deletion is blocked after a restart, just before its confirmation is read": sixIngresses(deleting("grafana"),
			restart.thenWaiting(time.Second), confirmAll, hidingBy(byAnnotation, "careers", "billing")).where(func(h *intentHistory) {
			h.Workloads, h.Rails.MaxDeleteMin, h.Installation.StateLease = h.Workloads[:3], 2, true
		}),
		"a mistyped rule releases no blocked exclusion": sixIngresses(hidingBy(byLabel, workloadNames()...), confirmA.thenWaiting(long),
			deleting("support", "download").thenWaiting(long), editing(mistypedRule).thenWaiting(long)),
		"objects return before their confirmation is read": sixIngresses(blocked, confirmAll, restoreAll, blocked).
			where(func(h *intentHistory) { h.Installation.MaxWait = 10 * time.Second }),
		"a move extends a block just before its confirmation": sixIngresses(deleting("grafana", "careers", "billing", "support"),
			onWiki(moveObjects, "a"), confirmAll).where(func(h *intentHistory) {
			h.Installation.MaxWait, h.Workloads[5].Deleted = 10*time.Second, true
		}),
		"a paused object is replaced by one with another host": sixIngresses(onWiki(pause, ""), onWiki(removeAddress, ""), onWiki(rename, ""),
			onWiki(moveObjects, "c").thenWaiting(long)),
		"a lost address family makes deletions exceed the limit": sixIngresses(deleting("grafana", "careers", "support"),
			onWiki(setServiceType, "NodePort")).where(hasOneService).where(func(h *intentHistory) {
			h.Rewrites, h.Workloads[4].DualStack, h.Workloads[5].Deleted = false, true, true
		}),

		"a route returns with another host after a restart": sixIngresses(intent{Action: rename, Workloads: []string{"wiki"}},
			deleting("wiki"), restart, intent{Action: applyObjects, Workloads: []string{"wiki"}}).where(hasOneRoute),

		"a rejected route is deleted": sixIngresses(restart, intent{Action: removeAddress, Workloads: []string{"wiki"}}, deleting("wiki")).
			where(hasOneRoute).where(func(h *intentHistory) {
			h.Installation.MaxWait, h.Rails.DeleteAfter = 10*time.Second, 10*time.Second
			h.Workloads = append(h.Workloads, workload{Name: "login", Kind: "httproute", Namespace: "b"})
		}),

		"a paused route is deleted after a mistyped filter was corrected": sixIngresses(
			intent{Action: removeAddress, Workloads: []string{"wiki"}}, editing(mistypedFilter),
			intent{Action: pause, Workloads: []string{"wiki"}}, intent{Action: revertMistake}, deleting("wiki")).where(hasOneRoute),

		"a confirmed exclusion loses its address": sixIngresses(hidingBy(byLabel, "grafana", "careers", "support", "wiki"), confirmAll,
			onWiki(removeAddress, "")),

		"a blocked name without an address is made public, and internal again": sixIngresses(onWiki(removeAddress, ""),
			hidingBy(byLabel, "wiki", "support"), intent{Action: makePublic, Workloads: []string{"support", "wiki"}}, hidingBy(byHostList, "wiki")).
			where(func(h *intentHistory) {
				h.Workloads, h.Rewrites, h.Rails.MaxDeleteMin = h.Workloads[3:5], false, 2
				h.Workloads[0].Namespace, h.Workloads[1].DualStack = "a", true
			}),

		"one namespace is confirmed":         sixIngresses(blocked, confirmA.thenWaiting(long)),
		"a confirmation survives a restart":  sixIngresses(blocked, confirmA, restart.thenWaiting(long)),
		"a confirmation survives the leader": sixIngresses(blocked, confirmA, restart.thenWaiting(long)).where(hasTwoReplicas),
		"a confirmation is used only once":   sixIngresses(blocked, confirmAll.thenWaiting(time.Minute), restoreAll, blocked),
		"some objects are restored": sixIngresses(blocked, intent{Action: applyObjects, Workloads: []string{"grafana", "careers", "wiki"}},
			restart.thenWaiting(long)),
		"a mistyped rule is meant":   sixIngresses(editing(mistypedRule), confirmA, restart.thenWaiting(long)),
		"a mistyped filter is meant": sixIngresses(editing(mistypedFilter).thenWaiting(long), confirmA.thenWaiting(2*long)),
		"a paused name is not confirmed with a mistyped rule": sixIngresses(editing(mistypedRule),
			intent{Action: pause, Workloads: []string{"wiki"}}, confirmAll.thenWaiting(long)),
		"a deletion waits while other names are confirmed": sixIngresses(editing(privateTarget), deleting("grafana", "careers", "billing"),
			confirmAll, restart.thenWaiting(long)).where(func(h *intentHistory) {
			// With a name that only the internal view has, the deletions exceed the limit there, and are confirmed, too.
			h.Workloads = append(h.Workloads, workload{Name: "forum", Kind: "ingress", Namespace: "a", HiddenBy: byLabel})
			h.Steps[1].Workloads = append(h.Steps[1].Workloads, "forum")
		}),
		"filtered names are confirmed together with an edit that excludes them": sixIngresses(editing(privateTarget),
			intent{Action: filterOut, Workloads: []string{"grafana", "careers", "support", "wiki"}}, confirmAll, restart).
			where(func(h *intentHistory) { h.Installation.StateLease = true }),
		"a Service becomes a ClusterIP": sixIngresses(toClusterIP).where(hasOneService),
		"a blocked ClusterIP is paused and resumed": sixIngresses(deleting("grafana", "careers", "support"), toClusterIP,
			intent{Action: pause, Workloads: []string{"wiki"}, Wait: long}, intent{Action: resume, Workloads: []string{"wiki"}}).
			where(hasOneService),
		"a private target excludes a confirmed ClusterIP": sixIngresses(deleting("grafana", "careers", "support"), toClusterIP, confirmAll,
			editing(privateTarget)).where(hasOneService),
		"many ClusterIPs are confirmed together with a private target": sixIngresses(
			intent{Action: toClusterIP.Action, Workloads: []string{"grafana", "careers", "support", "wiki"}}, editing(privateTarget), confirmAll).
			where(func(h *intentHistory) {
				for i := range h.Workloads {
					if h.Workloads[i].Name != "billing" {
						h.Workloads[i].Kind = "service"
					}
				}
				hasOneService(h)
			}),
		"a confirmed ClusterIP is deleted": sixIngresses(deleting("grafana", "careers", "support"), toClusterIP.thenWaiting(long), confirmAll,
			deleting("wiki")).where(hasOneService),
		"a private target is meant": sixIngresses(editing(privateTarget), confirmA, restart.thenWaiting(long)),

		"a name is made internal beside blocked deletions": sixIngresses(blocked, hidingBy(byLabel, "billing")),
		"a name is made internal beside other exclusions": sixIngresses(editing(privateTarget), intent{Action: confirm, Value: "b"},
			intent{Action: filterOut, Workloads: []string{"grafana", "careers", "billing"}}, hidingBy(byHostList, "billing")).
			where(func(h *intentHistory) { h.Installation.MaxWait, h.Rails.MaxDeleteMin = 10*time.Second, 2 }),
		"a confirmation covers a filtered name that only exceeds the limit later": sixIngresses(onWiki(filterOut, ""),
			hidingBy(byLabel, "support").thenWaiting(80*time.Second), deleting("support"), confirmAll).
			where(func(h *intentHistory) { h.Workloads, h.Rails.MaxDeleteMin = h.Workloads[3:5], 2 }),
		"a name is made internal after a restart":          sixIngresses(blocked, restart, hidingBy(byLabel, "billing")),
		"a name is made internal beside waiting deletions": sixIngresses(deleting("grafana", "careers", "wiki"), hidingBy(byClass, "billing")),
		"a blocked name is made internal after a restart":  sixIngresses(editing(mistypedFilter), restart, hidingBy(byLabel, "billing")),
		"a restored object is deleted after a restart":     sixIngresses(blocked, restart, restoreAll, deleting("wiki")),
		"a restored object is deleted before a restart":    sixIngresses(deletingMost(), restoreAll, deleting("wiki"), restart),
		"an object is deleted after a restart":             sixIngresses(blocked, restart, deleting("billing")),
		"a deletion waits during a restart":                sixIngresses(blocked, deleting("billing"), restart),
		"a deletion waits while a filter is mistyped":      sixIngresses(blocked, deleting("billing"), editing(mistypedFilter)),
		"a name that a private target has blocked is made internal": sixIngresses(editing(privateTarget), deletingMost(), restoreAll,
			hidingBy(byAnnotation, "wiki")),
		"a name that a private target has blocked is made internal after a restart": sixIngresses(editing(privateTarget), deletingMost(),
			restoreAll, restart, hidingBy(byAnnotation, "wiki")),
		"a host leaves the list of a rule with a private target": sixIngresses(editing(privateTarget), hidingBy(byHostList, "billing")).
			where(func(h *intentHistory) { h.ListsPublic = true }),
		"a host leaves the list of a mistyped rule": sixIngresses(editing(mistypedRule), hidingBy(byHostList, "billing")).
			where(func(h *intentHistory) { h.ListsPublic = true }),
	}
}

func TestRegressionIntentsArrive(t *testing.T) {
	t.Setenv("POD_NAMESPACE", "dns")
	for description, h := range intentHistories() {
		t.Run(description, func(t *testing.T) {
			if found := simulateIntents(t, h, slog.New(slog.DiscardHandler)); len(found) > 0 {
				t.Errorf("violates %q: %s\n%s", found[0].property, found[0].message, h)
			}
		})
	}
}
