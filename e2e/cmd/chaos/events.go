package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// mistakes returns the edits of a DNSRecord that the controller must refuse, by their kind.
func mistakes(zone, name string) map[string]func(*v1alpha1.DNSRecordSpec) {
	all := map[string]func(*v1alpha1.DNSRecordSpec){
		"dot":  func(s *v1alpha1.DNSRecordSpec) { s.Name = name + "." + zone }, // a full name without the final dot
		"zone": func(s *v1alpha1.DNSRecordSpec) { s.Zone.Name = "misspelled" },
		"taken": func(s *v1alpha1.DNSRecordSpec) {
			s.Name = permanent // has an A record, so it cannot have a CNAME
			s.Type = "CNAME"
			s.Values = []string{"elsewhere.example.net."}
		},
	}
	if strings.HasPrefix(zone, "big.") { // only these zones start with unmanaged records
		all["foreign"] = func(s *v1alpha1.DNSRecordSpec) {
			s.Name = "n1" // a record of the other writer
			s.Type = "A"
			s.Values = []string{"198.51.100.1"}
		}
	}
	return all
}

// edit reads the object for a name in a zone into o, and patches it with the change.
func edit[T client.Object](ctx context.Context, env *environment, zone, name string, o T, change func(T)) error {
	if err := env.objects.Get(ctx, client.ObjectKey{Namespace: namespace, Name: objectOf(zone, name)}, o); err != nil {
		return err
	}
	before, _ := o.DeepCopyObject().(client.Object)
	change(o)
	return env.objects.Patch(ctx, o, client.MergeFrom(before))
}

// editZone patches the DNSZone of a zone.
func (env *environment) editZone(ctx context.Context, zone string, change func(*v1alpha1.DNSZone)) error {
	return edit(ctx, env, zone, zoneItself, &v1alpha1.DNSZone{}, change)
}

// mistake edits a DNSRecord so that it is refused. The model does not change, because DNS must not.
func (env *environment) mistake(ctx context.Context, zone, name, kind string) error {
	change := mistakes(zone, name)[kind]
	if change == nil {
		return fmt.Errorf("there is no mistake %q", kind)
	}
	env.model.zones[zone].mistaken[name] = true
	return edit(ctx, env, zone, name, &v1alpha1.DNSRecord{}, func(r *v1alpha1.DNSRecord) { change(&r.Spec) })
}

// typo misspells a field of a DNSZone, "selector" or "policy". It replaces an earlier typo, so with an empty field it only
// corrects the DNSZone.
func (env *environment) typo(ctx context.Context, zone, field string) error {
	e := env.model.zones[zone]
	return env.editZone(ctx, zone, func(z *v1alpha1.DNSZone) {
		// This is the last chance to see whether the controller has noticed the earlier typo. checkStatuses returns the error.
		if hasUnreportedTypo(z, e.group) {
			e.statusErr = errors.New("the status of the DNSZone reported no problem while a field was misspelled")
		}

		z.Spec.DNSSECPolicy = ""
		z.Spec.ServerSelector.MatchLabels["home"] = e.group
		switch field {
		case "selector":
			z.Spec.ServerSelector.MatchLabels["home"] = "misspelled"
		case "policy":
			z.Spec.DNSSECPolicy = "misspelled"
		}
	})
}

// hasUnreportedTypo reports whether a DNSZone of the group has a misspelled field, and yet a healthy status.
func hasUnreportedTypo(z *v1alpha1.DNSZone, group string) bool {
	misspelled := z.Spec.DNSSECPolicy != "" || z.Spec.ServerSelector.MatchLabels["home"] != group
	looksHealthy := isTrue(z.Status.Conditions, v1alpha1.Ready, z) && !isTrue(z.Status.Conditions, v1alpha1.Degraded, z)
	return misspelled && looksHealthy
}

// isTrue reports whether a condition is true for the current version of an object.
func isTrue(conditions []metav1.Condition, kind string, o metav1.Object) bool {
	c := meta.FindStatusCondition(conditions, kind)
	return c != nil && c.Status == metav1.ConditionTrue && c.ObservedGeneration == o.GetGeneration()
}

// checkStatuses returns an error if a status fails, or has failed, to report a problem.
func (env *environment) checkStatuses(ctx context.Context, zone string, e *expected) error {
	errs := []error{e.statusErr}
	for _, name := range slices.Sorted(maps.Keys(e.mistaken)) {
		var r v1alpha1.DNSRecord
		err := env.objects.Get(ctx, client.ObjectKey{Namespace: namespace, Name: objectOf(zone, name)}, &r)
		reportsProblem := r.Status.ObservedGeneration == r.Generation && !isTrue(r.Status.Conditions, v1alpha1.Ready, &r)
		if err == nil && !reportsProblem {
			err = fmt.Errorf("DNSRecord %s is invalid, but its status does not report that: %+v", name, r.Status)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// move makes a zone select the servers of another group.
func (env *environment) move(ctx context.Context, zone, group string) error {
	if err := env.otherWriter.retryPending(ctx); err != nil {
		// Give up the updates that the zone's former servers have not accepted.
		maps.DeleteFunc(env.otherWriter.pending, func(d rrsetRef, _ string) bool { return d.zone == zone })
	}
	env.model.moved(zone, group)
	return env.editZone(ctx, zone, func(z *v1alpha1.DNSZone) {
		z.Spec.ServerSelector.MatchLabels["home"] = group
	})
}

// rebuild replaces all objects of the controller as a restore from a backup does: with new UIDs, in the reverse order of their age, and
// without their statuses. The ConfigMaps are restored as they are.
func (env *environment) rebuild(ctx context.Context) error {
	env.kill(env.controller.Part)
	for _, list := range []client.ObjectList{&v1alpha1.DNSRecordList{}, &v1alpha1.DNSServerList{}, &v1alpha1.DNSZoneList{}} {
		if err := env.recreateAll(ctx, list); err != nil {
			return err
		}
	}
	return env.controller.Restart(ctx)
}

// recreateAll recreates the objects of the list's kind, except those that are being deleted.
func (env *environment) recreateAll(ctx context.Context, list client.ObjectList) error {
	var objects []client.Object
	collect := func(item runtime.Object) error {
		if o, ok := item.(client.Object); ok && o.GetDeletionTimestamp() == nil {
			objects = append(objects, o)
		}
		return nil
	}
	err := env.objects.List(ctx, list)
	err = errors.Join(err, meta.EachListItem(list, collect))

	newestFirst := func(a, b client.Object) int { return b.GetCreationTimestamp().Compare(a.GetCreationTimestamp().Time) }
	slices.SortFunc(objects, newestFirst)
	for _, o := range objects {
		err = errors.Join(err, env.recreate(ctx, o))
	}
	return err
}

// recreate deletes an object and creates it again. It removes the finalizers for the deletion, because the controller is not running.
func (env *environment) recreate(ctx context.Context, o client.Object) error {
	finalizers := o.GetFinalizers()
	o.SetFinalizers(nil)
	if err := errors.Join(env.objects.Update(ctx, o), env.objects.Delete(ctx, o)); err != nil {
		return err
	}
	o.SetFinalizers(finalizers)
	o.SetUID("")
	o.SetResourceVersion("")
	return env.objects.Create(ctx, o) // the API server drops the status
}
