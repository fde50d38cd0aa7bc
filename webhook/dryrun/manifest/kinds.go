package manifest

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	openshift "github.com/openshift/client-go/route/clientset/versioned/scheme"
	istio "istio.io/client-go/pkg/clientset/versioned/scheme"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	kubernetes "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/external-dns/apis/v1alpha1"
	gateway "sigs.k8s.io/gateway-api/pkg/client/clientset/versioned/scheme"

	"github.com/spokedns/spokedns/webhook/claim"
)

// apiGroup is an API group that external-dns's sources or package claim/watch read.
type apiGroup struct {
	group    string
	versions []string // the preferred one first
	kinds    []string
}

// knownGroups returns API groups that the server has even if there are no objects. Otherwise clients would wait for their CRDs.
func knownGroups() []apiGroup {
	traefik := []string{"IngressRoute", "IngressRouteTCP", "IngressRouteUDP"}
	return []apiGroup{
		{"", []string{"v1"}, []string{"Namespace", "Node", "Pod", "Service"}},
		{"discovery.k8s.io", []string{"v1"}, []string{"EndpointSlice"}},
		{"networking.k8s.io", []string{"v1"}, []string{"Ingress", "IngressClass"}},
		{"gateway.networking.k8s.io", []string{"v1", "v1beta1", "v1alpha3", "v1alpha2"}, []string{
			"Gateway", "GatewayClass", "ListenerSet", "HTTPRoute", "GRPCRoute", "TLSRoute", "TCPRoute", "UDPRoute",
		}},
		{"gateway.networking.x-k8s.io", []string{"v1alpha1"}, []string{"XListenerSet"}},
		{"networking.istio.io", []string{"v1", "v1beta1", "v1alpha3"}, []string{"Gateway", "VirtualService"}},
		{"externaldns.k8s.io", []string{"v1alpha1"}, []string{"DNSEndpoint"}},
		{"dns.spokedns.io", []string{"v1alpha1"}, []string{"DNSZone", "DNSRecord"}},
		{"traefik.io", []string{"v1alpha1"}, traefik},
		{"traefik.containo.us", []string{"v1alpha1"}, traefik},
		{"route.openshift.io", []string{"v1"}, []string{"Route"}},
		{"projectcontour.io", []string{"v1"}, []string{"HTTPProxy"}},
		{"getambassador.io", []string{"v3alpha1"}, []string{"Host"}},
		{"gloo.solo.io", []string{"v1"}, []string{"Proxy"}},
		{"gateway.solo.io", []string{"v1"}, []string{"Gateway", "VirtualService"}},
		{"cis.f5.com", []string{"v1"}, []string{"VirtualServer", "TransportServer"}},
		{"configuration.konghq.com", []string{"v1beta1"}, []string{"TCPIngress"}},
		{"zalando.org", []string{"v1"}, []string{"RouteGroup"}},
	}
}

// RefOf returns the Ref for an object as external-dns names it.
func RefOf(object claim.Ref) Ref {
	for _, known := range knownGroups() {
		if i := slices.IndexFunc(known.kinds, func(kind string) bool { return claim.KindOf(kind) == object.Kind }); i >= 0 {
			return Ref{known.kinds[i], object.Namespace, object.Name}
		}
	}
	return Ref(object)
}

// None returns an empty set of objects that supports all kinds that clients read, and further ones.
func None(further ...schema.GroupVersionKind) *Objects {
	o := &Objects{
		byRef: map[Ref]*unstructured.Unstructured{},
		files: map[identity]string{}, assumed: map[Ref]bool{}, versions: map[string][]string{}, kinds: map[schema.GroupResource]string{},
	}
	for _, known := range knownGroups() {
		for _, version := range known.versions {
			for _, kind := range known.kinds {
				o.addKind(schema.GroupVersionKind{Group: known.group, Version: version, Kind: kind})
			}
		}
	}
	for _, kind := range further {
		o.addKind(kind)
	}
	return o
}

func (o *Objects) add(u *unstructured.Unstructured) {
	o.addObject(u)
	o.addKind(u.GroupVersionKind())
}

func (o *Objects) addObject(u *unstructured.Unstructured) {
	o.all = append(o.all, u)
	if ref := refOf(u); o.byRef[ref] == nil {
		o.byRef[ref] = u
	}
}

// addKind makes the server support a kind.
func (o *Objects) addKind(gvk schema.GroupVersionKind) {
	if !slices.Contains(o.versions[gvk.Group], gvk.Version) {
		o.versions[gvk.Group] = append(o.versions[gvk.Group], gvk.Version)
	}
	plural, singular := meta.UnsafeGuessKindToResource(gvk)
	if strings.HasSuffix(singular.Resource, "way") { // the library returns "gatewaies"
		plural.Resource = singular.Resource + "s"
	}
	o.kinds[plural.GroupResource()] = gvk.Kind
}

// Serves reports whether the server has a resource, such as certificates.v1.cert-manager.io or configmaps.v1.
func (o *Objects) Serves(resource string) bool {
	plural, rest, _ := strings.Cut(resource, ".")
	version, group, _ := strings.Cut(rest, ".")
	return slices.Contains(o.versions[group], version) && o.kinds[schema.GroupResource{Group: group, Resource: plural}] != ""
}

// clusterScoped reports whether objects of a kind have no namespace. It knows only the kinds that clients read.
func clusterScoped(kind string) bool {
	return slices.Contains([]string{"Namespace", "Node", "IngressClass", "GatewayClass", "CustomResourceDefinition"}, kind)
}

