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
		Selector          metav1.LabelSelector `json:"selector"`
		NamespaceSelector struct {
			Any        bool     `json:"any"`
			MatchNames []string `json:"matchNames"`
		} `json:"namespaceSelector"`
		Endpoints []struct {
			Interval string `json:"interval"`
		} `json:"endpoints"`
	} `json:"spec"`
}

func (m *monitor) watches(namespace string) bool {
	selector := m.Spec.NamespaceSelector
	if selector.MatchNames == nil {
		return selector.Any || m.Metadata.Namespace == namespace
	}
	return selector.Any || slices.Contains(selector.MatchNames, namespace)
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
	if old, namespace := found[0].Metadata, in.instances[0].namespace; old.Namespace != namespace {
		in.note("Check that Prometheus reads ServiceMonitors in namespace %s. The one there replaces %s/%s.", namespace, old.Namespace, old.Name)
	}
	maps.DeleteFunc(found[0].Metadata.Labels, func(key, _ string) bool { return ofChart.MatchString(key) })
	if len(found[0].Metadata.Labels) > 0 {
		in.values.set("serviceMonitor.labels", found[0].Metadata.Labels)
	}
	if endpoints := found[0].Spec.Endpoints; len(endpoints) > 0 {
		in.values.set("serviceMonitor.interval", endpoints[0].Interval)
	}
}

// monitors returns the monitors that select the instance's pods, or one of their Services.
func (in *instance) monitors() []monitor {
	podLabels := labels.Set(in.Metadata.Labels)
	var serviceLabels []labels.Set
	for _, s := range listed[corev1.Service](in.list, "/api/v1", "Service") {
		if s.Namespace == in.namespace && len(s.Spec.Selector) > 0 && labels.SelectorFromSet(s.Spec.Selector).Matches(podLabels) {
			serviceLabels = append(serviceLabels, s.Labels)
		}
	}
	selecting := func(kind string, candidates ...labels.Set) []monitor {
		return slices.DeleteFunc(listed[monitor](in.list, "/apis/monitoring.coreos.com/v1", kind), func(m monitor) bool {
			selector, err := metav1.LabelSelectorAsSelector(&m.Spec.Selector)
			return err != nil || !m.watches(in.namespace) ||
				!slices.ContainsFunc(candidates, func(set labels.Set) bool { return selector.Matches(set) })
		})
	}
	return append(selecting("ServiceMonitor", serviceLabels...), selecting("PodMonitor", podLabels)...)
}
