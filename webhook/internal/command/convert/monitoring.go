package convert

import (
	"maps"
	"regexp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// monitor is a ServiceMonitor or a PodMonitor of the Prometheus operator.
type monitor struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     struct {
		Selector  metav1.LabelSelector `json:"selector"`
		Endpoints []struct {
			Interval string `json:"interval"`
		} `json:"endpoints"`
	} `json:"spec"`
}

// ofChart matches the labels that our chart sets itself, or with which a GitOps controller marks the objects of the old release.
var ofChart = regexp.MustCompile(`(^|\.)(app\.kubernetes\.io|helm\.sh|fluxcd\.io|argoproj\.io)/`)

// convertMonitoring enables the chart's ServiceMonitor if Prometheus scrapes the instance. It gets the labels by which Prometheus has found
// the old monitor.
func (in *instance) convertMonitoring() {
	found := in.monitors()
	if len(found) == 0 || in.values.get("serviceMonitor") != nil {
		return
	}
	in.values.set("serviceMonitor.enabled", true)
	maps.DeleteFunc(found[0].Metadata.Labels, func(key, _ string) bool { return ofChart.MatchString(key) })
	if len(found[0].Metadata.Labels) > 0 {
		in.values.set("serviceMonitor.labels", found[0].Metadata.Labels)
	}
	if endpoints := found[0].Spec.Endpoints; len(endpoints) > 0 {
		in.values.set("serviceMonitor.interval", endpoints[0].Interval)
	}
}

// monitors returns the monitors in the instance's namespace that select its pods, or one of their Services.
func (in *instance) monitors() []monitor {
	podLabels := labels.Set(in.Metadata.Labels)
	var serviceLabels []labels.Set
	for _, s := range listed[corev1.Service](in.list, "v1", "Service") {
		if len(s.Spec.Selector) > 0 && labels.SelectorFromSet(s.Spec.Selector).Matches(podLabels) {
			serviceLabels = append(serviceLabels, s.Labels)
		}
	}
	selecting := func(kind string, candidates ...labels.Set) []monitor {
		return slices.DeleteFunc(listed[monitor](in.list, "monitoring.coreos.com/v1", kind), func(m monitor) bool {
			selector, err := metav1.LabelSelectorAsSelector(&m.Spec.Selector)
			return err != nil || !slices.ContainsFunc(candidates, func(set labels.Set) bool { return selector.Matches(set) })
		})
	}
	return append(selecting("ServiceMonitor", serviceLabels...), selecting("PodMonitor", podLabels)...)
}
