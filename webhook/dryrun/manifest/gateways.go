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
			if r.wasInEarlierManifests(parent) {
				r.objects.deleted = append(r.objects.deleted, parent)
				continue
			}

			pos := r.positions[identityOf(u)]
			ref := parent.ref()
			if parent.Kind != "Gateway" { // a ListenerSet
				r.addProblem(pos.file, pos.line, "%s: is published through %s, which is in no manifest: add the file that contains it", refOf(u), ref)
				continue
			}
			if missing[parent] == nil {
				missing[parent] = newGateway(parent)
				r.objects.AssumedGateways = append(r.objects.AssumedGateways, ref)
				r.warnAboutMissingGateway(pos, u, parent)
			}
			addListeners(missing[parent], gk.Kind, elementsOf(u, "spec", "parentRefs"))
		}
	}

	byText := func(a, b identity) int { return strings.Compare(a.String(), b.String()) }
	for _, id := range slices.SortedFunc(maps.Keys(missing), byText) {
		r.objects.add(missing[id])
	}
}

func (r *reader) wasInEarlierManifests(id identity) bool {
	_, wasInPrevious := r.Previous.files[id]
	return wasInPrevious || slices.Contains(r.Previous.deleted, id)
}

// warnAboutMissingGateway adds a warning, which is serious if the route probably means a Gateway that the manifests have.
func (r *reader) warnAboutMissingGateway(pos position, route *unstructured.Unstructured, gateway identity) {
	warning := Problem{File: pos.file, Line: pos.line}
	advice := "planned as if it accepts the object. Rules for gatewayClasses do not apply"
	if meant := r.similarGateway(gateway, route); meant != nil {
		warning.Serious = true
		advice = fmt.Sprintf("did you mean %s? If not, add its manifest", refOf(meant))
	}
	warning.What = fmt.Sprintf("%s: %s is in no manifest: %s", refOf(route), gateway.ref(), advice)
	r.objects.Warnings = append(r.objects.Warnings, warning)
}

func (id identity) ref() Ref { return Ref{id.Kind, id.namespace, id.name} }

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
func parentsOf(gk schema.GroupKind, u *unstructured.Unstructured) []identity {
	switch {
	case strings.HasPrefix(gk.Group, "gateway.networking."):
		return gatewayAPIParents(u)
	case gk.Group == istioGateway().Group && gk.Kind == "VirtualService" && !annotated(u, "target"):
		return istioParents(u)
	}
	return nil
}

// gatewayAPIParents returns the Gateways and ListenerSets to which a Route or a ListenerSet refers.
func gatewayAPIParents(u *unstructured.Unstructured) (all []identity) {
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
	return all
}

// istioParents returns the Gateways to which a VirtualService refers.
func istioParents(u *unstructured.Unstructured) (all []identity) {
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
	return all
}

// GatewayHostnames returns the hostname annotations of Gateways and ListenerSets of the Gateway API, where external-dns does not read them.
func (o *Objects) GatewayHostnames() map[string]Ref {
	all := map[string]Ref{}
	for _, u := range o.OfKind("Gateway", "ListenerSet") {
		key := annotationKey(u, "hostname") // with any prefix, so it may be meant for another program
		isMeantForDNS := strings.Contains(key, "dns")
		if u.GroupVersionKind().Group != gatewayAPI || !isMeantForDNS {
			continue
		}
		if _, serviceAnnotations := o.gatewayService(u); serviceAnnotations[key] != nil {
			continue // the Gateway's Service gets the annotation, too, and external-dns reads it there
		}
		for host := range strings.SplitSeq(u.GetAnnotations()[key], ",") {
			all[strings.ToLower(strings.Trim(host, " .\n"))] = refOf(u)
		}
	}
	return all
}
