package rollout

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/coredns/corefile-migration/migration"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/rollout"
	"github.com/spokedns/spokedns/e2e/stack"
)

// Other programs restart CoreDNS, migrate the Corefile and revert our edits. The subtests share one cluster.
func TestRolloutToleratesOutsideChanges(t *testing.T) {
	l := newLocalCluster(t)
	t.Run("minimal permissions suffice to plan and to apply without the load gate", l.minimalPermissions)
	t.Run("forwarding rules are applied and removed", l.appliesAndRemoves)
	t.Run("an upstream outage causes no edit", l.outage)
	t.Run("a restarted CoreDNS is reported as loaded", l.survivesRestart)
	t.Run("an interrupted rollout is resumed", l.resumesRollout)
	t.Run("a migration that drops comments leads to no second block", l.migrated)
	t.Run("repeated reverts are reported as a conflict and stop the edits", l.reverted)
	t.Run("the load gate uses a local CoreDNS where pods cannot run", l.processGate)
	t.Run("removal restores the original Corefile", l.removed)
}

func (l *localCluster) appliesAndRemoves(t *testing.T) {
	e := l.engine(t, rollout.Options{})
	r := l.apply(t, e, l.desired())
	t.Log(show(r))
	checkConditions(t, r, healthyConditions())
	if r.Converged == 0 || r.LoadedReplicas != 1 || !strings.HasPrefix(r.Hash, "sha512:") {
		t.Error("want one replica loaded, with a hash and a time")
	}

	r = l.apply(t, e, l.desired())
	if r.Changed {
		t.Error("the second Apply changed something")
	}
	checkConditions(t, r, healthyConditions())

	r, err := e.Remove(t.Context(), l.cluster())
	if err != nil {
		t.Fatal(err)
	}
	checkConditions(t, r, map[string]string{rollout.Applied: "False/Removed", rollout.Loaded: "True", rollout.Degraded: "False"})
	if got := l.corefile(t); got != l.original {
		t.Errorf("want the original, got\n%s", got)
	}
	_, err = l.api.CoreV1().Secrets("kube-system").Get(t.Context(), rollout.SecretName, metav1.GetOptions{})
	if !apierrors.IsNotFound(err) {
		t.Errorf("reading the state Secret returns %v, want that it does not exist", err)
	}
}