// newScheme returns a scheme with the Go types into which client-go decodes lists.
func newScheme() *runtime.Scheme {
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		kubernetes.AddToScheme, gateway.AddToScheme, istio.AddToScheme, openshift.AddToScheme, v1alpha1.AddToScheme,
	} {
		utilruntime.Must(add(scheme))
	}
	return scheme
}

// validate returns an error for objects that an API server would reject. A single invalid object would make the list that contains it
// unreadable.
func validate(scheme *runtime.Scheme, gvk schema.GroupVersionKind, text []byte) error {
	if err := checkCaseOfKind(gvk); err != nil {
		return err
	}
	if err := checkAPIVersion(scheme, gvk); err != nil {
		return err
	}
	if !scheme.Recognizes(gvk) {
		return nil // without a Go type, the fields cannot be checked
	}

	typed, err := scheme.New(gvk)
	if err != nil {
		return err
	}
	err = json.Unmarshal(text, typed)
	if typeError, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return &typeMistake{pathOfMistake(typeError, text), describeType(typeError)}
	}
	return err
}

// checkCaseOfKind rejects a kind such as INGRESS, which differs from a known one only in upper and lower case.
func checkCaseOfKind(gvk schema.GroupVersionKind) error {
	for _, known := range knownGroups() {
		for _, kind := range known.kinds {
			if known.group == gvk.Group && kind != gvk.Kind && strings.EqualFold(kind, gvk.Kind) {
				return fmt.Errorf("kind: %q: must be %s", gvk.Kind, kind)
			}
		}
	}
	return nil
}

// checkAPIVersion rejects a known kind with a wrong apiVersion, such as an Ingress of extensions/v1beta1.
func checkAPIVersion(scheme *runtime.Scheme, gvk schema.GroupVersionKind) error {
	var valid []string
	for _, known := range knownGroups() {
		if !slices.Contains(known.kinds, gvk.Kind) {
			continue
		}
		if known.group == gvk.Group && slices.Contains(known.versions, gvk.Version) {
			return nil
		}
		valid = append(valid, schema.GroupVersion{Group: known.group, Version: known.versions[0]}.String())
	}
	isKnownKind := len(valid) > 0
	if !isKnownKind || !scheme.IsGroupRegistered(gvk.Group) { // an unknown group may have its own kind of that name
		return nil
	}
	return fmt.Errorf("apiVersion: %q: must be %s", gvk.GroupVersion(), strings.Join(valid, " or "))
}

// pathOfMistake returns the path of the value that has the wrong type in the JSON text of an object.
func pathOfMistake(typeError *json.UnmarshalTypeError, text []byte) string {
	// The parser writes a key with a slash as in a JSON pointer.
	path := strings.NewReplacer("~1", "/", "~0", "~").Replace(typeError.Field)
	if typeError.Type.Kind() != reflect.String || typeError.Value == "object" {
		return path
	}

	// Go 1.26 ends the path at a map, such as the annotations, and omits the key.
	var object map[string]any
	if err := json.Unmarshal(text, &object); err != nil {
		return path
	}
	entries, _, _ := unstructured.NestedMap(object, strings.Split(path, ".")...) // nil if the path does not lead to a map
	for _, key := range slices.Sorted(maps.Keys(entries)) {
		if _, isText := entries[key].(string); !isText && entries[key] != nil {
			return path + "." + key
		}
	}
	return path
}

// typeMistake is a value of the wrong type.
type typeMistake struct{ path, what string }

func (m *typeMistake) Error() string { return m.path + ": " + m.what }

var (
	mappingKey = regexp.MustCompile(`([^\s{}\[\],"':]+)["']?\s*:`)
	listIndex  = regexp.MustCompile(`^(\d+\.)+`)
)

// lineIn returns the line of the key in a text, or 0 if it is not found. The first line is 0.
func (m *typeMistake) lineIn(text string) int {
	rest := m.path // the part of the path whose keys have not been found yet
	for i, line := range strings.Split(text, "\n") {
		line, _, _ = strings.Cut(" "+line, " #") // removes a comment, also at the start of the line
		for _, match := range mappingKey.FindAllStringSubmatch(line, -1) {
			key := match[1]
			below, isNextKey := cutFirstKey(rest, key)
			if !isNextKey {
				continue
			}
			if below == "" {
				return i
			}
			rest = below
		}
	}
	return 0
}

// cutFirstKey removes a key and the list indexes after it from the beginning of a path: "rules.0.host" without "rules" is "host".
func cutFirstKey(path, key string) (below string, found bool) {
	below, found = strings.CutPrefix(path+".", key+".")
	if !found {
		return "", false
	}
	return strings.TrimSuffix(listIndex.ReplaceAllString(below, ""), "."), true
}

// describeType returns a text such as "is a list, but must be a mapping".
func describeType(err *json.UnmarshalTypeError) string {
	found := map[string]string{"object": "a mapping", "array": "a list", "string": "text", "number": "a number", "bool": "a boolean"}
	text := fmt.Sprintf("is %s, but must be %s", cmp.Or(found[err.Value], err.Value), expectedType(err.Type.Kind()))
	if err.Type.Kind() == reflect.String && err.Value != "object" && err.Value != "array" {
		text += ": put the value in quotes"
	}
	return text
}

func expectedType(kind reflect.Kind) string {
	switch kind {
	case reflect.Slice:
		return "a list"
	case reflect.Struct, reflect.Map:
		return "a mapping"
	case reflect.String:
		return "text"
	case reflect.Bool:
		return "true or false"
	}
	return "a number"
}
