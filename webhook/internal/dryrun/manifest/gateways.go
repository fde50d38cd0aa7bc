package manifest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/spokedns/spokedns/internal/spelling"
)

const gatewayAPI = "gateway.networking.k8s.io"

func istioGateway() schema.GroupKind {
	return schema.GroupKind{Group: "networking.istio.io", Kind: "Gateway"}
}

// addMissingGateways adds the Gateways to which objects refer, if they are in no manifest. They are often in another repository, and
// external-dns publishes nothing without them. A Gateway that the previous manifests had is deleted, and not added.
func (r *reader) addMissingGateways() {
	missing := map[identity]*unstructured.Unstructured{}
	for _, u := range r.objects.all {
		gk := u.GroupVersionKind().GroupKind()
		for _, parent := range parentsOf(gk, u) {
			if _, exists := r.positions[parent]; exists {
				continue
			}
			if _, existed := r.Previous.files[parent]; existed || slices.Contains(r.Previous.deleted, parent) {
				r.objects.deleted = append(r.objects.deleted, parent)
				continue
			}

			pos := r.positions[identityOf(u)]
			ref := Ref{parent.Kind, parent.namespace, parent.name}
			if parent.Kind != "Gateway" {
				r.addProblem(pos.file, pos.line, "%s: is published through %s, which is in no manifest: add the file that contains it", refOf(u), ref)
				continue
			}
			if missing[parent] == nil {
				missing[parent] = newGateway(parent)
				r.objects.AssumedGateways = append(r.objects.AssumedGateways, ref)
				what := "planned as if it accepts the object. Rules for gatewayClasses do not apply"
				meant := r.similarGateway(parent, u)
				if meant != nil {
					what = fmt.Sprintf("did you mean %s? If not, add its manifest", refOf(meant))
				}
				r.objects.Warnings = append(r.objects.Warnings, Problem{
					File: pos.file, Line: pos.line, Serious: meant != nil, What: fmt.Sprintf("%s: %s is in no manifest: %s", refOf(u), ref, what),
				})
			}
			addListeners(missing[parent], gk.Kind, elementsOf(u, "spec", "parentRefs"))
		}
	}

	byText := func(a, b identity) int { return strings.Compare(a.String(), b.String()) }
	for _, id := range slices.SortedFunc(maps.Keys(missing), byText) {
		r.objects.add(missing[id])
	}
}

// similarGateway returns the Gateway that a route probably means if its reference is misspelt or lacks the namespace, or nil.
func (r *reader) similarGateway(parent identity, route *unstructured.Unstructured) *unstructured.Unstructured {
	for _, u := range r.objects.OfKind("Gateway") {
		id := identityOf(u)
		if id.GroupKind != parent.GroupKind {
			continue
		}
		if id.namespace == parent.namespace && spelling.IsTypo(parent.name, id.name) {
			return u
		}
		if id.name != parent.name {
			continue
		}
		mayLackNamespace := parent.namespace == route.GetNamespace()
		if mayLackNamespace || spelling.IsTypo(parent.namespace, id.namespace) {
			return u
		}
	}
	return nil
}

// newGateway returns a Gateway of the Gateway API without listeners, or a Gateway of Istio for all host names.
func newGateway(id identity) *unstructured.Unstructured {
	u := &unstructured.Unstructured{Object: map[string]any{
		"spec": map[string]any{"allowedListeners": map[string]any{"namespaces": map[string]any{"from": "All"}}},
	}}
	u.SetGroupVersionKind(id.WithVersion("v1"))
	u.SetNamespace(id.namespace)
	u.SetName(id.name)
	if id.GroupKind == istioGateway() {
		u.Object["spec"] = map[string]any{
			"selector": map[string]any{"istio": "ingressgateway"},
			"servers": []any{map[string]any{
				"hosts": []any{"*"}, "port": map[string]any{"number": int64(80), "name": "http", "protocol": "HTTP"},
			}},
		}
	}
	return u
}

// addListeners adds a listener to a Gateway of the Gateway API for each reference of a route.
func addListeners(gateway *unstructured.Unstructured, routeKind string, refs []map[string]any) {
	if gateway.GroupVersionKind().Group != gatewayAPI {
		return
	}
	protocol := map[string]string{"TLSRoute": "TLS", "TCPRoute": "TCP", "UDPRoute": "UDP"}[routeKind]
	listeners, _, _ := unstructured.NestedSlice(gateway.Object, "spec", "listeners")
	for _, ref := range refs {
		port, ok := ref["port"].(int64)
		if !ok {
			port = 80
		}
		listeners = append(listeners, map[string]any{
			"name": cmp.Or(textOf(ref, "sectionName"), "any"), "protocol": cmp.Or(protocol, "HTTP"), "port": port,
			"allowedRoutes": map[string]any{"namespaces": map[string]any{"from": "All"}},
		})
	}
	_ = unstructured.SetNestedSlice(gateway.Object, listeners, "spec", "listeners") // cannot fail: spec is a mapping
}

// parentsOf returns the Gateways through which an object is published.
func parentsOf(gk schema.GroupKind, u *unstructured.Unstructured) (all []identity) {
	switch {
	case strings.HasPrefix(gk.Group, "gateway.networking."):
		refs := elementsOf(u, "spec", "parentRefs")
		if ref := mappingOf(u.Object, "spec", "parentRef"); ref != nil { // a ListenerSet has a single parent
			refs = append(refs, ref)
		}
		for _, ref := range refs {
			parent := identity{
				GroupKind: schema.GroupKind{Group: cmp.Or(textOf(ref, "group"), gatewayAPI), Kind: cmp.Or(textOf(ref, "kind"), "Gateway")},
				namespace: cmp.Or(textOf(ref, "namespace"), u.GetNamespace()),
				name:      textOf(ref, "name"),
			}
			if parent.Kind == "Gateway" || strings.HasSuffix(parent.Kind, "ListenerSet") { // a Route in a service mesh has other parents
				all = append(all, parent)
			}
		}
	case gk.Group == istioGateway().Group && gk.Kind == "VirtualService" && !annotated(u, "target"):
		names, _, _ := unstructured.NestedStringSlice(u.Object, "spec", "gateways")
		for _, name := range names {
			if name == "mesh" { // all sidecars
				continue
			}
			namespace, shortName, qualified := strings.Cut(name, "/")
			if !qualified {
				namespace, shortName = u.GetNamespace(), name
			}
			all = append(all, identity{istioGateway(), namespace, shortName})
		}
	}
	return all
}

// GatewayHostnames returns the hostname annotations of Gateways and ListenerSets of the Gateway API, where external-dns does not read them.
func (o *Objects) GatewayHostnames() map[string]Ref {
	all := map[string]Ref{}
	for _, u := range o.OfKind("Gateway", "ListenerSet") {
		_, ofService := o.gatewayService(u)
		key := annotationKey(u, "hostname")
		if u.GroupVersionKind().Group == gatewayAPI && strings.Contains(key, "dns") && ofService[key] == nil {
			for host := range strings.SplitSeq(u.GetAnnotations()[key], ",") {
				all[strings.ToLower(strings.Trim(host, " .\n"))] = refOf(u)
			}
		}
	}
	return all
}
