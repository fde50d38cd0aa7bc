package pod

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/spokedns/spokedns/internal/listwatch"
)

const monitoringGroup = "/apis/monitoring.coreos.com/v1"

// prometheus is an object with which the Prometheus operator runs a server: a Prometheus, a PrometheusAgent or a ThanosRuler.
type prometheus struct {
	Metadata metav1.ObjectMeta
	Spec     struct {
		ServiceMonitorSelector, ServiceMonitorNamespaceSelector *metav1.LabelSelector
		RuleSelector, RuleNamespaceSelector                     *metav1.LabelSelector
	}
}

// monitoringKind is a kind of object that the charts create for the Prometheus operator.
type monitoringKind struct {
	name, value, consequence string
	otherServers             string // the path of the kind besides Prometheus that can load it
	selectors                func(prometheus) (objects, namespaces *metav1.LabelSelector)
}

func monitoringKinds() []monitoringKind {
	return []monitoringKind{{
		name: "servicemonitor", value: "serviceMonitor.labels", consequence: "the metrics are not read",
		otherServers: "/apis/monitoring.coreos.com/v1alpha1/prometheusagents",
		selectors: func(p prometheus) (_, _ *metav1.LabelSelector) {
			return p.Spec.ServiceMonitorSelector, p.Spec.ServiceMonitorNamespaceSelector
		},
	}, {
		name: "prometheusrule", value: "prometheusRule.labels", consequence: "the alerts are not loaded",
		otherServers: monitoringGroup + "/thanosrulers",
		selectors: func(p prometheus) (_, _ *metav1.LabelSelector) {
			return p.Spec.RuleSelector, p.Spec.RuleNamespaceSelector
		},
	}}
}

// checkMonitoring reports the release's monitors and rules that no Prometheus selects. By default, that of kube-prometheus-stack only
// selects those with its own label release.
func (in *inspection) checkMonitoring(ctx context.Context) {
	for _, kind := range monitoringKinds() {
		objects := ofRelease[metav1.PartialObjectMetadata](ctx, in, monitoringGroup, kind.name+"s")
		if len(objects) == 0 {
			continue
		}
		servers, err := listAll[prometheus](ctx, in.api, monitoringGroup+"/prometheuses", "")
		if err != nil && !listwatch.Refused(err, http.StatusNotFound) {
			in.unread = append(in.unread, "prometheuses")
			continue
		}
		others, _ := listAll[prometheus](ctx, in.api, kind.otherServers, "") // most clusters have none
		var namespace metav1.PartialObjectMetadata
		if err := in.api.Get(ctx, "/api/v1/namespaces/"+in.Namespace, &namespace); err != nil {
			in.unread = append(in.unread, "namespaces")
			continue
		}
		in.add("monitoring", kind.ignored(objects, slices.Concat(servers, others), namespace.ObjectMeta)...)
	}
}

// ignored returns a problem if some objects of a namespace are selected by none of the servers.
func (k monitoringKind) ignored(objects []metav1.PartialObjectMetadata, servers []prometheus, namespace metav1.ObjectMeta) []Problem {
	fix := "add the namespace " + namespace.Name + " to those that your Prometheus selects"
	if len(servers) == 0 {
		fix = "install one, unless another program reads these objects"
	}
	for _, server := range servers {
		ofObjects, ofNamespaces := k.selectors(server)
		readsNamespace := selects(ofNamespaces, namespace.Labels) || ofNamespaces == nil && server.Metadata.Namespace == namespace.Name
		if ofObjects == nil || !readsNamespace {
			continue
		}
		objects = slices.DeleteFunc(objects, func(o metav1.PartialObjectMetadata) bool { return selects(ofObjects, o.Labels) })
		fix = fmt.Sprintf("%s/%s selects %s: set these labels in the value %s of each program",
			server.Metadata.Namespace, server.Metadata.Name, metav1.FormatLabelSelector(ofObjects), k.value)
	}
	if len(objects) == 0 {
		return nil
	}

	var names []string
	for _, o := range objects {
		names = append(names, k.name+"/"+o.Name)
	}
	return []Problem{{Severity: Suspicious, Message: "no Prometheus selects " + strings.Join(names, ", ") + ", so " + k.consequence, Fix: fix}}
}

// selects reports whether a selector matches labels. An empty one matches all, and a missing or invalid one none.
func selects(selector *metav1.LabelSelector, set labels.Set) bool {
	parsed, err := metav1.LabelSelectorAsSelector(selector)
	return err == nil && parsed.Matches(set)
}
