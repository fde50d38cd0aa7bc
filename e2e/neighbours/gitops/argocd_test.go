package gitops_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack/argohealth"
)

// argoCD is an Application with automatic pruning, and with the manual's health checks.
type argoCD struct {
	*journey
	rendered []object
	tracked  map[string]object // what it would prune, by ID
}

func newArgoCD(j *journey) tool { return &argoCD{journey: j, tracked: map[string]object{}} }

func (a *argoCD) apply(ctx context.Context, timeout time.Duration, set []string) error {
	args := []string{
		"template", release.Release, a.Package.Dir, "--namespace", a.example, "--include-crds", "--kube-version=1.36.0",
		"--values", a.exampleFile(),
	}
	for _, value := range set {
		args = append(args, "--set-json", value)
	}
	manifest, err := a.Helm(ctx, args...)
	a.must(err)
	a.rendered, err = parse(manifest)
	a.must(err)

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := a.runHooks(ctx, "pre-install", "pre-upgrade"); err != nil {
		return err
	}
	if err := a.sync(ctx); err != nil {
		return err
	}
	return a.runHooks(ctx, "post-install", "post-upgrade")
}

// sync applies the objects in the order of their waves, and prunes in the reverse order. Each wave waits for the one before.
func (a *argoCD) sync(ctx context.Context) error {
	wanted := where(a.rendered, func(u object) bool { return u.GetAnnotations()["helm.sh/hook"] == "" })
	unwanted := maps.Clone(a.tracked)
	for _, u := range wanted {
		delete(unwanted, idOf(u))
		if u.GetKind() != "CustomResourceDefinition" {
			a.tracked[idOf(u)] = u
		}
	}
	isLast := func(u object) bool { return u.GetAnnotations()["argocd.argoproj.io/sync-options"] == "PruneLast=true" }
	obsolete := slices.Collect(maps.Values(unwanted))
	pruned := waves(where(obsolete, func(u object) bool { return !isLast(u) }))
	slices.Reverse(pruned)

	applied := waves(wanted)
	for i := range max(len(applied), len(pruned)) {
		var err error
		if i < len(pruned) {
			err = a.delete(ctx, pruned[i])
		}
		if i < len(applied) && err == nil {
			err = a.create(ctx, applied[i])
		}
		if err != nil {
			return err
		}
	}
	return a.delete(ctx, where(obsolete, isLast))
}

// forget deletes the Application without its objects. Argo CD runs the pre-delete hooks nevertheless.
func (a *argoCD) forget(ctx context.Context) error {
	clear(a.tracked)
	return a.runHooks(ctx, "pre-delete")
}

func (a *argoCD) remove(ctx context.Context) error {
	err := a.runHooks(ctx, "pre-delete")
	for _, wave := range slices.Backward(waves(slices.Collect(maps.Values(a.tracked)))) {
		err = errors.Join(err, a.delete(ctx, wave))
	}
	return err
}

func (a *argoCD) runHooks(ctx context.Context, events ...string) error {
	hooks := where(a.rendered, func(u object) bool {
		return slices.ContainsFunc(events, func(event string) bool { return strings.Contains(u.GetAnnotations()["helm.sh/hook"], event) })
	})
	withPolicy := func(objects []object, policy string) []object {
		return where(objects, func(u object) bool { return strings.Contains(u.GetAnnotations()["helm.sh/hook-delete-policy"], policy) })
	}
	for _, wave := range waves(hooks) {
		if err := errors.Join(a.delete(ctx, withPolicy(wave, "before-hook-creation")), a.create(ctx, wave)); err != nil {
			return errors.Join(err, a.delete(ctx, withPolicy(hooks, "hook-failed")))
		}
	}
	return a.delete(ctx, withPolicy(hooks, "hook-succeeded"))
}

// waves groups objects by their sync wave, which is by default the weight of a hook.
func waves(objects []object) (all [][]object) {
	byWave := map[int][]object{}
	for _, u := range objects {
		wave, _ := strconv.Atoi(cmp.Or(u.GetAnnotations()["argocd.argoproj.io/sync-wave"], u.GetAnnotations()["helm.sh/hook-weight"]))
		byWave[wave] = append(byWave[wave], u)
	}
	for _, wave := range slices.Sorted(maps.Keys(byWave)) {
		all = append(all, byWave[wave])
	}
	return all
}

// create applies objects, and waits until all are healthy, or one is degraded.
func (a *argoCD) create(ctx context.Context, objects []object) error {
	for _, u := range objects {
		err := poll(ctx, func() error { // a new CRD needs a moment
			return a.api.Apply(ctx, client.ApplyConfigurationFromUnstructured(u.DeepCopy()), client.FieldOwner("argocd"), client.ForceOwnership)
		})
		if err != nil {
			return err
		}
	}
	var degraded error
	err := poll(ctx, func() (waiting error) {
		for _, u := range objects {
			live := u.DeepCopy()
			if err := a.api.Get(ctx, client.ObjectKeyFromObject(u), live); err != nil {
				return err
			}
			health, err := argohealth.Of(live)
			a.must(err)
			switch health {
			case argohealth.Degraded:
				degraded = fmt.Errorf("%s is degraded: %v", idOf(u), live.Object["status"])
			case argohealth.Progressing:
				waiting = fmt.Errorf("%s is progressing: %v", idOf(u), live.Object["status"])
			case argohealth.Healthy:
			}
		}
		return waiting
	})
	return errors.Join(degraded, err)
}

// delete deletes objects in the foreground, and waits until they are gone.
func (a *argoCD) delete(ctx context.Context, objects []object) error {
	for _, u := range objects {
		delete(a.tracked, idOf(u))
		err := a.api.Delete(ctx, u.DeepCopy(), client.PropagationPolicy(metav1.DeletePropagationForeground))
		if client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return poll(ctx, func() error {
		for _, u := range objects {
			if err := a.api.Get(ctx, client.ObjectKeyFromObject(u), u.DeepCopy()); !apierrors.IsNotFound(err) {
				return errors.Join(fmt.Errorf("%s is not deleted", idOf(u)), err)
			}
		}
		return nil
	})
}