func (l *localCluster) outage(t *testing.T) {
	e := l.engine(t, rollout.Options{})
	checkConditions(t, l.apply(t, e, l.desired()), healthyConditions())
	before := l.corefile(t)

	l.upstream.stop()
	// Cached names still resolve without the upstream, so probe a name that was never queried.
	w := l.desired()
	w.Probe = []string{"other.w1." + baseDomain}
	r, err := e.Check(t.Context(), l.cluster(), w)
	if err != nil {
		t.Fatal(err)
	}
	checkConditions(t, r, map[string]string{
		rollout.Resolving: "False/UpstreamsFailing",
		rollout.Degraded:  "False",
		rollout.Applied:   "True",
		rollout.Loaded:    "True",
	})

	r = l.apply(t, e, w)
	if r.Changed || r.RolledBack != "" || l.corefile(t) != before {
		t.Errorf("the outage led to an edit: %s", show(r))
	}

	// The upstream returns, and keeps running for the later subtests.
	l.upstream = startUpstream(l.parentTest, l.upstream.addr,
		map[string]string{"app.w1." + baseDomain: "172.18.201.1", "other.w1." + baseDomain: "172.18.201.2"})
	err = stack.Eventually(t.Context(), stack.Patience, func(ctx context.Context) error {
		r, err := e.Check(ctx, l.cluster(), w)
		if err == nil && !r.Is(rollout.Resolving) {
			err = errors.New(r.Condition(rollout.Resolving).Message)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

func (l *localCluster) survivesRestart(t *testing.T) {
	e := l.engine(t, rollout.Options{})
	checkConditions(t, l.apply(t, e, l.desired()), healthyConditions())
	l.killCoreDNS() // a crash: the same pod, another process, and no reload since
	l.awaitLoadedAndResolving(t, e)
}

func (l *localCluster) awaitLoadedAndResolving(t *testing.T, e *rollout.Engine) {
	t.Helper()
	err := stack.Eventually(t.Context(), stack.Patience, func(ctx context.Context) error {
		r, err := e.Check(ctx, l.cluster(), l.desired())
		if err != nil {
			return err
		}
		if !r.Is(rollout.Loaded) || !r.Is(rollout.Resolving) {
			return errors.New(show(r))
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// secondZone exists in the upstream, and has no records.
const secondZone = "second.example"

// resumesRollout adds a zone, and cancels Apply right after its write. A new engine must finish the rollout without writing again.
func (l *localCluster) resumesRollout(t *testing.T) {
	w := l.desired()
	w.Forwards[0].Zones = append(w.Forwards[0].Zones, secondZone)
	ctx, stop := context.WithCancel(t.Context())
	e := l.engine(t, rollout.Options{Notify: onWritten(stop)})
	if r, err := e.Apply(ctx, l.cluster(), w); !errors.Is(err, context.Canceled) {
		t.Fatalf("want Apply to be canceled, got %v\n%s", err, show(r))
	}

	var reasons []rollout.EventReason
	e = l.engine(t, rollout.Options{Notify: func(_ string, e rollout.Event) { reasons = append(reasons, e.Reason) }})
	r := l.apply(t, e, w)
	checkConditions(t, r, healthyConditions())
	if r.Changed || len(reasons) != 1 || reasons[0] != rollout.EventLoaded {
		t.Errorf("want the roll-out followed to its end and nothing written, got changed %t and %v", r.Changed, reasons)
	}
}

// migrated rewrites the Corefile as an upgrade by kubeadm does, which drops the comment that marks our block.
func (l *localCluster) migrated(t *testing.T) {
	e := l.engine(t, rollout.Options{})
	checkConditions(t, l.apply(t, e, l.desired()), healthyConditions())

	const migrateDeprecations = true
	migrated, err := migration.Migrate("1.8.6", "1.12.1", l.corefile(t), migrateDeprecations)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(migrated, "#") {
		t.Fatal("the migration keeps comments; there is nothing to prove")
	}

	l.writeCorefileAs(t, "kubeadm", migrated)
	if r := l.apply(t, e, l.desired()); r.Changed || !r.Is(rollout.Applied) {
		t.Errorf("want the block to be recognized without its marker comment: %s", show(r))
	}
	l.awaitLoadedAndResolving(t, e)
	if n := strings.Count(l.corefile(t), baseDomain+":"); n != 1 {
		t.Errorf("want one block, got %d:\n%s", n, l.corefile(t))
	}

	if _, err := e.Remove(t.Context(), l.cluster()); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(l.corefile(t), baseDomain) {
		t.Errorf("something of ours is left:\n%s", l.corefile(t))
	}
	l.writeCorefileAs(t, "kubeadm", l.original)
}

// reverted lets an add-on manager restore its own Corefile. The engine writes its block again twice, and gives up at the third revert.
func (l *localCluster) reverted(t *testing.T) {
	var conflicts int
	opts := rollout.Options{Notify: func(_ string, e rollout.Event) {
		if e.Reason == rollout.EventConflict {
			conflicts++
		}
	}}
	checkConditions(t, l.apply(t, l.engine(t, opts), l.desired()), healthyConditions())

	const toleratedReverts = 2
	for range toleratedReverts {
		l.writeCorefileAs(t, "addon-manager", l.original)
		r := l.apply(t, l.engine(t, opts), l.desired()) // a new engine must read the count from the cluster
		checkConditions(t, r, healthyConditions())
	}

	l.writeCorefileAs(t, "addon-manager", l.original)
	r := l.apply(t, l.engine(t, opts), l.desired())
	t.Log(r.Condition(rollout.Conflict).Message)
	checkConditions(t, r, map[string]string{rollout.Conflict: "True", rollout.Applied: "False/GivenWay", rollout.Degraded: "False"})
	namesOtherWriter := strings.Contains(r.Condition(rollout.Conflict).Message, "addon-manager")
	wasEdited := r.Changed || l.corefile(t) != l.original
	if wasEdited || !namesOtherWriter || conflicts != 1 {
		t.Errorf("want no edit and one conflict that names the other writer: %d conflicts, %s", conflicts, show(r))
	}

	r = l.apply(t, l.engine(t, opts), l.desired())
	if r.Changed || !r.Is(rollout.Conflict) || conflicts != 1 {
		t.Errorf("want no edit and no new conflict on the next Apply: %s", show(r))
	}

	// Any new value of Attempt makes the engine try again.
	w := l.desired()
	w.Attempt = "the add-on manager was told"
	checkConditions(t, l.apply(t, l.engine(t, opts), w), healthyConditions())
}

// processGate makes the engine test each Corefile in a local CoreDNS process before it writes: first a faulty one, then a valid one.
func (l *localCluster) processGate(t *testing.T) {
	program, err := stack.Tool("coredns")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := l.engine(t, rollout.Options{}).Remove(t.Context(), l.cluster()); err != nil {
		t.Fatal(err)
	}

	w := l.desired()
	w.Gate = rollout.GateRequire
	e := l.engine(t, rollout.Options{Command: []string{program}, Planner: faultyPlanner(withInvalidPolicy), Trial: 5 * time.Second})
	r := l.apply(t, e, w)
	checkConditions(t, r, map[string]string{rollout.Validated: "False/LoadGate", rollout.Applied: "False/Refused"})
	t.Log(r.Condition(rollout.Validated).Message)
	if !strings.Contains(r.Condition(rollout.Validated).Message, "no-such-policy") || l.corefile(t) != l.original {
		t.Errorf("want the error message of CoreDNS, and nothing written: %s", show(r))
	}

	e = l.engine(t, rollout.Options{Command: []string{program}, Trial: 5 * time.Second})
	r = l.apply(t, e, w)
	checkConditions(t, r, healthyConditions())
	checkConditions(t, r, map[string]string{rollout.Validated: "True/LoadGate"})
}

func (l *localCluster) removed(t *testing.T) {
	if _, err := l.engine(t, rollout.Options{}).Remove(t.Context(), l.cluster()); err != nil {
		t.Fatal(err)
	}
	if got := l.corefile(t); got != l.original {
		t.Errorf("want the original, got\n%s", got)
	}
}
