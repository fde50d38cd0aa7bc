package simulation

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

type (
	fields = map[string]any
	list   = []any
)

const (
	gatewayAPI     = "gateway.networking.k8s.io/v1"
	nodeAddress    = "10.1.0.250"
	officeListener = "office" // each Gateway has this second listener for HTTP
	templateLabel  = "template"
	clusterScoped  = "" // the namespace of objects that have none
)

// isRoute is about the routes of the Gateway API, and isRouter about those of Traefik. The kind "route" is OpenShift's, and is neither.
func isRoute(kind string) bool  { return strings.HasPrefix(claim.Source(kind), "gateway-") }
func isRouter(kind string) bool { return claim.Source(kind) == "traefik-proxy" }
func isIstio(kind string) bool  { return strings.HasPrefix(claim.Source(kind), "istio-") }

func hasGateways(kind string) bool { return isRoute(kind) || isIstio(kind) }

// apiKind returns the API version and the kind for the kind of an object, or for the subject of a fault.
func apiKind(kind string) (apiVersion, name string) {
	switch {
	case isRoute(kind):
		return gatewayAPI, strings.ToUpper(strings.TrimSuffix(kind, "route")) + "Route"
	case isRouter(kind):
		return "traefik.io/v1alpha1", "IngressRoute" + strings.ToUpper(strings.TrimPrefix(kind, "ingressroute"))
	}
	versionAndKind := map[string]string{
		"ingress":        "networking.k8s.io/v1 Ingress",
		"ingressclass":   "networking.k8s.io/v1 IngressClass",
		"node":           "v1 Node",
		"service":        "v1 Service",
		"pod":            "v1 Pod",
		"namespace":      "v1 Namespace",
		"endpointslice":  "discovery.k8s.io/v1 EndpointSlice",
		"crd":            "externaldns.k8s.io/v1alpha1 DNSEndpoint",
		"parent":         gatewayAPI + " Gateway",
		"zone":           "dns.spokedns.io/v1alpha1 DNSZone",
		"gateway":        "networking.istio.io/v1 Gateway",
		"virtualservice": "networking.istio.io/v1 VirtualService",
		"route":          "route.openshift.io/v1 Route",
		"httpproxy":      "projectcontour.io/v1 HTTPProxy",
	}
	apiVersion, name, _ = strings.Cut(versionAndKind[kind], " ")
	return apiVersion, name
}

func requiresReady(r policy.Rule) bool { return r.Ready }

func listOf[T any](values []T, convert func(T) any) list {
	all := list{}
	for _, v := range values {
		all = append(all, convert(v))
	}
	return all
}

func stringList(values []string) list { return listOf(values, func(s string) any { return s }) }

func recordType(address string) string {
	switch addr, err := netip.ParseAddr(address); {
	case err != nil:
		return "CNAME"
	case addr.Is4():
		return "A"
	}
	return "AAAA"
}

func loadBalancer(addresses []string) fields {
	return fields{"loadBalancer": fields{"ingress": listOf(addresses, func(a string) any {
		if recordType(a) == "CNAME" {
			return fields{"hostname": a}
		}
		return fields{"ip": a}
	})}}
}

func condition(typ string, holds bool) list {
	status := "False"
	if holds {
		status = "True"
	}
	return list{fields{"type": typ, "status": status}}
}

// manifests collects the Kubernetes objects of a world.
type manifests struct {
	world
	prefix           string // the prefix of the hostname and target annotations
	hasDefaultTarget bool   // DNSEndpoints without addresses get the --default-targets of external-dns
	all              []*unstructured.Unstructured
}

// forExternalDNS returns objects as external-dns reads them.
func (h *history) forExternalDNS(objects []*unstructured.Unstructured) (read []*unstructured.Unstructured) {
	onlyForWebhook := []string{"EndpointSlice", "IngressClass", "DNSZone", "ConfigMap"}
	for _, u := range objects {
		if slices.Contains(onlyForWebhook, u.GetKind()) {
			continue
		}
		if h.Installation.Prefix == bothPrefixes {
			u = withNewerAnnotations(u)
		}
		read = append(read, u)
	}
	return read
}

// withNewerAnnotations copies each annotation from the older prefix to the newer prefix, unless the object has both. Later releases of
// external-dns do so with --enable-legacy-annotation-prefix, which the linked release lacks. The original object is not changed.
func withNewerAnnotations(u *unstructured.Unstructured) *unstructured.Unstructured {
	annotations := u.GetAnnotations()
	for key, value := range maps.Clone(annotations) {
		name, hasOlderPrefix := strings.CutPrefix(key, string(olderPrefix))
		newerKey := string(newerPrefix) + name
		if hasOlderPrefix && annotations[newerKey] == "" {
			annotations[newerKey] = value
			u = u.DeepCopy()
			u.SetAnnotations(annotations)
		}
	}
	return u
}

