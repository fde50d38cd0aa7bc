package charts_test

import (
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// AKS Automatic rejects two Services with equal selectors.
func TestServicesHaveDifferentSelectorsThatMatchPods(t *testing.T) {
	everyCase(t, func(t *testing.T, _, dir, values string) {
		r := render(t, dir, values)
		var podLabels []labels.Labels
		for _, d := range all[appsv1.Deployment](r, "Deployment") {
			podLabels = append(podLabels, labels.Set(d.Spec.Template.Labels))
		}
		for _, s := range all[appsv1.StatefulSet](r, "StatefulSet") {
			podLabels = append(podLabels, labels.Merge(s.Spec.Template.Labels, labels.Set{appsv1.StatefulSetPodNameLabel: s.Name + "-0"}))
		}
		owners := map[string]string{}
		for _, s := range all[corev1.Service](r, "Service") {
			selector := labels.SelectorFromSet(s.Spec.Selector)
			if other, isTaken := owners[selector.String()]; isTaken {
				t.Errorf("%s and %s have the selector %s", other, s.Name, selector)
			}
			owners[selector.String()] = s.Name
			if !slices.ContainsFunc(podLabels, selector.Matches) {
				t.Errorf("%s selects no pod", s.Name)
			}
		}
	})
}
