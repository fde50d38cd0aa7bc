package content

import (
	"errors"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// ZoneOf returns the DNSZone in spec.zone of a DNSRecord, or the zero name.
func ZoneOf(r *v1alpha1.DNSRecord) types.NamespacedName {
	id := types.NamespacedName{Namespace: r.Spec.Zone.Namespace, Name: r.Spec.Zone.Name}
	if id.Namespace == "" && id.Name != "" {
		id.Namespace = r.Namespace
	}
	return id
}

// Members returns a function that reports whether a DNSRecord belongs to a zone: by its spec.zone, or, without that, by
// the zone's recordsFrom. A record with spec.zone is in no other zone, whatever its labels are. An invalid selector
// selects nothing.
func Members(z *v1alpha1.DNSZone) (contains func(*v1alpha1.DNSRecord) bool, err error) {
	var selectors []labels.Selector
	for i := range z.Spec.RecordsFrom {
		from := metav1.LabelSelector(z.Spec.RecordsFrom[i].Selector)
		if len(from.MatchLabels)+len(from.MatchExpressions) == 0 {
			continue // an empty selector would match everything
		}
		selector, parseErr := metav1.LabelSelectorAsSelector(&from)
		if parseErr != nil {
			err = errors.Join(err, fmt.Errorf("spec.recordsFrom[%d].selector: %w", i, parseErr))
			continue
		}
		selectors = append(selectors, selector)
	}

	id := idOf(z)
	deleted := HasEnded(z)
	return func(r *v1alpha1.DNSRecord) bool {
		if zone := ZoneOf(r); zone.Name != "" {
			return zone == id
		}
		if deleted || len(selectors) == 0 || !Allows(z.Namespace, z.Spec.RecordNamespaces, r.Namespace) {
			return false
		}
		return slices.ContainsFunc(selectors, func(s labels.Selector) bool { return s.Matches(labels.Set(r.Labels)) })
	}, err
}

// In returns the status of a DNSRecord without spec.zone in one of its zones.
func In(zone types.NamespacedName, r *v1alpha1.DNSRecord) v1alpha1.RecordZone {
	name := zone.String()
	for _, recordZone := range r.Status.Zones {
		if recordZone.Name == name {
			return recordZone
		}
	}
	return v1alpha1.RecordZone{Name: name}
}