// manifests returns the Kubernetes objects of a world.
func (h *history) manifests(w world) []*unstructured.Unstructured {
	m := &manifests{world: w, prefix: string(cmp.Or(h.Installation.Prefix, newerPrefix))}
	in := h.Installation
	m.hasDefaultTarget = in.DefaultTarget != "" && !in.ForceDefault // see the limits in docs/reference/rules.md
	m.addInfrastructure()

	checksReadiness := slices.ContainsFunc(w.config.Views, func(v viewSettings) bool { return slices.ContainsFunc(v.Rules, requiresReady) })
	for _, o := range w.objects {
		if !w.faults[fault{crdMissing, o.Kind}] {
			m.addObject(o)
		}
		if checksReadiness {
			m.addEndpointSlice(o)
		}
	}
	for _, o := range w.stuck {
		if !w.faults[fault{crdMissing, o.Kind}] {
			m.faults = map[fault]bool{{addressLost, o.Name}: true}
			m.addObject(o)
			m.all[len(m.all)-1].SetDeletionTimestamp(&metav1.Time{Time: time.Unix(1, 0)})
		}
	}
	return m.all
}

func (m *manifests) addEndpointSlice(o object) {
	slice := m.addBare("endpointslice", o.Namespace, o.Name)
	slice.SetLabels(map[string]string{"kubernetes.io/service-name": o.Name})
	slice.Object["addressType"] = "IPv4"
	slice.Object["endpoints"] = list{fields{"conditions": fields{"ready": !o.Unready}}}
}

// addBare adds an object without spec and status.
func (m *manifests) addBare(kind, namespace, name string) *unstructured.Unstructured {
	return m.add(kind, namespace, name, nil, nil)
}

func (m *manifests) add(kind, namespace, name string, spec, status fields) *unstructured.Unstructured {
	apiVersion, kind := apiKind(kind)
	metadata := fields{"name": name, "creationTimestamp": fmt.Sprintf("1999-01-01T00:%02d:00Z", m.created[name])}
	if namespace != "" {
		metadata["namespace"] = namespace
	}
	u := &unstructured.Unstructured{Object: fields{"apiVersion": apiVersion, "kind": kind, "metadata": metadata}}
	if spec != nil {
		u.Object["spec"] = spec
	}
	if status != nil {
		u.Object["status"] = status
	}
	m.all = append(m.all, u)
	return u
}

// current returns the addresses, or nil if they are lost.
func (m *manifests) current(name string, addresses []string) []string {
	if m.lost(name) {
		return nil
	}
	return addresses
}

func (m *manifests) addInfrastructure() {
	for _, name := range namespaces() {
		m.addBare("namespace", clusterScoped, name).SetLabels(map[string]string{"tenant": name})
	}
	m.addBare("namespace", clusterScoped, excludedNamespace)
	m.addBare("namespace", clusterScoped, "kube-system").SetUID(types.UID(cmp.Or(m.identity, "first")))

	if slices.ContainsFunc(m.objects, func(o object) bool { return o.NodePort }) {
		m.add("node", clusterScoped, "n1", nil, fields{"addresses": list{fields{"type": "InternalIP", "address": nodeAddress}}})
	}
	if !m.lacks("nginx") {
		m.addBare("ingressclass", clusterScoped, "nginx")
	}
	if !m.has(classMissing) {
		m.addBare("ingressclass", clusterScoped, "nginx-internal").SetAnnotations(
			map[string]string{"ingressclass.kubernetes.io/is-default-class": "true"})
	}
	if slices.ContainsFunc(m.config.Views, func(v viewSettings) bool { return v.ZonesFrom != nil }) {
		m.add("zone", "infra", "sub", fields{"zoneName": childZone}, fields{"conditions": condition("Ready", true)}).SetLabels(
			map[string]string{"audience": "all"})
	}

	for _, name := range slices.Compact(slices.Sorted(slices.Values(infrastructure(m.world)))) {
		if m.lacks(name) {
			continue
		}
		addresses := m.current(name, m.addresses[name])
		switch name {
		case "site":
			m.addSite(addresses)
		case "edge", "pair":
			m.add("service", "infra", name, fields{"type": "LoadBalancer", "selector": fields{"app": name}}, loadBalancer(addresses))
		default:
			m.addParentGateway(name, addresses)
		}
	}
}

