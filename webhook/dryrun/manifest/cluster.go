package manifest

import (
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/spokedns/spokedns/webhook/claim/emissary"
)

// nameLabel is a label of every Namespace, by which listeners of Gateways can select it.
const nameLabel = "kubernetes.io/metadata.name"

// addClusterFields adds what the API server and the controllers of a cluster would add. Files in git have no status, and external-dns
// publishes nothing without one.
func (o *Objects) addClusterFields(before *Objects) {
	o.addNamespaces()
	o.addIngressGateways()
	o.addEmissaryServices()
	o.addGatewayServices()
	o.setCreationTimes(before)
	for _, u := range o.all {
		setDefault(u, identityOf(u).String(), "metadata", "uid")
		o.setStatus(u)
	}
}

// setCreationTimes fills in missing creation times. Objects that existed before keep theirs. New objects are newer than all others, and
// equally old, because no tool promises to create them in the order of the files.
func (o *Objects) setCreationTimes(before *Objects) {
	newest := newestCreationTime(slices.Concat(before.all, o.all))
	previous := map[identity]metav1.Time{}
	for _, u := range before.all {
		previous[identityOf(u)] = u.GetCreationTimestamp()
	}

	for _, u := range o.all {
		if specified := u.GetCreationTimestamp(); !specified.IsZero() {
			continue
		}
		created, existed := previous[identityOf(u)]
		if !existed {
			created = metav1.NewTime(newest.Add(time.Second))
		}
		u.SetCreationTimestamp(created)
	}
}

func newestCreationTime(objects []*unstructured.Unstructured) time.Time {
	newest := time.Unix(0, 0)
	for _, u := range objects {
		if created := u.GetCreationTimestamp(); created.After(newest) {
			newest = created.Time
		}
	}
	return newest
}

// addNamespaces adds the missing namespaces of objects.
func (o *Objects) addNamespaces() {
	exists := map[string]bool{"": true} // cluster-scoped objects need no namespace
	for _, u := range o.all {
		if u.GetKind() == "Namespace" {
			exists[u.GetName()] = true
			setDefault(u, u.GetName(), "metadata", "labels", nameLabel)
		}
	}
	for _, u := range o.all {
		if name := u.GetNamespace(); !exists[name] {
			exists[name] = true
			o.add(&unstructured.Unstructured{Object: map[string]any{
				"apiVersion": "v1", "kind": "Namespace",
				"metadata": map[string]any{"name": name, "labels": map[string]any{nameLabel: name}},
			}})
		}
	}
}

// addIngressGateways adds the Services of the Istio installation. A Gateway of Istio has the address of a Service that selects its pods.
func (o *Objects) addIngressGateways() {
	for _, u := range o.all {
		pods, _, _ := unstructured.NestedStringMap(u.Object, "spec", "selector")
		if u.GroupVersionKind().GroupKind() != istioGateway() || len(pods) == 0 || annotated(u, "target", "ingress") {
			continue
		}
		selectsPods := func(s *unstructured.Unstructured) bool {
			selected, _, _ := unstructured.NestedStringMap(s.Object, "spec", "selector")
			return s.GetKind() == "Service" && labels.SelectorFromSet(pods).Matches(labels.Set(selected))
		}
		if !slices.ContainsFunc(o.all, selectsPods) {
			service := newLoadBalancer()
			service.SetNamespace(u.GetNamespace())
			service.SetName(labels.Set(pods).String())
			_ = unstructured.SetNestedStringMap(service.Object, pods, "spec", "selector") // cannot fail: spec is a mapping
			o.add(service)
		}
	}
}

// addEmissaryServices adds the Services that Hosts of Emissary name.
func (o *Objects) addEmissaryServices() {
	for _, u := range o.OfKind("Host") {
		namespace, name := emissary.Service(u.GetAnnotations()[emissary.ServiceAnnotation])
		if name == "" || annotated(u, "target") || o.fieldsOf("Service", namespace, name) != nil {
			continue
		}
		service := newLoadBalancer()
		service.SetNamespace(namespace)
		service.SetName(name)
		o.add(service)
	}
}

func newLoadBalancer() *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "Service", "spec": map[string]any{"type": "LoadBalancer"},
	}}
}

// addGatewayServices adds the Services that controllers create for a Gateway, with the annotations that the Gateway specifies for them. If
// a Gateway has an address, the manifests are from a cluster, and also contain the Service.
func (o *Objects) addGatewayServices() {
	for _, u := range o.OfKind("Gateway") {
		service := o.newServiceOfGateway(u)
		requestsName := u.GroupVersionKind().Group == gatewayAPI && annotated(service, "hostname")
		serviceExists := elementsOf(u, "status", "addresses") != nil || o.Find(refOf(service)) != nil
		if !requestsName || serviceExists {
			continue
		}
		for key, value := range mappingOf(u.Object, "spec", "infrastructure", "labels") {
			setDefault(service, value, "metadata", "labels", key)
		}
		setLoadBalancer(service, o.gatewayAddresses(u)...)
		o.add(service)
	}
}

// newServiceOfGateway returns the Service that a controller would create for a Gateway, with the annotations that have a value.
func (o *Objects) newServiceOfGateway(gateway *unstructured.Unstructured) *unstructured.Unstructured {
	service := newLoadBalancer()
	_, annotations := o.gatewayService(gateway)
	maps.DeleteFunc(annotations, func(key string, _ any) bool { return textOf(annotations, key) == "" })
	service.Object["metadata"] = map[string]any{"annotations": annotations, "labels": map[string]any{gatewayLabel: gateway.GetName()}}
	service.SetNamespace(gateway.GetNamespace())
	service.SetName(gateway.GetName() + "-" + textOf(gateway.Object, "spec", "gatewayClassName"))
	return service
}

// setStatus sets the status that the controller of an object would set, as far as it follows from the manifests.
func (o *Objects) setStatus(u *unstructured.Unstructured) {
	accepted := []any{map[string]any{"type": "Accepted", "status": "True"}}
	switch gk := u.GroupVersionKind().GroupKind(); gk.String() {
	case "Service":
		setDefault(u, "ClusterIP", "spec", "type")
		if getsLoadBalancer(u) {
			requested := requestedAddresses(mappingOf(u.Object, "spec"), mappingOf(u.Object, "metadata", "annotations"))
			setLoadBalancer(u, requested...)
		}
	case "Gateway.gateway.networking.k8s.io":
		setGatewayAddresses(u, o.gatewayAddresses(u)...)
	case "ListenerSet.gateway.networking.k8s.io", "XListenerSet.gateway.networking.x-k8s.io":
		var listeners []any
		for _, l := range elementsOf(u, "spec", "listeners") {
			listeners = append(listeners, map[string]any{"name": l["name"], "conditions": accepted})
		}
		setDefault(u, listeners, "status", "listeners")
		setDefault(u, accepted, "status", "conditions")
	case "HTTPProxy.projectcontour.io":
		setDefault(u, "valid", "status", "currentStatus")
	case "DNSEndpoint.externaldns.k8s.io": // otherwise external-dns would update the status
		u.Object["status"] = map[string]any{"observedGeneration": u.GetGeneration()}
	default:
		if gk.Group == gatewayAPI && strings.HasSuffix(gk.Kind, "Route") {
			var parents []any
			for _, ref := range elementsOf(u, "spec", "parentRefs") {
				parents = append(parents, map[string]any{"parentRef": ref, "controllerName": "example.org/any", "conditions": accepted})
			}
			setDefault(u, parents, "status", "parents")
		}
	}
}
