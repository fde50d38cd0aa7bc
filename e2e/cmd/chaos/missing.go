package main

import (
	"context"
	"errors"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// deleteRecord deletes the DNSRecord with an object name, which requests a name in a zone.
func (env *environment) deleteRecord(ctx context.Context, zone, object, name string) error {
	manifest := record(zone, object, name, specValueOf(name, "1"))
	if env.deletedRecords == nil {
		env.deletedRecords = map[string]string{}
	}
	env.deletedRecords[objectOf(zone, object)] = manifest
	return env.api.Delete(ctx, manifest)
}

// endWaitForDeleted follows docs/zones/backup.md for the DNSRecords that were deleted around a rebuild, for which the controller would wait
// an hour. It only does that for those that a status names, so the controller must report each record that it keeps.
func (env *environment) endWaitForDeleted(ctx context.Context) error {
	var zones v1alpha1.DNSZoneList
	errs := []error{env.objects.List(ctx, &zones)}
	for i := range zones.Items {
		c := meta.FindStatusCondition(zones.Items[i].Status.Conditions, v1alpha1.Degraded)
		for name, manifest := range env.deletedRecords {
			if c == nil || !strings.Contains(c.Message, "such as "+namespace+"/"+name+"; their records are kept") {
				continue
			}
			if exists := env.objects.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, &v1alpha1.DNSRecord{}) == nil; !exists {
				errs = append(errs, env.api.ApplyYAML(ctx, manifest), sleep.For(ctx, 2*time.Second), env.api.Delete(ctx, manifest))
			}
		}
	}
	return errors.Join(errs...)
}