// addParentGateway adds a Gateway to which routes can attach.
func (m *manifests) addParentGateway(name string, addresses []string) {
	listeners := listOf([]string{"HTTP", "TLS", "TCP", "UDP", officeListener}, func(listener string) any {
		protocol := strings.Replace(listener, officeListener, "HTTP", 1)
		l := fields{"name": listener, "protocol": protocol, "port": 443, "allowedRoutes": fields{"namespaces": fields{"from": "All"}}}
		if protocol == "HTTP" && name == "outer" {
			l["hostname"] = "*." + parentZone
		}
		return l
	})
	status := fields{"addresses": listOf(addresses, func(a string) any { return fields{"value": a} })}
	gateway := m.add("parent", "infra", name, fields{"gatewayClassName": name, "listeners": listeners}, status)
	gateway.SetLabels(map[string]string{"gateway": name})
}

// addSite adds the ConfigMap of ipcontroller, which confirms the address at each heartbeat.
func (m *manifests) addSite(addresses []string) {
	at := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	state := wanip.State{IPv4: wanip.Finding{Status: wanip.Holding}, WrittenAt: time.Now().UTC().Truncate(wanip.Heartbeat), Sequence: 1}
	for _, a := range addresses {
		state.IPv4 = wanip.Finding{
			Status: wanip.Verified, Addr: netip.MustParseAddr(a), DetectedAt: state.WrittenAt, VerifiedAt: at, ChangedAt: at,
		}
	}
	if m.faults[fault{urlFails, "site"}] {
		state.Warnings = "the update URL in Secret duckdns fails"
	}
	configMap := must(wanip.Encode(state))
	configMap.APIVersion, configMap.Kind = "v1", "ConfigMap"
	configMap.Namespace, configMap.Name = "infra", "site"
	m.all = append(m.all, &unstructured.Unstructured{Object: must(runtime.DefaultUnstructuredConverter.ToUnstructured(configMap))})
}

func mustSucceed(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (m *manifests) addObject(o object) {
	annotations := map[string]string{}
	maps.Copy(annotations, o.Annotations)
	labels := map[string]string{}
	maps.Copy(labels, o.Labels)
	if o.Templated {
		labels[templateLabel] = o.Name
		o.Hosts = nil
	}

	annotate := func(name string, values []string) {
		if len(values) > 0 {
			annotations[m.prefix+name] = strings.Join(values, ",")
		}
	}
	spec, status := m.specOf(o, m.current(o.Name, o.Addresses), annotate)
	if o.Class != "" && o.Kind != "ingress" {
		annotations["kubernetes.io/ingress.class"] = o.Class
	}

	u := m.add(o.Kind, o.Namespace, o.Name, spec, status)
	u.SetLabels(labels)
	u.SetAnnotations(annotations)
}

// specOf returns the spec and the status of an object. It calls annotate for hosts and addresses that the kind has no field for.
func (m *manifests) specOf(o object, addresses []string, annotate func(name string, values []string)) (spec, status fields) {
	switch {
	case isRoute(o.Kind):
		return m.specOfGatewayRoute(o, annotate)
	case isRouter(o.Kind):
		return specOfTraefikRouter(o, addresses, annotate), nil
	case isIstio(o.Kind):
		return m.specOfIstioObject(o, addresses), nil
	}

	switch o.Kind {
	case "ingress":
		paths := fields{"paths": list{fields{"path": "/", "backend": fields{"service": fields{"name": o.Name}}}}}
		spec = fields{"rules": listOf(o.Hosts, func(host string) any { return fields{"host": host, "http": paths} })}
		if o.Class != "" {
			spec["ingressClassName"] = o.Class
		}
		if o.Certificate != "" {
			spec["tls"] = list{fields{"hosts": list{o.Certificate}}}
		}
		return spec, loadBalancer(addresses)
	case "crd":
		return m.dnsEndpoint(o), nil
	case "pod":
		annotate("internal-hostname", o.Hosts)
		return fields{"hostNetwork": true}, fields{"podIP": "10.9.0." + o.Name[1:]} // the number in a name such as o1
	case "route":
		firstHost := o.Hosts[:min(1, len(o.Hosts))] // a Route has at most one
		return fields{"to": fields{"name": o.Name}}, fields{"ingress": listOf(firstHost, func(host string) any {
			router := fields{"host": host, "conditions": condition("Admitted", true)}
			if len(addresses) > 0 {
				router["routerCanonicalHostname"] = "router-" + o.Name + ".example.net"
			}
			return router
		})}
	case "httpproxy":
		annotate("hostname", o.Hosts)
		status = loadBalancer(addresses)
		status["currentStatus"] = "valid"
		return fields{"routes": list{fields{"services": list{fields{"name": o.Name}}}}}, status
	}

	// The remaining kind is Service.
	annotate("hostname", o.Hosts)
	switch {
	case o.NodePort:
		return fields{"type": "NodePort"}, nil
	case o.ClusterIP:
		return fields{"type": "ClusterIP", "clusterIP": "10.96.0.1"}, nil
	case o.ExternalName != "":
		return fields{"type": "ExternalName", "externalName": o.ExternalName}, nil
	}
	return fields{"type": "LoadBalancer"}, loadBalancer(addresses)
}

func (m *manifests) specOfGatewayRoute(o object, annotate func(name string, values []string)) (spec, status fields) {
	parent := func(ref reference) any {
		if ref.listener == "" {
			return fields{"namespace": "infra", "name": ref.gateway}
		}
		return fields{"namespace": "infra", "name": ref.gateway, "sectionName": ref.listener}
	}
	rules := list{fields{"backendRefs": list{fields{"name": o.Name}}}}
	spec = fields{"parentRefs": listOf(o.references(), parent), "hostnames": stringList(o.Hosts), "rules": rules}
	if o.Kind == "tcproute" || o.Kind == "udproute" {
		delete(spec, "hostnames")
		annotate("hostname", o.Hosts)
	}

	parents := listOf(m.inStatus(o), func(ref reference) any {
		isAccepted := !m.lost(o.Name) && !m.lost(o.Name+"/"+ref.gateway)
		return fields{"parentRef": parent(ref), "conditions": condition("Accepted", isAccepted)}
	})
	return spec, fields{"parents": parents}
}

func specOfTraefikRouter(o object, addresses []string, annotate func(name string, values []string)) fields {
	annotate("target", addresses)
	matcher := map[string]string{"ingressroute": "Host", "ingressroutetcp": "HostSNI"}[o.Kind]
	if matcher == "" { // a UDP router cannot match hosts
		annotate("hostname", o.Hosts)
		return fields{}
	}
	return fields{"routes": listOf(o.Hosts, func(host string) any {
		return fields{"match": matcher + "(`" + host + "`)", "services": list{fields{"name": o.Name}}}
	})}
}

// specOfIstioObject also adds the Service and the Gateway from which the object gets its addresses.
func (m *manifests) specOfIstioObject(o object, addresses []string) fields {
	selector := fields{"app": o.Name}
	m.add("service", o.Namespace, o.Name+"-proxy", fields{"type": "LoadBalancer", "selector": selector}, loadBalancer(addresses))
	if o.Kind == "gateway" {
		return fields{"selector": selector, "servers": list{fields{"hosts": stringList(o.Hosts)}}}
	}
	if !m.faults[fault{crdMissing, "gateway"}] {
		m.add("gateway", o.Namespace, o.Name+"-gateway", fields{"selector": selector, "servers": list{fields{"hosts": list{"*"}}}}, nil)
	}
	return fields{"hosts": stringList(o.Hosts), "gateways": list{o.Name + "-gateway"}}
}

// dnsEndpoint returns the spec of a DNSEndpoint. Its addresses cannot be lost, because they are not in a status.
func (m *manifests) dnsEndpoint(o object) fields {
	properties := list{}
	for _, key := range slices.Sorted(maps.Keys(o.Annotations)) {
		if name, found := strings.CutPrefix(key, m.prefix+"webhook-"); found {
			properties = append(properties, fields{"name": "webhook/" + name, "value": o.Annotations[key]})
		}
	}

	endpoints := list{}
	for _, host := range o.Hosts {
		add := func(typ, target string) {
			endpoints = append(endpoints, fields{
				"dnsName": host, "recordType": typ, "targets": list{target}, "providerSpecific": properties,
				"setIdentifier": o.Annotations[m.prefix+"set-identifier"],
			})
		}
		for _, address := range o.Addresses {
			add(recordType(address), address)
		}
		if len(o.Addresses) == 0 && o.Text == "" && m.hasDefaultTarget {
			endpoints = append(endpoints, fields{"dnsName": host, "recordType": "A", "providerSpecific": properties})
		}
		if o.Text != "" {
			add("TXT", o.Text)
		}
	}
	return fields{"endpoints": endpoints}
}

// setIDs returns the set identifiers in the annotations of all prefixes.
func (o object) setIDs() (ids []string) {
	for key, value := range o.Annotations {
		if strings.HasSuffix(key, "/set-identifier") {
			ids = append(ids, value)
		}
	}
	return ids
}
